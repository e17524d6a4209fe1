-- Sums of integers and decimals that neither round nor overflow, one for each group of an aggregation. A sum has the number of its
-- values, and an amount for each power of ten. The total is the sum of amount * 10^exponent, which the gateway computes
-- (src/records/values/exact-sum.ts). An amount is a double. Each value adds less than 10^9 to it, so nine million stay exact.
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local tuple_fields = require('records.values.tuple_fields')

hot_loops.add_module()

local sums = {}

---@class Sums
---@field counts integer[] For each group.
---@field exponents integer[]
---@field amounts table<number, table<integer, number|false>> By the key of an exponent, and by group. False or nil without such a term.

local LIMB_DIGITS = tuple_fields.LIMB_DIGITS
local TERM_DIGITS = 9
local TERM_BASE = 10 ^ TERM_DIGITS
local MAX_EXACT_DOUBLE = 2 ^ 53
local KEY_OFFSET = hot_loops.KEY_OFFSET
-- Captures the sign, the whole part, the fraction and the exponent of a number such as -12.5e3.
local NUMBER_PATTERN = '^(%-?)(%d*)%.?(%d*)[eE]?([+-]?%d*)'

---@return Sums
function sums.new()
    return {counts = {}, exponents = {}, amounts = {}}
end

--- Makes room for the groups up to this number.
---@param list Sums
function sums.extend(list, group_count)
    local first = #list.counts + 1
    for _, exponent in ipairs(list.exponents) do
        local amounts = list.amounts[exponent + KEY_OFFSET]
        for group = first, group_count do
            amounts[group] = false
        end
    end
    for group = first, group_count do
        list.counts[group] = 0
    end
end

local function add_term(list, group, exponent, amount)
    local amounts = list.amounts[exponent + KEY_OFFSET]
    if amounts == nil then
        amounts = table.new(#list.counts, 0)
        list.amounts[exponent + KEY_OFFSET] = amounts
        list.exponents[#list.exponents + 1] = exponent
    end
    amounts[group] = (amounts[group] or 0) + amount
end

-- Adds the value integer * 10^exponent. A double must hold `integer` exactly.
local function add_scaled_integer(list, group, exponent, integer)
    local low_digits = integer
    if math.abs(integer) >= TERM_BASE then
        local high_digits = math.floor(integer / TERM_BASE)
        low_digits = integer - high_digits * TERM_BASE
        add_term(list, group, exponent + TERM_DIGITS, high_digits)
    end
    add_term(list, group, exponent, low_digits)
end

local function count_value(list, group)
    list.counts[group] = list.counts[group] + 1
end

--- Adds an integer that a double holds exactly.
function sums.add_integer(list, group, integer)
    add_scaled_integer(list, group, 0, integer)
    count_value(list, group)
end

--- Adds the decimal at a pointer into a tuple. Returns false instead if values/tuple_fields.lua does not know the value.
function sums.try_add_decimal(list, group, bytes)
    local scale, low, middle, high = tuple_fields.decode_decimal(bytes)
    if low ~= low then
        return false
    end
    add_scaled_integer(list, group, 0 - scale, low)
    if middle ~= 0 or high ~= 0 then
        add_scaled_integer(list, group, LIMB_DIGITS - scale, middle)
        add_term(list, group, 2 * LIMB_DIGITS - scale, high)
    end
    count_value(list, group)
    return true
end

-- Adds a printed number of any length, in chunks of TERM_DIGITS digits from the right.
local function add_text(list, group, text)
    local sign, whole, fraction, power = text:match(NUMBER_PATTERN)
    local digits = whole .. fraction
    local exponent = (tonumber(power) or 0) - #fraction
    for last = #digits, 1, -TERM_DIGITS do
        local first = math.max(1, last - TERM_DIGITS + 1)
        local chunk = tonumber(sign .. digits:sub(first, last))
        local digits_behind = #digits - last
        add_term(list, group, exponent + digits_behind, chunk)
    end
    count_value(list, group)
end

--- Adds any integer or decimal.
function sums.add(list, group, value)
    if type(value) ~= 'number' then
        add_text(list, group, tostring(value))
    elseif math.abs(value) <= MAX_EXACT_DOUBLE then
        sums.add_integer(list, group, value)
    else
        add_text(list, group, ('%.0f'):format(value))
    end
end

--- Adds a floating-point number, with the usual rounding.
function sums.add_float(list, group, value)
    add_term(list, group, 0, tonumber(value))
    count_value(list, group)
end

-- Without the cast, Tarantool would send a large whole number as an integer of 64 bits.
local function encode_amount(amount)
    return math.abs(amount) < 2 ^ 31 and amount or ffi.cast('double', amount)
end

--- Returns the sums of the groups from `first` to `last` as the gateway gets them: {count, exponent, amount, exponent, amount, ...}.
---@param list Sums
function sums.to_wire(list, first, last)
    local encoded = table.new(last - first + 1, 0)
    for group = first, last do
        local sum = table.new(3, 0)
        sum[1] = list.counts[group]
        encoded[group - first + 1] = sum
    end

    -- A transaction compares digests of groups, so the result must not depend on the order of the rows.
    if #list.exponents > 1 then
        table.sort(list.exponents)
    end
    for _, exponent in ipairs(list.exponents) do
        local amounts = list.amounts[exponent + KEY_OFFSET]
        for group = first, last do
            if amounts[group] then
                local sum = encoded[group - first + 1]
                sum[#sum + 1] = exponent
                sum[#sum + 1] = encode_amount(amounts[group])
            end
        end
    end
    return encoded
end

return sums
