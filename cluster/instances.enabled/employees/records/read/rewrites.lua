-- Simplifies a filter before it is planned, so that a rule is evaluated once for a read, and not once for each row.
-- With the rule "the organization of an issue has the caller as a member":
--
--   the issues of organization 7    the rule is tested for 7, and dropped
--   all issues                      the rule becomes `org_id in (7, 9)`, which indexes serve
--
-- A compiled filter (read/filter.lua) has conditions on `fields`, and `clauses`: 'or', 'not', 'words' (a full-text search) and
-- 'related'. A 'related' clause is a relation: the field `near` of a row must lead to a row of another space that matches a filter.
local filter = require('records.read.filter')
local residuals = require('records.read.residuals')
local sources = require('records.read.sources')
local wire = require('records.values.wire')

local rewrites = {}

local depends_only_on

local function clause_depends_only_on(clause, is_known)
    if clause.kind == 'related' then
        return is_known[clause.near.number] ~= nil
    end
    for _, branch in ipairs(clause.filters) do
        if not depends_only_on(branch, is_known) then
            return false
        end
    end
    return clause.kind ~= 'words' and clause.kind ~= 'derived'
end

-- True if a filter reads only fields whose numbers are keys of `is_known`.
function depends_only_on(compiled, is_known)
    for _, field_filter in ipairs(compiled.fields) do
        if is_known[field_filter.field.number] == nil then
            return false
        end
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        if not clause_depends_only_on(clause, is_known) then
            return false
        end
    end
    return true
end

--- Splits a filter into the part that depends only on one field, and the rest.
function rewrites.split_by_field(compiled, field)
    local is_known = {[field.number] = true}
    local own = {fields = {}, clauses = {}}
    local rest = {fields = {}, clauses = {}}
    for _, field_filter in ipairs(compiled.fields) do
        local part = field_filter.field == field and own or rest
        table.insert(part.fields, field_filter)
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        local part = clause_depends_only_on(clause, is_known) and own or rest
        table.insert(part.clauses, clause)
    end

    local own_filter = residuals.derive(compiled, own.fields, own.clauses)
    own_filter.coverage = nil
    return own_filter, residuals.derive(compiled, rest.fields, rest.clauses)
end

-- Returns {number of a field -> value} for the fields that have the same value in all matching rows.
local function find_fixed_values(compiled)
    local fixed = {}
    for _, field_filter in ipairs(compiled.fields) do
        local values = field_filter.bounds.values
        if values ~= nil and field_filter.field.collation == nil then
            local key, value = next(values)
            if value ~= nil and next(values, key) == nil then
                fixed[field_filter.field.number] = value
            end
        end
    end
    return fixed
end

-- Returns whether the rows with the fixed values match a clause, or nil if that depends on their other fields.
local function decide_clause(clause, fixed, meter)
    if clause_depends_only_on(clause, fixed) then
        return filter.matches_clause(clause, fixed, meter)
    elseif clause.kind == 'or' then
        for _, branch in ipairs(clause.filters) do
            if depends_only_on(branch, fixed) and filter.matches(branch, fixed, meter) then
                return true
            end
        end
    end
    return nil
end

--- Evaluates the clauses that have the same result for all rows with the values that the filter fixes. Returns the filter without
--- these clauses, or nil if no row matches.
---@param meter Meter
function rewrites.decide_fixed_clauses(compiled, meter)
    if compiled.clauses == nil or #compiled.fields == 0 then
        return compiled
    end

    local fixed = find_fixed_values(compiled)
    local undecided = {}
    for _, clause in ipairs(compiled.clauses) do
        local is_match = decide_clause(clause, fixed, meter)
        if is_match == false then
            return nil
        elseif is_match == nil then
            table.insert(undecided, clause)
        end
    end
    return residuals.derive(compiled, compiled.fields, undecided)
end

local function to_operands(field, values)
    local list = {}
    for i, value in ipairs(values) do
        list[i] = wire.value(field.type, value)
    end
    return #list == 1 and {eq = list[1]} or {['in'] = list}
end

--- Replaces each relation that at most `max` related rows match with a condition on its field `near`. Returns the same filter if no
--- relation was replaced.
---@param meter Meter
function rewrites.resolve_relations(compiled, max, meter)
    local resolved = compiled
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        local values = clause.kind == 'related' and clause.is_exact and sources.find_related_values(clause, max, meter)
        -- The values are cached for the whole read, so they can come from an earlier search with a higher maximum, for another parent.
        if values and #values <= max then
            local others = residuals.derive(resolved, resolved.fields, residuals.copy_clauses(resolved, clause))
            resolved = filter.with_conditions(others, clause.near, to_operands(clause.near, values))
        end
    end
    return resolved
end

return rewrites
