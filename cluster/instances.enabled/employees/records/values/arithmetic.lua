-- The arithmetic of derived fields. A result of integers or decimals is exact, or else it is nil. Only a quotient is rounded to fit, and a
-- step whose result is rounded anyway: its field has `rounded_to`, the number of the decimal places that must stay.
local decimal = require('decimal')
local decimal_texts = require('records.values.decimal_texts')
local types = require('records.values.types')
local values = require('records.values.values')

local arithmetic = {
    -- Tarantool rounds a decimal to 38 digits without telling, so a result of that length cannot be trusted.
    MAX_DIGITS = 37,
}

local LIMIT = 'derivedValue'
local INTEGER_BITS = 64
local MAX_EXACT_DOUBLE = 2 ^ 53
local MIN_INT64 = decimal.new('-9223372036854775808')
local MAX_INT64 = decimal.new('9223372036854775807')

local OPERATORS = {
    add = function(a, b) return a + b end,
    subtract = function(a, b) return a - b end,
    multiply = function(a, b) return a * b end,
    divide = function(a, b) return a / b end,
}

local function to_decimal(value)
    if decimal.is_decimal(value) then
        return value
    end
    -- decimal.new() would round a Lua number to 15 digits.
    return decimal.new(types.integer.key(value))
end

local function to_double(value)
    return tonumber(value) or tonumber(tostring(value))
end

-- Rounds away the decimal places beyond MAX_DIGITS digits. Returns nil if the whole part has more digits.
local function round_to_fit(value)
    local excess = decimal.precision(value) - arithmetic.MAX_DIGITS
    if excess <= 0 then
        return value
    elseif excess > decimal.scale(value) then
        return nil
    end
    -- Rounding up can add a digit.
    return round_to_fit(decimal.round(value, math.min(decimal.scale(value) - excess, arithmetic.MAX_DIGITS)))
end

-- True if a result that is too long loses only zeros in round_to_fit().
local function has_only_excess_zeros(operator, a, b)
    local shortest = operator(decimal.trim(a), decimal.trim(b))
    local is_product_with_zero = operator == OPERATORS.multiply and (a == 0 or b == 0)
    return is_product_with_zero or decimal.precision(shortest) <= arithmetic.MAX_DIGITS
end

local APPLY = {}

function APPLY.decimal(operator, a, b, rounded_to)
    a, b = to_decimal(a), to_decimal(b)
    local is_done, result = pcall(operator, a, b)
    if not is_done then
        return nil
    elseif decimal.precision(result) <= arithmetic.MAX_DIGITS then
        return result
    end

    local rounded = round_to_fit(result)
    if rounded == nil or operator == OPERATORS.divide or has_only_excess_zeros(operator, a, b) then
        return rounded
    end
    return rounded_to ~= nil and decimal.scale(rounded) > rounded_to and rounded or nil
end

function APPLY.integer(operator, a, b)
    if type(a) == 'number' and type(b) == 'number' then
        local result = operator(a, b)
        if result == 0 then
            -- A product can be -0.
            return 0
        elseif math.abs(result) < MAX_EXACT_DOUBLE then
            return result
        end
    end
    local exact = APPLY.decimal(operator, a, b)
    if exact == nil or exact < MIN_INT64 or exact > MAX_INT64 then
        return nil
    end
    return types.integer.parse(decimal_texts.format(exact))
end

function APPLY.float(operator, a, b)
    local result = operator(to_double(a), to_double(b))
    return math.abs(result) < math.huge and result or nil
end

--- Returns the result of an operation as a value of the type of `field`. Returns nil if that type cannot have the result.
---@param operation 'add'|'subtract'|'multiply'|'divide' The result of a division is no integer.
function arithmetic.apply(field, operation, a, b)
    return (APPLY[field.type.number_kind](OPERATORS[operation], a, b, field.rounded_to))
end

--- Lets a step of a formula lose the decimal places beyond `scale`. A declared field stays exact, because clients read it too.
function arithmetic.allow_rounding(operand, scale)
    -- A gateway names a step of a formula by words before the declared name, as in `unrounded price`.
    if operand.derivation ~= nil and operand.name:find(' ', 1, true) then
        operand.rounded_to = scale
    end
end

--- Rounds a number half away from zero, and returns a decimal.
---@param scale integer
function arithmetic.round(value, scale)
    local exact = to_decimal(value)
    if decimal.scale(exact) <= scale then
        return exact
    end
    local rounded = decimal.round(exact, scale)
    -- A small negative number would become -0.
    return rounded == 0 and decimal.abs(rounded) or rounded
end

--- Raises the reply for a row whose derived field has no result. The caller must be allowed to see that row.
---@param problem? string What is wrong, and the remedy. By default, the result is too long.
function arithmetic.refuse(space, field, row, problem)
    local declared_name = field.name:match('%S+$')
    problem = problem or ('exceeds the type %s: correct the values from which it is computed'):format(field.type_name)
    local message = ('The derived field %s of row %s of %s %s')
        :format(declared_name, values.key_of(space.key, row), space.declared_name, problem)
    local max = field.type.number_kind == 'integer' and INTEGER_BITS or arithmetic.MAX_DIGITS
    error({status = 'rejected', code = 'LIMIT_EXCEEDED', limit = LIMIT, max = max, message = message}, 0)
end

--- True for an error of arithmetic.refuse().
function arithmetic.is_overflow(err)
    return type(err) == 'table' and err.limit == LIMIT
end

return arithmetic
