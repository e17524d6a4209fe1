-- Reads and compares the values that constraints test. A row is a stored tuple, or the list of the values of a new row.
local msgpack = require('msgpack')
local values = require('records.values.values')

local field_values = {}

--- Returns the value that clients see in a field: a row that is older than the field has its default. Never returns box.NULL.
function field_values.get(row, field)
    local value = row[field.number]
    if value == nil then
        return field.default
    end
    return value
end

--- True if two results of get() are equal. Unlike in SQL, null equals null.
function field_values.are_equal(field, a, b)
    if rawequal(a, b) then
        return true
    elseif a == nil or b == nil then
        return false
    elseif not (field.type.has(a) and field.type.has(b)) then
        -- Another program has stored a value of another type.
        return msgpack.encode(a) == msgpack.encode(b)
    elseif field.type.equals then
        return field.type.equals(a, b)
    end
    return field.type.key(a) == field.type.key(b)
end

--- True if a write changes the value of a field. `previous` is nil for a new row.
function field_values.has_changed(field, row, previous)
    if previous == nil then
        return true
    end
    return not field_values.are_equal(field, field_values.get(row, field), field_values.get(previous, field))
end

--- Like has_changed(), for any of several fields.
function field_values.has_any_changed(fields, row, previous)
    for _, field in ipairs(fields) do
        if field_values.has_changed(field, row, previous) then
            return true
        end
    end
    return false
end

--- Returns the keys under which an index can have the values of a row. Texts are looked up in each of their forms, all in the
--- same one. `finish` makes a key of each list of values.
function field_values.list_index_keys(fields, row, finish)
    local forms, count, keys = {}, 1, {}
    for i, field in ipairs(fields) do
        local value = values.for_index(field, row[field.number])
        forms[i] = field.type.forms and field.type.forms(value) or {value}
        count = math.max(count, #forms[i])
    end
    for form = 1, count do
        local key = table.new(#fields, 0)
        for i = 1, #fields do
            key[i] = forms[i][form] or forms[i][1]
        end
        keys[form] = finish(key)
    end
    return keys
end

return field_values
