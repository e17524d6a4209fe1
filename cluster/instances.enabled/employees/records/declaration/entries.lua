-- Checks the maps, lists and names of a declaration (declaration/declaration.lua).
local entries = {
    NAME_RULE = 'must have up to 60 letters, digits and single underscores, and begin with a letter',
}

function entries.is_name(name)
    return type(name) == 'string' and #name <= 60 and name:match('^%a[%w_]*$') ~= nil and not (name .. '_'):match('__')
end

-- A list may begin with null, which is cdata.
function entries.is_map(value)
    return type(value) == 'table' and next(value) ~= nil and type(value[1]) == 'nil'
end

function entries.sorted_keys(map)
    local keys = {}
    for key in pairs(map) do
        table.insert(keys, tostring(key))
    end
    table.sort(keys)
    return keys
end

local function has_type(value, wanted)
    if wanted == 'list' then
        return type(value) == 'table' and not entries.is_map(value)
    end
    return wanted == 'any' or type(value) == wanted or (wanted == 'number' and tonumber(value) ~= nil and type(value) == 'cdata')
end

-- Returns a copy without unknown keys and values of a wrong type, which are reported.
function entries.check_keys(map, known, path, report)
    local valid = {}
    for _, key in ipairs(entries.sorted_keys(map)) do
        if known[key] == nil then
            report(path .. '.' .. key, 'is unknown; use ' .. table.concat(entries.sorted_keys(known), ', '))
        elseif has_type(map[key], known[key]) then
            valid[key] = map[key]
        else
            report(path .. '.' .. key, known[key] == 'boolean' and 'must be true or false, in lower case' or 'must be a ' .. known[key])
        end
    end
    return valid
end

-- For a value that is not checked yet.
function entries.table_of(value)
    return type(value) == 'table' and value or {}
end

return entries
