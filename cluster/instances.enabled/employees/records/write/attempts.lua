-- Opens and ends the transaction around the work of a write (write/modes.lua), and repeats it while an unconfirmed write is in the way.
local asynchronous_writes = require('replicaset.health.asynchronous_writes')
local clock = require('clock')
local dry_runs = require('records.write.dry_runs')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local memory_limit = require('replicaset.memory_limit')
local outcomes = require('records.storage.outcomes')
local recorder = require('records.changes.recorder')
local senders = require('records.write.senders')
local steps = require('records.write.steps')
local transient_errors = require('replicaset.transient_errors')
local vinyl_writes = require('records.write.vinyl_writes')
local write_gate = require('records.storage.write_gate')

local attempts = {}

-- Seconds.
local PENDING_PAUSE = 0.001
-- The checks of a write must see the writes that wait for their quorum.
local TRANSACTION_OPTIONS = {txn_isolation = 'read-committed'}

local function not_applied(code, message)
    return {status = 'not_applied', code = code, message = message}
end

local function unconfirmed(message)
    return {status = 'unknown', code = 'QUORUM_UNCONFIRMED', message = message}
end

-- Returns the reply for a failed transaction, and true to retry it on this node. `stage` is 'row' or 'commit'.
local function reply_to_error(err, stage)
    local code, kind
    if type(err) == 'cdata' then
        code, kind = err.code, err.type
    elseif type(err) == 'table' and err.status ~= nil then
        return err, err == long_writes.DISTURBED
    end
    local reason = transient_errors[code] or 'NODE_FAILURE'
    -- A duplicate key that get() did not find belongs to an unconfirmed transaction, which MVCC hides on Tarantool 3.
    if code == box.error.TUPLE_FOUND and stage == 'row' then
        return not_applied('TRY_AGAIN', 'Another request for the same row is not confirmed yet'), true
    elseif code == box.error.MEMTX_MAX_TUPLE_SIZE then
        return {status = 'rejected', code = 'ROW_TOO_LARGE', max = box.cfg.memtx_max_tuple_size}, false
    elseif code == box.error.VINYL_MAX_TUPLE_SIZE then
        return {status = 'rejected', code = 'ROW_TOO_LARGE', max = box.cfg.vinyl_max_tuple_size}, false
    elseif kind == 'OutOfMemory' or err == outcomes.NO_ROOM then
        -- Matched by type: OutOfMemory is not a ClientError, so its code is 0 or missing.
        return not_applied('OUT_OF_MEMORY', tostring(err)), false
    elseif reason == 'NODE_FAILURE' and stage == 'commit' then
        -- Mostly 216 (SYNC_QUORUM_TIMEOUT) and 217 (SYNC_ROLLBACK): the write is in the WAL, and a later leader can confirm it.
        return unconfirmed(tostring(err)), false
    end
    return not_applied(reason, tostring(err)), false
end

-- Returns the reply that an earlier attempt stored, but only after a quorum has confirmed it. Nil if there is none.
---@param write Write
function attempts.find_stored_reply(write)
    local stored = outcomes.find(write.id, write.bucket)
    if stored == nil then
        return nil
    elseif not leadership.confirm_reads() then
        return unconfirmed('The stored outcome is not confirmed yet')
    elseif not senders.is_retry(write, stored) then
        return {status = 'rejected', code = 'IDEMPOTENCY_KEY_REUSED'}
    end
    return outcomes.reply_of(stored)
end

-- Applies the write and stores its outcome, in the open transaction. A rejection changes no rows, but is stored too.
local function apply(write, applied_at)
    local before = box.savepoint()
    local reply = senders.to_outcome(write, write.apply())
    if reply.status ~= 'ok' then
        box.rollback_to_savepoint(before)
    end
    reply.applied_at = applied_at
    if not outcomes.store(write, reply, write.time_left) then
        box.rollback_to_savepoint(before)
        reply = {status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES, applied_at = applied_at}
        outcomes.store(write, senders.to_outcome(write, reply), write.time_left)
    end
    return reply
end

-- Does the work of the open transaction, and commits it. Returns the reply, or nil if an earlier attempt waits for its quorum.
local function apply_and_commit(write, transaction, applied_at)
    if outcomes.is_taken(write) then
        return nil
    end
    local reply = long_writes.apply(write, apply, applied_at)
    write.stage = 'commit'
    if outcomes.is_synchronous(write) then
        asynchronous_writes.mark_synchronous(transaction.id)
    end
    if reply.status == 'ok' then
        recorder.commit(transaction, write.time_left)
    else
        leadership.commit(write.time_left)
    end
    return reply
end

-- Returns the reply, and true if an unconfirmed transaction is in the way, so that a retry can succeed soon.
local function attempt(write)
    local stored = attempts.find_stored_reply(write)
    if stored ~= nil then
        return stored, false
    end
    if outcomes.is_full() then
        return not_applied('OUT_OF_MEMORY', outcomes.NO_ROOM), false
    elseif memory_limit.is_exceeded() and not steps.only_removes(write.step) then
        return not_applied('OUT_OF_MEMORY', 'memtx.memory is full'), false
    end
    local applied_at = outcomes.next_applied_at()
    write.time_left = math.max(0, write.expires_at - clock.monotonic())
    write.stage = 'row'
    local transaction = recorder.begin(write.author, TRANSACTION_OPTIONS)
    local done, reply = pcall(apply_and_commit, write, transaction, applied_at)
    if done and reply ~= nil then
        return reply, false
    end
    box.rollback()
    if done then
        return unconfirmed('An earlier attempt at this request is not confirmed yet'), true
    end
    return reply_to_error(reply, write.stage)
end

-- Like attempt(), in the two transactions of write/vinyl_writes.lua.
local function attempt_in_vinyl(write)
    ---@type string?, any
    local stage, err = vinyl_writes.apply(write)
    if stage == nil then
        return attempts.find_stored_reply(write), false
    elseif stage == 'request' or stage == 'outcome' then
        -- A duplicate outcome is the sweeper's copy, which is not confirmed yet.
        return unconfirmed(tostring(err)), stage == 'request' or type(err) == 'cdata' and err.code == box.error.TUPLE_FOUND
    end
    local reply = reply_to_error(err, stage)
    return reply, reply.code == 'TRY_AGAIN' and not reply.pending_turn
end

-- Like attempt(), for write/dry_runs.lua.
local function attempt_dry_run(write)
    local done, reply = dry_runs.roll_back_after(write)
    if done then
        return reply, false
    end
    return reply_to_error(reply, 'row')
end

local function repeat_while_pending(attempt_once, write)
    local reply, is_pending
    repeat
        reply, is_pending = attempt_once(write)
        if is_pending then
            fiber.sleep(PENDING_PAUSE)
            write_gate.pass({deadline = write.expires_at})
        end
    until not is_pending or clock.monotonic() > write.expires_at or not leadership.may_write()
    return reply
end

--- Returns the stored reply, or applies the write and commits it with its reply.
---@param write Write
function attempts.commit(write)
    return repeat_while_pending(write.is_vinyl and attempt_in_vinyl or attempt, write)
end

--- Applies the write in a transaction that is rolled back, and returns its reply.
---@param write Write
function attempts.roll_back(write)
    return repeat_while_pending(attempt_dry_run, write)
end

--- For a write whose steps only check their rows. Needs no transaction, and stores no outcome.
---@param write Write
function attempts.check(write)
    local done, reply = pcall(write.apply)
    if not done then
        return (reply_to_error(reply, 'row'))
    end
    return reply
end

return attempts
