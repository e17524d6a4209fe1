-- Remembers for its caller what becomes of a task with `tracked: true`. Each such task has a record: a row without a kind, in the bucket
-- of the task. The record outlives the task, and also covers the tasks of the rows that a task with `each` sets aside.
--
--   state of a record   meaning                                        it is removed
--   open                the task exists, or the task of a row can run  a day after the caller's rights have expired
--   ended               only an operator's retry can run anything      after a day, or earlier at one of the limits
--
-- While the task exists, its own row has the state and the counts, so progress costs no further write.
-- The functions that change a record run in the open transaction.
local pause = require('records.tasks.pause')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')

local tracking = {
    -- The ended records on one shard: about 50 MB. tasks/cleanup.lua enforces this limit.
    MAX_ENDED = 100000,
}

---@alias TrackedState 'waiting'|'running'|'finished'|'canceled'|'failed'|'expired'

---@class TaskOwner Identifies a caller without personal data. Only gateways compare callers.
---@field digest string
---@field claims string[] The names of the claims in the digest.

---@class GivenTracking The key `tracking` of an enqueued task.
---@field id string
---@field owner TaskOwner
---@field lifetime_ms number How long the caller's rights still last. A duration, because the clock of the gateway can differ.

---@class Tracking The payload of a record.
---@field owner TaskOwner
---@field expires_at number When the caller's rights end.
---@field rows {pending: integer, done: integer, skipped: integer} Counts the tasks of rows. All other rows that were set aside have failed.
---@field ending TrackedState? Set when the task is removed.
---@field counts RowCounts? Those of the removed task.
---@field forwarded Forwarding? The writes that were on their way to another shard when the task was canceled.

local KEEP_MS = 86400 * 1000
-- So that one caller cannot displace the records of the others.
local MAX_ENDED_OF_OWNER = 1000
-- No lane of a row begins like this.
local OWNER_LANE_PREFIX = '\0owner '
-- A task with `each` is due for a moment between its attempts. It counts as running unless no gateway takes it for this long.
local MAX_HANDOVER_MS = 5000

local function get_record_id(task_id)
    return task_id .. '/tracking'
end

-- Returns nil if the task is unknown, or no longer remembered.
---@return Task?
function tracking.find_record(task_id)
    return storage.tasks():get(get_record_id(task_id))
end

-- Returns the record of a task, and true if that task is only one row of the tracked task.
---@param task Task
---@return Task?, boolean
local function find_record_of(task)
    local payload = task.payload
    if not payload.is_tracked then
        return nil, false
    end
    local traversal_id = payload.each and payload.each.traversal_id
    return tracking.find_record(traversal_id or task.id), traversal_id ~= nil
end

-- Makes room for one more ended record of a caller.
local function limit_ended(lane)
    local index = storage.tasks().index.lane
    if index:count({lane, '', 'ended'}) < MAX_ENDED_OF_OWNER then
        return
    end
    for _, record in index:pairs({lane, '', 'ended'}) do
        if storage.has_bucket(record.bucket_id) then
            storage.tasks():delete(record.id)
            return
        end
    end
end

---@param record {id: string, bucket_id: integer, state: string?}
---@param facts Tracking
function tracking.store(record, facts)
    local now = task_clock.latest()
    local has_ended = facts.ending ~= nil and facts.rows.pending == 0
    local lane = OWNER_LANE_PREFIX .. facts.owner.digest
    if has_ended and record.state ~= 'ended' then
        limit_ended(lane)
    end
    local latest_end = has_ended and now or math.max(now, facts.expires_at)
    storage.store_record({
        id = record.id, state = has_ended and 'ended' or 'open', due_at = latest_end + KEEP_MS, lane = lane, sequence = now,
        payload = facts, bucket = record.bucket_id,
    })
end

-- Adds the record of a new task.
---@param given GivenTracking
function tracking.begin(given, bucket)
    local expires_at = task_clock.latest() + given.lifetime_ms
    local facts = {owner = given.owner, expires_at = expires_at, rows = {pending = 0, done = 0, skipped = 0}}
    tracking.store({id = get_record_id(given.id), bucket_id = bucket}, facts)
end

-- Undoes begin(), for a task that the open transaction does not enqueue after all.
function tracking.discard(task_id)
    storage.tasks():delete(get_record_id(task_id))
end

---@param failure TaskFailure
---@return TrackedState
local function get_failed_state(failure)
    return failure.code == 'CALLER_EXPIRED' and 'expired' or 'failed'
end

