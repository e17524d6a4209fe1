-- Plans how the changes of one space for which Tarantool reads all rows are made: by one rebuild (rebuild/rebuild.lua), or by direct
-- builds, during which writes wait.
local estimates = require('records.operator.estimates')
local format_changes = require('records.schema.format_changes')
local fun = require('fun')
local layout = require('records.catalog.layout')
local memory = require('records.rebuild.memory')
local obstacles = require('records.rebuild.obstacles')
local orders = require('records.rebuild.orders')

local build_plan = {}

--- Settings of the new config.yaml.
---@class BuildSettings
---@field rebuild_min_rows integer?
---@field memtx_memory number?

local NO_REBUILD = '%s: writes wait, because the space cannot be rebuilt in the background: %s'

---@param settings BuildSettings
---@return number? copy_bytes Nil for direct builds.
local function estimate_copy(plan, space, settings)
    local box_space = box.space[space.name]
    if not orders.is_large(box_space, settings.rebuild_min_rows) then
        return nil
    end
    local copy_bytes = memory.estimate_copy(box_space, #layout.list_missing_indexes(space))
    local obstacle = obstacles.find(box_space, {copy_bytes = copy_bytes, planned_limit = settings.memtx_memory})
    if obstacle ~= nil then
        table.insert(plan.warnings, NO_REBUILD:format(space.declared_name, obstacle))
        return nil
    end
    return copy_bytes
end

local function plan_rebuild(space, builds, copy_bytes)
    local stage = builds[1].stage
    for _, step in ipairs(builds) do
        stage = math.max(stage, step.stage)
    end
    for _, step in ipairs(builds) do
        step.work = nil
        step.stage = stage
    end
    return {subject = space.declared_name, text = 'rebuild the space', stage = stage, rows = builds[1].rows, copy_bytes = copy_bytes}
end

local function plan_direct_builds(plan, space, builds)
    local first_index
    for _, step in ipairs(builds) do
        step.estimate = estimates.measure(space, step.index_numbers)
        if step.index_numbers ~= nil then
            first_index = first_index or step
        end
    end
    -- Fields that were added without a pause are stored as `any`, with a constraint that would slow down the build of an index.
    if first_index ~= nil and format_changes.delays_indexes(box.space[space.name]) then
        local step = table.copy(first_index)
        step.text = 'store the types of added fields'
        step.estimate = estimates.measure(space)
        table.insert(plan.steps, fun.index(first_index, plan.steps), step)
    end
end

--- Completes the steps of a space, which are those of the plan from the position `first_step` on.
---@param space BoundSpace
---@param options {first_step: integer, settings: BuildSettings}
function build_plan.complete(plan, space, options)
    local builds = {}
    for position = options.first_step, #plan.steps do
        if plan.steps[position].work == 'pause' then
            table.insert(builds, plan.steps[position])
        end
    end
    if #builds == 0 then
        return
    end

    local copy_bytes = estimate_copy(plan, space, options.settings)
    if copy_bytes ~= nil then
        table.insert(plan.steps, plan_rebuild(space, builds, copy_bytes))
    else
        plan_direct_builds(plan, space, builds)
    end
end

return build_plan
