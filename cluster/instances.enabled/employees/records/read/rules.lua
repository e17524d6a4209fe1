-- Evaluates row-level rules on single rows, without a yield in memtx. The gateway fills the claims of a caller into the rules of
-- config.yaml, and sends the resulting filter as `access`. For a list, read/filter.lua adds that filter to the client's instead.
--
-- A relation is a clause of a filter that a related row in another space must match; `filters[1]` is the filter for that row.
-- A meter (read/meters.lua) counts the rows that an evaluation reads, and caches the result of each relation by the joined value.
local bit = require('bit')
local filter = require('records.read.filter')
local meters = require('records.read.meters')
local relations = require('records.read.relations')
local sources = require('records.read.sources')

local rules = {
    -- The number of related rows that may be read with one meter: about 20 ms.
    MAX_ROWS = 20000,
}

-- If at most this many rows can match the filter of a relation, they are read at once. A write does that for each of its steps.
local FEW_ROWS = 8
-- The most matches of a relation that are read in place of long lists of related rows.
local MAX_LISTED_ROWS = 500
-- The metatable of a cache that has all matches of its relation: any other value does not match.
local COMPLETE_CACHE = {__index = function() return false end}

--- Reads all matches of a one-to-many relation, if that is no dearer than the rows that were read for single values so far. Each
--- attempt allows twice as many rows as the previous one, so a relation costs a small multiple of the cheaper way.
---@param rows_read integer
---@param meter Meter
---@return boolean is_listed
function rules.list_if_cheaper(relation, rows_read, meter)
    local is_power_of_two = bit.band(rows_read, rows_read - 1) == 0
    if not is_power_of_two or rows_read <= FEW_ROWS then
        return false
    end
    local max = math.min(rows_read, MAX_LISTED_ROWS)
    if relations.can_scan(relation, meter) then
        max = sources.count_affordable_rows(rows_read, meter)
    end
    return sources.find_related_values(relation, max, meter) ~= nil
end

-- Returns a meter that raises {exceeded} after MAX_ROWS rows.
---@param memory RuleMemory? What earlier meters have found out about the present rows.
function rules.new_meter(memory)
    local meter = meters.bounded({rows = rules.MAX_ROWS, seconds = math.huge})
    meter.memory = memory
    meter.list_if_cheaper = rules.list_if_cheaper
    meter.has_no_planner = true
    return meter
end

-- True if a filter has a relation, at any depth, to a space of the given engine: vinyl if `is_vinyl`, otherwise memtx.
function rules.reads_engine(compiled_filter, is_vinyl)
    for i = 1, compiled_filter.clauses and #compiled_filter.clauses or 0 do
        local clause = compiled_filter.clauses[i]
        if clause.kind == 'related' and clause.space.is_vinyl == is_vinyl then
            return true
        end
        for _, nested in ipairs(clause.filters) do
            if rules.reads_engine(nested, is_vinyl) then
                return true
            end
        end
    end
    return false
end

-- True if a filter has a relation, at any depth, to the space with this stored name.
function rules.reads_space(compiled_filter, name)
    local is_read = false
    relations.visit(compiled_filter, function(relation)
        is_read = is_read or relation.space.name == name or rules.reads_space(relation.filters[1], name)
    end)
    return is_read
end

-- Caches in the meter all matches of each one-to-many relation that few rows match, such as "a department that has this employee".
function rules.prepare(compiled_filter, meter)
    relations.visit(compiled_filter, function(relation)
        rules.prepare(relation.filters[1], meter)
        local values = relation.is_list and sources.find_related_values(relation, FEW_ROWS, meter)
        local cache = meter:cache(relation)
        -- A list from the memory of the meter can be long.
        if values and #values <= MAX_LISTED_ROWS and getmetatable(cache) == nil then
            for _, value in ipairs(values) do
                cache[relations.key_of(relation, value)] = true
            end
            setmetatable(cache, COMPLETE_CACHE)
        end
    end)
end

local function all_match(compiled_filter, rows, meter)
    for _, row in ipairs(rows) do
        if not filter.matches(compiled_filter, row, meter) then
            return false
        end
    end
    return true
end

-- True if all rows match the filter now. Raises {exceeded} if that needs more than MAX_ROWS related rows.
function rules.hold(compiled_filter, rows)
    local meter = rules.new_meter()
    rules.prepare(compiled_filter, meter)
    return all_match(compiled_filter, rows, meter)
end

return rules
