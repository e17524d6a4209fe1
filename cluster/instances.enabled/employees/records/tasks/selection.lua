-- Walks through the tasks that an operator has selected, by kind, state, `due_at` and id.
local buckets = require('records.catalog.buckets')
local storage = require('records.tasks.storage')

local selection = {}

---@class TaskPosition A place in the index `queue`.
---@field kind string
---@field state string
---@field due_at number
---@field id string

---@class TaskSelection
---@field kind string? The default is all kinds.
---@field states string[] In the order in which they are visited.
---@field after TaskPosition?

-- True if a task belongs to this shard. The tasks of a bucket that has left stay for a minute, and those of an arriving bucket are
-- here before the bucket is.
---@param task Task
function selection.is_own(task)
    return not buckets.is_on() or buckets.readable().has[task.bucket_id] == true
end

-- Returns the ranges of the buckets that this shard has; nil without sharding.
function selection.describe_buckets()
    return buckets.is_on() and buckets.readable().text or nil
end

---@param task Task
---@return TaskPosition
function selection.get_position(task)
    return {kind = task.kind, state = task.state, due_at = task.due_at, id = task.id}
end

local function list_kind_names(wanted_name)
    if wanted_name ~= nil then
        return {wanted_name}
    end
    local names = {}
    for _, kind in box.space[storage.KINDS]:pairs() do
        table.insert(names, kind.name)
    end
    return names
end

local function rank_states(states)
    local ranks = {}
    for rank, state in ipairs(states) do
        ranks[state] = rank
    end
    return ranks
end

-- Returns false if `visit` has ended the walk.
local function walk_group(kind, state, after, visit)
    local index = storage.tasks().index.queue
    local key, iterator = {kind, state}, 'EQ'
    if after ~= nil and after.kind == kind and after.state == state then
        key, iterator = {kind, state, after.due_at, after.id}, 'GT'
    end
    for _, task in index:pairs(key, {iterator = iterator}) do
        if task.kind ~= kind or task.state ~= state then
            break
        elseif not visit(task) then
            return false
        end
    end
    return true
end

-- Calls `visit` with each selected task, also with those of other shards, for as long as it returns true.
---@param selected TaskSelection
---@param visit fun(task: Task): boolean
function selection.walk(selected, visit)
    if storage.tasks() == nil then
        return
    end
    local after = selected.after
    local ranks = rank_states(selected.states)
    local function is_passed(kind, rank)
        if after == nil then
            return false
        elseif kind == after.kind then
            return rank < (ranks[after.state] or 0)
        end
        return kind < after.kind
    end

    for _, kind in ipairs(list_kind_names(selected.kind)) do
        for rank, state in ipairs(selected.states) do
            if not is_passed(kind, rank) and not walk_group(kind, state, after, visit) then
                return
            end
        end
    end
end

return selection
