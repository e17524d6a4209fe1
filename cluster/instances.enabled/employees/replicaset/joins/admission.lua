-- Lets a node join under load: the side of the leader (Tarantool 3).
--
-- The copy that a new node gets ends with its row in `_cluster`. If a later write is in the log by then, and its confirmation is
-- not, the new node waits for that confirmation forever (gh-11039). So new writes wait from the insertion of that row until just
-- after its commit. The writes of other programs do not: see stuck_join.lua.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local members = require('replicaset.members')

local admission = {}

local EVENT = 'box.space._cluster.on_replace'
local TRIGGER_NAME = 'replicaset.admission'
-- Seconds. Tarantool ends the copy in the same round of its event loop as the commit.
local SETTLE_TIME = 0.005
-- Seconds. The row commits after the writes before it, which can wait for their quorum for long.
local LONGEST_HOLD = 1

-- The number of rows of `_cluster` for which writes wait, and the time at which they go on in any case.
local registrations = 0
local holds_until = 0
local released = fiber.cond()
---@type table<string, integer> by the name of a node: its attempts to join that a write has disturbed
local disturbed_attempts = {}

local function end_registration()
    registrations = registrations - 1
    released:broadcast()
end

---@param name string
local function settle(name)
    if box.info.synchro.queue.len > 0 then
        disturbed_attempts[name] = (disturbed_attempts[name] or 0) + 1
    end
    fiber.sleep(SETTLE_TIME)
end

local function on_registration(_, row)
    if row == nil or box.session.type() == 'applier' then
        return
    end
    local name = row.name or row.uuid
    registrations = registrations + 1
    holds_until = clock.monotonic() + LONGEST_HOLD
    box.on_commit(function()
        fibers.start('admission', fibers.finally, end_registration, settle, name)
    end)
    box.on_rollback(end_registration)
end

-- Returns when a write can begin without disturbing a join. Must not be called in a transaction.
function admission.wait()
    while registrations > 0 and clock.monotonic() < holds_until do
        released:wait(holds_until - clock.monotonic())
    end
end

---@param name string
---@return boolean
local function has_joined(name)
    local replica = members.replica_of(name)
    return replica ~= nil and replica.downstream ~= nil and replica.downstream.status == 'follow'
end

-- The nodes that have not joined yet because a write was in flight at the end of their copy; nil if there are none.
---@return {node: string, attempts: integer}[]?
function admission.disturbed_joins()
    local list = {}
    for name, attempts in pairs(disturbed_attempts) do
        if members.replica_of(name) == nil or has_joined(name) then
            disturbed_attempts[name] = nil
        else
            table.insert(list, {node = name, attempts = attempts})
        end
    end
    return #list > 0 and list or nil
end

-- Returns a function that ends the holding of writes.
---@return fun()
function admission.watch()
    local trigger = require('trigger')
    trigger.set(EVENT, TRIGGER_NAME, on_registration)
    return function()
        trigger.del(EVENT, TRIGGER_NAME)
    end
end

return admission
