-- Reads maps and lists that come from outside.
local entries = {}

function entries.sorted_keys(map)
    local keys = {}
    for key in pairs(map) do
        table.insert(keys, tostring(key))
    end
    table.sort(keys)
    return keys
end

-- For a value that is not checked yet.
function entries.table_of(value)
    return type(value) == 'table' and value or {}
end

return entries
