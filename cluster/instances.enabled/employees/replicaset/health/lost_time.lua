-- A sliding-window sum of the time that a node has lost to one cause, such as waiting for its disk.
-- It reads no clock: the caller passes all times, in seconds.
local lost_time = {}

---@class LostTime
---@field periods {ended_at: number, seconds: number}[] oldest first
local LostTime = {}
LostTime.__index = LostTime

---@param now number
---@param seconds number lost just before `now`
function LostTime:add(now, seconds)
    if seconds > 0 then
        table.insert(self.periods, {ended_at = now, seconds = seconds})
    end
end

-- Returns the seconds lost after `since`, and forgets the earlier ones.
---@param since number
---@return number
function LostTime:total_since(since)
    while #self.periods > 0 and self.periods[1].ended_at <= since do
        table.remove(self.periods, 1)
    end

    local total = 0
    for _, period in ipairs(self.periods) do
        -- A period that began before `since` counts only in part.
        total = total + math.min(period.seconds, period.ended_at - since)
    end
    return total
end

---@return LostTime
function lost_time.new()
    return setmetatable({periods = {}}, LostTime)
end

return lost_time
