-- Supports changing the declared type of a field. Numbers can become other numbers, and strings can become dates or times, and
-- back. The type of the field in Tarantool is only widened, so the field has values of several types, which are converted when read.
local decimal = require('decimal')
local decimal_texts = require('records.values.decimal_texts')
local ffi = require('ffi')
local types = require('records.values.types')

local conversions = {}

local IS_TEXT = {string = true, date = true, datetime = true}

-- Returns 'integer', 'float' or 'decimal'; nil for any other type, also for a type of Tarantool that cannot be declared.
local function get_number_kind(type_name)
    local field_type = types[type_name]
    return field_type and field_type.number_kind
end

-- Returns the name of the Tarantool type that holds the values of both a stored and a declared type, or nil if there is none.
function conversions.common_type(stored, declared)
    if stored == declared or (stored == 'string' and IS_TEXT[declared]) then
        return stored
    end

    local stored_kind = get_number_kind(stored)
    local declared_kind = get_number_kind(declared)
    if stored_kind == nil or declared_kind == nil then
        return nil
    elseif stored_kind == 'integer' and declared_kind == 'integer' then
        return 'integer'
    end
    return 'number'
end

local function is_double(value)
    return type(value) == 'number' or ffi.istype('double', value)
end

-- Returns the shortest string that reads back as exactly this number.
local function format_number(value)
    if decimal.is_decimal(value) then
        return decimal_texts.format(value)
    elseif not is_double(value) then
        -- LuaJIT prints a 64-bit integer with the suffix LL or ULL.
        return (tostring(value):gsub('U?LL$', ''))
    end

    local number = tonumber(value)
    local shortest_format = number % 1 == 0 and '%.0f' or '%.15g'
    for _, number_format in ipairs({shortest_format, '%.16g'}) do
        local text = number_format:format(number)
        if tonumber(text) == number then
            return text
        end
    end
    -- 17 digits are enough for any double.
    return ('%.17g'):format(number)
end

local function to_decimal(value)
    if decimal.is_decimal(value) then
        return value
    end
    return types.decimal.parse(format_number(value))
end

local function to_double(value)
    if is_double(value) then
        return tonumber(value)
    end
    local rounded = tonumber(format_number(value))
    local round_trip = to_decimal(rounded)
    local is_lossless = round_trip ~= nil and round_trip == to_decimal(value)
    return is_lossless and rounded or nil
end

local function to_integer(integer_type, value)
    if is_double(value) then
        return integer_type.parse(tonumber(value))
    end
    local without_zero_fraction = format_number(value):gsub('%.0*$', '')
    return integer_type.parse(without_zero_fraction)
end

local function to_time(value)
    local time_type = types.datetime.as_text
    if time_type.has(value) then
        return value
    elseif types.date.has(value) then
        return time_type.parse(value .. 'T00:00:00Z')
    end
    -- Accepts a space between the date and the time.
    local iso_text = value:gsub('^([%d-]+) ', '%1T')
    return time_type.parse(iso_text)
end

local function to_date(value)
    local without_midnight = value:gsub('T00:00:00%.0+Z$', '')
    return types.date.parse(without_midnight)
end

-- By the name of a declared type: converts a stored value to that type, or returns nil if information would be lost.
local CONVERT = {
    unsigned = function(value) return to_integer(types.unsigned, value) end,
    integer = function(value) return to_integer(types.integer, value) end,
    number = to_double,
    double = to_double,
    decimal = to_decimal,
    datetime = to_time,
    date = to_date,
}

-- True if a < b, where each can be an integer, a double or a decimal.
local function is_less_number(a, b)
    if decimal.is_decimal(a) or decimal.is_decimal(b) then
        local decimal_a = to_decimal(a)
        local decimal_b = to_decimal(b)
        -- A double can be NaN, infinite, or outside the range of decimals.
        if decimal_a == nil or decimal_b == nil then
            return types.number.less(a, b)
        end
        return decimal_a < decimal_b
    elseif is_double(a) or is_double(b) then
        return types.number.less(a, b)
    end
    return types.integer.less(a, b)
end

-- Returns the field type (an entry of values/types.lua) for a field that has had another type. The result works like `field_type`,
-- but converts each stored value first, and also has convert(value). `stored_as` is the type of the field in Tarantool.
function conversions.variant(type_name, field_type, stored_as)
    local convert = CONVERT[type_name]
    if convert == nil then
        return field_type
    end
    local stores_strings = stored_as == 'string'

    local function is_convertible(value)
        local is_string = type(value) == 'string'
        if is_string ~= stores_strings then
            return false
        end
        return value ~= nil and convert(value) ~= nil
    end

    local function is_less_text(a, b)
        return (convert(a) or a) < (convert(b) or b)
    end

    local function to_wire(value)
        local converted = convert(value)
        return field_type.text and field_type.text(converted) or converted
    end

    local variant = {
        stored_as = stored_as,
        convert = convert,
        has = is_convertible,
        less = IS_TEXT[type_name] and is_less_text or is_less_number,
        key = function(value) return field_type.key(convert(value)) end,
        equals = false,
        text = to_wire,
    }
    if field_type.sum then
        variant.sum = function(value, amount) return field_type.sum(convert(value), amount) end
    end
    return setmetatable(variant, {__index = field_type})
end

return conversions
