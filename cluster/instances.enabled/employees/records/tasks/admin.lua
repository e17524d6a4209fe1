-- What operators do with tasks: start, retry, cancel, pause and resume. All functions run in the open transaction, and all but start()
-- work without the spaces of tasks.
local buckets = require('records.catalog.buckets')
local pause = require('records.tasks.pause')
local queue = require('records.tasks.queue')
local selection = require('records.tasks.selection')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')

local admin = {}

-- The tasks that one transaction examines: a few milliseconds of work.
local BATCH = 300

---@class ChangeReply
---@field forwarded table[] The records that canceled tasks leave on other shards: queue.describe_forwarding().

-- Returns why a task cannot be retried, or nil.
---@param task Task
local function find_retry_obstacle(task)
    if task.state == 'running' or task.state == 'blocked' then
        return task.state
    elseif next(task.payload) == nil then
        return 'no_input'
    end
    return nil
end

---@param action 'retry'|'cancel'
---@param task Task
---@param reply ChangeReply
local function apply(action, task, reply)
    if action == 'retry' then
        queue.restart(task)
        return
    end
    queue.remove(task)
    if task.forwarded ~= nil then
        local tracked_bucket = task.payload.is_tracked and task.bucket_id
        table.insert(reply.forwarded, queue.describe_forwarding(task.id, task.forwarded, tracked_bucket))
    end
end

-- Adds the task of `tasks run` to the home bucket, unless an earlier request with this id has done so.
---@param request EnqueuedTask|{id: string, is_schedule: boolean, skips_tasks: boolean?}
function admin.start(request)
    local stored = storage.tasks():get(request.id)
    if stored ~= nil then
        -- The change makes the reply wait until a majority has the task.
        storage.tasks():replace(stored)
        return {is_full = false}
    elseif queue.is_full(request.kind, request) then
        return {is_full = true}
    end
    local payload = request.is_schedule and {at = task_clock.now()} or queue.build_payload(request)
    payload.is_watched = true
    local depth = request.skips_tasks and queue.SKIPPED_DEPTH or 0
    queue.add({id = request.id, kind = request.kind, payload = payload, depth = depth, bucket = buckets.HOME})
    return {is_full = false}
end

-- Retries or cancels one task.
---@param request {action: 'retry'|'cancel', id: string}
function admin.change_one(request)
    local reply = {outcome = 'missing', forwarded = {}}
    local task = storage.tasks() and storage.tasks():get(request.id)
    if task == nil or task.kind == '' then
        return reply
    end
    reply.outcome = request.action == 'retry' and find_retry_obstacle(task) or 'changed'
    if reply.outcome == 'changed' then
        apply(request.action, task, reply)
    end
    return reply
end

-- True if an action on many tasks, which began at a time, concerns this task. It must end although new tasks arrive, and although
-- retried tasks fail again.
---@param task Task
local function is_concerned(action, task, began_at)
    if task.created_at > began_at then
        return false
    elseif action == 'cancel' then
        return true
    end
    -- A task that has never run waits for its time, such as a reminder for tomorrow.
    local has_failed = task.state == 'failed' or task.first_run_at > 0
    return has_failed and task.first_run_at < began_at
end

-- Retries or cancels the next selected tasks. The reply has `after` unless these were the last.
---@param request TaskSelection|{action: 'retry'|'cancel', began_at: number?}
function admin.change_batch(request)
    local batch = {}
    selection.walk(request, function(task)
        table.insert(batch, task)
        return #batch < BATCH
    end)

    local began_at = request.began_at or task_clock.now()
    local reply = {changed = 0, moving = 0, without_input = 0, forwarded = {}, began_at = began_at}
    for _, task in ipairs(batch) do
        if selection.is_own(task) and is_concerned(request.action, task, began_at) then
            if not storage.has_bucket(task.bucket_id) then
                reply.moving = reply.moving + 1
            elseif request.action == 'retry' and find_retry_obstacle(task) == 'no_input' then
                reply.without_input = reply.without_input + 1
            else
                apply(request.action, task, reply)
                reply.changed = reply.changed + 1
            end
        end
    end

    reply.buckets = selection.describe_buckets()
    if #batch == BATCH then
        reply.after = selection.get_position(batch[BATCH])
    end
    return reply
end

---@param request {is_paused: boolean}
function admin.set_pause(request)
    if request.is_paused then
        pause.begin()
    else
        pause.finish()
    end
    return {}
end

return admin
