-- Rules by row. The gateway fills the claims of a caller into the rules of config.yaml, and sends the resulting filter as `access`.
-- This file tests such a filter on single rows, without a yield in memtx. read/filter.lua adds it to the filter of a list.
local candidates = require('records.read.candidates')
local filter = require('records.read.filter')
local meters = require('records.read.meters')

local rules = {
    -- The related rows that the tests of one meter may read: about 20 ms.
    MAX_ROWS = 20000,
}

-- If no more rows can match the filter of a relation, reading these is cheaper than reading all that refer to a row.
local FEW_ROWS = 500
local NO_OTHERS = {__index = function() return false end}

-- It keeps the results of relations, and raises {exceeded} at its limit.
function rules.new_meter()
    return meters.new({advice = {}}, {rows = rules.MAX_ROWS, seconds = math.huge})
end

-- Calls visit(relation) for those of a compiled filter, but not for the relations inside them.
function rules.each_relation(compiled, visit)
    for _, clause in ipairs(compiled.clauses or {}) do
        if clause.kind == 'related' then
            visit(clause)
        end
        for _, branch in ipairs(clause.kind ~= 'related' and clause.filters or {}) do
            rules.each_relation(branch, visit)
        end
    end
end

-- True if a compiled filter has a relation to vinyl, or else to memtx.
function rules.reads_engine(compiled, is_vinyl)
    local found = false
    rules.each_relation(compiled, function(relation)
        found = found or relation.space.is_vinyl == is_vinyl or rules.reads_engine(relation.filters[1], is_vinyl)
    end)
    return found
end

-- Solves the relations to lists for all rows at once, where few rows match: "a department that has this employee".
function rules.prepare(compiled, meter)
    rules.each_relation(compiled, function(relation)
        rules.prepare(relation.filters[1], meter)
        if relation.is_list and candidates.related_values(relation, FEW_ROWS, meter) ~= nil then
            setmetatable(meter:cache(relation), NO_OTHERS)
        end
    end)
end

-- True if all rows match now.
function rules.hold(compiled, rows)
    local meter = rules.new_meter()
    rules.prepare(compiled, meter)
    for _, row in ipairs(rows) do
        if not filter.matches(compiled, row, meter) then
            return false
        end
    end
    return true
end

return rules
