--- True if two decoded values, such as parts of a request or of config.yaml, are the same. Integers of 64 bits never are.
local function are_same(a, b)
    if type(a) ~= 'table' or type(b) ~= 'table' then
        return rawequal(a, b)
    end
    for key, value in pairs(a) do
        if not are_same(value, b[key]) then
            return false
        end
    end
    for key in pairs(b) do
        if rawequal(a[key], nil) then
            return false
        end
    end
    return true
end

return are_same
