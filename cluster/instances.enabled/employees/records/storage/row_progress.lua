-- Counts the rows that long changes have processed since the start of this node. `employee-gateway release` shows the growth of the
-- count, and waits for as long as it grows. So a job that never ends, such as expiry, must not add to the count.
local fiber = require('fiber')

local row_progress = {}

-- Far longer than the pause between two batches.
local RECENT_SECONDS = 60

local total = 0
local grown_at = -math.huge

---@param count integer
function row_progress.add(count)
    total = total + count
    grown_at = fiber.clock()
end

---@return integer
function row_progress.get()
    return total
end

---@return boolean
function row_progress.has_grown_recently()
    return fiber.clock() < grown_at + RECENT_SECONDS
end

return row_progress
