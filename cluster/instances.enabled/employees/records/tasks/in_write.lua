-- The part of records.write that concerns tasks: it completes the task whose function has made the write, and adds new tasks. Both
-- happen in the transaction of the write, so all of it is committed, or nothing.
local buckets = require('records.catalog.buckets')
local forwarding = require('records.tasks.forwarding')
local later_rows = require('records.tasks.later_rows')
local progress = require('records.tasks.progress')
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tracking = require('records.tasks.tracking')
local validation = require('records.values.validation')
local waits = require('records.tasks.waits')

local in_write = {}

---@class EnqueuedTask: TaskLimits
---@field kind string
---@field args string JSON.
---@field due_at number?
---@field has_each boolean?
---@field tracking GivenTracking?

---@class CompletedTask
---@field id string
---@field attempt integer
---@field depth integer
---@field is_forwarded boolean True if the task is on another shard: tasks/forwarding.lua.
---@field batch integer? Set, like `progress`, if the write completes only some rows of a task with `each`.
---@field progress Progress?
---@field is_skipped boolean? True if the task of a tracked row has had nothing to do, so that the row is not done.

---@class WriteTasks The key `tasks` of a write.
---@field enqueued EnqueuedTask[]
---@field completed CompletedTask?

---@class GivenStart Asks for the start of a task with `each`. A write has a list of them as `task_starts`.
---@field index integer The task in `enqueued`, from 0.
---@field hash string? That of the gateway's declaration.
---@field space string The space that the task traverses.
---@field positions table<string, LogPosition>? With sharding: where the logs of the shards have ended just before the write.

---@class BatchRow The share of one row of a task with `each` in a write. The write has a list of them as `batch_rows`.
---@field steps integer
---@field tasks integer

local TASKS = validation.set({'enqueued', 'completed'})
local ENQUEUED = validation.set({'kind', 'args', 'due_at', 'max_rows', 'max_bytes', 'has_each', 'tracking'})
local COMPLETED = validation.set({'id', 'attempt', 'depth', 'is_forwarded', 'batch', 'progress', 'is_skipped'})

-- A task that waits for this long begins a new chain: a loop through such tasks does no harm, and can be a daily routine.
local NEW_CHAIN_DELAY_MS = 60 * 1000

---@param tasks WriteTasks
function in_write.check_keys(tasks)
    validation.check_keys(tasks, TASKS, 'the tasks of a write')
    validation.check_keys(tasks.completed, COMPLETED, 'a completed task')
    for _, task in ipairs(tasks.enqueued) do
        validation.check_keys(task, ENQUEUED, 'a new task')
    end
end

-- Returns false if the attempt has lost its lease.
---@param completed CompletedTask
local function complete(completed, bucket)
    if completed.is_forwarded then
        return forwarding.record_applied(completed, bucket)
    end
    local task = queue.find_leased(completed)
    if task == nil then
        return false
    elseif completed.is_skipped then
        queue.remove(task, 'skipped')
        return true
    elseif tracking.find_obstacle(task) == 'canceled' then
        return false
    elseif completed.progress == nil then
        queue.complete(task)
        return true
    end
    local is_next = progress.is_next(task, completed.progress)
    if is_next then
        progress.store(task, completed.progress)
    end
    return is_next
end

-- Returns nil if a tracked task was enqueued before. Its id follows from the task that enqueues it, which a restore can repeat.
---@param task EnqueuedTask
---@return Task?
local function enqueue(task, depth, bucket)
    local id = task.tracking and task.tracking.id
    if id ~= nil then
        if storage.tasks():get(id) ~= nil or tracking.find_record(id) ~= nil then
            return nil
        end
        tracking.begin(task.tracking, bucket)
    end
    local payload = queue.build_payload(task)
    return queue.add({id = id, kind = task.kind, payload = payload, due_at = task.due_at, depth = depth, bucket = bucket})
end

-- Returns a rejection, or nil and the new tasks by their positions in `enqueued`.
-- `bucket` is that of the write; nil stands for the home bucket.
---@param tasks WriteTasks
function in_write.apply(tasks, bucket)
    bucket = bucket or buckets.HOME
    local completed = tasks.completed
    if completed ~= nil and not complete(completed, bucket) then
        return {status = 'rejected', code = 'LEASE_LOST'}
    end

    local added = {}
    for i, task in ipairs(tasks.enqueued) do
        if queue.is_full(task.kind, task) then
            -- Raised, so that it is not stored as the outcome, and a retry can succeed.
            error({status = 'rejected', code = 'TASK_QUEUE_FULL', task = task.kind, awaited = waits.list_awaited(task.kind)}, 0)
        end
        local is_delayed = task.due_at ~= nil and task.due_at >= task_clock.now() + NEW_CHAIN_DELAY_MS
        local continues_chain = completed ~= nil and not is_delayed
        local depth = continues_chain and completed.depth or 0
        added[i] = enqueue(task, depth, bucket)
    end
    return nil, added
end

---@param added Task[]
local function take_back_tasks(added, first, last)
    for position = first, last do
        local task = added[position]
        if task ~= nil then
            storage.tasks():delete(task.id)
            tracking.discard(task.id)
            added[position] = nil
        end
    end
end

-- Undoes what apply() has done for the rows of a batch that a rule has refused: removes their tasks, also from `added`, and corrects
-- the counts. Returns the number of these rows.
---@param completed CompletedTask
---@param added Task[]
---@param rows BatchRow[]
---@param is_refused table<integer, true> By the position in `rows`.
function in_write.take_back_refused(completed, added, rows, is_refused)
    local refused = 0
    local earlier_tasks = 0
    for position, row in ipairs(rows) do
        if is_refused[position] then
            refused = refused + 1
            take_back_tasks(added, earlier_tasks + 1, earlier_tasks + row.tasks)
        end
        earlier_tasks = earlier_tasks + row.tasks
    end

    if completed.is_forwarded then
        forwarding.record_refused(completed, refused)
    else
        local corrected = table.copy(completed.progress)
        corrected.counts = progress.count_as_refused(corrected.counts, refused)
        progress.store(storage.tasks():get(completed.id), corrected)
    end
    return refused
end

-- Stores the starts of new tasks. Must follow the steps of the write.
---@param added Task[]
---@param starts GivenStart[]
function in_write.store_starts(added, starts)
    for _, given in ipairs(starts) do
        local task = added[given.index + 1]
        if task ~= nil then
            local payload = task.payload
            payload.each.start = later_rows.build_start(given, task.kind)
            storage.tasks():update(task.id, {{'=', 'payload', payload}, {'=', 'size', queue.measure(payload)}})
        end
    end
end

return in_write
