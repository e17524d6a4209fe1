-- Observes each statement on a space as it runs: one interface for both engines. Unlike catalog/triggers.lua, it also observes
-- replicated and hidden transactions.
local has_events, trigger = pcall(require, 'trigger')

local statement_triggers = {
    -- The name of all triggers of moments, on Tarantool 3.
    NAME = 'records.moments',
}

---@alias Tuple any A row of Tarantool.
-- A statement without either row has changed rows that it does not tell, as delete_range() does.
---@alias StatementObserver fun(space_id: integer, previous: Tuple?, row: Tuple?)

---@type table<string, {space: table, handler: function}> By the name of the trigger and the id of the space, on Tarantool 2.6.
local attached = {}

local function name_event(space_id)
    return ('box.space[%d].on_replace'):format(space_id)
end

---@param space_id integer
---@param name string? The default is NAME.
function statement_triggers.remove(space_id, name)
    name = name or statement_triggers.NAME
    if has_events then
        trigger.del(name_event(space_id), name)
        return
    end
    local key = name .. ' ' .. space_id
    local known = attached[key]
    attached[key] = nil
    -- A dropped space has taken its triggers along.
    if known ~= nil and known.space == box.space[space_id] then
        known.space:on_replace(nil, known.handler)
    end
end

--- Replaces the observer of a space that has this name.
---@param space_id integer
---@param observe StatementObserver
---@param name string? The default is NAME.
function statement_triggers.set(space_id, observe, name)
    name = name or statement_triggers.NAME
    local function handler(previous, row)
        observe(space_id, previous, row)
    end
    if has_events then
        trigger.set(name_event(space_id), name, handler)
        return
    end
    statement_triggers.remove(space_id, name)
    attached[name .. ' ' .. space_id] = {space = box.space[space_id], handler = handler}
    box.space[space_id]:on_replace(handler)
end

return statement_triggers
