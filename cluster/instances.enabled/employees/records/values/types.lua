-- The field types, by their names in Tarantool. A new one is an entry here, and one in src/records/values/field-types.ts for the gateway.
--
--   operators           the set of its groups of filter operators (read/conditions.lua)
--   parse(value)        converts a value from the gateway or config.yaml; nil if it has another type
--   has(value)          true if a stored value has the type
--   less(a, b)          the order of an index; neither value is null
--   key(value)          a table key that is the same for equal values
--
-- Optional:
--
--   compare(a, b)       a faster form of less(): negative, 0 or positive; either value can be null
--   equals(a, b)        a faster form of comparing the results of key()
--   text(value)         converts a value for the gateway
--   shown_as_text(value)  names a part of a stored value that clients cannot tell from a string, or nil
--   check(field, value) returns why a parsed value cannot be stored, or nil and the stored form; replaces the check of min and max
--   forms(value)        all stored values that count as equal to it
--   sum(value, amount)  a stored value plus an amount from the gateway, for parse(); nil if the type cannot have it exactly
--   lacks(value)        why parse() has no result for a value that a newer Tarantool has, or nil
--   nearest(value)      for such a value of an ordered type: the nearest one of this Tarantool, and true if that is smaller
--   has_limits          fields can declare min and max
--   verbatim            its variant for keys and existing spaces, which stores and compares values as they are given
--   untrimmed           its variant for `trim: false`
--   as_text             its variant for a database that was created by a Tarantool without the type
--   stored_as           its type in Tarantool, if that has another name
--   is_unordered        Tarantool has no index for it
--   number_kind         'integer', 'float' or 'decimal', if the values are numbers
--   has_one_encoding    equal values have equal bytes
--   is_unhashable       a hash index misses equal values, because it also hashes their scale or time zone
--   lowest              an index rejects keys below it
--   example             a value, for messages
--   unavailable         why this Tarantool lacks the type
--
-- The gateway sends integers beyond 2^53 as text. Lua has integers beyond 10^14 as cdata, which is exact.
local binary = require('records.values.binary')
local byte_limits = require('records.values.byte_limits')
local decimal = require('decimal')
local decimal_texts = require('records.values.decimal_texts')
local ffi = require('ffi')
local json_types = require('records.values.json_types')
local texts = require('records.values.texts')
local times = require('records.values.times')
local utf8 = require('utf8')
local uuid = require('uuid')

local types = {}

-- Of a decimal before Tarantool 3.5. Longer ones are read and compared, but not written: an older node could not replicate them.
local MAX_DIGITS = 38
local UNORDERED = {equality = true, list = true}
local ORDERED = {equality = true, list = true, range = true}

local function less(a, b)
    return a < b
end

local function is_text(value)
    return type(value) == 'string' and utf8.len(value) ~= nil
end

local function is_wide_integer(value)
    return ffi.istype('uint64_t', value) or ffi.istype('int64_t', value)
end

local function is_integer(value)
    return type(value) == 'number' and value % 1 == 0 or is_wide_integer(value)
end

local function length_rule(min, max)
    return ('must be %d%s characters long'):format(min, max == nil and ' or more' or max == min and '' or (' to %d'):format(max))
end

-- `text` is the stored form.
local function check_text(field, given, text)
    local length = utf8.len(text)
    if text == '' and given ~= '' and field.min > 0 then
        return 'must not be blank', nil
    elseif length < field.min or length > field.max then
        return length_rule(field.min, field.max), nil
    end
    local problem = texts.problem(text, field.is_multiline)
    return problem, problem == nil and text or nil
end

types.string = {
    has_one_encoding = true,
    operators = {equality = true, list = true, range = true, text = true},
    parse = function(value) return is_text(value) and value or nil end,
    has = is_text,
    less = less,
    key = texts.normal,
    check = function(field, given)
        if #given >= field.min and #given <= field.max and texts.is_plain(given) then
            return nil, given
        end
        return check_text(field, given, texts.normal(given))
    end,
    forms = function(value)
        local forms, normal = texts.forms(value)
        -- A stored text can be untrimmed.
        table.insert(forms, normal .. ' ')
        table.insert(forms, ' ' .. normal)
        return forms
    end,
    has_limits = true,
    example = 'a text in quotes',
}

types.string.untrimmed = setmetatable({
    key = texts.untrimmed,
    check = function(field, given) return check_text(field, given, texts.untrimmed(given)) end,
    forms = function(value) return (texts.forms(value, true)) end,
}, {__index = types.string})

