-- Makes one task for each time of a schedule. Gateways compute the times, and the home shard remembers the last one that has its task.
local buckets = require('records.catalog.buckets')
local pause = require('records.tasks.pause')
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')

local schedules = {}

-- More than the clocks of two leaders differ. A last time that is further ahead is from a wrong clock, and would stop its schedule.
local MAX_AHEAD_MS = 60000

---@class ScheduleRequest: TaskLimits
---@field kind string
---@field cron string The expression with its time zone.
---@field is_first boolean True for the first request after the gateway has loaded the schedule.
---@field at number? A time that is due.

-- Runs in the open transaction. Returns the last time that has its task, and the time of the node.
---@param request ScheduleRequest
function schedules.advance(request)
    local now = task_clock.now()
    local latest = task_clock.latest()
    local stored = storage.read_kind(request.kind).schedule
    local function store(cron, last_at)
        storage.update_kind(request.kind, {{'=', 'schedule', {cron = cron, last_at = last_at}}})
        return {last_at = last_at, now = now}
    end

    -- A new or changed schedule has missed nothing. During a release, gateways with the former expression do not change it back.
    if stored == nil or stored.last_at > latest + MAX_AHEAD_MS then
        return store(request.cron, latest)
    elseif request.is_first and stored.cron ~= request.cron then
        return store(request.cron, math.max(latest, stored.last_at))
    end

    local is_due = request.at ~= nil and request.at > stored.last_at and request.at <= now
    if not is_due or pause.is_on() or queue.is_full(request.kind, request) then
        return {last_at = stored.last_at, now = now}
    end
    queue.add({kind = request.kind, payload = {at = request.at}, bucket = buckets.HOME})
    return store(stored.cron, request.at)
end

return schedules
