-- A yield point is a place in a loop at which a long call can yield or be abandoned. The loop does not know what is safe: the call
-- decides that in its handler (storage/long_reads.lua, storage/long_writes.lua, write/long_parses.lua). Without a handler, a yield point
-- does nothing.
local clock = require('clock')
local fiber = require('fiber')

local yield_points = {
    -- The length of a slice: the CPU time between two calls of a handler.
    SLICE_SECONDS = 0.01,
}

-- Seconds between two readings of the CPU clock, which needs a system call.
local CHECK_INTERVAL = 0.001

---@alias SliceHandler fun(slice_count: integer)

---@class CallProgress
---@field slice_count integer The number of slices that have ended.
---@field slice_ends_at number? On the CPU clock of the thread; nil before the first check.
---@field paused_seconds number The CPU time that other fibers have used while the handler yielded.

-- These three tables describe the running calls of yield_points.pcall(), by the id of their fiber.
---@type table<integer, SliceHandler>
local handlers = {}
---@type table<integer, SliceHandler> The handlers that also apply within a value.
local value_handlers = {}
---@type table<integer, CallProgress> Most calls end before their first check, and need no entry.
local progress = {}

local next_check_at = 0
local next_value_check_at = 0

---@return CallProgress
local function track_progress()
    local id = fiber.id()
    progress[id] = progress[id] or {slice_count = 0, paused_seconds = 0}
    return progress[id]
end

---@param handler SliceHandler
local function call_if_due(handler)
    local call = track_progress()
    local now = clock.thread()
    if call.slice_ends_at == nil then
        call.slice_ends_at = now + yield_points.SLICE_SECONDS
    elseif now >= call.slice_ends_at then
        call.slice_count = call.slice_count + 1
        handler(call.slice_count)
        local resumed_at = clock.thread()
        call.paused_seconds = call.paused_seconds + resumed_at - now
        call.slice_ends_at = resumed_at + yield_points.SLICE_SECONDS
    end
end

-- Calls the handler of this fiber if a slice has ended. The handler can yield, or raise an error.
function yield_points.pass()
    local now = clock.monotonic()
    if now < next_check_at then
        return
    end
    next_check_at = now + CHECK_INTERVAL
    local handler = handlers[fiber.id()]
    if handler ~= nil then
        call_if_due(handler)
    end
end

-- Like pass(), in the work on one value. Does nothing in a read, which would otherwise lose its snapshot for small values.
function yield_points.pass_in_value()
    local now = clock.monotonic()
    if now < next_value_check_at then
        return
    end
    next_value_check_at = now + CHECK_INTERVAL
    local handler = value_handlers[fiber.id()]
    if handler ~= nil then
        call_if_due(handler)
    end
end

-- The CPU clock of the thread, in seconds. It stands still while this fiber waits at a yield point.
---@return number
function yield_points.cpu_time()
    local call = progress[fiber.id()]
    if call == nil then
        return clock.thread()
    end
    return clock.thread() - call.paused_seconds
end

-- Stops calling the handler of this fiber, for the rest of the current yield_points.pcall().
function yield_points.disable()
    if handlers[fiber.id()] ~= nil then
        track_progress().slice_ends_at = math.huge
    end
end

---@param handler SliceHandler?
---@param value_handler SliceHandler?
local function set_handlers(handler, value_handler)
    local id = fiber.id()
    handlers[id] = handler
    value_handlers[id] = value_handler
    progress[id] = nil
end

-- Removes the handler of this fiber, and returns its arguments: all results of pcall().
local function remove_handler(...)
    set_handlers(nil, nil)
    return ...
end

-- Like pcall(fn, ...), with a handler for the yield points that `fn` passes.
---@param handler SliceHandler
---@param fn function
function yield_points.pcall(handler, fn, ...)
    set_handlers(handler, nil)
    return remove_handler(pcall(fn, ...))
end

-- Like yield_points.pcall(), but the handler also applies within a value.
---@param handler SliceHandler
---@param fn function
function yield_points.pcall_in_write(handler, fn, ...)
    set_handlers(handler, handler)
    return remove_handler(pcall(fn, ...))
end

local function yield()
    fiber.sleep(0)
end

-- Calls `fn` outside of a transaction, and yields after each slice. Raises its error.
---@param fn function
function yield_points.run_with_yields(fn, ...)
    local has_succeeded, err = yield_points.pcall(yield, fn, ...)
    if not has_succeeded then
        error(err, 0)
    end
end

return yield_points
