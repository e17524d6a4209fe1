-- Shows the tasks of this shard to operators: counts and lists, never arguments or rows. All functions run outside a transaction, can
-- yield, and work without the spaces of tasks.
local backlogs = require('records.tasks.backlogs')
local buckets = require('records.catalog.buckets')
local change_tasks = require('records.tasks.change_tasks')
local declared_kinds = require('records.tasks.declared_kinds')
local fiber = require('fiber')
local pause = require('records.tasks.pause')
local queue = require('records.tasks.queue')
local recorder = require('records.changes.recorder')
local selection = require('records.tasks.selection')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local vshard = require('records.catalog.vshard')

local inspection = {}

-- About a millisecond of work.
local TASKS_PER_YIELD = 1000

-- Returns a function to call for each examined task.
local function create_pacer()
    local examined = 0
    return function()
        examined = examined + 1
        if examined % TASKS_PER_YIELD == 0 then
            fiber.yield()
        end
    end
end

-- Returns the first selected tasks that belong to this shard.
---@param selected TaskSelection
---@return Task[]
local function list_own(selected, limit)
    local tasks = {}
    local pace = create_pacer()
    selection.walk(selected, function(task)
        if selection.is_own(task) then
            table.insert(tasks, task)
        end
        pace()
        return #tasks < limit
    end)
    return tasks
end

---@param task Task
local function describe_task(task)
    local description = selection.get_position(task)
    description.attempts = task.attempt
    description.created_at = task.created_at
    description.bucket = task.bucket_id
    description.failure = task.failure
    local each = task.payload.each
    if each ~= nil then
        description.attempts = task.attempt - (each.earlier_attempts or 0)
        description.counts = each.progress and each.progress.counts
        description.row_id = each.row and each.row.id
    end
    return description
end

-- For the status of the node. Returns nil in a project without tasks, unless a restore has paused it.
function inspection.get_status()
    local is_paused = pause.is_on()
    local has_queue = storage.tasks() ~= nil
    if is_paused or has_queue then
        return {is_paused = is_paused, has_queue = has_queue}
    end
    return nil
end

---@param request TaskSelection|{limit: integer}
function inspection.list(request)
    local tasks = {}
    for i, task in ipairs(list_own(request, request.limit)) do
        tasks[i] = describe_task(task)
    end
    return {tasks = tasks, buckets = selection.describe_buckets()}
end

-- Like list(), for the task with an id.
---@param request {id: string}
function inspection.find(request)
    local task = storage.tasks() and storage.tasks():get(request.id)
    local tasks = {}
    if task ~= nil and task.kind ~= '' and selection.is_own(task) then
        tasks[1] = describe_task(task)
    end
    return {tasks = tasks, buckets = selection.describe_buckets()}
end

-- Returns {task} while a task of `tasks run` exists, and {has_succeeded, counts} after its end.
---@param request {id: string}
function inspection.watch(request)
    local task = storage.tasks() and storage.tasks():get(request.id)
    if task == nil then
        return {has_succeeded = false}
    elseif task.kind == '' then
        return {has_succeeded = true, counts = task.payload.counts}
    end
    return {has_succeeded = false, task = describe_task(task)}
end

local function is_recorded(declared_name, catalog)
    local space = catalog.declared[catalog.stored_names[declared_name]]
    return space ~= nil and recorder.is_recorded(space.name)
end

-- Returns those of the given spaces whose changes make no tasks.
---@param request {hash: string?, spaces: string[]}
function inspection.find_unrecorded(request)
    local catalog = spaces.catalog(request.hash)
    local unrecorded = {}
    for _, name in ipairs(request.spaces) do
        if not is_recorded(name, catalog) then
            table.insert(unrecorded, name)
        end
    end
    return {spaces = unrecorded}
end

-- Returns {kind -> {rows, failed}} of the tasks that the counts of the kinds include, although they belong to other shards.
local function count_strays()
    local counts = {}
    local index = buckets.is_on() and storage.tasks().index[vshard.index_name()]
    if not index then
        return counts
    end

    local pace = create_pacer()
    for _, bucket in ipairs(buckets.readable().strays) do
        for _, task in index:pairs(bucket) do
            local count = counts[task.kind] or {rows = 0, failed = 0}
            count.rows = count.rows + 1
            if task.state == 'failed' then
                count.failed = count.failed + 1
            end
            counts[task.kind] = count
            pace()
        end
    end
    return counts
end

-- Adds what only the declaration of a kind tells.
---@param declared KindAnnouncement
local function add_declared_facts(summary, declared)
    local kind = declared.kind
    summary.is_full = queue.is_full(kind.name, kind)
    if kind.on == nil then
        return
    end
    local catalog = spaces.catalog(declared.hash)
    local subscription = change_tasks.subscribe(kind, catalog)
    summary.backlog = subscription and change_tasks.count_backlog(subscription) or 0
    summary.backlog_share = subscription and backlogs.get_share(kind.name, subscription.space.name) or 0
    if not is_recorded(kind.on.space, catalog) then
        summary.unrecorded_space = kind.on.space
    end
end

local function summarize_kind(name, strays)
    local running = #list_own({kind = name, states = {'running'}}, math.huge)
    local stored = storage.read_kind(name)
    -- The tasks of other shards can have been removed since they were counted.
    local failed = math.max(0, stored.failed - strays.failed)
    local waiting = math.max(0, stored.rows - strays.rows - failed - running)
    local summary = {name = name, waiting = waiting, running = running, failed = failed}

    local first = list_own({kind = name, states = {'waiting'}}, 1)[1]
    summary.overdue_ms = 0
    if first ~= nil then
        -- A task can be enqueued for a time in the past.
        local due_since = math.max(first.due_at, first.created_at)
        summary.overdue_ms = math.max(0, task_clock.now() - due_since)
    end

    local declared = declared_kinds.list()[name]
    summary.is_declared = declared ~= nil
    if declared ~= nil then
        add_declared_facts(summary, declared)
    end
    return summary
end

-- Returns the set of the kinds that have tasks here, or that a gateway runs.
local function collect_kind_names()
    local names = {}
    for name in pairs(declared_kinds.list()) do
        names[name] = true
    end
    for _, kind in box.space[storage.KINDS]:pairs() do
        if kind.rows > 0 then
            names[kind.name] = true
        end
    end
    return names
end

-- Counts the tasks of each kind. Reads neither the waiting nor the failed tasks of this shard, whose number has no effect on its time.
function inspection.summarize()
    local kinds = {}
    local own_buckets = selection.describe_buckets()
    if storage.tasks() ~= nil then
        local strays = count_strays()
        for name in pairs(collect_kind_names()) do
            table.insert(kinds, summarize_kind(name, strays[name] or {rows = 0, failed = 0}))
        end
    end
    return {kinds = kinds, is_paused = pause.is_on(), buckets = own_buckets}
end

return inspection
