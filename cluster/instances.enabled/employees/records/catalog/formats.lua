-- Reads formats. Tarantool checks all rows for a new field, unless that is nullable and of type `any`. So a field that is added to a
-- large space is stored as such, with its real type in `checked_as`, and with a constraint of that name (values/type_constraint.lua).
-- schema/format_changes.lua writes these entries. All other code sees them with their real type.
local type_constraint = require('records.values.type_constraint')

local formats = {
    -- The key by which a node tells its peers that it knows `checked_as`. Watching a key needs no privilege.
    KNOWS_CHECKED_TYPES = 'records.knows_checked_types',
}

function formats.announce()
    if box.broadcast ~= nil then
        box.broadcast(formats.KNOWS_CHECKED_TYPES, true)
    end
end

local function name_constraints(format)
    for _, entry in ipairs(format) do
        if entry.constraint ~= nil and entry.constraint[entry.checked_as] ~= nil then
            entry.constraint[entry.checked_as] = type_constraint.NAME
        end
    end
    return format
end

local builtin_format

--- Lets migrations and other programs edit the result of space:format(), and store it again. Tarantool 3.3 returns the id of
--- the function of a constraint, but accepts only its name. Idempotent.
function formats.allow_editing()
    builtin_format = builtin_format or box.schema.space.format
    rawset(box.schema.space, 'format', function(space_id, new_format)
        if new_format ~= nil then
            return builtin_format(space_id, new_format)
        end
        return name_constraints(builtin_format(space_id))
    end)
end

local function decode_entry(stored)
    if stored.checked_as == nil then
        return stored
    end
    local entry = table.deepcopy(stored)
    entry.checked_as = nil
    -- A leader of an older version can have given it another type.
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
---@return table[] format With the real types.
function formats.decode(stored)
    local format = {}
    for number, entry in ipairs(stored) do
        format[number] = decode_entry(entry)
    end
    return format
end

---@param name string The stored name of a space.
---@return table[] format With the real types; empty if the space does not exist.
function formats.read(name)
    local existing = box.space[name]
    if existing == nil then
        return {}
    end
    return formats.decode(existing:format())
end

return formats
