-- Converts a number of heartbeats (replication.timeout) to seconds.
---@param count number
---@return number seconds
local function heartbeats(count)
    return count * box.cfg.replication_timeout
end

return heartbeats
