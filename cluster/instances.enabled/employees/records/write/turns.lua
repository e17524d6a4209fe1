-- Lets the gateways take turns on a contended row. Each gateway orders its own calls (src/extensions/contention/turns.ts). But a gateway
-- that has just committed is the first to read the row again, so it would win every conflict for as long as it has calls.
--
-- A commit that is refused because its reads have changed queues here, and gets its reply when its turn begins. Until that gateway
-- commits again, commits of other gateways that would make the call run again are refused, and queue in the same way.
--
-- Quick calls wait for these turns, but take none until they have lost several times. They avoid each other by write/shifts.lua.
--
-- If a call loses a claimed read in spite of its turn, the other writer has no turn, or finds the row in another way. The next turn of that
-- call then holds the rows of all its reads. A write that would change their used fields is rolled back, and waits: write/turn_waits.lua.
--
-- Turns only prevent starvation. They need not survive a failover. Tasks have turns of their own: write/task_turns.lua.
local announcements = require('records.write.announcements')
local clock = require('clock')
local fiber = require('fiber')
local held_rows = require('records.write.held_rows')
local leadership = require('replicaset.leadership')
local turn_waits = require('records.write.turn_waits')

local turns = {}

-- A gateway has one turn for each contended row. With more turns, the waiting commits could fill the 256 write slots of a gateway.
local MAX_TURNS = 128
-- Seconds for which a turn that holds rows waits for the quorum of earlier writes.
local QUORUM_TIMEOUT = 0.05

---@alias FieldSet integer[]|true The indexes of fields. True stands for all fields.

---@class TurnClaim
---@field read string Equal for reads of the same rows.
---@field uses FieldSet
---@field changes FieldSet

---@class WantedTurn `turn` of a write.
---@field gateway string
---@field claims TurnClaim[]
---@field seconds number The time within which the call commits again, once its turn has begun. 0 for a call that only waits.
---@field rows WantedRows[]? One for each read of the write. Set if the call has lost during an earlier turn.

---@class Turn
---@field request_id string
---@field wanted WantedTurn
---@field ends_at number? On the monotonic clock. Nil until the turn begins.
---@field rows HeldRows?
---@field expires_at number The deadline of the call, at which its rows are free.

---@type Turn[] In the order of their arrival.
local queue = {}
-- Also wakes the turns that go on waiting: the new turn can end earlier than the one for whose end they have slept.
local turn_has_begun = fiber.cond()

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

--- True if the commit of one call makes the other run again.
---@param first WantedTurn
---@param second WantedTurn
function turns.exclude_each_other(first, second)
    return find_invalidated_read(first, second) ~= nil or find_invalidated_read(second, first) ~= nil
end

local function must_wait(position)
    local wanted = queue[position].wanted
    for earlier_position = 1, position - 1 do
        local earlier = queue[earlier_position].wanted
        if turns.exclude_each_other(wanted, earlier) and earlier.gateway ~= wanted.gateway then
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
            turn_has_begun:broadcast()
        end
    end
end

---@param turn Turn
local function is_running(turn, now)
    return turn.ends_at ~= nil and turn.ends_at > now
end

---@param turn Turn
local function holds_rows(turn, now)
    return turn.rows ~= nil and is_running(turn, now) and turn.expires_at > now
end

---@param wanted WantedTurn
---@param read string
function turns.is_claimed(wanted, read)
    for _, claim in ipairs(wanted.claims) do
        if claim.read == read then
            return true
        end
    end
    return false
end

-- Returns the rows that the next turn of a refused write holds, or nil.
---@param write Write
---@return HeldRows?
local function choose_held_rows(write, reply)
    local wanted = assert(write.turn)
    local lost = wanted.rows ~= nil and reply.code == 'READS_CHANGED' and wanted.rows[reply.place + 1]
    if lost and turns.is_claimed(wanted, lost.read) then
        return held_rows.parse(wanted.rows, write.step.catalog)
    end
    return nil
end

-- Waits for the writes that the turn does not stop: the next run must see them, or it would lose again.
---@param turn Turn
local function settle_held_rows(turn)
    turn_waits.let_pass()
    leadership.read_linearizable(function() end, QUORUM_TIMEOUT)
    if is_running(turn, clock.monotonic()) then
        turn.ends_at = clock.monotonic() + turn.wanted.seconds
    end
end

-- Returns when the next running turn ends at the latest, or `limit` if that is earlier.
local function find_next_end(limit)
    for _, turn in ipairs(queue) do
        limit = math.min(limit, turn.ends_at or limit)
    end
    return limit
end

