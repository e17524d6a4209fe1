-- The states of a task, and the transitions between them. All functions run in the open transaction.
--
--   state     meaning                                      `due_at`
--   waiting   a gateway can claim the task when it is due  when the task is due
--   blocked   the task is behind the head of its lane      no effect yet
--   running   a gateway has a lease for one attempt        when the lease ends, unless the gateway renews it
--   failed    the task is kept for an operator             when the task is removed
--
--   from      to        when                                                            where
--   (new)     waiting   a write, a schedule or a change adds the task                   add()
--   (new)     failed    the task must not run, or only reports a loss                   add(), losses.lua
--   blocked   waiting   the head of the lane is removed, or becomes failed              advance_lane()
--   waiting   running   a gateway claims the task                                       leases.lua
--   running   (gone)    the attempt commits, together with its writes                   in_write.lua, forwarding.lua
--   running   waiting   a task with `each` yields, and keeps its progress               progress.lua
--   running   waiting   the attempt fails or its lease ends, and a retry is allowed     fail()
--   running   failed    the attempt fails or its lease ends, and no retry is allowed    fail()
--   failed    waiting   an operator retries the task                                    restart()
--   failed    (gone)    `due_at` has passed, or the kind has too many failed tasks      cleanup.lua, losses.lua
--   blocked   (gone)    the lane keeps its kind full, and has newer tasks               change_tasks.lua
--   any       (gone)    an operator cancels the task, or the caller of a tracked task   admin.lua, tracked_calls.lua
--
-- A lane keeps the tasks of one kind about one row in order. The head of a lane is its only waiting or running task. If a lane has a
-- head, a new or retried task becomes blocked instead of waiting. That task gets the bucket of the head, so both move together.
--
-- A pause (pause.lua) is not a state: tasks keep their states, and gateways cannot claim them.
local later_rows = require('records.tasks.later_rows')
local msgpack = require('msgpack')
local shared_limits = require('records.tasks.shared_limits')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tracking = require('records.tasks.tracking')
local uuid = require('uuid')
local waits = require('records.tasks.waits')

local queue = {
    -- The depth of a change that an operator has made with --skip-tasks, and of a task whose changes are such changes.
    SKIPPED_DEPTH = -1,
}

-- Stands for SKIPPED_DEPTH in the row of a task, whose field is unsigned.
local STORED_SKIPPED_DEPTH = 2 ^ 30

---@class TaskFailure
---@field code string
---@field message string

---@class TaskLimits
---@field max_rows integer
---@field max_bytes integer?

-- Long enough to look at a failure after a holiday.
local KEEP_FAILED_MS = 14 * 86400 * 1000
-- Longer than the deadline of any write, after which a node refuses that write anyway.
local KEEP_FENCE_MS = 15 * 60 * 1000
local FIRST_BACKOFF_MS = 1000
local MAX_BACKOFF_MS = 3600 * 1000
-- The memory of a task without its payload, including its index entries.
local OVERHEAD_BYTES = 200
-- Of memtx.memory, for a kind that declares no limit of bytes.
local DEFAULT_MEMORY_SHARE = 1 / 8

-- Returns the bytes that a kind may have while no other kind has tasks.
---@param limits TaskLimits
function queue.get_max_bytes(limits)
    return limits.max_bytes or DEFAULT_MEMORY_SHARE * tonumber(box.cfg.memtx_memory)
end

-- Returns the bytes that the failed tasks of all kinds share. The queues share twice as much. A kind that declares more than the default
-- may also share more.
---@param limits TaskLimits
function queue.get_shared_bytes(limits)
    return math.max(queue.get_max_bytes(limits), DEFAULT_MEMORY_SHARE * tonumber(box.cfg.memtx_memory))
end

-- Returns the bytes that a kind may have beside the others.
---@param limits TaskLimits
local function get_max_shared_bytes(limits, bytes)
    local totals = storage.get_totals()
    local capacity = 2 * queue.get_shared_bytes(limits)
    return shared_limits.get_limit({capacity = capacity, used = totals.queued_bytes, count = totals.kinds}, bytes)
end

