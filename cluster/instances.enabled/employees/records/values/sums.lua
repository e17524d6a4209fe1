-- Sums that neither round nor overflow. A sum is {count, terms}: each of the `terms` is an amount by its power of ten, and the
-- gateway adds them up (src/records/values/exact-sum.ts). A value adds less than 10^9 to a term, so a double is exact for nine million.
local ffi = require('ffi')

local sums = {}

local DIGITS = 9
local BASE = 10 ^ DIGITS
-- In MessagePack: {first byte -> length} of short extensions; the first byte of one with a length; the type of decimals; the first
-- bytes of integers.
local FIXED_LENGTHS, EXT_8, DECIMAL = {[0xd5] = 2, [0xd6] = 4, [0xd7] = 8}, 0xc7, 1
local UINT_8, UINT_16, UINT_32 = 0xcc, 0xcd, 0xce
-- The scale, and 15 digits with their sign.
local MAX_LENGTH = 9
-- No key of the terms is whole: LuaJIT does not compile the access to a table with keys both in its array and below it.
local KEY_OFFSET = 0.5
local bytes_type = ffi.typeof('const uint8_t *')

function sums.new()
    return {count = 0, terms = {}}
end

local function add_term(sum, exponent, amount)
    local key = exponent + KEY_OFFSET
    sum.terms[key] = (sum.terms[key] or 0) + amount
end

-- For a whole number that a double has exactly.
local function add_whole(sum, exponent, amount)
    if amount >= BASE or amount <= -BASE then
        local rest = math.fmod(amount, BASE)
        add_term(sum, exponent + DIGITS, (amount - rest) / BASE)
        amount = rest
    end
    add_term(sum, exponent, amount)
    sum.count = sum.count + 1
end

local function add_text(sum, text)
    local sign, whole, fraction, power = text:match('^(%-?)(%d*)%.?(%d*)[eE]?([+-]?%d*)')
    local digits, exponent = whole .. fraction, (tonumber(power) or 0) - #fraction
    for last = #digits, 1, -DIGITS do
        add_term(sum, exponent + #digits - last, tonumber(sign .. digits:sub(math.max(1, last - DIGITS + 1), last)))
    end
    sum.count = sum.count + 1
end

-- Adds an integer or a decimal.
function sums.add(sum, value)
    if type(value) == 'number' and math.abs(value) <= 2 ^ 53 then
        return add_whole(sum, 0, value)
    end
    return add_text(sum, type(value) == 'number' and ('%.0f'):format(value) or tostring(value))
end

function sums.add_float(sum, value)
    add_term(sum, 0, tonumber(value))
    sum.count = sum.count + 1
end

local function add_short_integer(sum, bytes)
    local first = bytes[0]
    local amount = first < 0x80 and first or first == UINT_8 and bytes[1] or first == UINT_16 and 256 * bytes[1] + bytes[2]
        or first == UINT_32 and 256 * (256 * (256 * bytes[1] + bytes[2]) + bytes[3]) + bytes[4]
    if amount then
        add_whole(sum, 0, amount)
    end
    return amount ~= false
end

-- Its bytes are the scale, and two digits each; the last half of a byte is the sign.
local function add_short_decimal(sum, bytes)
    local length, at = FIXED_LENGTHS[bytes[0]], 1
    if bytes[0] == EXT_8 then
        length, at = bytes[1], 2
    end
    if length == nil or length > MAX_LENGTH or bytes[at] ~= DECIMAL or bytes[at + 1] > 0x7f then
        return false
    end
    local amount, last = 0, bytes[at + length]
    for i = at + 2, at + length - 1 do
        amount = 100 * amount + bytes[i] - 6 * bit.rshift(bytes[i], 4)
    end
    local sign = bit.band(last, 0x0f)
    amount = 10 * amount + bit.rshift(last, 4)
    add_whole(sum, 0 - bytes[at + 1], (sign == 0x0b or sign == 0x0d) and -amount or amount)
    return true
end

local ADD_SHORT = {unsigned = add_short_integer, integer = add_short_integer, decimal = add_short_decimal}

-- Adds a field of a tuple if it is a natural number of 32 bits or a decimal of 15 digits, and returns true then. Decoding it would
-- take longer than all else that a sum does with a row.
function sums.add_short(sum, tuple, field)
    local add, bytes = ADD_SHORT[field.type_name], ffi.cast(bytes_type, ffi.C.box_tuple_field(tuple, field.number - 1))
    return add ~= nil and bytes ~= nil and add(sum, bytes)
end

-- {count, exponent, amount, exponent, amount, ...}. The amounts are doubles: Tarantool would send a large whole number as an integer.
function sums.to_wire(sum)
    local list = {sum.count}
    for key, amount in pairs(sum.terms) do
        list[#list + 1], list[#list + 2] = key - KEY_OFFSET, ffi.cast('double', amount)
    end
    return list
end

return sums
