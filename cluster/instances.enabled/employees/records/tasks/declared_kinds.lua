-- The kinds of tasks are declared in the code of a project, so a leader knows them only from the requests of gateways.
local change_tasks = require('records.tasks.change_tasks')
local fiber = require('fiber')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local task_clock = require('records.tasks.clock')
local tenure = require('records.tasks.tenure')

local declared_kinds = {}

---@class DeclaredKind: TaskLimits
---@field name string
---@field concurrency integer
---@field retry_for_ms number
---@field on {space: string, kinds: table<string, boolean>, age_ms: number}? `age_ms` is the time since the gateway has loaded the kind.

---@class KindsRequest
---@field hash string? The declaration of the gateway.
---@field kinds DeclaredKind[]

-- Gateways ask every few seconds, so a kind that none has named for this long is gone.
local FORGET_SECONDS = 30
-- The time in which each running gateway names its kinds to a new leader.
local INTRODUCTION_MS = 2000

-- {name -> {kind, hash, seen_at}}
local recent = {}

---@param request KindsRequest
function declared_kinds.note(request)
    for _, kind in ipairs(request.kinds) do
        recent[kind.name] = {kind = kind, hash = request.hash, seen_at = fiber.clock()}
    end
end

-- Returns {name -> {kind, hash}} of the kinds that a gateway runs now.
function declared_kinds.list()
    for name, entry in pairs(recent) do
        if fiber.clock() - entry.seen_at > FORGET_SECONDS then
            recent[name] = nil
        end
    end
    return recent
end

-- Returns the name of a kind that has followed changes, and that a gateway may yet name to this new leader.
local function find_awaited_kind()
    if task_clock.now() - tenure.began_at() >= INTRODUCTION_MS then
        return nil
    end
    for _, kind in box.space[storage.KINDS]:pairs() do
        if next(kind.cursors) ~= nil and recent[kind.name] == nil then
            return kind.name
        end
    end
    return nil
end

-- For the transaction that begins to send a bucket: makes the tasks of all changes so far, so that those of the bucket move with it,
-- and stay ahead of the changes on the next shard. Returns why the bucket must stay, or nil.
function declared_kinds.catch_up(leaving_bucket)
    if storage.tasks() == nil then
        return nil
    end
    local awaited_name = find_awaited_kind()
    if awaited_name ~= nil then
        return ('no gateway has asked this leader for the task %s yet'):format(awaited_name)
    end

    for name, entry in pairs(declared_kinds.list()) do
        local subscription = change_tasks.subscribe(entry.kind, spaces.catalog(entry.hash))
        if subscription ~= nil then
            change_tasks.make_batch(subscription, leaving_bucket)
            if change_tasks.count_backlog(subscription) > 0 then
                return ('the task %s is behind the changes of its space'):format(name)
            end
        end
    end
    return nil
end

return declared_kinds
