-- Erases values in the rows that the tasks of `on` carry (tasks/change_tasks.lua). A task stays as long as its space does.
-- The functions run on the leader, yield, and are idempotent. Call them after the same erasure in the change log, which could
-- otherwise make new tasks with the values.
local batches = require('records.storage.batches')
local change_tasks = require('records.tasks.change_tasks')
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')

local carried_rows = {}

-- The error of an attempt can quote the values.
local ERASED_MESSAGE = 'The message was erased together with values of the row'

-- Sets the values to null for which is_erased(position, row) is true. Returns true if one of them was not null yet.
---@param change {before: table?, after: table?}
local function clear_values(change, is_erased)
    local has_changed = false
    for _, side in ipairs({'before', 'after'}) do
        local row = change[side] ~= nil and change[side] or {}
        for number = 1, #row do
            if row[number] ~= nil and is_erased(number, row) then
                row[number] = box.NULL
                has_changed = true
            end
        end
    end
    return has_changed
end

---@param task Task
local function store_erased(task, payload)
    local failure = box.NULL
    if task.failure ~= nil then
        failure = {code = task.failure.code, message = ERASED_MESSAGE}
    end
    storage.tasks():update(task.id, {{'=', 'size', queue.measure(payload)}, {'=', 'payload', payload}, {'=', 'failure', failure}})
end

-- Calls `change` for each task, and returns how often it has returned true.
local function change_each_task(change)
    if storage.tasks() == nil then
        return 0
    end
    storage.open()
    -- In the index of the lanes, a task moves when its state changes, so a search in several transactions could miss it.
    return batches.change_rows(storage.tasks().index.id, nil, change)
end

--- Leaves only the primary key of these rows in all tasks. Returns the number of the changed tasks.
---@param space BoundSpace
---@param erased_until table<string, number> By the result of history.encode_id(): the time of the last change to erase, in milliseconds.
---@return integer
function carried_rows.erase_rows(space, erased_until)
    local until_by_lane = {}
    for key, until_ms in pairs(erased_until) do
        until_by_lane[change_tasks.get_lane(space.name, key)] = until_ms
    end
    local is_key = {}
    for _, field in ipairs(space.key) do
        is_key[field.number] = true
    end

    return change_each_task(function(task)
        local until_ms = until_by_lane[task.lane]
        local payload = until_ms and task.payload
        if not payload or payload.change == nil or tonumber(payload.change.at) > until_ms then
            return false
        end
        -- An attempt that was running during an earlier erasure can have failed with the values since.
        local has_message = task.failure ~= nil and task.failure.message ~= ERASED_MESSAGE
        if payload.change.is_erased and not has_message then
            return false
        end
        clear_values(payload.change, function(number) return not is_key[number] end)
        payload.change.is_erased = true
        -- The author can be the erased person, and the change log has lost it too.
        payload.change.subject = nil
        payload.change.operation = nil
        store_erased(task, payload)
        -- The tasks of a bucket that has left stay here for a minute, and the next shard counts them.
        return storage.has_bucket(task.bucket_id)
    end)
end

--- Calls `visit` for each row of a space that a task carries.
---@param space BoundSpace
---@param visit fun(row: table)
function carried_rows.visit_rows(space, visit)
    local lane_prefix = change_tasks.get_lane(space.name, '')
    change_each_task(function(task)
        local change = task.lane:startswith(lane_prefix) and task.payload.change or {}
        for _, side in ipairs({'before', 'after'}) do
            if change[side] ~= nil then
                visit(change[side])
            end
        end
    end)
end

--- Erases one field in the rows of all tasks about a space.
---@param space BoundSpace
---@param erased_number integer The position of the field.
---@param is_selected (fun(row: table, at_ms: number): boolean)? The default selects all rows.
function carried_rows.erase_field(space, erased_number, is_selected)
    local lane_prefix = change_tasks.get_lane(space.name, '')
    change_each_task(function(task)
        local payload = task.lane:startswith(lane_prefix) and task.payload
        local function is_erased(number, row)
            return number == erased_number and (is_selected == nil or is_selected(row, tonumber(payload.change.at) --[[@as number]]))
        end
        if payload and payload.change ~= nil and clear_values(payload.change, is_erased) then
            store_erased(task, payload)
        end
    end)
end

--- Removes all tasks about the changes of a space. They cannot run without its declaration.
---@param space_name string
function carried_rows.remove_tasks(space_name)
    local lane_prefix = change_tasks.get_lane(space_name, '')
    change_each_task(function(task)
        -- A row with an invalid key has no lane, and the task of an oversized row has no change.
        local change = task.payload.change
        if task.lane:startswith(lane_prefix) or (change ~= nil and change.space == space_name) then
            -- The removal of an earlier task of the batch can have changed the state of this task.
            queue.remove(storage.tasks():get(task.id))
        end
    end)
end

return carried_rows
