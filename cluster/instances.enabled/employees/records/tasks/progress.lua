-- Stores how far a task with `each` has come, and makes tasks of the rows that it sets aside. src/tasks/each/traversal.ts explains the
-- mechanism. All functions run in the open transaction.
local losses = require('records.tasks.losses')
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tracking = require('records.tasks.tracking')

local progress = {}

---@class EachPayload The key `each` of a payload. Such a payload has no `args` of its own.
---@field args string JSON.
---@field progress Progress? Absent before the first batch, and in the task of one row.
---@field earlier_attempts integer? The attempts up to the last that has yielded. They are not shown.
---@field row {id: string, key: string}? Set in the task of one row. `id` is for operators, and `key` for gateways.
---@field traversal_id string? In the task of one row: the task that has set the row aside.
---@field start EachStart? Set if the task visits only the rows that existed when it was enqueued: tasks/later_rows.lua.
---@field has_due_time boolean? True if the task was enqueued with `at`, and so needs no start.

---@alias RowCounts {done: integer, failed: integer, retried: integer, total: integer?}

---@class Progress
---@field version integer Counts from 1.
---@field position string JSON that only gateways read.
---@field counts RowCounts

---@class SetAsideRow
---@field id string The id of its task.
---@field row {id: string, key: string}
---@field failure TaskFailure
---@field retry_for_ms number

---@class AdvanceRequest: TaskLimits
---@field id string
---@field attempt integer
---@field progress Progress
---@field set_aside SetAsideRow[]
---@field next 'continue'|'yield'|'complete'

-- True if `given` directly follows the stored progress. A repeated or late request has an older version.
---@param task Task
---@param given Progress
function progress.is_next(task, given)
    local stored = task.payload.each.progress
    return given.version == (stored and stored.version or 0) + 1
end

-- Also begins the time for retries anew, because the task works. Returns the changed task.
---@param task Task
---@param given Progress
function progress.store(task, given)
    local payload = task.payload
    payload.each.progress = given
    return storage.tasks():update(task.id, {
        {'=', 'payload', payload},
        {'=', 'size', queue.measure(payload)},
        {'=', 'first_run_at', task_clock.now()},
        {'=', 'failure', box.NULL},
    })
end

-- The gateway counts all rows of a batch as done. Returns its counts, corrected by the number of rows that a rule has refused.
---@param counts RowCounts
---@return RowCounts
function progress.count_as_refused(counts, refused)
    return {done = counts.done - refused, failed = counts.failed + refused, retried = counts.retried, total = counts.total}
end

-- Adds the task of a row, as if its first attempt had just failed.
---@param task Task
---@param given SetAsideRow
local function set_aside(task, given)
    local each = task.payload.each
    local payload = {
        each = {args = each.args, row = given.row, traversal_id = task.id, start = each.start, has_due_time = each.has_due_time},
        is_tracked = task.payload.is_tracked,
    }
    queue.add({id = given.id, kind = task.kind, payload = payload, depth = task.depth, bucket = task.bucket_id})
    local added = storage.tasks():update(given.id, {{'=', 'attempt', 1}, {'=', 'first_run_at', task_clock.now()}})
    tracking.note_pending(added)
    queue.fail(added, given.failure, given.retry_for_ms)
end

-- Ends the attempt, and puts the task behind the other due tasks of its kind.
---@param task Task
local function yield(task)
    local payload = task.payload
    payload.each.earlier_attempts = task.attempt
    storage.tasks():update(task.id, {
        {'=', 'state', 'waiting'},
        {'=', 'due_at', task_clock.now()},
        {'=', 'first_run_at', 0},
        {'=', 'payload', payload},
        {'=', 'forwarded', box.NULL},
    })
end

-- Stores progress that has no writes on this shard. The reply has `is_full` if no further rows can be set aside.
---@param request AdvanceRequest
function progress.advance(request)
    local task = queue.find_leased(request)
    if task == nil then
        return {has_lease = false}
    elseif not progress.is_next(task, request.progress) then
        local is_repeated = task.payload.each.progress.position == request.progress.position
        -- The change makes the reply wait until a majority has the first request.
        storage.tasks():replace(task)
        return {has_lease = is_repeated}
    end

    task = progress.store(task, request.progress)
    for _, row in ipairs(request.set_aside) do
        set_aside(task, row)
    end
    if request.next == 'complete' then
        queue.complete(task)
    elseif request.next == 'yield' then
        yield(task)
    end
    return {has_lease = true, is_full = #request.set_aside > 0 and not losses.can_keep_all(task.kind, request)}
end

return progress
