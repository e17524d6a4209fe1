-- A grant is a result of a relation in a rule on which a read has relied to accept rows, such as "the caller is a member of project 7".
-- A read keeps its grants across yields. If its space has no change log, nothing tells which rows were written meanwhile. So at its end,
-- the read evaluates its grants again (read/rules.lua).
local recorder = require('records.changes.recorder')
local relations = require('records.read.relations')

local grants = {}

---@class Grants The field `grants` of a relation. read/filter.lua fills `values`.
---@field result boolean The result of the relation that lets a row match: false inside a $not.
---@field values table<any, any> The values that were looked up with that result, by relations.key_of().
---@field log_ends table<string, integer|false> For each space that the relation reads: the end of its log when the read began.

local function collect_log_ends(relation, log_ends)
    log_ends[relation.space.name] = recorder.last_number(relation.space.name) or false
    relations.visit(relation.filters[1], function(nested) collect_log_ends(nested, log_ends) end)
    return log_ends
end

local function watch_clauses(compiled_filter, result, watched)
    for _, clause in ipairs(compiled_filter.clauses or {}) do
        if clause.is_rule and clause.kind == 'related' then
            clause.grants = {result = result, values = {}, log_ends = collect_log_ends(clause, {})}
            table.insert(watched, clause)
        elseif clause.is_rule then
            local is_negation = clause.kind == 'not'
            for _, branch in ipairs(clause.filters) do
                watch_clauses(branch, result ~= is_negation, watched)
            end
        end
    end
end

--- Makes the relations in the rule of a filter record their grants, and adds these relations to `watched`.
function grants.watch(compiled_filter, watched)
    watch_clauses(compiled_filter, true, watched)
end

local function can_have_changed(relation)
    for name, log_end in pairs(relation.grants.log_ends) do
        if log_end ~= recorder.last_number(name) then
            return true
        end
    end
    return false
end

--- Returns the values of the grants that a write can have ended since watch().
---@param meter Meter That of the read.
function grants.list_doubtful(relation, meter)
    local values = {}
    if not can_have_changed(relation) then
        return values
    end
    local list = relation.grants.result and meter:state_of(relation).list
    if list then
        table.move(list.values, 1, #list.values, 1, values)
    end
    for key, value in pairs(relation.grants.values) do
        if not (list and list.is_listed[key]) then
            table.insert(values, value)
        end
    end
    return values
end

return grants
