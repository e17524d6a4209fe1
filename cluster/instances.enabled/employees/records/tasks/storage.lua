-- The spaces of tasks. They are created when a project first uses tasks, so other projects pay nothing.
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local internal_spaces = require('records.storage.internal_spaces')
local task_clock = require('records.tasks.clock')
local vshard = require('records.catalog.vshard')

local storage = {
    TASKS = 'records.tasks',
    KINDS = 'records.task_kinds',
    LATER_ROWS = 'records.later_rows',
    -- Signaled after each commit that can give a gateway something to do.
    changed = fiber.cond(),
}

-- Rows with the kind '' are not tasks, but record the fate of one attempt that writes on this shard: tasks/forwarding.lua.
-- Such a row can also record a success (queue.complete()), or what has become of a tracked task (tasks/tracking.lua).

---@class Task A row of TASKS. Times are milliseconds since 1970, by tasks/clock.lua.
---@field id string
---@field kind string The name under which the project exports the task.
---@field state string tasks/queue.lua explains the states.
---@field due_at number Its meaning depends on the state.
---@field attempt integer The number of begun attempts.
---@field created_at number
---@field first_run_at number The beginning of the time in which it is retried; 0 before its first attempt.
---@field depth integer How many changes have each triggered a task on the way to this one: see queue.read_depth().
---@field lane string For the task of a change, identifies the row; for a report (tasks/losses.lua), its topic. Otherwise ''.
---@field sequence integer The order among the blocked tasks of a lane.
---@field size integer The bytes that count for the limit of its kind.
---@field payload table {args}, {at} of a schedule, {change}, {each}, or nothing for the report of a gap. `tasks run` adds `is_watched`,
--- and `tracked: true` adds `is_tracked`.
---@field claim_id string The request that has begun the last attempt.
---@field failure TaskFailure? Why the last attempt has failed.
---@field forwarded Forwarding? Set if an attempt has sent its writes to another shard.
---@field bucket_id integer
local TASK_FORMAT = {
    {'id', 'string'}, {'kind', 'string'}, {'state', 'string'}, {'due_at', 'number'}, {'attempt', 'unsigned'}, {'created_at', 'number'},
    {'first_run_at', 'number'}, {'depth', 'unsigned'}, {'lane', 'string'}, {'sequence', 'unsigned'}, {'size', 'unsigned'},
    {'payload', 'any'}, {'claim_id', 'string'}, {'failure', 'any', is_nullable = true}, {'forwarded', 'any', is_nullable = true},
    {'bucket_id', 'unsigned'},
}

---@class KindRow A row of KINDS: what this shard knows about one kind of task. It does not move with buckets.
---@field name string
---@field rows integer The number of its tasks in all states.
---@field bytes integer
---@field failed integer
---@field cursors table<string, integer> By the stored name of a space: the last entry of the change log that has its task.
---@field schedule {cron: string, last_at: number}? The last time that has its task.
local KIND_FORMAT = {
    {'name', 'string'}, {'rows', 'integer'}, {'bytes', 'integer'}, {'failed', 'integer'}, {'cursors', 'any'},
    {'schedule', 'any', is_nullable = true},
}
-- The position of the KindExtras. They are optional, and outside the format.
local EXTRAS = #KIND_FORMAT + 1

---@class KindExtras
---@field failed_bytes integer? The part of `bytes` that the failed tasks have.
---@field starts_anew boolean? True from `tasks skip` until the kind reads the change log again.

-- Of LATER_ROWS: tasks/later_rows.lua. Its rows do not move with buckets.
local LATER_ROW_FORMAT = {{'task_id', 'string'}, {'key', 'string'}, {'traversal', 'any', is_nullable = true}}

-- For how long the totals of all kinds are used. Counting 400 kinds takes about a millisecond.
local TOTALS_SECONDS = 0.1

-- The space that has the trigger count_change().
local counted_space
local is_creating = false

