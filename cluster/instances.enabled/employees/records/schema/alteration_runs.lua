-- Runs the steps that make a stored space match its declaration, on the leader. schema/alterations.lua plans the steps.
local alterations = require('records.schema.alterations')
local attempts = require('records.schema.attempts')
local bound_spaces = require('records.catalog.bound_spaces')
local log = require('log')
local orders = require('records.rebuild.orders')
local spaces = require('records.catalog.spaces')

-- True for a step that has passed its stage and its search for obstacles before, and waits for a rebuild.
local function is_ordered(space, step)
    return step.checks_format and orders.has_entry(space.name, step.number)
end

-- Runs a step, unless stored rows prevent it. Returns the message about such rows, or nil.
local function run_step(space, step)
    if is_ordered(space, step) then
        step.run()
        return nil
    end
    local obstacle = step.find_obstacle and step.find_obstacle()
    -- The search for an obstacle yields, so a release can have replaced the declaration.
    local is_still_declared = spaces.parsed[space.declared_name] == space.origin
    if obstacle == nil and is_still_declared then
        log.info('Changing %s: %s', space.declared_name, step.text)
        step.run()
    end
    return obstacle
end

local function build_step_name(step)
    return ('%d %s'):format(step.stage, step.text)
end

-- Returns a string that identifies a step when it is planned again. Steps for different fields can have the same name.
local function build_step_id(step)
    return build_step_name(step) .. (step.number or '')
end

local function find_runnable_step(space, steps, may_run)
    for _, step in ipairs(steps) do
        local is_due = may_run(step) or is_ordered(space, step)
        if is_due and not step.has_failed and not step.is_deferred then
            return step
        end
    end
    return nil
end

-- Tries each step of a declared space that may run once, and appends the failures to the list `found_problems`. Returns the steps
-- that remain: they may not run yet, or are marked with `has_failed` or `is_deferred`.
---@param may_run fun(step: AlterationStep): boolean?
local function run_alterations(declared, may_run, found_problems)
    local was_tried = {}
    local was_deferred = {}
    while true do
        -- Each step changes the stored space, so the remaining steps are planned again.
        local space = bound_spaces.get(declared, spaces.parsed)
        local steps = alterations.list_steps(space, spaces.other_catalogs)
        for _, step in ipairs(steps) do
            step.is_deferred = was_deferred[build_step_id(step)]
            -- A step that has succeeded is not planned again. So a step that was tried and is still planned has failed.
            step.has_failed = was_tried[build_step_id(step)] and not step.is_deferred
        end

        local step = find_runnable_step(space, steps, may_run)
        if step == nil then
            return steps
        end
        was_tried[build_step_id(step)] = true
        local name = build_step_name(step)
        local _, is_deferred = attempts.run(found_problems, space, step.number, name, function() return run_step(space, step) end)
        was_deferred[build_step_id(step)] = is_deferred
    end
end

return run_alterations
