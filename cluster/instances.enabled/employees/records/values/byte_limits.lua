-- Checks `min` and `max` of a field of the type varbinary, in the words of src/records/values/bytes-type.ts.
local byte_limits = {}

local function count_bytes(count)
    return count == 1 and '1 byte' or ('%d bytes'):format(count)
end

local function describe_byte_limits(min, max)
    if max == nil then
        return 'at least ' .. count_bytes(min)
    elseif min == nil then
        return 'at most ' .. count_bytes(max)
    elseif min == max then
        return 'exactly ' .. count_bytes(max)
    end
    return ('%d to %d bytes'):format(min, max)
end

--- The check() of the type (values/types.lua).
---@param field {min: integer?, max: integer?}
---@param value any A parsed varbinary.
---@return string? problem
---@return any stored The value, if there is no problem.
function byte_limits.check(field, value)
    if field.min == nil and field.max == nil then
        return nil, value
    end
    local size = #tostring(value)
    if size < (field.min or 0) or size > (field.max or math.huge) then
        return 'must have ' .. describe_byte_limits(field.min, field.max), nil
    end
    return nil, value
end

return byte_limits
