-- Retries schema changes that can fail because of the stored rows, and keeps the last error message of each.
local failures = require('records.rebuild.failures')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local orders = require('records.rebuild.orders')
local problems = require('records.declaration.problems')

local attempts = {}

-- A retry waits INTERVAL seconds, or BACKOFF_FACTOR times the last duration: a large space must not keep the node busy.
local INTERVAL = 1
local BACKOFF_FACTOR = 20

-- {name -> {message, due_at}} of steps that have failed.
local failed = {}

-- Returns the message of a failure, orders.DEFERRED, or nil. Until the retry is due, returns the last one without running `step`.
local function attempt(name, step)
    local last, started_at = failed[name], fiber.clock()
    if last ~= nil and started_at < last.due_at then
        return last.message
    end
    local term = leadership.term()
    local done, result = pcall(step)
    fiber.testcancel()
    if rawequal(result, orders.DEFERRED) then
        return result
    elseif not done then
        box.rollback()
        -- A failover is no failure of the step, also if this node has been elected again.
        if not leadership.may_write() or leadership.term() ~= term then
            error(result, 0)
        end
        result = failures.describe(result)
    end
    local now = fiber.clock()
    failed[name] = result and {message = result, due_at = now + math.max(INTERVAL, BACKOFF_FACTOR * (now - started_at))}
    return result
end

-- Runs `step`, which fails by returning a message or raising an error, and adds that problem of the space or its field
-- `number` to `found`. Returns true if there is none. Raises an error if this node no longer leads.
-- Returns false and true if the step is left to a rebuild.
function attempts.run(found, space, number, name, step)
    local message = attempt(('%s %s %s'):format(name, space.name, number or ''), step)
    if message == orders.DEFERRED then
        return false, true
    end
    found[#found + 1] = message and problems.new(space, number, message)
    return message == nil
end

-- Lets all steps run again at once: an operator may have corrected their rows.
function attempts.forget()
    failed = {}
end

return attempts
