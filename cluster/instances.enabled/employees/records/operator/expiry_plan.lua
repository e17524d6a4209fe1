-- Plans what a new config.yaml changes about the key `expires` of a space, for operator/plan.lua.
local agreement = require('records.schema.agreement')
local buckets = require('records.catalog.buckets')
local eligibility = require('records.expiry.eligibility')
local expiry_needs = require('records.catalog.expiry_needs')
local garbage = require('records.storage.garbage')
local needs = require('records.catalog.needs')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local task_clock = require('records.tasks.clock')

local expiry_plan = {}

local BEGIN_TEXT = 'remove the rows whose time has passed'
local END_TEXT = 'stop removing expired rows'

local function is_created(space)
    local stored_space = box.space[space.name]
    return stored_space ~= nil and stored_space.index[0] ~= nil
end

local function find_obstacle(space, removal_obstacles)
    local obstacle = expiry_needs.find_obstacle(space, removal_obstacles)
    if obstacle == nil and is_created(space) and ownership.is_existing(space) and expiry_needs.find_index(space) == nil then
        return 'expires ' .. needs.index(space, {space.expires})
    end
    return obstacle
end

-- Counts the rows of this shard whose time has passed. Reads all rows, because the index can be a part of the same release.
local function count_due_rows(space)
    local field = space.expires
    local now = field.type.at(task_clock.now())
    local has_bucket = buckets.is_on() and space.sharding_key ~= nil and buckets.readable().has
    local yield_if_due = garbage.pacer()
    local count = 0
    for _, row in box.space[space.name].index[0]:pairs() do
        local time = row[field.number]
        if time == nil then
            time = field.implied or field.default
        end
        local is_due = field.type.has(time) and not field.type.less(now, time)
        if is_due and (not has_bucket or has_bucket[buckets.of_row(space, row)]) then
            count = count + 1
        end
        yield_if_due()
    end
    return count
end

-- True if the running config.yaml has `expires` on the same stored field, and its release is complete.
local function is_running(space)
    local running = (spaces.declared()[space.name] or {}).expires
    local expiring = eligibility.list()[space.name] or {}
    return running ~= nil and running.number == space.expires.number and expiring.hindrance == nil
end

--- Adds a step if the space begins or ceases to expire, or an obstacle if it cannot expire.
---@param space BoundSpace The newly declared space.
---@param removal_obstacles table<BoundSpace, string> From catalog/referrers.lua, for the new declaration.
function expiry_plan.add(plan, space, removal_obstacles)
    if space.sharding_key == nil and not buckets.is_home() then
        return
    elseif space.expires == nil then
        if (spaces.declared()[space.name] or {}).expires ~= nil then
            table.insert(plan.steps, {subject = space.declared_name, text = END_TEXT, stage = agreement.AT_ONCE, rows = 0})
        end
        return
    end

    local obstacle = find_obstacle(space, removal_obstacles)
    if obstacle ~= nil then
        table.insert(plan.obstacles, problems.text(problems.new(space, nil, obstacle)))
    elseif not is_running(space) then
        table.insert(plan.steps, {
            subject = ('%s.%s'):format(space.declared_name, space.expires.name),
            text = BEGIN_TEXT,
            stage = agreement.ALL_AGREE,
            work = 'expire',
            rows = is_created(space) and count_due_rows(space) or 0,
        })
    end
end

--- Returns a step, as schema.remaining() has them, for each `expires` that waits for the end of its release.
---@return {stage: integer, text: string}[]
function expiry_plan.list_waiting()
    local waiting = {}
    for _, expiring in pairs(eligibility.list()) do
        if expiring.hindrance == eligibility.WAITS_FOR_RELEASE then
            table.insert(waiting, {stage = agreement.ALL_AGREE, text = ('%s: %s'):format(expiring.name, BEGIN_TEXT)})
        end
    end
    return waiting
end

return expiry_plan
