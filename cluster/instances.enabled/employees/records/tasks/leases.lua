-- Hands due tasks to gateways. A gateway has a task for the time of a lease, which it renews while the task runs.
local change_tasks = require('records.tasks.change_tasks')
local declared_kinds = require('records.tasks.declared_kinds')
local losses = require('records.tasks.losses')
local pause = require('records.tasks.pause')
local queue = require('records.tasks.queue')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tenure = require('records.tasks.tenure')
local tracking = require('records.tasks.tracking')
local waits = require('records.tasks.waits')
local wire = require('records.values.wire')

local leases = {}

-- Three renewals of a gateway, and longer than a failover.
local LEASE_MS = 10000
-- A new leader waits this long before it ends a lease: enough for one renewal. Each leader waits anew, so with a longer time, a lost
-- task would stay blocked during a series of failovers.
local GRACE_MS = 4000
-- The limits of one claim for each kind.
local MAX_CLAIMED = 100
local MAX_CLAIMED_BYTES = 2 ^ 20
-- The tasks of a bucket that has left stay for a minute. A search passes over at most this many.
local MAX_EXAMINED = 20000

local LEASE_LOST = {code = 'LEASE_LOST', message = 'The gateway has died or frozen while it ran the task'}
local EACH_MISSING = {code = 'EACH_MISSING', message = 'This task was stored with each, but a gateway declares it without'}
-- How long such a task waits for another gateway, as during a release.
local POSTPONEMENT_MS = 2000

-- Lists the first tasks of a kind in a state, by their `due_at`. Leaves out those of other shards.
---@return Task[]
local function list_first(kind_name, state, limit)
    local tasks = {}
    for _, task in storage.tasks().index.queue:pairs({kind_name, state}):take(MAX_EXAMINED) do
        if #tasks >= limit then
            break
        elseif storage.has_bucket(task.bucket_id) then
            table.insert(tasks, task)
        end
    end
    return tasks
end

-- A gateway cannot renew a lease while there is no leader, so a lease lasts at least until the end of the grace period.
---@param task Task
local function find_end_of_lease(task)
    local earliest_end = tenure.began_at() + GRACE_MS
    local is_from_fast_clock = task.due_at > task_clock.latest() + 2 * LEASE_MS
    if is_from_fast_clock then
        return earliest_end
    end
    return math.max(task.due_at, earliest_end)
end

-- False during a pause, and while the rows of a task could not be sent, because its space has a problem.
---@param kind DeclaredKind
local function may_run(kind, catalog)
    return not pause.is_on() and (kind.on == nil or catalog.served[catalog.stored_names[kind.on.space]] ~= nil)
end

-- Returns the time from which a claim for this kind would change something, unless the tasks change before.
---@param kind DeclaredKind
local function find_next_work(kind, catalog)
    local subscription = change_tasks.subscribe(kind, catalog)
    if subscription ~= nil and change_tasks.has_work(subscription) then
        return 0
    elseif not may_run(kind, catalog) then
        return math.huge
    end

    local running = list_first(kind.name, 'running', kind.concurrency)
    local time = running[1] and find_end_of_lease(running[1]) or math.huge
    local first_waiting = list_first(kind.name, 'waiting', 1)[1]
    if first_waiting ~= nil and #running < kind.concurrency then
        time = math.min(time, first_waiting.due_at)
    end
    return time
end

-- Returns the milliseconds until a claim would change something; 0 or less if it would now.
---@param request KindsRequest
function leases.find_time_until_work(request)
    local catalog = spaces.catalog(request.hash)
    local time = math.huge
    for _, kind in ipairs(request.kinds) do
        time = math.min(time, find_next_work(kind, catalog))
    end
    return time - task_clock.now()
end

-- Converts the rows of a change for the gateway. Returns nil if its declaration has no such space.
local function encode_change(change, catalog)
    local space = catalog.served[change.space]
    if space == nil then
        return nil
    end
    for _, side in ipairs({'before', 'after'}) do
        if change[side] ~= nil and not space.is_sent_as_stored then
            change[side] = wire.logged_row(space, change[side])
        end
    end
    change.space = space.declared_name
    change.columns = space.columns
    return change
end

---@param task Task
local function encode_task(task, catalog)
    local payload = task.payload
    return {
        id = task.id, kind = task.kind, attempt = task.attempt, depth = queue.read_depth(task),
        bucket = task.bucket_id, forwarded = task.forwarded,
        args = payload.args, at = payload.at, change = payload.change and encode_change(payload.change, catalog), each = payload.each,
        is_tracked = payload.is_tracked, obstacle = tracking.find_obstacle(task),
    }
