-- Runs the steps of schema/alterations.lua, on the leader.
local alterations = require('records.schema.alterations')
local attempts = require('records.schema.attempts')
local binding = require('records.catalog.binding')
local log = require('log')
local spaces = require('records.catalog.spaces')

local function run(space, step)
    local obstacle = step.find_obstacle and step.find_obstacle()
    -- A reload can replace the declaration during a scan.
    if obstacle == nil and spaces.parsed[space.declared_name] == space.origin then
        log.info('Changing %s: %s', space.declared_name, step.text)
        step.run()
    end
    return obstacle
end

-- Runs the steps of a declared space up to a stage, and adds their problems to `found`. Returns the steps that remain.
return function(declared, stage, found)
    local is_tried, earlier = {}, spaces.other_catalogs()
    while true do
        -- Each step changes what the next ones find.
        local space, next_step = binding.bind(declared, spaces.parsed), nil
        local steps = alterations.of(space, earlier)
        for _, step in ipairs(steps) do
            step.name = ('%d %s'):format(step.stage, step.text)
            step.has_failed = is_tried[step.name .. (step.number or '')]
            next_step = next_step or step.stage <= stage and not step.has_failed and step
        end
        if not next_step then
            return steps
        end
        is_tried[next_step.name .. (next_step.number or '')] = true
        attempts.run(found, space, next_step.number, next_step.name, function() return run(space, next_step) end)
    end
end
