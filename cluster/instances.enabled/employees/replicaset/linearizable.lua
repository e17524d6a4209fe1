-- Linearizable reads on Tarantool 3. The start of a linearizable transaction waits until this node has every confirmed
-- row that a majority had when it was asked; what is read afterwards is at least as new.
--
-- Reads share these transactions: one is in progress at a time, and reads that arrive meanwhile share the next one.
-- With one transaction per read, 3,000 reads per second were possible instead of 11,000 (measured).
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local linearizable = {}

-- Seconds. By then a leader without a quorum is fenced, and the gateway should find the next one. A leader that is still writable has
-- a slow majority, and asks for as long as a read waits.
local MAJORITY_TIMEOUT = 0.5
-- A request can be lost until the next heartbeat (0.25 s). So it is repeated after this time,
-- which is doubled each time for slow networks.
local FIRST_TIMEOUT = 0.02
-- errcode.h. UNSUPPORTED: no MVCC.
local UNSUPPORTED = 5

-- The next transaction: {ended, has_ended, code, problem, awaited_until}.
local upcoming
local is_running = false

-- Returns nothing on success; else an error code and a message.
local function ask_majority(round)
    local deadline = fiber.clock() + MAJORITY_TIMEOUT
    local timeout = FIRST_TIMEOUT
    while true do
        local done, err = pcall(box.begin, {txn_isolation = 'linearizable', timeout = timeout})
        if done then
            -- The timeout also limits the transaction: on a busy machine it can have expired, and a commit would fail.
            box.rollback()
            return
        end
        if type(err) == 'cdata' and err.code == UNSUPPORTED then
            return 'NODE_FAILURE', ('Linearizable reads are not configured: %s'):format(err)
        end
        -- A node that stops cancels its fibers. Nothing waits in a cancelled fiber, so fiber.clock() would stand still.
        local is_cancelled = not pcall(fiber.testcancel)
        local is_worth_waiting = not box.info.ro and fiber.clock() < round.awaited_until
        if is_cancelled or (fiber.clock() >= deadline and not is_worth_waiting) then
            return 'TRY_AGAIN', ('No majority has confirmed that this node is up to date: %s'):format(err)
        end
        timeout = 2 * timeout
    end
end

local function run_rounds()
    while upcoming ~= nil do
        local round = upcoming
        upcoming = nil
        local done, code, problem = fibers.attempt(ask_majority, round)
        round.code, round.problem = code, problem
        if not done then
            round.code, round.problem = 'TRY_AGAIN', 'The majority could not be asked: see the log of the node'
        end
        round.has_ended = true
        round.ended:broadcast()
    end
    is_running = false
end

-- Returns the transaction that starts after this call, for a read that waits until `deadline`.
local function next_round(deadline)
    upcoming = upcoming or {ended = fiber.cond(), has_ended = false, awaited_until = deadline}
    upcoming.awaited_until = math.max(upcoming.awaited_until, deadline)
    if not is_running then
        is_running = true
        fibers.start('linearizable', run_rounds)
    end
    return upcoming
end

-- Runs `read`, which must not yield, and returns its result; or nil, an error code and a message.
function linearizable.read(read, timeout)
    local deadline = fiber.clock() + timeout
    local round = next_round(deadline)
    while not round.has_ended do
        local left = deadline - fiber.clock()
        if left <= 0 then
            return nil, 'TRY_AGAIN', 'No majority has confirmed in time that this node is up to date'
        end
        round.ended:wait(left)
    end
    if round.code ~= nil then
        return nil, round.code, round.problem
    end
    return read()
end

return linearizable
