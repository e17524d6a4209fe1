-- Tests a written row against the constraints that config.yaml declares (constraints/kinds.lua). They
-- hold for every caller, unlike the row-level rules of write/guards.lua.
local compilation = require('records.constraints.compilation')
local field_values = require('records.constraints.field_values')
local rejections = require('records.write.rejections')
local trees = require('records.constraints.trees')
local validation = require('records.values.validation')

local row_constraints = {}

local NONE = {}

--- Returns the constraints of a served space. Raises a reply that refuses the write if one is invalid.
---@return Constraint[]
function row_constraints.list(space)
    if not space.has_constraints then
        return NONE
    elseif space.constraints == nil then
        local is_valid, result = pcall(compilation.compile, space, space.catalog.declared)
        if not is_valid then
            validation.explain(('spaces.%s has an invalid constraint: %s'):format(space.declared_name, result))
        end
        space.constraints = result
    end
    return space.constraints
end

--- False if an update writes none of these fields. That is cheaper to tell than whether their values differ.
---@param write ConstrainedWrite
function row_constraints.can_change(fields, previous, write)
    local changes = write.applied_changes
    if not previous or changes == nil then
        return true
    end
    for _, field in ipairs(fields) do
        if not rawequal(changes[field.number], nil) then
            return true
        end
    end
    return false
end

local function is_affected(constraint, row, previous, write)
    if constraint.tests_each_update then
        return true
    end
    return row_constraints.can_change(constraint.fields, previous, write) and field_values.has_any_changed(constraint.fields, row, previous)
end

local function reject(constraint)
    return {status = 'rejected', code = 'CONSTRAINT_VIOLATED', constraint = constraint.name}
end

--- Returns one rejection for all constraints that a row violates, or nil.
---@param previous table? Nil for a new row.
---@param write ConstrainedWrite
---@param missing_reference table? The rejection of a reference to a missing or hidden row. `same` and `tree` are then not tested,
--- because their results would tell the two apart.
function row_constraints.check(space, row, previous, write, missing_reference)
    local rejection
    for _, constraint in ipairs(row_constraints.list(space)) do
        local is_skipped = (constraint.reference ~= nil or constraint.is_tree) and missing_reference ~= nil
        local applies = not is_skipped and is_affected(constraint, row, previous, write)
        if applies and constraint.is_violated(row, previous, write) then
            -- Such a row is refused as a duplicate. A cycle would tell that the stored row, which can be hidden, is an ancestor.
            local is_duplicate = constraint.is_tree and previous == nil and write.written == nil and trees.is_id_taken(space, row)
            if not is_duplicate then
                rejection = rejections.join(rejection, reject(constraint))
            end
        end
    end
    return rejection
end

--- Tests the tree again for a row that has got its id only by the insert: another program can have left a reference to that id.
--- Returns a rejection or nil.
function row_constraints.check_generated_id(space, row)
    for _, constraint in ipairs(row_constraints.list(space)) do
        if constraint.is_tree and constraint.is_violated(row) then
            return reject(constraint)
        end
    end
    return nil
end

--- Returns the first constraint that forbids `on_remove: set_null` to turn `previous` into `row`, or nil. A constraint on other
--- fields is not tested: a row that is older than that constraint must not prevent the removal.
---@return Constraint?
function row_constraints.find_obstacle_to_clearing(space, row, previous)
    for _, constraint in ipairs(row_constraints.list(space)) do
        if field_values.has_any_changed(constraint.fields, row, previous) and constraint.is_violated(row, previous, NONE) then
            return constraint
        end
    end
    return nil
end

--- Returns the fields that `same` pairs with those of the row to which a reference leads.
---@return {own: table, target: table}[]
function row_constraints.list_shared_fields(space, reference)
    for _, constraint in ipairs(row_constraints.list(space)) do
        if constraint.reference == reference then
            return constraint.pairs_of_fields
        end
    end
    return NONE
end

--- Converts what a gateway has read of a row on another shard into a row for `same`. Returns true if the gateway has sent nothing.
---@param given table? {name of a field -> value}
function row_constraints.parse_target(space, reference, given)
    for _, constraint in ipairs(row_constraints.list(space)) do
        if constraint.reference == reference and given ~= nil then
            local row = {}
            for _, pair in ipairs(constraint.pairs_of_fields) do
                local value = given[pair.own.name]
                if value ~= nil then
                    row[pair.target.number] = pair.own.type.parse(value)
                end
            end
            return row
        end
    end
    return true
end

return row_constraints