end

-- True if a task runs again after a lost lease, even if its time for retries is over. Its function may never have been called. And a
-- forwarded attempt can have been applied, which only another attempt can find out.
---@param task Task
local function deserves_attempt(task)
    local was_lost_before = task.failure ~= nil and task.failure.code == LEASE_LOST.code
    return not was_lost_before or task.forwarded ~= nil
end

-- Ends the leases that have expired. Returns the running tasks that remain.
---@param kind DeclaredKind
local function expire_leases(kind)
    local now = task_clock.now()
    local remaining = {}
    for _, task in ipairs(list_first(kind.name, 'running', math.huge)) do
        if find_end_of_lease(task) > now then
            table.insert(remaining, task)
        else
            queue.fail(task, LEASE_LOST, deserves_attempt(task) and math.huge or kind.retry_for_ms)
        end
    end
    return remaining
end

---@param task Task
local function extend_lease(task)
    return storage.tasks():update(task.id, {{'=', 'due_at', task_clock.now() + LEASE_MS}})
end

---@param task Task
local function begin_attempt(task, claim_id)
    local now = task_clock.now()
    return storage.tasks():update(task.id, {
        {'=', 'state', 'running'},
        {'=', 'due_at', now + LEASE_MS},
        {'+', 'attempt', 1},
        {'=', 'first_run_at', task.first_run_at > 0 and task.first_run_at or now},
        {'=', 'claim_id', claim_id},
    })
end

-- Appends the tasks that the claim gets of one kind to `claimed`.
---@param kind DeclaredKind
local function claim_kind(kind, claim_id, claimed)
    local running = expire_leases(kind)
    for _, task in ipairs(running) do
        -- The claim is repeated, because its reply was lost.
        if task.claim_id == claim_id then
            table.insert(claimed, extend_lease(task))
        end
    end

    local now = task_clock.now()
    local bytes = 0
    for _, task in ipairs(list_first(kind.name, 'waiting', math.min(kind.concurrency - #running, MAX_CLAIMED))) do
        if task.due_at > now or bytes >= MAX_CLAIMED_BYTES then
            break
        end
        bytes = bytes + task.size
        if kind.has_each or task.payload.each == nil then
            table.insert(claimed, begin_attempt(task, claim_id))
        else
            storage.tasks():update(task.id, {{'=', 'due_at', now + POSTPONEMENT_MS}, {'=', 'failure', EACH_MISSING}})
        end
    end
end

-- Returns work(argument), or false. Without memory for new tasks, the stored ones must still run, because that frees memory.
local function run_if_memory_allows(work, argument)
    local before = box.savepoint()
    local done, result = pcall(work, argument)
    if done then
        return result
    elseif type(result) ~= 'cdata' or result.type ~= 'OutOfMemory' then
        error(result, 0)
    end
    box.rollback_to_savepoint(before)
    return false
end

-- Makes the tasks of new changes, and begins an attempt at due tasks, in the open transaction.
---@param request {hash: string?, kinds: DeclaredKind[], claim_id: string}
function leases.claim(request)
    declared_kinds.note(request)
    local catalog = spaces.catalog(request.hash)
    local claimed = {}
    local has_read_changes = false
    for _, kind in ipairs(request.kinds) do
        local subscription = change_tasks.subscribe(kind, catalog)
        if subscription ~= nil and run_if_memory_allows(change_tasks.make_batch, subscription) then
            has_read_changes = true
        end
        if may_run(kind, catalog) then
            run_if_memory_allows(losses.limit_failed, kind)
            claim_kind(kind, request.claim_id, claimed)
        end
    end

    local tasks = {}
    for i, task in ipairs(claimed) do
        tasks[i] = encode_task(task, catalog)
    end
    return {tasks = tasks, has_read_changes = has_read_changes}
end

---@param request {id: string, attempt: integer}
function leases.renew(request)
    local task = queue.find_leased(request)
    if task ~= nil then
        extend_lease(task)
    end
    return {has_lease = task ~= nil, is_removed = storage.tasks():get(request.id) == nil}
end

---@param request {id: string, attempt: integer, failure: TaskFailure, retry_for_ms: number, awaited: string[]?}
function leases.fail(request)
    local task = queue.find_leased(request)
    if task ~= nil then
        waits.note(task.kind, request.awaited)
    end
    local has_given_up = task ~= nil and queue.fail(task, request.failure, request.retry_for_ms)
    return {has_lease = task ~= nil, has_given_up = has_given_up}
end

return leases
