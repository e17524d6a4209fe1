-- Decides which fields have a collation. In a space of this project, the format says so, as `compared_by`: Tarantool would
-- pass a `collation` on to new indexes. The leader sets it when the indexes are complete (schema/space_schema.lua). So all
-- nodes change their order at the same point of the log.
--
-- Each function takes a bound space, and returns one whose fields have those collations, and types that sort by them. Only a result of
-- the functions named copy_as_...() may be changed.
local collation = require('records.values.collation')
local declared_space = require('records.declaration.declared_space')
local formats = require('records.catalog.formats')

local collated_fields = {}

-- Gives a single field a collation, which can be nil, and the type that sorts by it.
function collated_fields.set_collation(field, name)
    field.collation = name
    if name ~= nil then
        field.type = setmetatable({less = collation.less}, {__index = field.type})
    end
end

-- `collations` is {field number -> collation}, here and below.
local function copy_with(declared, collations)
    return declared_space.copy(declared, function(copy, field)
        collated_fields.set_collation(copy, collations[field.number])
    end)
end

local function list_declared_collations(declared)
    local collations = {}
    for _, field in ipairs(declared.fields) do
        collations[field.number] = field.collation
    end
    return collations
end

-- Most spaces have no collation, and so need no copy.
local function with_collations(declared, collations)
    local has_none = next(collations) == nil and next(list_declared_collations(declared)) == nil
    return has_none and declared or copy_with(declared, collations)
end

-- A field that is not stored yet has its declared collation.
local function read_stored_collations(declared)
    local format = formats.read_shared(declared.name)
    local collations = list_declared_collations(declared)
    for _, field in ipairs(declared.fields) do
        local stored = format[field.number]
        if stored ~= nil then
            collations[field.number] = stored.compared_by
        end
    end
    return collations
end

-- For a space of another program.
function collated_fields.copy_as_declared(declared)
    return copy_with(declared, list_declared_collations(declared))
end

function collated_fields.copy_as_stored(declared)
    return copy_with(declared, read_stored_collations(declared))
end

function collated_fields.as_stored(declared)
    return with_collations(declared, read_stored_collations(declared))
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

-- What the leader stores: a hidden field keeps its collation.
function collated_fields.as_wanted(declared)
    local collations = read_stored_collations(declared)
    for _, field in ipairs(declared.fields) do
        if not field.is_hidden then
            collations[field.number] = field.collation
        end
    end
    return with_collations(declared, collations)
end

return collated_fields