-- True if a kind has reached one of its limits. Failed tasks have limits of their own: tasks/losses.lua.
---@param limits TaskLimits
function queue.is_full(kind, limits)
    local counts = storage.read_kind(kind)
    local bytes = counts.bytes - storage.get_failed_bytes(counts)
    local max_bytes = math.min(queue.get_max_bytes(limits), get_max_shared_bytes(limits, bytes))
    return counts.rows - counts.failed >= limits.max_rows or bytes >= max_bytes
end

-- Returns the bytes that a task with this payload counts for.
function queue.measure(payload)
    return OVERHEAD_BYTES + #msgpack.encode(payload)
end

-- Returns nil if a lane has no head, or if its head has left this shard.
---@return Task?
local function find_head(lane, kind, bucket)
    if lane == '' then
        return nil
    end
    for _, state in ipairs({'waiting', 'running'}) do
        for _, task in storage.tasks().index.lane:pairs({lane, kind, state}) do
            if task.bucket_id == bucket or storage.has_bucket(task.bucket_id) then
                return task
            end
        end
    end
    return nil
end

queue.find_head = find_head

-- Returns the `sequence` of a task that must wait for all others of its lane.
local function find_next_sequence(lane, kind)
    local last = storage.tasks().index.lane:max({lane, kind, 'blocked'})
    return (last and last.sequence or 0) + 1
end

-- Lets the next task of a lane run, unless the lane still has a head.
---@param task Task A task that has just ended.
local function advance_lane(task)
    if task.lane == '' or find_head(task.lane, task.kind, task.bucket_id) ~= nil then
        return
    end
    for _, next_task in storage.tasks().index.lane:pairs({task.lane, task.kind, 'blocked'}) do
        if next_task.bucket_id == task.bucket_id then
            storage.tasks():update(next_task.id, {{'=', 'state', 'waiting'}})
            return
        end
    end
end

---@class NewTask
---@field id string? The default is a random UUID.
---@field kind string
---@field payload table
---@field bucket integer
---@field due_at number? The default is now.
---@field depth integer?
---@field lane string?
---@field failure TaskFailure? Set for a task that must not run.

---@param enqueued EnqueuedTask
function queue.build_payload(enqueued)
    local is_tracked = enqueued.tracking ~= nil or nil
    if enqueued.has_each then
        return {each = {args = enqueued.args, has_due_time = enqueued.due_at ~= nil or nil}, is_tracked = is_tracked}
    end
    return {args = enqueued.args, is_tracked = is_tracked}
end

-- Adds a task, whatever the limits of its kind.
---@param new NewTask
---@return Task
function queue.add(new)
    local now = task_clock.now()
    local state = 'waiting'
    local due_at = new.due_at or now
    local sequence = 0
    local bucket = new.bucket
    local head = find_head(new.lane or '', new.kind, bucket)
    if new.failure ~= nil then
        state = 'failed'
        due_at = task_clock.latest() + KEEP_FAILED_MS
    elseif head ~= nil then
        state = 'blocked'
        sequence = find_next_sequence(new.lane, new.kind)
        bucket = head.bucket_id
    end

    local attempt = 0
    local first_run_at = 0
    local depth = new.depth == queue.SKIPPED_DEPTH and STORED_SKIPPED_DEPTH or new.depth or 0
    local claim_id = ''
    local forwarded = box.NULL
    return storage.tasks():insert({
        new.id or uuid.str(), new.kind, state, due_at, attempt, now, first_run_at, depth, new.lane or '', sequence,
        queue.measure(new.payload), new.payload, claim_id, new.failure or box.NULL, forwarded, bucket,
    })
end

-- Removes a task that is complete, canceled or expired.
---@param task Task
---@param cause RemovalCause? The default is 'canceled'.
function queue.remove(task, cause)
    storage.tasks():delete(task.id)
    tracking.note_removal(task, cause or 'canceled')
    later_rows.release({id = task.id})
    advance_lane(task)
end

-- Removes a task that has succeeded. A task of `tasks run` leaves a record, by which the command tells success from cancellation.
---@param task Task
function queue.complete(task)
    queue.remove(task, 'done')
    waits.note(task.kind, nil)
    local payload = task.payload
    if payload.is_watched then
        local progress = payload.each and payload.each.progress
        queue.store_record({id = task.id, state = 'fenced', bucket = task.bucket_id, payload = {counts = progress and progress.counts}})
    end
