-- Reads the formats of spaces, with the real type of each field.
--
-- When a field is added, Tarantool checks all rows, unless the field is nullable and of type `any`. So schema/format_changes.lua adds
-- a field to a large space as `any`. The real type is then in the key `checked_as`, and a constraint that is named after the type
-- enforces it (values/type_constraint.lua). This module hides that encoding from all other code.
local private_interfaces = require('replicaset.private_interfaces')
local revisions = require('records.catalog.revisions')
local type_constraint = require('records.values.type_constraint')

local formats = {}

-- Replaces the function id in each type constraint with the name of the function. Changes the format, and returns it.
local function restore_function_names(format)
    for _, entry in ipairs(format) do
        if entry.constraint ~= nil and entry.constraint[entry.checked_as] ~= nil then
            entry.constraint[entry.checked_as] = type_constraint.NAME
        end
    end
    return format
end

-- Tarantool's own box.schema.space.format, which allow_editing() wraps.
local builtin_format

--- Lets migrations and other programs edit the result of space:format(), and store it again. Tarantool 3 returns the id of
--- the function of a constraint, but accepts only its name. Idempotent.
function formats.allow_editing()
    builtin_format = builtin_format or private_interfaces.get('box.schema.space.format')
    if builtin_format == nil then
        return
    end
    rawset(box.schema.space, 'format', function(space_id, new_format)
        if new_format ~= nil then
            return builtin_format(space_id, new_format)
        end
        return restore_function_names(builtin_format(space_id))
    end)
end

-- Returns one field of a format with its real type, and without `checked_as` and the type constraint.
local function decode_entry(stored)
    if stored.checked_as == nil then
        return stored
    end
    local entry = table.deepcopy(stored)
    entry.checked_as = nil
    -- A stored format can have a leftover `checked_as` beside a real type.
    if entry.type == 'any' then
        entry.type = stored.checked_as
    end
    if entry.constraint ~= nil then
        entry.constraint[stored.checked_as] = nil
        if next(entry.constraint) == nil then
            entry.constraint = nil
        end
    end
    return entry
end

---@param stored table[] A format as Tarantool has it.
---@return table[] format The format with the real types.
function formats.decode(stored)
    local format = {}
    for number, entry in ipairs(stored) do
        format[number] = decode_entry(entry)
    end
    return format
end

---@param name string The stored name of a space.
---@return table[] format The format with the real types; empty if the space does not exist.
function formats.read(name)
    local stored_space = box.space[name]
    if stored_space == nil then
        return {}
    end
    return formats.decode(stored_space:format())
end

--- Like read(), but decodes each format only once. The result is shared, and must not be changed.
---@param name string
---@return table[]
function formats.read_shared(name)
    local revision = revisions.of(name)
    revision.format = revision.format or formats.read(name)
    return revision.format
end

return formats
