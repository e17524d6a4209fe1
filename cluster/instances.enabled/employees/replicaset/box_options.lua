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

--- Makes Tarantool work with the value `hidden` from now on, while box.cfg still takes, checks and shows the values that it is given.
--- Must be called after the first box.cfg(), and can yield.
---@param name string
---@param hidden any
function box_options.take_over(name, hidden)
    local metatable = getmetatable(box.cfg)
    local configure = metatable.__call
    -- On Tarantool 3, box.cfg is only a view of this table.
    local shown = type(metatable.__index) == 'table' and metatable.__index or box.cfg
    local function hide()
        local given = box.cfg[name]
        configure(box.cfg, {[name] = hidden})
        rawset(shown, name, given)
    end
    metatable.__call = function(cfg, options)
        configure(cfg, options)
        if options ~= nil and options[name] ~= nil then
            hide()
        end
    end
    hide()
end

return box_options
