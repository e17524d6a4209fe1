-- Converts rows, ids and keys for the gateway, and back. Values of types that its MessagePack decoder lacks are text.
-- An id is the value of the key field, or the list of the values of a composite key.
local binary = require('records.values.binary')
local tuple_fields = require('records.values.tuple_fields')
local types = require('records.values.types')
local validation = require('records.values.validation')

local wire = {}

-- Stands for a value of another type, if that cannot be sent or would be misread.
local MISFIT = setmetatable({}, {__serialize = 'map'})

local function convert(field_type, value)
    if value == nil then
        return box.NULL
    elseif field_type.text ~= nil then
        return field_type.has(value) and field_type.text(value) or MISFIT
    elseif types.string.has(value) or types.number.has(value) or type(value) == 'boolean' then
        return value
    end
    return MISFIT
end

wire.MISFIT, wire.value = MISFIT, convert

-- The values of these fields in a row.
function wire.key(fields, row)
    local converted = table.new(#fields, 0)
    for i, field in ipairs(fields) do
        converted[i] = convert(field.type, row[field.number])
    end
    return converted
end

-- Converts a list of values, which it can change. Sends only the declared fields of an existing space.
function wire.row(space, values)
    if space.is_existing then
        return wire.key(space.fields, values)
    end
    for number, field_type in pairs(space.text_types) do
        -- `== nil` would call the slow metamethod of a decimal, a time or a UUID.
        if not rawequal(values[number], nil) then
            values[number] = convert(field_type, values[number])
        end
    end
    if space.bucket_number ~= nil and #values >= space.bucket_number then
        table.remove(values, space.bucket_number)
    end
    return values
end

-- Returns a value of any type that a field can have had, in a form that can be sent.
local function convert_former(value)
    local plain = convert(types.string, value)
    if plain ~= MISFIT then
        return plain
    end
    for _, field_type in ipairs({types.decimal, types.uuid, types.datetime, types.any}) do
        if field_type.has(value) then
            return field_type.text(value)
        end
    end
    return MISFIT
end

-- Like wire.row(), for a row of the change log. A value from before a change of its field's type is sent as {former = value}, if it
-- does not fit the new type.
function wire.logged_row(space, values)
    if space.is_existing then
        return wire.row(space, values)
    end
    local former = {}
    for number, field_type in pairs(space.changed_types) do
        local value = values[number]
        if value ~= nil and not field_type.has(value) then
            local is_after_bucket = space.bucket_number ~= nil and number > space.bucket_number
            former[is_after_bucket and number - 1 or number] = convert_former(value)
        end
    end
    local row = wire.row(space, values)
    for position, value in pairs(former) do
        row[position] = {former = value}
    end
    return row
end

-- Returns the values of a new row by field number: the gateway does not know the hidden field of catalog/bucket_field.lua.
function wire.parse_row(space, given)
    if space.bucket_number == nil or space.is_existing or type(given) ~= 'table' or #given < space.bucket_number then
        return given
    end
    local values = table.copy(given)
    table.insert(values, space.bucket_number, box.NULL)
    return values
end

-- Converts a tuple of a space that is not sent as it is stored.
function wire.tuple(space, tuple)
    -- Cutting a field out of a tuple takes a fifth of the time of decoding it.
    local only_hides_bucket = not space.is_existing and next(space.text_types) == nil
    if only_hides_bucket then
        return tuple:transform(space.bucket_number, 1)
    end
    return wire.row(space, space.is_existing and tuple_fields.read_all(tuple) or tuple_fields.decode(tuple))
end

function wire.rows(space, tuples)
    if space.is_sent_as_stored then
        return tuples
    end
    local converted = {}
    for i, tuple in ipairs(tuples) do
        converted[i] = wire.tuple(space, tuple)
    end
    return converted
end

function wire.id(fields, row)
    return #fields > 1 and wire.key(fields, row) or convert(fields[1].type, row[fields[1].number])
end

-- Returns the key for the primary index, or nil if no row can have this id; then also the field and the value that do not fit.
function wire.parse_id(space, id)
    local is_composite = #space.key > 1
    if rawequal(id, nil) or is_composite and (type(id) ~= 'table' or #id ~= #space.key) then
        return nil
    end
    local key = table.new(#space.key, 0)
    for i, field in ipairs(space.key) do
        local part = id
        if is_composite then
            part = id[i]
        end
        key[i] = field.type.parse(part)
        if key[i] == nil then
            return nil, field, part
        end
    end
    return binary.pack(key)
end

-- The inverse of wire.key(). A value of another type stays as it is: the index can have it.
function wire.parse_key(fields, given)
    if given == nil then
        return nil
    elseif #given ~= #fields then
        validation.refuse('a key of %d values in this order', #given)
    end
    local key = {}
    for i, field in ipairs(fields) do
        if type(given[i]) == 'table' or field.type.lacks and field.type.lacks(given[i]) then
            local message = ('a list cannot continue after a row whose %s is no %s'):format(field.name, field.type_name)
            validation.lack(message, message .. ': choose another order')
        end
        key[i] = given[i] ~= nil and field.type.parse(given[i]) or given[i]
    end
    return key
end

-- The values of these fields in a row. The round trip through the wire format gives them the types that an index takes.
function wire.to_index_key(fields, row)
    return wire.parse_key(fields, wire.key(fields, row))
end

return wire
