-- What callers do with their tracked tasks (tasks/tracking.lua): read and cancel them. The gateway checks that the caller is the owner.
local leadership = require('replicaset.leadership')
local progress = require('records.tasks.progress')
local queue = require('records.tasks.queue')
local selection = require('records.tasks.selection')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tracking = require('records.tasks.tracking')

local tracked_calls = {}

local UNCONFIRMED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'No majority has confirmed the tasks that were read'}
local NO_COUNTS = {done = 0, failed = 0, retried = 0}

---@param record Task
local function describe(task_id, record)
    local facts = record.payload
    local state, stored_counts = tracking.get_status(task_id, facts)
    local counts = stored_counts or NO_COUNTS
    -- A row that the task could not write was refused by a rule, or became a task of its own. `row_tasks` counts those tasks that can
    -- still run, have written their row, or had nothing to do. Every other unwritten row has failed.
    local unwritten_rows = counts.failed + counts.retried
    local row_tasks = facts.rows
    local failed_rows = unwritten_rows - row_tasks.pending - row_tasks.done - row_tasks.skipped
    return {
        id = task_id, bucket = record.bucket_id, owner = facts.owner, state = state, total = counts.total,
        done = counts.done + row_tasks.done, failed = failed_rows,
    }
end

-- Describes those of some tasks that this shard remembers. Runs outside a transaction.
---@param request {ids: string[]}
function tracked_calls.find(request)
    local tasks = {}
    for _, id in ipairs(storage.tasks() and request.ids or {}) do
        local record = tracking.find_record(id)
        if record ~= nil and selection.is_own(record) and record.due_at > task_clock.now() then
            table.insert(tasks, describe(id, record))
        end
    end
    local reply = {tasks = tasks, buckets = selection.describe_buckets()}
    -- The counts must not include a batch that a failover can still roll back.
    if not leadership.confirm_reads() then
        error(UNCONFIRMED, 0)
    end
    return reply
end

-- Also stops the tasks of rows. No index finds them, so each is dropped at its next attempt.
local function mark_canceled(task_id)
    local record = assert(tracking.find_record(task_id))
    local facts = record.payload
    facts.ending = 'canceled'
    tracking.store(record, facts)
end

-- Cancels a task, unless it has ended. Runs in the open transaction.
---@param request {id: string}
---@return ChangeReply
function tracked_calls.cancel(request)
    local record = tracking.find_record(request.id)
    if record == nil then
        return {forwarded = {}}
    end

    local state = tracking.get_status(request.id, record.payload)
    local task = storage.tasks():get(request.id)
    if state ~= 'waiting' and state ~= 'running' then
        -- The change makes the reply to a repeated request wait until a majority has the first.
        storage.tasks():replace(record)
    else
        if task ~= nil then
            queue.remove(task)
        end
        mark_canceled(request.id)
    end

    local forwarded = tracking.find_record(request.id).payload.forwarded
    return {forwarded = {forwarded and queue.describe_forwarding(request.id, forwarded, record.bucket_id)}}
end

-- Counts the writes that another shard had applied when their task was canceled. Runs in the open transaction.
---@param request {id: string, refused: integer}
function tracked_calls.confirm(request)
    local record = tracking.find_record(request.id)
    local facts = record and record.payload
    if record == nil or facts == nil or facts.forwarded == nil then
        return {}
    end
    if facts.forwarded.progress ~= nil then
        facts.counts = progress.count_as_refused(facts.forwarded.progress.counts, request.refused)
    else
        facts.ending = 'finished'
    end
    facts.forwarded = nil
    tracking.store(record, facts)
    return {}
end

return tracked_calls
