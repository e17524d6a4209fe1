-- replicaset.transfer_leadership(): leadership transfer to a named node (Ongaro's dissertation, 3.10). The leader's
-- side, on both engines; the target's side is in transfer_target.lua.
--
-- 1. Writes continue until the target answers, replicates with this leader and a majority, and holds every row that the
-- leader had at the start.
-- 2. This node suspends writes and reads as the leader, and the gateway queues them. It waits until every write is
-- confirmed and held by the target.
-- 3. The target starts an election. This node stays suspended until it observes a higher term.
--
-- If a step fails, this node resumes as the leader. No acknowledged write can be lost: the votes follow the same rules
-- as ever. If the target fails during step 3, an ordinary election follows, in which this node can be a candidate.
local early_election = require('replicaset.early_election')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local handover = require('replicaset.handover')
local leadership = require('replicaset.leadership')
local log = require('log')
local members = require('replicaset.members')
local readiness = require('replicaset.readiness')

local POLL_INTERVAL = 0.0005

local transfer = {}

local native = {}

function native.peers()
    return early_election.peers
end

-- True if no write waits for its quorum.
function native.is_settled()
    return box.info.synchro.queue.len == 0
end

-- Has the target start an election. Returns nil, or the reason why it was not elected, as in `refused`.
function native.transfer_to(peer, term, timeout)
    local request = {op = 'start_election', leader = members.self(), term = term}
    local answer = peer:call('replicaset.start_election', {request}, timeout)
    if answer ~= nil and answer.is_elected then
        return nil
    end
    local election = box.info.election
    if election.term > term and election.leader == 0 and peer.is_down then
        -- The target exited as a candidate: this node is the fastest to lead again.
        pcall(box.ctl.promote)
    end
    return answer == nil and 'UNREACHABLE' or 'NOT_ELECTED'
end

local engine = native

-- Replaces Tarantool's own election.
function transfer.use(other)
    engine = other
end

-- {name -> connection} to each peer.
function transfer.peers()
    return engine.peers()
end

-- The transfer in progress, or nil: {to, term, is_requested}. The last is true while the target may start its election.
local current

local function refused(reason, fields)
    local reply = fields or {}
    reply.status, reply.code, reply.reason = 'rejected', 'TRANSFER_REFUSED', reason
    return reply
end

local function wait_until(is_true, deadline)
    while not is_true() do
        if fiber.clock() >= deadline then
            return false
        end
        fiber.sleep(POLL_INTERVAL)
    end
    return true
end

-- The number of rows up to `vclock` that the node has not acknowledged: all of them while it does not replicate.
local function count_missing(name, vclock)
    local replica = members.replica_of(name)
    local downstream = replica and replica.downstream
    local held = downstream ~= nil and downstream.status == 'follow' and downstream.vclock or {}
    local missing = 0
    for id, lsn in pairs(vclock) do
        -- Component 0 counts local rows.
        missing = missing + (id ~= 0 and math.max(0, lsn - (held[id] or 0)) or 0)
    end
    return missing
end

-- The time to detect a silent leader and elect another. A target that needs longer to catch up is no better than a
-- failed leader.
local function election_time()
    return 4 * box.cfg.replication_timeout
end

-- Step 1. Returns nil or the refusal.
local function find_obstacle(peer, term, deadline)
    local function ask()
        local request = {op = 'can_take_over', leader = members.self(), term = term}
        return peer:call('replicaset.can_take_over', {request}, 2 * box.cfg.replication_timeout)
    end
    -- A target that has just started can replicate before this node's next attempt to connect to it.
    local function is_connected_or_down()
        return peer:is_connected() or peer.is_down
    end
    wait_until(is_connected_or_down, math.min(deadline, fiber.clock() + box.cfg.replication_timeout))
    local answer, problem = ask()
    if answer == nil then
        log.warn('%s did not answer: %s', peer.name, problem)
        return refused('UNREACHABLE')
    end
    if answer.has_stopped then
        return refused('DIVERGED')
    end
    if answer.is_orphan or answer.is_abstaining then
        return refused('NOT_READY')
    end
    -- A copy: rows written from now on need not be there yet.
    local vclock = {}
    for id, lsn in pairs(box.info.vclock) do
        vclock[id] = lsn
    end
    local function has_caught_up()
        return count_missing(peer.name, vclock) == 0
    end
    local function has_voters()
        return (ask() or {}).lacks_voters == false
    end
    local ready_by = math.min(deadline, fiber.clock() + election_time())
    if not wait_until(has_caught_up, ready_by) then
        return refused('LAGGING', {rows_behind = count_missing(peer.name, box.info.vclock)})
    end
    if answer.lacks_voters and not wait_until(has_voters, ready_by) then
        return refused('NOT_READY')
    end
    return nil
end

local function is_still_leader(term)
    local info = leadership.info()
    return info.role == 'leader' and info.term == term
end

-- Steps 2 and 3, while this node is suspended. Returns nil or the refusal.
local function move(peer, term, deadline)
    -- Clients wait: one heartbeat at most, unless the target is elected.
    local ready_by = math.min(deadline, fiber.clock() + box.cfg.replication_timeout)
    local function is_ready()
        return engine.is_settled() and count_missing(peer.name, box.info.vclock) == 0
    end
    if not wait_until(is_ready, ready_by) then
        return engine.is_settled()
            and refused('LAGGING', {rows_behind = count_missing(peer.name, box.info.vclock)})
            or refused('NO_QUORUM')
    end
    if not is_still_leader(term) then
        return refused('NO_LEADER')
    end
    handover.announce(engine.peers(), 'transferred')
    current.is_requested = true
    local reason = engine.transfer_to(peer, term, math.max(0, ready_by - fiber.clock()))
    current.is_requested = false
    if reason ~= nil and is_still_leader(term) then
        handover.withdraw(engine.peers())
        return refused(reason)
    end
    -- Suspended until the new leader is known, because that one may be writing already.
    local function has_new_leader()
        local info = leadership.info()
        return info.term > term and info.leader ~= nil
    end
    wait_until(has_new_leader, math.min(deadline, fiber.clock() + election_time()))
    return leadership.info().leader ~= peer.name and refused('NOT_ELECTED') or nil
end

-- Called by the target before it starts its election.
function transfer.is_transferring(request)
    local is_transferring = current ~= nil and current.is_requested
        and current.to == request.to and current.term == request.term
    return {status = 'ok', is_transferring = is_transferring}
end

local function run(peer, term, deadline)
    local refusal = find_obstacle(peer, term, deadline)
    if refusal ~= nil then
        return refusal
    end
    -- Not while the schema is updated: its rows are not synchronous.
    if not wait_until(leadership.suspend, math.min(deadline, fiber.clock() + election_time())) then
        return refused('NO_QUORUM')
    end
    return fibers.finally(leadership.resume, move, peer, term, deadline)
end

-- Transfers leadership to the node `request.to` within `request.timeout` seconds. Returns when it is elected, or a
-- refusal with its reason: then nothing has changed, unless the reason is NOT_ELECTED.
function transfer.transfer_leadership(request)
    local deadline = fiber.clock() + request.timeout
    local info = leadership.info()
    if not readiness.has_elections() then
        return {status = 'rejected', code = 'NOT_AVAILABLE', message = readiness.problem()}
    elseif current ~= nil then
        return refused('IN_PROGRESS')
    end
    if not info.writable then
        return {status = 'not_applied', code = 'READ_ONLY', message = leadership.NOT_LEADER}
    end
    if request.to == members.self() then
        return {status = 'ok'}
    end
    local peer = engine.peers()[request.to]
    if peer == nil then
        return refused('UNREACHABLE')
    end
    current = {to = peer.name, term = info.term, is_requested = false}
    log.info('Transferring leadership to %s', peer.name)
    local done, refusal = pcall(run, peer, info.term, deadline)
    current = nil
    if not done then
        error(refusal, 0)
    end
    if refusal ~= nil then
        log.warn('Leadership was not transferred to %s: %s', peer.name, refusal.reason)
        return refusal
    end
    return {status = 'ok'}
end

return transfer
