-- Replaces options of box.cfg() in a way that lasts. A plain call would not: each reload of config.yaml passes all options again.
local box_options = {}

--- Passes each later value of an option through `replace`, whose result Tarantool gets. Must be called after the first box.cfg().
---@param name string
---@param replace fun(given: any): any
function box_options.intercept(name, replace)
    local metatable = getmetatable(box.cfg)
    local configure = metatable.__call
    metatable.__call = function(cfg, options)
        if options ~= nil and options[name] ~= nil then
            options = table.copy(options)
            options[name] = replace(options[name])
        end
        return configure(cfg, options)
    end
end

--- Like intercept(), but also replaces the present value. Can yield.
---@param name string
---@param replace fun(given: any): any
function box_options.override(name, replace)
    box_options.intercept(name, replace)
    box.cfg({[name] = box.cfg[name]})
end

return box_options
