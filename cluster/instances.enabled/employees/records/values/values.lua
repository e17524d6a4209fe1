-- Checks values from the gateway or config.yaml against their declared fields.
local decimal = require('decimal')
local stamps = require('records.values.stamps')

local values = {}

local KEY_ESCAPES = {['%'] = '%25', [':'] = '%3A'}

local function type_problem(field)
    return ('must be of type %s%s'):format(field.type_name, field.type.example and (', such as "%s"'):format(field.type.example) or '')
end

local function fits(field, stored)
    return (field.values == nil or field.has_value[stored]) and (field.type.convert == nil or field.type.convert(stored) ~= nil)
end

-- Adds or drops zeros at the end of a decimal. A value that would be rounded stays, and its constraint refuses it.
local function with_scale(value, scale)
    local scaled = decimal.rescale(value, scale)
    if decimal.is_decimal(scaled) and scaled == value then
        return scaled
    end
    return value
end

-- True if a release is giving a nullable field a default. Newer gateways would show the null of an older gateway as that default, but
-- their indexes and unique keys find the default only if it is stored.
function values.replaces_null(field)
    return field.is_nullable and field.newer ~= nil and field.newer.has_default
end

-- Returns why a field cannot have this value, or nil; and the value as it is stored.
function values.check(field, value)
    if value == nil and values.replaces_null(field) then
        return nil, stamps.choose_default(field.newer)
    elseif value == nil then
        -- A missing key is generated, or the write is rejected (write/new_rows.lua).
        return not (field.is_nullable or field.is_key) and 'must not be null' or nil, nil
    end
    local parsed = field.type.parse(value)
    -- `== nil` would call the slow metamethod of a decimal, a time or a UUID.
    if rawequal(parsed, nil) then
        return type_problem(field), nil
    elseif field.values ~= nil and not field.has_value[value] then
        return 'must be one of ' .. table.concat(field.values, ', '), nil
    elseif field.newer ~= nil and not fits(field.newer, parsed) then
        return 'does not fit the declaration that is being released', nil
    elseif field.type.check ~= nil then
        return field.type.check(field, parsed)
    end
    local min, max = field.min, field.max
    if (min ~= nil and field.type.less(parsed, min)) or (max ~= nil and field.type.less(max, parsed)) then
        return 'is outside its limits', nil
    elseif field.scale ~= nil then
        return nil, with_scale(parsed, field.scale)
    end
    return nil, parsed
end

-- Why only this Tarantool cannot have a value from the gateway, or nil.
function values.lack(field, value)
    return field.type.lacks and field.type.lacks(value)
end

-- Returns the row to store, and the problems of its values by field number; nil for a valid row.
function values.parse_row(fields, given)
    local row, problems = table.new(#fields, 0), nil
    for number = 1, #fields do
        local field = fields[number]
        local problem, stored = nil, field.default
        if field.is_hidden and given[number] ~= nil then
            problem = 'is not declared, or not ready'
        elseif stamps.is_now(field, given[number]) then
            stored = given[number]
        elseif not field.has_default or given[number] ~= nil then
            problem, stored = values.check(field, given[number])
        end
        if problem ~= nil then
            problems = problems or {}
            problems[number] = problem
        end
        row[number] = rawequal(stored, nil) and box.NULL or stored
    end
    return row, problems
end

-- A value of a tuple as a part of a key. Tarantool 2.6 decodes these two types to values that their indexes refuse.
function values.for_index(field, value)
    if field.type_name == 'varbinary' then
        return field.type.parse(field.type.text(value))
    end
    return field.type_name == 'double' and field.type.parse(value) or value
end

-- A text that is the same for rows with equal values in these fields; nil if a value is null or has another type.
function values.key_of(fields, row)
    local text
    for _, field in ipairs(fields) do
        local value = row[field.number]
        if value == nil or not field.type.has(value) then
            return nil
        end
        local key = field.type.key(value)
        key = type(key) == 'number' and ('%.17g'):format(key) or key
        text = #fields == 1 and key or (text and text .. ':' or '') .. key:gsub('[%%:]', KEY_ESCAPES)
    end
    return text
end

return values
