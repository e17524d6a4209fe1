-- A job of storage/sweeper.lua: removes failed tasks, fences (tasks/forwarding.lua) and the marks of later rows when their time
-- has passed.
local later_rows = require('records.tasks.later_rows')
local leadership = require('replicaset.leadership')
local pause = require('records.tasks.pause')
local storage = require('records.tasks.storage')
local sweeper = require('records.storage.sweeper')
local task_clock = require('records.tasks.clock')

local cleanup = {}

local function remove_expired(kind, state)
    local tasks = storage.tasks()
    local first = tasks.index.queue:min({kind, state})
    if first == nil or first.due_at > task_clock.now() then
        return 0
    end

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

function cleanup.sweep()
    storage.watch()
    if storage.tasks() == nil or not leadership.may_write() or pause.is_on() then
        return false
    end
    local count = remove_expired('', 'fenced')
    for _, kind in ipairs(box.space[storage.KINDS]:pairs():totable()) do
        count = count + remove_expired(kind.name, 'failed')
    end
    local has_more_marks = later_rows.sweep()
    return has_more_marks or count >= sweeper.BATCH
end

return cleanup
