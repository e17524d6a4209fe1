-- Nested writes. A step of a write can have `parent = {place, field}`: its rows are then children of the earlier row at position
-- `place` of the same write, and refer to it by `field`. A new child gets the id of the parent, which may just have been generated.
-- A step that changes or removes a stored child treats that row as not found unless it already refers to the parent.
--
-- A target (write/targets.lua) is one row of a step: {space, values, is_new, write}, where `write` is the step's state for that row.
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local field_values = require('records.constraints.field_values')
local kinds = require('records.constraints.kinds')
local rejections = require('records.write.rejections')
local row_constraints = require('records.write.row_constraints')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local children = {}

local NONE = {}
local PARENT_KEYS = validation.set({'place', 'field'})
-- The state of a new row before the write. constraints.check_references() then checks all references, not only changed ones.
local NO_PREVIOUS_ROW = nil

-- Validates the `parent` of a step. Returns {place, field}, with the field itself instead of its name.
function children.parse_parent(space, given)
    validation.check_keys(given, PARENT_KEYS, 'a write')
    local field = space.by_name[given.field]
    if field == nil or field.references == nil then
        validation.refuse('children by %s.%s', space.name, given.field)
    end
    return {place = given.place, field = field}
end

-- With sharding, keeps the bucket of a new child on this shard until the write ends. That cannot happen earlier, because the
-- bucket can depend on the id of the parent. Returns a rejection if the bucket is on another shard, otherwise nil.
local function hold_bucket(target)
    local try_hold = target.write.hold
    if try_hold == nil then
        return nil
    end
    local bucket = buckets.of_values(target.space, target.values)
    if bucket == nil or try_hold(bucket) then
        return nil
    end

    if buckets.readable().has[bucket] then
        -- The bucket is here, but it is moving. The gateway retries after this error.
        box.error(box.error.TRANSACTION_CONFLICT)
    end
    return {status = 'rejected', code = 'SEVERAL_SHARDS'}
end

--- Returns the fields of `same` that a new row omits, and that have no default. They get the values of the parent.
---@param reference table? The field by which the row refers to its parent. Nil if the row is no child.
---@return {own: table, target: table}[]
function children.list_inherited(space, row, reference)
    if reference == nil then
        return NONE
    end
    local inherited = {}
    for _, pair in ipairs(row_constraints.list_shared_fields(space, reference)) do
        if row[pair.own.number] == nil and not pair.own.has_default then
            table.insert(inherited, pair)
        end
    end
    return inherited
end

--- True if the field is one of list_inherited().
function children.inherits(space, row, reference, field)
    for _, pair in ipairs(children.list_inherited(space, row, reference)) do
        if pair.own == field then
            return true
        end
    end
    return false
end

-- The transaction cannot look for the row to which such a field refers, and nobody knew its value before.
local function refers_to_other_engine(space, field)
    local referenced = field.references and box.space[field.references]
    return referenced ~= nil and referenced.engine ~= box.space[space.name].engine
end

-- Gives a new child its inherited values. Returns a rejection or nil.
local function inherit_values(target, reference)
    local space, row = target.space, target.values
    for _, pair in ipairs(children.list_inherited(space, row, reference)) do
        local parent = kinds.find_local_target(space, reference, row)
        local value = parent and field_values.get(parent, pair.target)
        if value ~= nil and refers_to_other_engine(space, pair.own) then
            local message = '%s.%s refers to a space of the other engine, so a child cannot take it from its parent: give its value'
            return validation.not_possible(message:format(space.declared_name, pair.own.name))
        elseif value ~= nil then
            row[pair.own.number] = pair.own.type.parse(wire.value(pair.target.type, value))
        end
    end
    return nil
end

-- Links the targets of a step to their parent. `wire_id` is its id in the format of a reply. Returns a rejection or nil.
function children.attach(targets, field, wire_id)
    local parent_id = field.type.parse(wire_id)
    local rejection
    for _, target in ipairs(targets) do
        if target.is_new then
            target.values[field.number] = parent_id
            rejection = rejection or inherit_values(target, field) or hold_bucket(target)
        else
            -- write/stored_rows.lua finds the row only if it has the values in `owner`.
            target.write.owner = {{field = field, key = field.type.key(parent_id)}}
        end
    end
    return rejection
end

-- For the new children of a rejected parent: checks their references to other rows, so that the client learns all errors at once.
-- Returns one rejection for all references to missing rows, or nil.
function children.check_orphans(targets, parent_field)
    local rejection
    for i, target in ipairs(targets) do
        if target.is_new then
            -- {field -> whether the referenced row exists}, for the references that need no lookup.
            local known_references = table.copy(target.write.known or {})
            -- The parent counts as existing, because its own rejection is already reported.
            known_references[parent_field] = true
            -- With row-level rules, the guard makes a row that the caller cannot see count as missing (write/guards.lua).
            local guard = target.write.guard
            local row_rejection = constraints.check_references(target.space, target.values, NO_PREVIOUS_ROW, known_references, guard)
            -- A rejection tells the gateway the position of its row, counted from 0.
            local place_in_step = i - 1
            rejection = rejections.join(rejection, row_rejection, place_in_step)
        end
    end
    return rejection
end

return children
