-- Prints decimals alike on all versions of Tarantool. From 3.5 on, tostring() gives 2E-7 for 0.0000002, and 1E+2 for a trimmed 100.
local decimal_texts = {}

-- A decimal with a larger scale keeps its exponent, as in src/tarantool/msgpack-extensions.ts.
local MAX_PLAIN_SCALE = 38

--- Returns a decimal with all its digits, and without an exponent.
---@return string
function decimal_texts.format(value)
    local text = tostring(value)
    if not text:find('E', 1, true) then
        return text
    end

    local sign, whole, fraction, exponent = text:match('^(%-?)(%d)%.?(%d*)E([+-]%d+)$')
    local digits = whole .. fraction
    local scale = #fraction - tonumber(exponent)
    if math.abs(scale) > MAX_PLAIN_SCALE then
        return text
    elseif scale > 0 then
        -- With a fraction, Tarantool uses an exponent only below 0.000001.
        return sign .. '0.' .. ('0'):rep(scale - #digits) .. digits
    elseif digits == '0' then
        return sign .. digits
    end
    return sign .. digits .. ('0'):rep(-scale)
end

return decimal_texts
