-- Tells whether another program has set a trigger on the rows of a space. For Tarantool 3 only.
local foreign_triggers = {}

local WATCHER_NAME = 'records.foreign_triggers'

---@type boolean? nil until the triggers are searched again
local cached_result

-- Returns the space of an event such as `box.space[512].on_replace` or `box.space.orders.before_replace`, or nil for another event.
---@param event string
local function find_space(event)
    local id = event:match('^box%.space%[(%d+)%]%.%a+_replace$')
    if id ~= nil then
        return box.space[tonumber(id)]
    end
    local name = event:match('^box%.space%.(.+)%.%a+_replace$')
    return name and box.space[name]
end

--- True if one of the triggers of an event is not of this role.
---@param handlers [string, function][] As `trigger.info()` lists them.
function foreign_triggers.are_among(handlers)
    for _, handler in ipairs(handlers) do
        if not handler[1]:startswith('records.') then
            return true
        end
    end
    return false
end

---@return boolean
local function search()
    for event, handlers in pairs(require('trigger').info()) do
        local space = find_space(event)
        -- The spaces of Tarantool and vshard begin with an underscore, and the internal spaces of this role with its name.
        local has_rows_of_project = space ~= nil and not space.name:startswith('_') and not space.name:startswith('records.')
        if has_rows_of_project and foreign_triggers.are_among(handlers) then
            return true
        end
    end
    return false
end

local function forget_result()
    cached_result = nil
end

--- True if a space has a trigger `on_replace` or `before_replace` that is not of this role.
---@return boolean
function foreign_triggers.exist()
    if cached_result == nil then
        require('trigger').set('tarantool.trigger.on_change', WATCHER_NAME, forget_result)
        cached_result = search()
    end
    return cached_result
end

return foreign_triggers
