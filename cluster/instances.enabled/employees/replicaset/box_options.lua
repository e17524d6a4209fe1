-- Replaces options of box.cfg() in a way that lasts. A plain call would not: each reload of config.yaml passes all options again.
local private_interfaces = require('replicaset.private_interfaces')

local box_options = {}

--- Passes each later value of an option through `replace`, whose result Tarantool gets. Must be called after the first box.cfg().
---@param name string
---@param replace fun(given: any, options: table): any
function box_options.intercept(name, replace)
    local configure = private_interfaces.get('the metatable of box.cfg')
    getmetatable(box.cfg).__call = function(cfg, options)
        if options ~= nil and options[name] ~= nil then
            options = table.copy(options)
            options[name] = replace(options[name], options)
        end
        return configure(cfg, options)
    end
end

return box_options
