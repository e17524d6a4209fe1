-- Decides how a derived field gets the total of a list (read/related_totals.lua) for one value of the join:
--
--   count   an index counts the related rows
--   seek    an index has the related rows in the order of the operand, so the first match from one end is the minimum or maximum
--   scan    all related rows are read
--
-- A relation (read/relations.lua) joins two fields. For the payroll of a team, `near` is the id of the team, and `far` is the team_id of
-- its workers. A path (read/paths.lua) is the parts of one index to read. Its parameter is the value of the join. The residual of a path
-- is the rest of the filter, which the index does not enforce, and which is tested on each row.
local paths = require('records.read.paths')
local residuals = require('records.read.residuals')
local rewrites = require('records.read.rewrites')
local sizes = require('records.read.sizes')
local sources = require('records.read.sources')

local total_plans = {}

---@class TotalPlan
---@field method 'count'|'seek'|'scan'
---@field filter table What the rows are tested with.
---@field path Path? Nil for a scan, whose index read/relations.lua chooses.
---@field key_filter table? What the value of the join is tested with, in place of each row.
---@field has_rival boolean? True if another index, the rival, can have fewer rows than the seek passes: read/extremes.lua reads both.

local NOT_NULL_RANGES = {{low = {value = box.NULL, is_exclusive = true}}}

-- Returns the part of the filter that depends only on the join, or nil; and the rest, with the join as its parameter.
local function split_filter(relation)
    local compiled = relation.filters[1]
    -- A part that can fail must not be tested before the rule, or without a row.
    if not relation.is_exact or compiled.has_derived or compiled.can_be_too_deep then
        return nil, residuals.with_parameter(compiled, relation.far)
    end
    local key_filter, row_filter = rewrites.split_by_field(compiled, relation.far)
    row_filter.parameter = relation.far
    if residuals.is_empty(key_filter) then
        return nil, row_filter
    end
    return key_filter, row_filter
end

---@return TotalPlan?
local function plan_count(relation)
    if not relation.is_exact then
        return nil
    end
    local key_filter, row_filter = split_filter(relation)
    local path = paths.find_unsorted(row_filter)
    if path == nil or not sizes.can_count(path) then
        return nil
    end
    local residual = residuals.of_path(row_filter, path)
    if not residuals.is_empty(residual) then
        return nil
    end
    return {method = 'count', path = path, filter = residual, key_filter = key_filter}
end

-- Returns the stored field by which an index can sort the values of a minimum or maximum, or nil.
local function find_sorted_field(total)
    if total.take ~= 'min' and total.take ~= 'max' then
        return nil
    end
    local operand = total.operand
    if operand.derivation ~= nil then
        return operand.derivation.masked_field
    end
    return operand
end

-- Returns the path of an index whose prefixes have the join, and are followed by `field`. Returns nil if the index has none.
local function find_sorted_path(row_filter, relation, field, index)
    local column = index.by_number[field.number]
    local join_column = index.by_number[relation.far.number]
    if column == nil or join_column == nil or join_column.position >= column.position then
        return nil
    elseif not index.is_tree or column.collation ~= field.collation or join_column.collation ~= relation.collation then
        return nil
    end

    local path = paths.narrowest(row_filter, index, column.position - 1)
    if path.length < column.position - 1 then
        return nil
    end
    if path.ranges == paths.WHOLE_RANGE and column.is_nullable then
        path.ranges = NOT_NULL_RANGES
    end
    return path
end

---@return TotalPlan?
local function plan_seek(relation, field)
    -- While the type of a key changes, two indexes of the join need not accept the same values.
    if relation.near.type.convert ~= nil or relation.far.type.convert ~= nil then
        return nil
    end
    local key_filter, row_filter = split_filter(relation)
    local best
    for _, index in ipairs(relation.space.indexes) do
        local path = find_sorted_path(row_filter, relation, field, index)
        if path ~= nil and (best == nil or path.length > best.length) then
            best = path
        end
    end
    if best == nil then
        return nil
    end
    return {
        method = 'seek',
        path = best,
        filter = residuals.of_path(row_filter, best),
        key_filter = key_filter,
        has_rival = relation.is_exact and #row_filter.fields > 0 and #sources.list_paths(row_filter, best) > 0,
    }
end

---@param total RelatedTotal
---@return TotalPlan
function total_plans.choose(total)
    local relation = total.relation
    local plan
    if relation.is_list and not relation.is_recursive then
        local sorted_field = find_sorted_field(total)
        if sorted_field ~= nil then
            plan = plan_seek(relation, sorted_field)
        elseif total.take == 'count' then
            plan = plan_count(relation)
        end
    end
    return plan or {method = 'scan', filter = relation.filters[1]}
end

-- Lists the fields that the filter restricts to single values, by name. The join and `sorted_field` have their own places in an index.
local function list_fixed_fields(relation, sorted_field)
    local fields = {}
    for _, field_filter in ipairs(relation.filters[1].fields) do
        local field = field_filter.field
        if field_filter.bounds.values ~= nil and field ~= relation.far and field ~= sorted_field then
            table.insert(fields, field)
        end
    end
    table.sort(fields, function(a, b) return a.name < b.name end)
    return fields
end

local function fixes_all(path, fields)
    for _, field in ipairs(fields) do
        if path == nil or not paths.has_field(path, field, paths.count_fixed_columns(path)) then
            return false
        end
    end
    return true
end

--- Returns the index with which a total would read fewer related rows, in the form of read/advice.lua. Returns nil if none is known.
---@param total RelatedTotal
---@param plan TotalPlan
function total_plans.find_missing_index(total, plan)
    local relation = total.relation
    if not relation.is_list or relation.is_recursive then
        return nil
    end
    local sorted_field = find_sorted_field(total)
    if sorted_field == relation.far then
        sorted_field = nil
    end
    local fixed_fields = list_fixed_fields(relation, sorted_field)
    local path = plan.path or paths.find_unsorted(residuals.with_parameter(relation.filters[1], relation.far), relation.collation)
    local lacks_order = sorted_field ~= nil and plan.method ~= 'seek'
    if not lacks_order and fixes_all(path, fixed_fields) then
        return nil
    end

    local names = {relation.far.name}
    for _, field in ipairs(fixed_fields) do
        table.insert(names, field.name)
    end
    if sorted_field ~= nil then
        table.insert(names, sorted_field.name)
    end
    return {space = relation.space.declared_name, fields = names, is_order = true}
end

return total_plans
