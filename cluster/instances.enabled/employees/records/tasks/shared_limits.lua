-- Divides one limit of memory among several queues, like the dynamic thresholds of a switch with a shared buffer: a queue can take half of
-- what the other queues leave. So a single queue gets half of the limit, all of them together stay within it, and there is always room
-- for a queue that is short. With "first come, first served", one receiver that is down would stop all other tasks.
local shared_limits = {}

-- Queues that fill one after another leave less and less. So each queue can also have its part of this share, whatever the others have.
local RESERVED_SHARE = 1 / 8

---@class SharedMemory
---@field capacity number Bytes.
---@field used number By all queues.
---@field count integer The number of the queues.

--- Returns how many bytes a queue may have that has `bytes` now.
---@param memory SharedMemory
function shared_limits.get_limit(memory, bytes)
    local used_by_others = math.max(0, memory.used - bytes)
    return math.max((memory.capacity - used_by_others) / 2, RESERVED_SHARE * memory.capacity / math.max(1, memory.count))
end

return shared_limits