-- Waits until the turn begins, or until too little time is left to use it.
---@param write Write
---@param rows HeldRows?
local function wait_for_turn(write, rows)
    local wanted = assert(write.turn)
    local turn = {request_id = write.id, wanted = wanted, rows = rows, expires_at = write.expires_at}
    table.insert(queue, turn)
    advance()
    -- A repeated run usually needs less than half of its turn.
    local give_up_at = write.expires_at - wanted.seconds / 2
    while turn.ends_at == nil and clock.monotonic() < give_up_at do
        -- Nothing signals that an earlier turn has run out of time.
        if not turn_has_begun:wait(math.max(0, find_next_end(give_up_at) - clock.monotonic())) then
            advance()
        end
    end
    if turn.ends_at == nil then
        turn.ends_at = clock.monotonic()
        advance()
    elseif turn.rows ~= nil then
        settle_held_rows(turn)
    end
end

-- True if a write is the commit for which a running turn was kept. A gateway can let a newer call go first, which then uses the turn.
---@param write Write
---@param turn Turn
local function uses_turn(write, turn)
    local wanted = assert(write.turn)
    if turn.ends_at == nil or turn.wanted.gateway ~= wanted.gateway then
        return false
    end
    return turn.request_id == write.id or find_invalidated_read(wanted, turn.wanted) ~= nil
end

--- Raises TURN_TAKEN if the write would make a call of another gateway run again during its turn. That is not stored as the outcome.
---@param write Write
function turns.check(write)
    local wanted = write.turn
    if wanted == nil then
        return
    end
    local now = clock.monotonic()
    for _, turn in ipairs(queue) do
        local is_foreign = turn.wanted.gateway ~= wanted.gateway
        local read = is_running(turn, now) and is_foreign and find_invalidated_read(wanted, turn.wanted)
        if read then
            error({status = 'rejected', code = 'TURN_TAKEN', read = read}, 0)
        end
    end
end

-- True if the gateway of a turn orders a write itself. The call of the turn can be waiting for that write there.
---@param wanted WantedTurn That of the write.
---@param turn Turn Holds rows.
local function is_ordered_by_gateway(wanted, turn)
    if wanted.gateway ~= turn.wanted.gateway then
        return false
    end
    for _, rows in ipairs(turn.wanted.rows) do
        if turns.is_claimed(wanted, rows.read) then
            return true
        end
    end
    return false
end

-- Returns the turns whose rows a write must leave alone. A write with a turn respects only earlier turns, so that no two
-- wait for each other.
---@param write Write
---@return Turn[]
local function list_holders(write)
    local now = clock.monotonic()
    local wanted = write.turn
    local holders = {}
    for _, turn in ipairs(queue) do
        if wanted ~= nil and uses_turn(write, turn) then
            break
        elseif holds_rows(turn, now) and not (wanted ~= nil and is_ordered_by_gateway(wanted, turn)) then
            table.insert(holders, turn)
        end
    end
    return holders
end

---@param write Write
---@param turn Turn?
local function refuse_while_held(write, turn)
    if turn ~= nil and holds_rows(turn, clock.monotonic()) and turn_waits.prolong(write, turn) then
        error({status = 'not_applied', code = 'TRY_AGAIN', message = 'Another call has its turn on a row', pending_turn = true}, 0)
    end
end

--- Returns the reply of `apply(write)`. Raises a reply with `pending_turn` if the write must wait. The caller then rolls back.
---@param write Write
---@param apply fun(write: Write): table
function turns.respect(write, apply)
    if queue[1] == nil then
        return apply(write)
    end
    -- Removes the turns that were never used.
    advance()
    local holders = list_holders(write)
    if holders[1] == nil then
        return apply(write)
    end

    -- Saves the work of a write that is sent again.
    refuse_while_held(write, turn_waits.find_turn(write))
    local reply, disturbed = held_rows.watch(holders, apply, write)
    if reply.status == 'ok' then
        for _, turn in ipairs(holders) do
            refuse_while_held(write, disturbed[turn] and turn or nil)
        end
    end
    return reply
end

--- Ends the turn of a write that has got its reply. If its code must run again, waits for its next turn.
---@param write Write
---@param reply table
function turns.finish(write, reply)
    -- The gateway sends these writes again at once.
    if reply.pending_turn or reply.code == announcements.OUTDATED then
        return
    end
    local must_run_again = reply.code == 'READS_CHANGED' or reply.code == 'TURN_TAKEN'
    local is_final = reply.status == 'ok' or reply.status == 'rejected' and not must_run_again
    if is_final then
        turn_waits.forget(write.id)
    end
    local wanted = write.turn
    if wanted == nil then
        return
    end
    for _, turn in ipairs(queue) do
        if uses_turn(write, turn) then
            turn.ends_at = clock.monotonic()
        end
    end
    advance()

    if must_run_again and #queue < MAX_TURNS then
        wait_for_turn(write, choose_held_rows(write, reply))
    end
end

return turns
