-- Lets the gateways take turns on a contended row. Each gateway orders its own calls (src/extensions/contention/turns.ts). But a gateway
-- that has just committed is the first to read the row again, so it would win every conflict for as long as it has calls.
--
-- A commit that is refused because its reads have changed queues here, and gets its reply when its turn begins. Until that gateway
-- commits again, commits of other gateways that would make the call run again are refused, and queue in the same way.
-- Turns only prevent starvation. They need not survive a failover, and a write without `extras.turn` ignores them.
local clock = require('clock')
local fiber = require('fiber')

local turns = {}

-- A gateway has one turn for each contended row. With more turns, the waiting commits could fill the 256 write slots of a gateway.
local MAX_TURNS = 128

---@alias FieldSet integer[]|true The indexes of fields. True stands for all fields.

---@class TurnClaim
---@field read string Equal for reads of the same rows.
---@field uses FieldSet
---@field changes FieldSet

---@class WantedTurn `extras.turn` of a write.
---@field gateway string
---@field claims TurnClaim[]
---@field seconds number The time within which the call commits again, once its turn has begun.

---@class Turn
---@field request_id string
---@field wanted WantedTurn
---@field ends_at number? On the monotonic clock. Nil until the turn begins.
---@field begun table A condition variable.

---@type Turn[] In the order of their arrival.
local queue = {}

---@param first FieldSet
---@param second FieldSet
local function have_common_field(first, second)
    if first == true then
        return second == true or #second > 0
    elseif second == true then
        return #first > 0
    end
    for _, index in ipairs(first) do
        for _, other_index in ipairs(second) do
            if index == other_index then
                return true
            end
        end
    end
    return false
end

-- Returns the read in which a commit of `writer` makes `reader` run again, or nil.
---@param writer WantedTurn
---@param reader WantedTurn
---@return string?
local function find_invalidated_read(writer, reader)
    for _, claim in ipairs(writer.claims) do
        for _, other in ipairs(reader.claims) do
            if claim.read == other.read and have_common_field(claim.changes, other.uses) then
                return claim.read
            end
        end
    end
    return nil
end

local function must_wait(position)
    local wanted = queue[position].wanted
    for earlier_position = 1, position - 1 do
        local earlier = queue[earlier_position].wanted
        local exclude_each_other = find_invalidated_read(wanted, earlier) or find_invalidated_read(earlier, wanted)
        if exclude_each_other and earlier.gateway ~= wanted.gateway then
            return true
        end
    end
    return false
end

-- Removes the turns that have ended, and begins the turns that no longer have to wait.
local function advance()
    local now = clock.monotonic()
    for position = #queue, 1, -1 do
        local ends_at = queue[position].ends_at
        if ends_at ~= nil and ends_at <= now then
            table.remove(queue, position)
        end
    end
    for position, turn in ipairs(queue) do
        if turn.ends_at == nil and not must_wait(position) then
            turn.ends_at = now + turn.wanted.seconds
            turn.begun:signal()
        end
    end
end

-- Waits until the turn begins, or until too little time is left to use it.
---@param write Write
---@param wanted WantedTurn
local function wait_for_turn(write, wanted)
    local turn = {request_id = write.id, wanted = wanted, begun = fiber.cond()}
    table.insert(queue, turn)
    advance()
    -- A repeated run usually needs less than half of its turn.
    local give_up_at = write.expires_at - wanted.seconds / 2
    while turn.ends_at == nil and clock.monotonic() < give_up_at do
        -- Nothing signals that an earlier turn has run out of time.
        turn.begun:wait(math.min(wanted.seconds, give_up_at - clock.monotonic()))
        advance()
    end
    if turn.ends_at == nil then
        turn.ends_at = clock.monotonic()
        advance()
    end
end

-- True if a write is the commit for which a running turn was kept. A gateway can let a newer call go first, which then uses the turn.
---@param write Write
---@param turn Turn
local function uses_turn(write, turn)
    local wanted = write.extras.turn
    if turn.ends_at == nil or turn.wanted.gateway ~= wanted.gateway then
        return false
    end
    return turn.request_id == write.id or find_invalidated_read(wanted, turn.wanted) ~= nil
end

--- Raises TURN_TAKEN if the write would make a call of another gateway run again during its turn. That is not stored as the outcome.
---@param write Write
function turns.check(write)
    local wanted = write.extras.turn
    if wanted == nil then
        return
    end
    local now = clock.monotonic()
    for _, turn in ipairs(queue) do
        local is_running = turn.ends_at ~= nil and turn.ends_at > now
        local is_foreign = turn.wanted.gateway ~= wanted.gateway
        local read = is_running and is_foreign and find_invalidated_read(wanted, turn.wanted)
        if read then
            error({status = 'rejected', code = 'TURN_TAKEN', read = read}, 0)
        end
    end
end

--- Ends the turn of a write that has got its reply. If its code must run again, waits for its next turn.
---@param write Write
---@param reply table
function turns.finish(write, reply)
    local wanted = write.extras.turn
    if wanted == nil then
        return
    end
    for _, turn in ipairs(queue) do
        if uses_turn(write, turn) then
            turn.ends_at = clock.monotonic()
        end
    end
    advance()

    local must_run_again = reply.code == 'READS_CHANGED' or reply.code == 'TURN_TAKEN'
    if must_run_again and #queue < MAX_TURNS then
        wait_for_turn(write, wanted)
    end
end

return turns
