-- Reads a field of a row, whether it is stored or derived (read/derived_fields.lua). A derived field can yield.
local hot_loops = require('records.values.hot_loops')
local tuple_fields = require('records.values.tuple_fields')

hot_loops.add_module()

local row_values = {}

--- Returns the value of a field, or nil for null.
function row_values.read(row, field)
    if field.derivation ~= nil then
        return field.derivation.compute(row)
    end
    return (tuple_fields.read(row, field.number))
end

--- True if a field can have values of another type: in a space of another program, or after its type has changed.
function row_values.can_have_other_types(space, field)
    return space.is_existing or field.type.convert ~= nil
end

--- Returns the value that clients see: null counts as the default, and NaN or a value of another type as null.
function row_values.read_valid(space, field, row)
    local value = row_values.read(row, field)
    if value == nil then
        return field.default
    elseif type(value) == 'number' and value ~= value then
        return nil
    elseif row_values.can_have_other_types(space, field) and not field.type.has(value) then
        return nil
    end
    return value
end

--- Like read_valid(), and converts a number that was stored with a former type of its field.
function row_values.read_number(space, field, row)
    local value = row_values.read_valid(space, field, row)
    if value ~= nil and field.type.convert ~= nil then
        return field.type.convert(value)
    end
    return value
end

return row_values
