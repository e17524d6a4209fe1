-- Counts the rows that long changes have processed since the start of this node. `employee-gateway release` shows the growth of the
-- count, and waits for as long as it grows. So a job that never ends, such as expiry, must not add to the count.
local row_progress = {}

local total = 0

---@param count integer
function row_progress.add(count)
    total = total + count
end

---@return integer
function row_progress.get()
    return total
end

return row_progress
