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
-- So a record lasts as long as its task. A task with `each` confirms each batch by storing its progress, and has no `finish`.
-- All functions run in the open transaction.
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')

local forwarding = {}

---@class Forwarding
---@field attempt integer
---@field bucket integer
---@field is_applied boolean
---@field batch integer? Tells the writes of one attempt at a task with `each` apart.
---@field progress Progress? What that task has reached if the batch is applied.

local function get_record_id(attempt)
    if attempt.batch ~= nil then
        return ('%s/%d/%d'):format(attempt.id, attempt.attempt, attempt.batch)
    end
    return ('%s/%d'):format(attempt.id, attempt.attempt)
end

local function store_record(attempt, state, bucket, payload)
    queue.store_record({id = get_record_id(attempt), state = state, attempt = attempt.attempt, bucket = bucket, payload = payload})
end

-- True for a late duplicate of a request, which must not replace the note of a later batch.
---@param task Task
---@param given Forwarding
local function is_outdated(task, given)
    local noted = task.forwarded
    return given.batch ~= nil and noted ~= nil and noted.attempt == given.attempt and noted.batch > given.batch
end

-- For the transaction of the writes. Returns false if the attempt is fenced.
function forwarding.record_applied(attempt, bucket)
    if storage.tasks():get(get_record_id(attempt)) ~= nil then
        return false
    end
    store_record(attempt, 'applied', bucket)
    return true
end

-- For the transaction of the writes: notes how many rows of the batch a rule has refused.
function forwarding.record_refused(attempt, refused)
    storage.tasks():update(get_record_id(attempt), {{'=', 'payload', {refused = refused}}})
end

-- Serves `forward` and `confirm`.
---@param request {id: string, attempt: integer, forwarded: Forwarding}
function forwarding.note(request)
    local task = queue.find_leased(request)
    if task ~= nil and not is_outdated(task, request.forwarded) then
        storage.tasks():update(task.id, {{'=', 'forwarded', request.forwarded}})
    end
    return {has_lease = task ~= nil}
end

---@param request {id: string, attempt: integer, bucket: integer}
function forwarding.resolve(request)
    local record = storage.tasks():get(get_record_id(request))
    local is_applied = record ~= nil and record.state == 'applied'
    -- Also an applied record is stored again, so that the reply waits until a majority has it.
    local payload = is_applied and record.payload or {}
    store_record(request, is_applied and 'applied' or 'fenced', request.bucket, payload)
    return {is_applied = is_applied, refused = payload.refused}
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
    if task ~= nil and task.kind ~= '' then
        queue.complete(task)
    end
    return {}
end

return forwarding
