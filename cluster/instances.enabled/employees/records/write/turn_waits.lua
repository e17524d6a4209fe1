-- A write waits for the first turn that holds its rows (write/turns.lua), and for no later one. It waits in its gateway, which sends it
-- again after pauses that double.
local clock = require('clock')
local fiber = require('fiber')

-- Seconds. The longest pause is that of src/replicaset/retry-policy.ts. With it, a write waits for less than one second.
local MAX_WAIT, MAX_PAUSE = 0.9, 0.05
-- Seconds from the end of a pause until the write is applied.
local SENDING_TIME = 0.01
-- A write waits for at most half of the time that it has beyond these seconds.
local DEADLINE_RESERVE = 0.1
-- Further writes do not wait. A gateway refuses requests once it has 10,000.
local MAX_WAITS = 2000

local turn_waits = {MAX_PAUSE = MAX_PAUSE, SENDING_TIME = SENDING_TIME, MAX_WAITS = MAX_WAITS}

---@class TurnWait
---@field turn Turn
---@field began_at number On the monotonic clock, like the other times.
---@field ends_at number
---@field expires_at number

---@type table<string, TurnWait> By the request id. An ended wait stays, so that the write does not wait anew.
local waits = {}
local count = 0
-- When all writes that were refused so far should have been sent again.
local all_sent_at = 0

--- Must be called when a write will not be sent again.
---@param request_id string
function turn_waits.forget(request_id)
    if count > 0 and waits[request_id] ~= nil then
        waits[request_id] = nil
        count = count - 1
    end
end

local function forget_expired(now)
    for request_id, wait in pairs(waits) do
        if wait.expires_at < now then
            turn_waits.forget(request_id)
        end
    end
end

--- Returns the turn for which a write waits or has waited, or nil.
---@param write Write
---@return Turn?
function turn_waits.find_turn(write)
    local wait = waits[write.id]
    return wait and wait.turn
end

--- Begins or continues the wait of a write. Returns false if the write must go on.
---@param write Write
---@param turn Turn
function turn_waits.prolong(write, turn)
    local now = clock.monotonic()
    local wait = waits[write.id]
    if wait == nil then
        if count >= MAX_WAITS then
            forget_expired(now)
        end
        if count >= MAX_WAITS then
            return false
        end
        local seconds = math.min(MAX_WAIT, (write.expires_at - now - DEADLINE_RESERVE) / 2)
        wait = {turn = turn, began_at = now, ends_at = now + seconds, expires_at = write.expires_at}
        waits[write.id] = wait
        count = count + 1
    end
    if wait.turn ~= turn or now >= wait.ends_at then
        return false
    end
    all_sent_at = math.max(all_sent_at, now + math.min(now - wait.began_at, MAX_PAUSE) + SENDING_TIME)
    return true
end

--- Returns when the writes that have waited for earlier turns have probably been applied.
function turn_waits.let_pass()
    local seconds = all_sent_at - clock.monotonic()
    if seconds > 0 then
        fiber.sleep(seconds)
    end
end

return turn_waits
