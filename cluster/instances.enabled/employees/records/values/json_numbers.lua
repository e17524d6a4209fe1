-- Converts a number inside a JSON value to the type of a derived field (read/derivations.lua). Only a float is rounded.
local decimal = require('decimal')
local decimal_texts = require('records.values.decimal_texts')
local types = require('records.values.types')

local json_numbers = {}

local MAX_EXACT_DOUBLE = 2 ^ 53
local FLOAT_FORMATS = {'%.15g', '%.16g', '%.17g'}

--- True if a value stands for a number. Clients must store integers beyond 2^53 as strings, and can store decimals so.
function json_numbers.is_number(value, field_type)
    if type(value) ~= 'string' then
        return types.number.has(value) or decimal.is_decimal(value)
    elseif field_type.number_kind == 'decimal' then
        return field_type.parse(value) ~= nil or field_type.lacks(value) ~= nil
    end
    return value:find('^%-?%d+$') ~= nil and math.abs(assert(tonumber(value))) >= MAX_EXACT_DOUBLE
end

-- Returns the fewest digits that give the same float, as a client sees them.
local function format_float(float)
    local text
    for _, format in ipairs(FLOAT_FORMATS) do
        text = format:format(float)
        if tonumber(text) == float then
            break
        end
    end
    return text
end

--- Converts a value for which is_number() is true. Returns nil if the type cannot have that number.
function json_numbers.convert(value, field_type)
    local kind = field_type.number_kind
    if kind == 'float' then
        local float = tonumber(value) or tonumber(tostring(value))
        return float and math.abs(float) < math.huge and float or nil
    elseif kind == 'decimal' and decimal.is_decimal(value) then
        return value
    elseif decimal.is_decimal(value) then
        value = decimal_texts.format(decimal.trim(value))
    elseif kind == 'decimal' and type(value) == 'number' then
        value = format_float(value)
    end
    return (field_type.parse(value))
end

return json_numbers
