-- Keeps the tasks of a row in order when its bucket moves to another shard.
--
-- Tasks move with their bucket, but the change log stays. So each logged change must get its task before the bucket leaves. Otherwise
-- the task of a later change, made on the next shard, could run first.
local change_tasks = require('records.tasks.change_tasks')
local declared_kinds = require('records.tasks.declared_kinds')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tenure = require('records.tasks.tenure')

local departure = {}

-- Within this time, every running gateway sends its kinds to a new leader.
local ANNOUNCEMENT_WAIT_MS = 2000

-- A new leader cannot make the tasks of a kind until a gateway has sent that kind. Returns the name of a kind that is still missing.
-- Returns nil once the wait is over, because the project may have removed the kind.
local function find_awaited_kind()
    local is_new_leader = task_clock.now() - tenure.began_at() < ANNOUNCEMENT_WAIT_MS
    if not is_new_leader then
        return nil
    end
    for _, kind in box.space[storage.KINDS]:pairs() do
        local follows_changes = next(kind.cursors) ~= nil
        if follows_changes and not declared_kinds.is_known(kind.name) then
            return kind.name
        end
    end
    return nil
end

-- Makes one batch of the missing tasks of a kind. Returns true if the kind has then read the whole change log, or follows no changes.
---@param announcement KindAnnouncement
local function catch_up(announcement, leaving_bucket)
    local subscription = change_tasks.subscribe(announcement.kind, spaces.catalog(announcement.hash))
    if subscription == nil then
        return true
    end
    change_tasks.make_batch(subscription, leaving_bucket)
    return change_tasks.count_backlog(subscription) <= 0
end

-- Makes the missing tasks of all kinds. Runs in the transaction that begins to send a bucket.
---@param leaving_bucket integer
---@return string? obstacle Why the bucket cannot leave yet.
function departure.prepare(leaving_bucket)
    if storage.tasks() == nil then
        return nil
    end
    local awaited_name = find_awaited_kind()
    if awaited_name ~= nil then
        return ('no gateway has asked this leader for the task %s yet'):format(awaited_name)
    end

    for name, announcement in pairs(declared_kinds.list()) do
        local has_caught_up = catch_up(announcement, leaving_bucket)
        if not has_caught_up then
            return ('the task %s is behind the changes of its space'):format(name)
        end
    end
    return nil
end

return departure
