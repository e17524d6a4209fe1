-- A slice is the CPU time that a loop may take before it yields or stops. A limit on rows is not enough: one row can take a
-- thousand times as long as another, because of long strings or many MVCC versions (storage/row_versions.lua).
local clock = require('clock')
local fiber = require('fiber')
local yield_points = require('records.values.yield_points')

local slices = {
    -- The default length of a slice. A few consecutive slices, with their commit, stay below 50 ms.
    SECONDS = yield_points.SLICE_SECONDS,
}

---@class Slice
---@field ends_at number The end of the slice on the CPU clock of the thread. Time that other processes take does not shorten the slice.
---@field check_at number The earliest time on the monotonic clock at which the slice can be over.
local Slice = {}
Slice.__index = Slice

--- Returns a slice that ends at a given CPU time.
---@param ends_at number A value of yield_points.cpu_time().
---@return Slice
function slices.ending_at(ends_at)
    return setmetatable({ends_at = ends_at, check_at = 0}, Slice)
end

--- Returns a slice that begins now.
---@param seconds number? The default is SECONDS.
---@return Slice
function slices.start(seconds)
    return slices.ending_at(yield_points.cpu_time() + (seconds or slices.SECONDS))
end

--- True if the CPU time is used up. Cheap enough to call for each row: the CPU clock needs a system call, so it is read only when
--- the monotonic clock shows that enough time can have passed.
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

--- Returns a function for a long loop outside of a transaction to call in each iteration. It yields whenever a slice has ended.
---@return fun()
function slices.new_pause()
    local slice = slices.start()
    return function()
        if slice:is_over() then
            fiber.sleep(0)
            slice = slices.start()
        end
    end
end

return slices
