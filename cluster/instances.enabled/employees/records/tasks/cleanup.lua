-- A job of storage/sweeper.lua: removes failed tasks, fences (tasks/forwarding.lua), the records of tracked tasks and the marks of
-- later rows when their time has passed.
local fiber = require('fiber')
local later_rows = require('records.tasks.later_rows')
local leadership = require('replicaset.leadership')
local pause = require('records.tasks.pause')
local storage = require('records.tasks.storage')
local sweeper = require('records.storage.sweeper')
local task_clock = require('records.tasks.clock')
local tracking = require('records.tasks.tracking')
local write_gate = require('records.storage.write_gate')

local cleanup = {}

-- Counting the records of ended tasks takes milliseconds at their limit.
local COUNT_INTERVAL_SECONDS = 10

-- The ended records beyond the limit that are still to be removed, and when they were counted.
local excess = {count = 0, counted_at = -math.huge}

local function remove_expired(kind, state)
    local tasks = storage.tasks()
    local first = tasks.index.queue:min({kind, state})
    if first == nil or first.due_at > task_clock.now() then
        return 0
    end

    write_gate.pass_or_raise()
    -- An operator can have retried a task just now, so the rows are read again, with the changes that wait for their quorum.
    box.begin({txn_isolation = 'read-committed'})
    local count = 0
    for _, task in ipairs(tasks.index.queue:select({kind, state}, {limit = sweeper.BATCH})) do
        if task.due_at <= task_clock.now() then
            tasks:delete(task.id)
            count = count + 1
        end
    end
    leadership.commit()
    return count
end

-- Removes the oldest records of ended tasks, if there are too many.
local function remove_excess()
    local tasks = storage.tasks()
    if fiber.clock() >= excess.counted_at + COUNT_INTERVAL_SECONDS and tasks:len() > tracking.MAX_ENDED then
        excess.count = tasks.index.queue:count({'', 'ended'}) - tracking.MAX_ENDED
        excess.counted_at = fiber.clock()
    end
    local count = math.min(excess.count, sweeper.BATCH)
    if count <= 0 then
        return 0
    end

    write_gate.pass_or_raise()
    excess.count = excess.count - count
    box.begin({txn_isolation = 'read-committed'})
    for _, record in ipairs(tasks.index.queue:select({'', 'ended'}, {limit = count})) do
        tasks:delete(record.id)
    end
    leadership.commit()
    return count
end

function cleanup.sweep()
    storage.watch()
    if storage.tasks() == nil or not leadership.may_write() or pause.is_on() then
        return false
    end
    local count = remove_excess()
    for _, state in ipairs({'fenced', 'open', 'ended'}) do
        count = count + remove_expired('', state)
    end
    for _, kind in ipairs(box.space[storage.KINDS]:pairs():totable()) do
        count = count + remove_expired(kind.name, 'failed')
    end
    local has_more_marks = later_rows.sweep()
    return has_more_marks or count >= sweeper.BATCH
end

return cleanup
