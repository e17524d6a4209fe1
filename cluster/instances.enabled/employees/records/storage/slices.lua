-- A slice is the CPU time that a loop may take before it yields or stops. A number of rows is no such bound: one row can take a
-- thousand times as long as another, because of its texts or of storage/row_versions.lua.
local clock = require('clock')
local yield_points = require('records.values.yield_points')

local slices = {
    -- Seconds of a loop that can continue later. A few of them in a row, with their commit, stay below 50 ms.
    SECONDS = yield_points.SLICE_SECONDS,
}

---@class Slice
---@field ends_at number On the CPU clock of the thread, so that a busy machine cuts no work short.
---@field check_at number On the monotonic clock: the earliest time at which the slice can be over.
local Slice = {}
Slice.__index = Slice

---@param ends_at number A value of yield_points.cpu_time().
---@return Slice
function slices.ending_at(ends_at)
    return setmetatable({ends_at = ends_at, check_at = 0}, Slice)
end

---@param seconds number? The default is SECONDS.
---@return Slice
function slices.start(seconds)
    return slices.ending_at(yield_points.cpu_time() + (seconds or slices.SECONDS))
end

--- Cheap enough for each row: the CPU clock needs a system call, and the monotonic clock does not.
---@return boolean
function Slice:is_over()
    local now = clock.monotonic()
    if now < self.check_at then
        return false
    end
    local seconds_left = self.ends_at - yield_points.cpu_time()
    self.check_at = now + seconds_left
    return seconds_left <= 0
end

return slices
