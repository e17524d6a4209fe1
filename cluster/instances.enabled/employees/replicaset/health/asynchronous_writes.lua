-- Tracks the asynchronous transactions of a leader. Such a transaction commits without a majority. If the next leader lacks it,
-- Tarantool stops replication with a split-brain error as soon as the former leader sends it. This application writes synchronously,
-- but other programs on the node may not.
local synchronous_schema = require('replicaset.health.synchronous_schema')
local transaction_end = require('replicaset.transaction_end')

local asynchronous_writes = {}

local TRIGGER_NAME = 'replicaset.asynchronous_writes'

-- The number of asynchronous transactions that are on their way to the log.
local in_flight = 0
-- The LSN of this node after its last asynchronous transaction.
local last_lsn = 0
-- The last term in which this node has resigned as the leader; nil if it never has.
local resigned_term
-- The id of the last transaction of mark_synchronous().
local synchronous_id

-- True if a transaction is replicated without waiting for a quorum. One synchronous statement makes the whole transaction wait.
---@param statements fun(): function the argument of a trigger of `box.before_commit`
---@return boolean
local function is_asynchronous(statements)
    local is_replicated = false
    for _, old, new, space_id in statements() do
        local space = box.space[space_id]
        if space == nil then
            -- The space has been dropped, so assume that it was replicated.
            is_replicated = true
        elseif space.is_sync or (space.state ~= nil and space.state.is_sync) then
            return false
        elseif synchronous_schema.covers(space_id, new or old) then
            return false
        elseif not space.is_local and not space.temporary then
            is_replicated = true
        end
    end
    return is_replicated
end

local function note_commit()
    in_flight = in_flight - 1
    last_lsn = box.info.lsn
end

local function note_rollback()
    in_flight = in_flight - 1
end

-- Counts an asynchronous transaction of this node, or refuses it after a resignation. An applier only replays the rows of others.
local function before_commit(statements)
    if box.txn_id() == synchronous_id or box.session.type() == 'applier' or not is_asynchronous(statements) then
        return
    end
    -- Although this node is read-only after its resignation, Tarantool would still commit a transaction that began before.
    if box.info.ro and resigned_term == box.info.synchro.queue.term then
        box.error(box.error.READONLY)
    end
    in_flight = in_flight + 1
    transaction_end.listen({on_commit = note_commit, on_rollback = note_rollback})
end

-- Sets the commit trigger, or removes it on a follower: a follower writes nothing, and the trigger would slow down its
-- replication.
local function update_commit_trigger()
    local trigger = require('trigger')
    local is_follower = box.info.election.state == 'follower'
    -- A deposed leader owns the synchronous queue until the next leader takes over, and its open transactions can still commit.
    local owns_queue = box.info.synchro.queue.owner == box.info.id
    if is_follower and not owns_queue then
        trigger.del('box.before_commit', TRIGGER_NAME)
    else
        trigger.set('box.before_commit', TRIGGER_NAME, before_commit)
    end
end

-- Declares that a transaction will commit with a statement on a synchronous space. That spares its commit the search for one, which
-- makes Lua objects of the rows.
---@param transaction_id integer
function asynchronous_writes.mark_synchronous(transaction_id)
    synchronous_id = transaction_id
end

-- True if a peer has all asynchronous transactions of this node, given that it has replicated this node's log up to `lsn`.
---@param lsn integer
---@return boolean
function asynchronous_writes.are_replicated_at(lsn)
    return in_flight == 0 and lsn >= last_lsn
end

-- Refuses asynchronous transactions until another leader has taken over from `term`.
---@param term integer
function asynchronous_writes.refuse_after(term)
    resigned_term = term
end

-- Starts the tracking. Returns a function that stops it.
---@return fun()
function asynchronous_writes.watch()
    local trigger = require('trigger')
    trigger.set('box.ctl.on_election', TRIGGER_NAME, update_commit_trigger)
    update_commit_trigger()
    return function()
        trigger.del('box.ctl.on_election', TRIGGER_NAME)
        trigger.del('box.before_commit', TRIGGER_NAME)
    end
end

return asynchronous_writes
