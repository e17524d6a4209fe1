-- Pauses writes on the leader for a moment, so that a new node can join under load (Tarantool 3).
--
-- A new node gets a copy of the data, which ends with its registration: its row in `_cluster`. If a later write is in the log by
-- then, and its confirmation is not, the new node waits for that confirmation forever (tarantool/tarantool#11039). So new writes
-- wait from the insertion of that row until just after its commit. The writes of other programs do not wait: see stuck_join.lua.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local members = require('replicaset.members')
local transaction_end = require('replicaset.transaction_end')

local admission = {}

local EVENT = 'box.space._cluster.on_replace'
local TRIGGER_NAME = 'replicaset.admission'
-- A short time is enough: Tarantool ends the copy in the same round of its event loop as the commit.
local PAUSE_AFTER_COMMIT_SECONDS = 0.005
-- The pause needs a limit: the registration commits after the earlier writes, which can wait long for their quorum.
local MAX_PAUSE_SECONDS = 1

-- The number of registrations for which writes are waiting.
local pending_registrations = 0
-- The monotonic time at which writes continue in any case.
local pause_deadline = 0
local registration_ended = fiber.cond()
---@type table<string, integer> by the name of a node: its attempts to join that a write has disturbed
local disturbed_attempts = {}

local function end_registration()
    pending_registrations = pending_registrations - 1
    registration_ended:broadcast()
end

-- Runs after the commit of a registration. Counts the attempt as disturbed if a write is unconfirmed despite the pause.
---@param name string
local function wait_for_end_of_copy(name)
    if box.info.synchro.queue.len > 0 then
        disturbed_attempts[name] = (disturbed_attempts[name] or 0) + 1
    end
    fiber.sleep(PAUSE_AFTER_COMMIT_SECONDS)
end

-- The trigger on `_cluster`: begins a pause. Ignores deletions, and rows that arrive by replication.
local function on_registration(_, row)
    if row == nil or box.session.type() == 'applier' then
        return
    end
    local name = row.name or row.uuid
    pending_registrations = pending_registrations + 1
    pause_deadline = clock.monotonic() + MAX_PAUSE_SECONDS
    transaction_end.listen({
        on_commit = function()
            fibers.start('admission', function()
                fibers.finally(end_registration, wait_for_end_of_copy, name)
            end)
        end,
        on_rollback = end_registration,
    })
end

-- Returns when a write can begin without disturbing a join. Must not be called in a transaction.
function admission.wait()
    while pending_registrations > 0 and clock.monotonic() < pause_deadline do
        registration_ended:wait(pause_deadline - clock.monotonic())
    end
end

---@param name string
---@return boolean
local function has_joined(name)
    local replica = members.replica_of(name)
    return replica ~= nil and replica.downstream ~= nil and replica.downstream.status == 'follow'
end

-- Returns the nodes that have not joined yet because a write was in flight at the end of their copy; nil if there are none.
-- Forgets the nodes that have joined or were removed since.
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

-- Starts pausing writes at each registration. Returns a function that stops doing so.
---@return fun()
function admission.watch()
    local trigger = require('trigger')
    trigger.set(EVENT, TRIGGER_NAME, on_registration)
    return function()
        trigger.del(EVENT, TRIGGER_NAME)
    end
end

return admission