types.string.verbatim = setmetatable({
    key = tostring,
    forms = false,
    check = function(field, text)
        local length, min, max = utf8.len(text), field.min or 0, field.max
        if length < min or length > (max or length) then
            return length_rule(min, max), nil
        end
        return nil, text
    end,
}, {__index = types.string})

-- Accepts a double if it is whole and cannot have been rounded.
local function parse_integer(value)
    if type(value) == 'string' and value:match('^-?%d+$') then
        value = tonumber64(value)
    end
    if type(value) == 'number' then
        return value == math.floor(value) and math.abs(value) <= 2 ^ 53 and value or nil
    end
    return type(value) == 'cdata' and tonumber(value) ~= nil and value or nil
end

local function integer_key(value)
    return type(value) == 'cdata' and tostring(value):match('^-?%d+') or ('%.17g'):format(value)
end

local MIN_INT64, MAX_INT64 = decimal.new('-9223372036854775808'), decimal.new('9223372036854775807')

-- In decimals, because integers of 64 bits wrap around. parse() rejects what they cannot have.
local function sum_of_integers(value, amount)
    local sum = decimal.new(integer_key(value)) + decimal.new(type(amount) == 'string' and amount or integer_key(amount))
    return sum >= MIN_INT64 and decimal_texts.format(sum) or nil
end

-- LuaJIT converts a negative number to unsigned when it compares it with an unsigned one.
local function is_less_integer(a, b)
    if (a < 0) ~= (b < 0) then
        return a < 0
    end
    return a < b
end

types.unsigned = {
    number_kind = 'integer',
    has_one_encoding = true,
    operators = ORDERED,
    parse = function(value)
        value = parse_integer(value)
        return value ~= nil and not (value < 0) and value or nil
    end,
    has = function(value) return is_integer(value) and value >= 0 end,
    less = is_less_integer,
    key = integer_key,
    sum = sum_of_integers,
    has_limits = true,
    lowest = 0,
}

types.integer = {
    number_kind = 'integer',
    has_one_encoding = true,
    operators = ORDERED,
    parse = parse_integer,
    has = is_integer,
    less = is_less_integer,
    key = integer_key,
    -- Tarantool's type goes further than the gateway's.
    sum = function(value, amount)
        local sum = sum_of_integers(value, amount)
        return sum ~= nil and decimal.new(sum) <= MAX_INT64 and sum or nil
    end,
    has_limits = true,
}

-- LuaJIT compares as integers if one value is cdata. A field of the type `number` can also hold decimals.
local function to_double(value)
    return tonumber(value) or tonumber(tostring(value))
end

types.number = {
    number_kind = 'float',
    operators = ORDERED,
    -- On Tarantool 2.6, a NaN that another program has stored breaks an index of the type `double`.
    -- Returns cdata: Tarantool 2.6 encodes whole Lua numbers as integers, which a double field rejects, and 1e20 overflows.
    parse = function(value)
        value = type(value) ~= 'string' and tonumber(value) or nil
        return value ~= nil and math.abs(value) < math.huge and ffi.cast('double', value) or nil
    end,
    has = function(value) return type(value) == 'number' or ffi.istype('double', value) or is_wide_integer(value) end,
    -- NaN comes first.
    less = function(a, b)
        a, b = to_double(a), to_double(b)
        return a < b or (a ~= a and b == b)
    end,
    key = tonumber,
    sum = function(value, amount) return to_double(value) + tonumber(amount) end,
    has_limits = true,
}

-- Whole numbers stay integers, as other programs expect them.
types.number.verbatim = setmetatable({
    parse = function(value) return parse_integer(value) or types.number.parse(value) end,
    key = function(value) return integer_key(is_wide_integer(value) and value or tonumber(value)) end,
    sum = function(value, amount)
        local is_whole = parse_integer(value) ~= nil and is_integer(value) and parse_integer(amount) ~= nil
        return (is_whole and sum_of_integers or types.number.sum)(value, amount)
    end,
}, {__index = types.number})

types.double = setmetatable({verbatim = false}, {__index = types.number})

types.boolean = {
    has_one_encoding = true,
    operators = UNORDERED,
    parse = function(value) if type(value) == 'boolean' then return value end end,
    has = function(value) return type(value) == 'boolean' end,
    less = function(a, b) return not a and b end,
    key = tostring,
}

