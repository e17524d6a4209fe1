-- Decides which fields have a collation. In a space of this project, the format says so, as `compared_by`: Tarantool would
-- pass a `collation` on to new indexes. The leader sets it when the indexes are complete (schema/space_schema.lua). So all
-- nodes change their order at the same point of the log, whatever each of them declares.
--
-- Each function takes a bound space, and returns a copy whose fields have those collations, and types that sort by them.
local collation = require('records.values.collation')
local declared_space = require('records.declaration.declared_space')

local collated_fields = {}

-- The declared fields that this node has seen stored as declared: 'applied', or 'replaced' if they have another collation by now.
local states = setmetatable({}, {__mode = 'k'})

-- For a reload of config.yaml, which asks for its collations again.
function collated_fields.forget_replacements()
    for field, state in pairs(states) do
        if state == 'replaced' then
            states[field] = nil
        end
    end
end

-- Gives a single field a collation, which can be nil, and the type that sorts by it.
function collated_fields.set_collation(field, name)
    field.collation = name
    if name ~= nil then
        field.type = setmetatable({less = collation.less}, {__index = field.type})
    end
end

local function copy_of(declared, collation_of)
    return declared_space.copy(declared, function(copy, field)
        collated_fields.set_collation(copy, collation_of(field))
    end)
end

-- For a space of another program.
function collated_fields.as_declared(declared)
    return copy_of(declared, function(field) return field.collation end)
end

function collated_fields.as_stored(declared)
    local format = box.space[declared.name] and box.space[declared.name]:format() or {}
    return copy_of(declared, function(field)
        local stored = format[field.number]
        if stored == nil then
            return field.collation
        end
        if stored.compared_by == field.collation then
            states[field.origin] = 'applied'
        elseif states[field.origin] ~= nil then
            states[field.origin] = 'replaced'
        end
        return stored.compared_by
    end)
end

-- Takes some fields of a result of as_stored(). Returns copies with their declared collations, or nil if each field has its collation.
function collated_fields.with_awaited_collations(fields)
    local copies = {}
    local is_any_awaited = false
    for i, field in ipairs(fields) do
        copies[i] = table.copy(field)
        collated_fields.set_collation(copies[i], field.origin.collation)
        is_any_awaited = is_any_awaited or (field.collation == nil and field.origin.collation ~= nil)
    end
    return is_any_awaited and copies or nil
end

-- What this node stores as the leader. It does not undo the change of another leader, whose declaration is newer: during
-- a release, the order would change with each election.
function collated_fields.as_wanted(declared)
    local stored = collated_fields.as_stored(declared)
    return copy_of(declared, function(field) return (states[field.origin] and stored.fields[field.number] or field).collation end)
end

return collated_fields
