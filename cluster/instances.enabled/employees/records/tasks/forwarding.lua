-- Completes a task exactly once if its writes belong to another shard than the task. The gateway goes through these steps, and any
-- gateway can continue after any of them (src/tasks/forwarded.ts):
--
--   forward   the task notes the attempt, and the bucket of its writes
--   (write)   the writes commit together with a record of that attempt, in the state 'applied'
--   resolve   tells whether that has happened. If not, a record in the state 'fenced' rules out that it ever will
--   confirm   the task notes that it is applied
--   forget    the record is no longer needed
--   finish    the task is removed
--
-- So a record lasts as long as its task. All functions run in the open transaction.
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')

local forwarding = {}

---@class Forwarding
---@field attempt integer
---@field bucket integer
---@field is_applied boolean

-- Longer than the deadline of any write, after which a node refuses that write anyway.
local KEEP_FENCE_MS = 15 * 60 * 1000

local function get_record_id(attempt)
    return ('%s/%d'):format(attempt.id, attempt.attempt)
end

local function store_record(attempt, state, bucket)
    local now = task_clock.now()
    storage.tasks():replace(storage.tasks():frommap({
        id = get_record_id(attempt), kind = '', state = state, due_at = now + KEEP_FENCE_MS, attempt = attempt.attempt, created_at = now,
        first_run_at = 0, depth = 0, lane = '', sequence = 0, size = 0, payload = {}, claim_id = '', failure = box.NULL,
        forwarded = box.NULL, bucket_id = bucket,
    }))
end

-- For the transaction of the writes. Returns false if the attempt is fenced.
function forwarding.record_applied(attempt, bucket)
    if storage.tasks():get(get_record_id(attempt)) ~= nil then
        return false
    end
    store_record(attempt, 'applied', bucket)
    return true
end

-- Serves `forward` and `confirm`.
---@param request {id: string, attempt: integer, forwarded: Forwarding}
function forwarding.note(request)
    local task = queue.find_leased(request)
    if task ~= nil then
        storage.tasks():update(task.id, {{'=', 'forwarded', request.forwarded}})
    end
    return {has_lease = task ~= nil}
end

---@param request {id: string, attempt: integer, bucket: integer}
function forwarding.resolve(request)
    local record = storage.tasks():get(get_record_id(request))
    local is_applied = record ~= nil and record.state == 'applied'
    -- Also an applied record is stored again, so that the reply waits until a majority has it.
    store_record(request, is_applied and 'applied' or 'fenced', request.bucket)
    return {is_applied = is_applied}
end

-- Leaves a fence, which expires.
---@param request {id: string, attempt: integer, bucket: integer}
function forwarding.forget(request)
    store_record(request, 'fenced', request.bucket)
    return {}
end

---@param request {id: string}
function forwarding.finish(request)
    local task = storage.tasks():get(request.id)
    if task ~= nil then
        queue.remove(task)
    end
    return {}
end

return forwarding
