-- Tarantool finds the stored function `records.get` in the global table `records`. A global of another program stays as it is.
local problems = require('records.declaration.problems')

local globals = {}

-- {name of a global -> its table}
local own = {}

-- Takes {name -> function}. Returns those that it has published, and a problem for each global that is taken.
function globals.publish(functions)
    local published, found, is_reported = {}, {}, {}
    for name, fn in pairs(functions) do
        local global, key = name:match('^(%w+)%.([%w_]+)$')
        if rawget(_G, global) == nil then
            own[global] = {}
            rawset(_G, global, own[global])
        end
        if own[global] ~= nil then
            own[global][key], published[name] = fn, fn
        elseif not is_reported[global] then
            is_reported[global] = true
            table.insert(found, problems.at('spaces', ('roles.records needs the Lua global %s, which another program has'):format(global)))
        end
    end
    return published, found
end

return globals