-- Returns nil until a leader has completed TASKS and KINDS.
function storage.tasks()
    local space = box.space[storage.TASKS]
    if space == nil or space.index.lane == nil then
        return nil
    end
    return space
end

-- Returns nil until a leader has completed the space.
function storage.later_rows()
    return internal_spaces.find(storage.LATER_ROWS)
end

-- Returns the row of a kind. For a kind without a row, returns a table with the same fields.
---@return KindRow
function storage.read_kind(name)
    return box.space[storage.KINDS]:get(name) or {name = name, rows = 0, bytes = 0, failed = 0, cursors = {}}
end

-- Applies update operations to the row of a kind, and creates that row if necessary.
function storage.update_kind(name, operations)
    local kinds = box.space[storage.KINDS]
    if kinds:update(name, operations) == nil then
        kinds:insert({name, 0, 0, 0, setmetatable({}, {__serialize = 'map'}), box.NULL})
        kinds:update(name, operations)
    end
end

---@class NewRecord
---@field id string
---@field state string
---@field due_at number
---@field bucket integer
---@field attempt integer?
---@field lane string?
---@field sequence integer?
---@field payload table?

-- Stores a row without a kind, in the open transaction.
---@param record NewRecord
function storage.store_record(record)
    storage.tasks():replace(storage.tasks():frommap({
        id = record.id, kind = '', state = record.state, due_at = record.due_at, attempt = record.attempt or 0,
        created_at = task_clock.now(), first_run_at = 0, depth = 0, lane = record.lane or '', sequence = record.sequence or 0, size = 0,
        payload = record.payload or {}, claim_id = '', failure = box.NULL, forwarded = box.NULL, bucket_id = record.bucket,
    }))
end

---@param kind KindRow
---@return KindExtras
function storage.get_extras(kind)
    return kind[EXTRAS] or {}
end

-- Sets one key of the KindExtras.
function storage.set_extra(name, key, value)
    local extras = storage.get_extras(storage.read_kind(name))
    if extras[key] ~= value then
        extras[key] = value
        storage.update_kind(name, {{'=', EXTRAS, extras}})
    end
end

-- Returns the bytes of the failed tasks.
---@param kind KindRow
function storage.get_failed_bytes(kind)
    return storage.get_extras(kind).failed_bytes or 0
end

---@class TaskTotals The sums of all kinds.
---@field queued_bytes integer
---@field failed_bytes integer
---@field kinds integer
---@field failed_kinds integer The kinds that have failed tasks.

---@type TaskTotals?
local totals
local totals_counted_at = 0

-- Between two counts, the trigger keeps the bytes up to date. It cannot see a rollback, so they can be off for a moment.
---@return TaskTotals
function storage.get_totals()
    if totals ~= nil and fiber.clock() < totals_counted_at + TOTALS_SECONDS then
        return totals
    end
    totals, totals_counted_at = {queued_bytes = 0, failed_bytes = 0, kinds = 0, failed_kinds = 0}, fiber.clock()
    for _, kind in box.space[storage.KINDS]:pairs() do
        local failed_bytes = storage.get_failed_bytes(kind)
        totals.queued_bytes = totals.queued_bytes + kind.bytes - failed_bytes
        totals.failed_bytes = totals.failed_bytes + failed_bytes
        totals.kinds = totals.kinds + 1
        totals.failed_kinds = totals.failed_kinds + (kind.failed > 0 and 1 or 0)
    end
    return totals
end

-- Returns what a task, or nil, adds to the rows, the bytes and the failed tasks of its kind.
local function measure(task)
    if task == nil then
        return 0, 0, 0
    end
    return 1, task.size, task.state == 'failed' and 1 or 0
end

