-- Changes of the type of a field. Numbers can become other numbers, and texts can become dates or times, and back. The stored
-- type only grows, so such a field has values of several types, which are converted when they are read.
local decimal = require('decimal')
local ffi = require('ffi')
local types = require('records.values.types')

local conversions = {}

local IS_WHOLE = {unsigned = true, integer = true}
local IS_NUMBER = {unsigned = true, integer = true, number = true, double = true, decimal = true}
local IS_TEXT = {string = true, date = true, datetime = true}

-- The type in Tarantool for the values of a `stored` type and of a declared one; nil if there is none.
function conversions.common_type(stored, declared)
    if stored == declared or (stored == 'string' and IS_TEXT[declared]) then
        return stored
    end
    return IS_NUMBER[stored] and IS_NUMBER[declared] and (IS_WHOLE[stored] and IS_WHOLE[declared] and 'integer' or 'number') or nil
end

local function is_double(value)
    return type(value) == 'number' or ffi.istype('double', value)
end

-- The shortest text that is exactly this number.
local function text_of(value)
    if not is_double(value) then
        return (tostring(value):gsub('U?LL$', ''))
    end
    value = tonumber(value)
    for _, form in ipairs({value % 1 == 0 and '%.0f' or '%.15g', '%.16g'}) do
        if tonumber(form:format(value)) == value then
            return form:format(value)
        end
    end
    return ('%.17g'):format(value)
end

local function to_decimal(value)
    return decimal.is_decimal(value) and value or types.decimal.parse(text_of(value))
end

local function to_double(value)
    if is_double(value) then
        return tonumber(value)
    end
    local rounded = tonumber(text_of(value))
    local again = to_decimal(rounded)
    return again ~= nil and again == to_decimal(value) and rounded or nil
end

local function to_whole(field_type)
    return function(value) return field_type.parse(is_double(value) and tonumber(value) or (text_of(value):gsub('%.0*$', ''))) end
end

local function to_time(value)
    local as_text = types.datetime.as_text
    if as_text.has(value) then
        return value
    end
    return as_text.parse(types.date.has(value) and value .. 'T00:00:00Z' or (value:gsub('^([%d-]+) ', '%1T')))
end

-- Each returns a stored value in that type, or nil if something would be lost.
local CONVERT = {
    unsigned = to_whole(types.unsigned),
    integer = to_whole(types.integer),
    number = to_double,
    double = to_double,
    decimal = to_decimal,
    datetime = to_time,
    date = function(value) return types.date.parse((value:gsub('T00:00:00%.0+Z$', ''))) end,
}

local function is_less_number(a, b)
    if not decimal.is_decimal(a) and not decimal.is_decimal(b) then
        return types[(is_double(a) or is_double(b)) and 'number' or 'integer'].less(a, b)
    end
    local exact_a, exact_b = to_decimal(a), to_decimal(b)
    if exact_a == nil or exact_b == nil then
        return types.number.less(a, b)
    end
    return exact_a < exact_b
end

-- The variant of an entry of values/types.lua for a field that has had another type. It has one more function: convert(value).
function conversions.variant(type_name, field_type, stored_as)
    local convert = CONVERT[type_name]
    if convert == nil then
        return field_type
    end
    local function is_less_text(a, b)
        return (convert(a) or a) < (convert(b) or b)
    end
    return setmetatable({
        stored_as = stored_as,
        convert = convert,
        has = function(value) return (type(value) == 'string') == (stored_as == 'string') and value ~= nil and convert(value) ~= nil end,
        less = IS_TEXT[type_name] and is_less_text or is_less_number,
        key = function(value) return field_type.key(convert(value)) end,
        text = function(value) return field_type.text and field_type.text(convert(value)) or convert(value) end,
        sum = field_type.sum and function(value, amount) return field_type.sum(convert(value), amount) end,
    }, {__index = field_type})
end

return conversions
