-- Keeps local transactions out of the synchronous queue of Tarantool 3, which holds the writes that lack their quorum.
--
-- A transaction is local if it is logged, but not replicated: it writes only to `is_local` spaces, or truncates such a space or a
-- temporary one. If the queue is not empty, Tarantool appends a local transaction to it, with a position from the node's own count.
-- A node whose queue ends so takes the next change of the leader for a split brain, also after a restart (tarantool/tarantool#14035).
-- So a local transaction waits until the queue is empty, and then passes it by.
local fiber = require('fiber')
local queue_drain = require('replicaset.health.queue_drain')
local synchronous_schema = require('replicaset.health.synchronous_schema')
local system_spaces = require('replicaset.system_spaces')
local tarantool_versions = require('replicaset.tarantool_versions')

local local_writes = {}

local FIRST_FIXED_RELEASE = '3.10.1'
local TRIGGER_NAME = 'replicaset.local_writes'
local POLL_SECONDS = 0.001
-- Under a light load, the queue becomes empty within this time, and the leader need not pause its writes.
local PATIENCE_SECONDS = 0.01
-- The `group_id` of an `is_local` space, in the options of its row of `_space`.
local LOCAL_GROUP = 1

local is_started = false

-- Raises an error after the time for which Tarantool would let the transaction wait in the queue.
local function wait_for_empty_queue()
    local seconds = box.cfg.txn_synchro_timeout
    local started_at = fiber.clock()
    -- The `len` of a queue can stay too high: tarantool/tarantool#11180.
    while box.info.synchro.queue.size > 0 do
        local waited_seconds = fiber.clock() - started_at
        if waited_seconds > seconds then
            local text = 'A write to a local space was rolled back, because other writes have been waiting for their quorum for %g s. '
                .. 'Repeat it, or upgrade Tarantool to %s or later'
            error(text:format(seconds, FIRST_FIXED_RELEASE), 0)
        elseif waited_seconds > PATIENCE_SECONDS then
            queue_drain.request()
        end
        fiber.sleep(POLL_SECONDS)
    end
end

---@param statements fun(): function the argument of a trigger of `box.before_commit`
---@return boolean
local function is_local(statements)
    local is_logged = false
    for _, old, new, space_id in statements() do
        local space = box.space[space_id]
        local changes_schema = system_spaces.OF_SCHEMA[space_id] ~= nil
        local row = new or old
        if space == nil or (changes_schema and row == nil) or synchronous_schema.is_replicated(space_id, row) then
            return false
        end
        is_logged = is_logged or (space.is_local and not space.temporary)
    end
    return is_logged
end

-- An applier adds local rows only to a replicated transaction.
local function before_commit(statements)
    if box.session.type() ~= 'applier' and is_local(statements) then
        wait_for_empty_queue()
    end
end

-- A change of the schema cannot yield, so a truncation waits before its statement.
local function before_truncation(_, row)
    if row == nil or box.session.type() == 'applier' or synchronous_schema.has_changed_schema() then
        return
    end
    local space = box.space[row[1]]
    -- The truncation of a space of the type `temporary` is not even logged.
    if space ~= nil and (space.is_local or space.temporary) and space.type ~= 'temporary' then
        wait_for_empty_queue()
    end
end

-- A trigger on all commits slows down a follower, so only a node with a local space has it.
---@param row table? a row of `_space`
local function guard_if_local(row)
    if row ~= nil and row.id > box.schema.SYSTEM_ID_MAX and row.flags.group_id == LOCAL_GROUP then
        require('trigger').set('box.before_commit', TRIGGER_NAME, before_commit)
    end
end

--- Idempotent. Must be called after the first box.cfg().
function local_writes.guard()
    local is_affected = not tarantool_versions.is_older_than('3.0.0') and tarantool_versions.is_older_than(FIRST_FIXED_RELEASE)
    -- Without MVCC, no transaction can wait. The roles then write nothing, and start no election.
    if is_started or not is_affected or not box.cfg.memtx_use_mvcc_engine then
        return
    end
    is_started = true

    local trigger = require('trigger')
    trigger.set('box.space._truncate.before_replace', TRIGGER_NAME, before_truncation)
    trigger.set('box.space._space.on_replace', TRIGGER_NAME, function(_, row) guard_if_local(row) end)
    -- Also sees a space whose creation still waits for its quorum.
    box.atomic({txn_isolation = 'read-committed'}, function()
        for _, row in box.space._space:pairs() do
            guard_if_local(row)
        end
    end)
end

return local_writes
