-- The supervisor: starts the fibers of this application, logs and counts their errors, and continues long-lived ones.
--
-- Cancellation ends a fiber and is no failure: Tarantool 3 cancels all fibers when it stops, and exits when they have ended.
local clock = require('clock')
local fiber = require('fiber')
local log = require('log')
local transient_errors = require('replicaset.transient_errors')

local fibers = {}

-- Seconds. A step that always fails must neither take the CPU nor fill the log.
local RETRY_PAUSE, LOG_INTERVAL = 0.1, 10

-- {name of a fiber -> {count, message, failed_at, logged_at}}
local failures = {}

-- No failure of the fiber: other metrics show the causes.
local function is_transient(err)
    return type(err) == 'cdata' and (transient_errors[err.code] or err.type == 'OutOfMemory')
end

-- Runs at the place of the error, whose stack is still there.
local function report(err)
    if is_transient(err) or not pcall(fiber.testcancel) then
        return
    end
    local name, now = fiber.name(), clock.monotonic()
    local failure = failures[name] or {count = 0, logged_at = -math.huge}
    failures[name] = failure
    failure.count, failure.message, failure.failed_at = failure.count + 1, tostring(err), now
    if now >= failure.logged_at + LOG_INTERVAL then
        failure.logged_at = now
        log.error('Fiber %s has failed (%d so far): %s', name, failure.count, debug.traceback(failure.message, 2))
    end
end

local function settle(done, ...)
    -- There are no transactions before the first box.cfg().
    if not done and type(box.cfg) == 'table' then
        box.rollback()
    end
    return done, ...
end

-- Like pcall(), but reports the error as a failure of this fiber, and rolls its transaction back.
function fibers.attempt(fn, ...)
    return settle(xpcall(fn, report, ...))
end

-- Returns the result of `fn`, or raises its error. Calls `cleanup` in both cases.
function fibers.finally(cleanup, fn, ...)
    local done, result = pcall(fn, ...)
    cleanup()
    if not done then
        error(result, 0)
    end
    return result
end

local function run(name, fn, ...)
    fiber.name(name, {truncate = true})
    fibers.attempt(fn, ...)
end

-- Calls `fn` once in a new fiber, after this one has yielded. Returns the fiber.
function fibers.start(name, fn, ...)
    return fiber.new(run, name, fn, ...)
end

-- Like start(), but `fn` runs until it yields before this returns.
function fibers.start_now(name, fn, ...)
    fiber.create(run, name, fn, ...)
end

-- Repeats `step`, which must yield, in a new fiber until it returns false; also after an error. Returns a function that
-- ends this.
function fibers.loop(name, step, ...)
    local worker = fibers.start(name, function(...)
        repeat
            local done, result = fibers.attempt(step, ...)
            -- On Tarantool 2.6, a cancellation ends the wait for a condition without an error.
            fiber.testcancel()
            if not done then
                fiber.sleep(RETRY_PAUSE)
            end
        until done and result == false
    end, ...)
    return function()
        pcall(worker.cancel, worker)
    end
end

-- The failures since the start of this process: a list of {fiber, count, message, age in seconds}, with the last error.
function fibers.failures()
    local list = setmetatable({}, {__serialize = 'seq'})
    for name, failure in pairs(failures) do
        local age = clock.monotonic() - failure.failed_at
        table.insert(list, {fiber = name, count = failure.count, message = failure.message, age = age})
    end
    return list
end

return fibers