-- Keeps the counts of the kinds. As a trigger, it also sees the rows that vshard brings and removes.
local function count_change(old, new)
    local task = new or old
    if task == nil or task.kind == '' or box.session.type() == 'applier' then
        return
    end
    local old_rows, old_bytes, old_failed = measure(old)
    local rows, bytes, failed = measure(new)
    if rows ~= old_rows or bytes ~= old_bytes or failed ~= old_failed then
        local kind = storage.read_kind(task.kind)
        local added_failed_bytes = failed * bytes - old_failed * old_bytes
        if kind.failed > 0 or failed > 0 then
            storage.set_extra(task.kind, 'failed_bytes', storage.get_failed_bytes(kind) + added_failed_bytes)
        end
        if totals ~= nil then
            totals.queued_bytes = totals.queued_bytes + bytes - old_bytes - added_failed_bytes
            totals.failed_bytes = totals.failed_bytes + added_failed_bytes
        end
        storage.update_kind(task.kind, {
            {'+', 'rows', rows - old_rows}, {'+', 'bytes', bytes - old_bytes}, {'+', 'failed', failed - old_failed},
        })
    end
end

local function attach_trigger(space)
    if counted_space ~= space then
        space:on_replace(count_change)
        counted_space = space
    end
end

-- For every node, because vshard can remove rows as soon as the node leads.
function storage.watch()
    if storage.tasks() ~= nil then
        attach_trigger(storage.tasks())
    end
end

-- Creates what is missing, on the leader. Yields.
function storage.create()
    local kinds = internal_spaces.create(storage.KINDS, {format = KIND_FORMAT})
    kinds:create_index('name', {parts = {'name'}, if_not_exists = true})

    local later_rows = internal_spaces.create(storage.LATER_ROWS, {format = LATER_ROW_FORMAT})
    later_rows:create_index('key', {parts = {'task_id', 'key'}, if_not_exists = true})

    local tasks = internal_spaces.create(storage.TASKS, {format = TASK_FORMAT})
    attach_trigger(tasks)
    tasks:create_index('id', {parts = {'id'}, if_not_exists = true})
    -- With the id, a listing can continue among any number of tasks that are due at the same time.
    tasks:create_index('queue', {parts = {'kind', 'state', 'due_at', 'id'}, if_not_exists = true})
    if buckets.is_on() then
        tasks:create_index(vshard.index_name(), {parts = {'bucket_id'}, unique = false, if_not_exists = true})
    end
    tasks:create_index('lane', {parts = {'lane', 'kind', 'state', 'sequence'}, unique = false, if_not_exists = true})
end

-- For a new leader or a new configuration: completes the spaces if the project has tasks.
function storage.ensure()
    if box.space[storage.KINDS] ~= nil then
        storage.create()
    end
end

-- Must precede each transaction that changes tasks. Creates the spaces at the first call. Returns nil when they are ready, or the
-- reply that makes the gateway try again.
function storage.open()
    local tasks = storage.tasks()
    if tasks ~= nil and storage.later_rows() ~= nil and not is_creating then
        attach_trigger(tasks)
        return nil
    end

    local problem = 'The leader is creating the spaces of tasks'
    if not is_creating then
        is_creating = true
        local done, err = pcall(storage.create)
        is_creating = false
        problem = done and 'The leader has just created the spaces of tasks' or tostring(err)
    end
    return {status = 'not_applied', code = 'TRY_AGAIN', message = problem}
end

local IS_CHANGEABLE = {active = true, pinned = true, readonly = true}

-- True if the open transaction may change the tasks of a bucket. The transaction must not yield before its commit. It then precedes
-- the one that begins to send the bucket, so the bucket needs no hold.
function storage.has_bucket(bucket)
    if not buckets.is_on() or buckets.is_undivided() then
        return true
    end
    local row = box.space._bucket:get(bucket)
    return row ~= nil and IS_CHANGEABLE[row.status] == true
end

-- Returns a bucket of this shard, or nil if it has none.
function storage.find_any_bucket()
    if storage.has_bucket(buckets.HOME) then
        return buckets.HOME
    end
    local row = box.space._bucket.index.status:min('active')
    return row and row.id
end

return storage