end

-- Stores a row without a kind. In the state 'fenced', it expires.
---@param record {id: string, state: 'applied'|'fenced', bucket: integer, attempt: integer?, payload: table?}
function queue.store_record(record)
    storage.store_record({
        id = record.id, state = record.state, due_at = task_clock.now() + KEEP_FENCE_MS, attempt = record.attempt,
        payload = record.payload, bucket = record.bucket,
    })
end

-- Tells a gateway which record a canceled task leaves on another shard. `tracked_bucket` is that of the task, if it is tracked.
---@param forwarded Forwarding
---@param tracked_bucket integer?
function queue.describe_forwarding(id, forwarded, tracked_bucket)
    return {id = id, attempt = forwarded.attempt, batch = forwarded.batch, bucket = forwarded.bucket, tracked_bucket = tracked_bucket}
end

-- Returns the task if this attempt still has its lease, and nil otherwise.
---@param attempt {id: string, attempt: integer}
---@return Task?
function queue.find_leased(attempt)
    local task = storage.tasks():get(attempt.id)
    if task == nil or task.state ~= 'running' or task.attempt ~= attempt.attempt or not storage.has_bucket(task.bucket_id) then
        return nil
    end
    return task
end

-- Leaves out the attempts of a task with `each` up to the last that has yielded.
---@param task Task
local function count_attempts(task)
    local each = task.payload.each
    return task.attempt - (each and each.earlier_attempts or 0)
end

-- Doubles with each attempt, and begins anew after queue.restart(). A random quarter keeps tasks that have failed together from
-- returning together.
---@param task Task
local function compute_backoff(task, now)
    -- An attempt ends with its lease at the latest. The downtime or pause after that must not lengthen the wait.
    local ended_at = math.min(now, task.due_at)
    local time_of_retries = math.max(FIRST_BACKOFF_MS, ended_at - task.first_run_at)
    local backoff = math.min(FIRST_BACKOFF_MS * 2 ^ (count_attempts(task) - 1), time_of_retries, MAX_BACKOFF_MS)
    return math.floor(backoff * (1 - math.random() / 4))
end

-- Keeps a task as failed, from now on.
---@param task Task
---@param failure TaskFailure
function queue.give_up(task, failure)
    local kept_until = task_clock.latest() + KEEP_FAILED_MS
    storage.tasks():update(task.id, {{'=', 'state', 'failed'}, {'=', 'due_at', kept_until}, {'=', 'failure', failure}})
    tracking.note_failure(task, failure)
    advance_lane(task)
end

-- Ends the running attempt. The task runs again after a backoff, unless that is more than `retry_for_ms` after its first attempt.
---@param task Task
---@param failure TaskFailure
---@return boolean has_given_up
function queue.fail(task, failure, retry_for_ms)
    local now = task_clock.now()
    local retry_at = now + compute_backoff(task, now)
    if retry_at <= task.first_run_at + retry_for_ms then
        storage.tasks():update(task.id, {{'=', 'state', 'waiting'}, {'=', 'due_at', retry_at}, {'=', 'failure', failure}})
        return false
    end
    queue.give_up(task, failure)
    return true
end

---@param task Task
---@return integer
function queue.read_depth(task)
    return task.depth == STORED_SKIPPED_DEPTH and queue.SKIPPED_DEPTH or task.depth
end

-- Makes a failed or waiting task due now, with a new time for its retries, and as the beginning of a new chain.
---@param task Task
function queue.restart(task)
    if task.state == 'failed' then
        tracking.note_pending(task)
    end
    local head = task.state == 'failed' and find_head(task.lane, task.kind, task.bucket_id)
    storage.tasks():update(task.id, {
        {'=', 'state', 'waiting'},
        {'=', 'due_at', task_clock.now()},
        {'=', 'first_run_at', 0},
        {'=', 'depth', task.depth == STORED_SKIPPED_DEPTH and task.depth or 0},
    })
    if head then
        local sequence = find_next_sequence(task.lane, task.kind)
        storage.tasks():update(task.id, {{'=', 'state', 'blocked'}, {'=', 'sequence', sequence}, {'=', 'bucket_id', head.bucket_id}})
    end
end

return queue