local UUID = ffi.typeof('struct tt_uuid')

local function is_less_printed(a, b)
    return tostring(a) < tostring(b)
end

types.uuid = {
    has_one_encoding = true,
    operators = UNORDERED,
    parse = function(value) return type(value) == 'string' and uuid.fromstr(value) or nil end,
    lacks = function(value)
        return tostring(value):match('^%x+%-%x+%-%x+%-[EFef]%x+%-%x+$') and uuid.fromstr(value) == nil
            and 'this Tarantool has no UUIDs whose fourth group begins with e or f' or nil
    end,
    has = function(value) return ffi.istype(UUID, value) end,
    less = function(a, b)
        if not (ffi.istype(UUID, a) and ffi.istype(UUID, b)) then
            return is_less_printed(a, b)
        end
        -- The first two groups of digits mostly decide, and need not be printed.
        local difference = (a.time_low - b.time_low) * 0x10000 + (a.time_mid - b.time_mid)
        return difference < 0 or (difference == 0 and is_less_printed(a, b))
    end,
    key = tostring,
    text = tostring,
    example = '6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234',
}

local function significant_digits(number)
    return (number:gsub('[eE].*', ''):gsub('%D', ''):gsub('^0+', ''):gsub('0+$', ''))
end

-- Rounds a fraction to the 15 digits that a double guarantees. The gateway refuses a number that has more.
local function number_text(value)
    if type(value) == 'cdata' then
        return tostring(value):match('^-?%d+')
    end
    return type(value) == 'number' and (parse_integer(value) and '%.0f' or '%.15g'):format(value) or nil
end

local function decimal_text(value)
    local text = type(value) == 'string' and texts.normal(value) or number_text(value)
    local mantissa = text and text:gsub('[eE][+-]?%d+$', '') or ''
    return (mantissa:match('^[+-]?%d+%.?%d*$') or mantissa:match('^[+-]?%.%d+$')) and text
end

-- Rejects a text that decimal.new() rounds. Only a text can have more than MAX_DIGITS.
local function parse_decimal(value)
    local is_too_short_to_round = type(value) == 'string' and #value <= MAX_DIGITS and value:find('^%-?%d+%.?%d*$')
    if is_too_short_to_round then
        return (decimal.new(value))
    end
    local text = decimal_text(value)
    if text == nil then
        return nil
    end
    local done, number = pcall(decimal.new, text)
    local is_same = done and significant_digits(tostring(number)) == significant_digits(text)
    return is_same and (type(value) == 'string' or decimal.precision(number) <= MAX_DIGITS) and number or nil
end

local function nearest_decimal(value)
    local text = decimal_text(value)
    local sign, done, number = text:match('^%-?'), pcall(decimal.new, text)
    local nearest = done and tostring(number) or sign .. ('9'):rep(MAX_DIGITS)
    local is_toward_zero = not done or significant_digits(text):startswith(significant_digits(nearest))
    return nearest, is_toward_zero == (sign == '')
end

types.decimal = {
    number_kind = 'decimal',
    is_unhashable = true,
    operators = ORDERED,
    parse = parse_decimal,
    lacks = function(value)
        return type(value) == 'string' and decimal_text(value) and parse_decimal(value) == nil
            and ('this Tarantool has decimals of up to %d digits'):format(MAX_DIGITS) or nil
    end,
    nearest = nearest_decimal,
    has = decimal.is_decimal,
    sum = function(value, given)
        local amount = decimal.new(decimal_text(given))
        local sum = value + amount
        local is_exact_sum = sum - value == amount and sum - amount == value
        return is_exact_sum and decimal.precision(sum) <= MAX_DIGITS and tostring(sum) or nil
    end,
    less = less,
    equals = function(a, b) return a == b end,
    -- Adding zero turns -0 into 0, and 1E+2 into 100.
    key = function(value) return decimal_texts.format(decimal.trim(value + 0)) end,
    text = decimal_texts.format,
    has_limits = true,
    example = '12.50',
}

types.varbinary = {
    operators = UNORDERED,
    parse = binary.from_base64,
    has = binary.is,
    less = is_less_printed,
    key = binary.to_base64,
    text = binary.to_base64,
    check = byte_limits.check,
    has_limits = true,
    example = 'aGk=',
}

for _, others in ipairs({json_types, times}) do
    for name, field_type in pairs(others) do
        types[name] = field_type
    end
end

return types
