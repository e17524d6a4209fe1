-- A line lets one fiber at a time go on. The others wait in the order of their arrival.
local clock = require('clock')
local fiber = require('fiber')

local lines = {}

---@class Line
---@field head table A channel that holds a value while a fiber is at the head of the line.
local Line = {}
Line.__index = Line

---@return Line
function lines.new()
    return setmetatable({head = fiber.channel(1)}, Line)
end

---@return boolean
function Line:is_occupied()
    return self.head:is_full()
end

--- Returns true when this fiber is at the head of the line, which it must then leave. Returns false after the deadline.
---@param deadline number On the monotonic clock.
---@return boolean
function Line:enter(deadline)
    -- A timeout can end early, because it counts from the last iteration of the event loop.
    while clock.monotonic() <= deadline do
        if self.head:put(true, math.max(0, deadline - clock.monotonic())) then
            return true
        end
    end
    return false
end

function Line:leave()
    self.head:get(0)
end

return lines