-- True if a gateway works on a task, or is between two attempts at its rows.
---@param task Task
local function is_in_progress(task)
    local now = task_clock.now()
    if task.state == 'running' then
        return now < task.due_at
    end
    local each = task.payload.each
    local has_yielded = each ~= nil and each.earlier_attempts == task.attempt
    return has_yielded and now < task.due_at + MAX_HANDOVER_MS and not pause.is_on()
end

---@param task Task
---@param facts Tracking
---@return TrackedState
local function get_task_state(task, facts)
    if task.state == 'failed' then
        return get_failed_state(task.failure)
    elseif is_in_progress(task) then
        return 'running'
    elseif task_clock.now() >= facts.expires_at then
        -- No gateway needs to find that out, because none may run the task any more.
        return 'expired'
    end
    return 'waiting'
end

---@param task Task
---@return RowCounts?
local function get_counts(task)
    local each = task.payload.each
    return each and each.progress and each.progress.counts
end

-- Returns the state that the caller sees, and the counts of the task.
---@param facts Tracking
---@return TrackedState, RowCounts?
function tracking.get_status(task_id, facts)
    -- A stored record can lack the ending of its task, of which nothing can then be promised.
    local state, counts = facts.ending or 'failed', facts.counts
    local task = storage.tasks():get(task_id)
    if task ~= nil then
        state, counts = get_task_state(task, facts), get_counts(task)
    end

    -- The tasks of rows go on after the task itself has finished or failed.
    local are_rows_retried = facts.rows.pending > 0 and (state == 'finished' or state == 'failed')
    if are_rows_retried and task_clock.now() < facts.expires_at then
        return 'running', counts
    elseif are_rows_retried and state == 'finished' then
        return 'expired', counts
    end
    return state, counts
end

-- Returns why the function of a task must not be called any more, or nil.
---@param task Task
---@return 'canceled'|'expired'|nil
function tracking.find_obstacle(task)
    local record = find_record_of(task)
    if record == nil then
        return nil
    end
    local facts = record.payload
    if facts.ending == 'canceled' then
        return 'canceled'
    end
    return task_clock.now() >= facts.expires_at and 'expired' or nil
end

-- Notes that the task of a row is new, or that an operator has retried it after it had failed.
---@param task Task
function tracking.note_pending(task)
    local record, is_row = find_record_of(task)
    if record ~= nil and is_row then
        local facts = record.payload
        facts.rows.pending = facts.rows.pending + 1
        tracking.store(record, facts)
    end
end

-- Notes that a waiting or running task has failed for good.
---@param task Task
---@param failure TaskFailure
function tracking.note_failure(task, failure)
    local record, is_row = find_record_of(task)
    if record == nil then
        return
    end
    local facts = record.payload
    if is_row then
        facts.rows.pending = facts.rows.pending - 1
        if facts.ending == 'finished' and get_failed_state(failure) == 'expired' then
            facts.ending = 'expired'
        end
    end
    tracking.store(record, facts)
end

---@alias RemovalCause 'done'|'skipped'|'canceled' With 'skipped', the task of a row has had nothing to do.

---@param task Task
---@param cause RemovalCause
---@param facts Tracking
local function note_removed_row(task, cause, facts)
    if task.state ~= 'failed' then
        facts.rows.pending = facts.rows.pending - 1
    end
    if cause ~= 'canceled' then
        facts.rows[cause] = facts.rows[cause] + 1
    end
end

-- True if another shard can have applied writes that the counts of a task lack.
---@param task Task
local function has_unconfirmed_writes(task)
    local forwarded = task.forwarded
    if forwarded == nil then
        return false
    end
    return forwarded.progress == nil or forwarded.progress.version > task.payload.each.progress.version
end

---@param task Task
---@param cause RemovalCause
---@param facts Tracking
local function note_ending(task, cause, facts)
    facts.counts = get_counts(task)
    if cause ~= 'canceled' then
        facts.ending = 'finished'
        return
    end
    -- An operator cancels failed tasks to tidy up, which must not change how they have ended.
    local state = get_task_state(task, facts)
    facts.ending = (state == 'failed' or state == 'expired') and state or 'canceled'
    if has_unconfirmed_writes(task) then
        facts.forwarded = task.forwarded
    end
end

---@param task Task
---@param cause RemovalCause
function tracking.note_removal(task, cause)
    local record, is_row = find_record_of(task)
    if record == nil then
        return
    end
    local facts = record.payload
    if is_row then
        note_removed_row(task, cause, facts)
    else
        note_ending(task, cause, facts)
    end
    tracking.store(record, facts)
end

return tracking
