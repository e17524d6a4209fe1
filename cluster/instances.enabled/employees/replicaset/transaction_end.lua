-- Tells when the open transaction ends. Code that keeps state for a transaction uses this module, and never box.on_rollback().
--
-- Tarantool 3 also calls that trigger for a rollback to a savepoint, after which the transaction can still commit. If a yield aborts
-- the transaction, Tarantool calls the trigger in the same way, and then drops it. Only the event `box.on_rollback` sees every end.
local has_events, trigger = pcall(require, 'trigger')

local transaction_end = {}

local TRIGGER_NAME = 'replicaset.transaction_end'

---@class TransactionListener Exactly one of its functions is called, once. They must neither yield nor raise an error.
---@field on_commit fun(statements: function) Gets the statements that were committed, as a trigger of box.on_commit() does.
---@field on_rollback fun() Called when the whole transaction was rolled back.

---@type table<integer, TransactionListener[]> By the id of an open transaction, on Tarantool 3.
local listeners = {}
local is_event_set = false

-- Only a transaction that has ended refuses a savepoint. One that a conflict, a timeout or a yield has aborted does not.
local function has_ended()
    -- A commit that fails raises the last error after the triggers have run.
    local last_error = box.error.last()
    local is_open = pcall(box.savepoint)
    if last_error ~= nil then
        box.error.set(last_error)
    else
        box.error.clear()
    end
    return not is_open
end

---@return TransactionListener[]
local function take_listeners()
    local id = box.txn_id()
    local taken = listeners[id]
    listeners[id] = nil
    return taken
end

local function report_commit(statements)
    for _, listener in ipairs(take_listeners()) do
        listener.on_commit(statements)
    end
end

local function report_rollback()
    if listeners[box.txn_id()] ~= nil and has_ended() then
        for _, listener in ipairs(take_listeners()) do
            listener.on_rollback()
        end
    end
end

---@param listener TransactionListener
local function listen_to_events(listener)
    if not is_event_set then
        trigger.set('box.on_rollback', TRIGGER_NAME, report_rollback)
        is_event_set = true
    end
    local id = box.txn_id()
    if listeners[id] == nil then
        box.on_commit(report_commit)
        listeners[id] = {}
    end
    table.insert(listeners[id], listener)
end

-- Tarantool 2.6 calls the triggers only at the end. It ignores a function that the transaction has already, so these are new ones.
---@param listener TransactionListener
local function listen_to_triggers(listener)
    box.on_commit(function(statements) listener.on_commit(statements) end)
    box.on_rollback(function() listener.on_rollback() end)
end

--- Adds a listener to the open transaction. Each call makes the next one slower on Tarantool 2.6, so call it once for a transaction.
---@type fun(listener: TransactionListener)
transaction_end.listen = has_events and listen_to_events or listen_to_triggers

return transaction_end
