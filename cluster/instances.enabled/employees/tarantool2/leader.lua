-- The leader: promotion, lease, resignation, and leadership transfer.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local commitment = require('tarantool2.commitment')
local handover = require('replicaset.handover')
local heartbeats = require('tarantool2.heartbeats')
local log_position = require('tarantool2.log_position')
local members = require('replicaset.members')
local peers = require('replicaset.peers')
local stall = require('replicaset.stall')
local state = require('tarantool2.raft_state')

-- Seconds that a leader that is stopped keeps its connections open, to refuse requests: Tarantool 2.6 drops pending
-- replies at its exit.
local RESIGN_DELAY = 0.1
-- How long this node takes to detect that a follower has closed its old connection.
local CLOSE_DETECTION_TIME = 0.025
-- errcode.h
local WAL_IO = 40

local leader = {}

-- The vclock at the election.
local elected_at
local on_promoted = function() end
-- The last term in which this leader could not write its log.
local failed_term

-- Runs a function that writes to the log. A leader with a full disk resigns in favour of a node that can write, as in
-- Tarantool 3.
function leader.write_through(fn, ...)
    local done, result = pcall(commitment.write_through, fn, ...)
    if done then
        return result
    end
    if type(result) == 'cdata' and result.code == WAL_IO and failed_term ~= state.term then
        failed_term = state.term
        log.error('Resigning as the leader, because the log cannot be written: %s', result)
        handover.announce(state.peers, 'resigned')
        fibers.start_now('resign', leader.resign)
    end
    error(result, 0)
end

-- Waits until a majority holds every row of this leader. Returns false if it was deposed meanwhile.
local function wait_for_replicas(term)
    local configuration = state.configuration
    while log_position.count_replicas(configuration.names) < configuration.quorum do
        fiber.sleep(0.001)
        if state.term ~= term or state.role ~= 'leader' then
            return false
        end
    end
    return true
end

-- Rows of earlier terms are committed only together with a row of this term (Raft 5.4.2).
local function promote(term)
    if not wait_for_replicas(term) then
        return
    end
    box.cfg({read_only = false})
    local terms = box.space.election_terms
    leader.write_through(terms.replace, terms, {term, box.info.id, elected_at})
    if not wait_for_replicas(term) then
        return
    end
    state.writable = true
    log.info('Leader of term %d, writable', term)
    on_promoted()
end

-- Starts to lead the term in which this node was elected.
function leader.begin()
    local term = state.term
    state.role = 'leader'
    state.leader = state.configuration.name
    state.lease_until = state.now() + 2 * state.configuration.timeout
    elected_at = log_position.now().vclock
    heartbeats.begin()
    log.info('Elected in term %d', term)
    state.heartbeat_due:broadcast()
    fibers.start('promote', function()
        -- Otherwise this node would keep its term, and never be writable. After a failure of the log it resigns already.
        if not fibers.attempt(promote, term) and state.term == term and failed_term ~= term then
            leader.resign()
        end
    end)
end

-- Check quorum (Ongaro's dissertation, 6.2): a leader without a majority steps down, because another can be elected.
-- When its lease has expired it refuses writes and reads, sends heartbeats, and waits for one more lease. So a leader
-- that was frozen for less than an election continues.
function leader.check_lease()
    heartbeats.renew_lease()
    if state.now() < state.lease_until then
        return
    end
    state.heartbeat_due:broadcast()
    if state.now() < state.lease_until + 2 * state.configuration.timeout or stall.is_recent() then
        return
    end
    log.warn('Stepping down in term %d: quorum lost', state.term)
    state.become_follower(nil)
    box.cfg({read_only = true})
    state.set_election_timer(0, state.configuration.timeout)
end

-- Until this node has detected the end of the follower's old connection, it refuses a new one.
local function wait_for_disconnect(name)
    local deadline = state.now() + CLOSE_DETECTION_TIME
    local function is_connected()
        local replica = members.replica_of(name)
        return replica ~= nil and replica.downstream ~= nil and replica.downstream.status == 'follow'
    end
    while is_connected() and state.now() < deadline do
        fiber.sleep(0.001)
    end
end

-- Called by a follower before it replicates: is its log a prefix of this leader's?
function leader.on_join_request(request)
    local is_member = state.peers[request.name] ~= nil
    if not is_member or state.role ~= 'leader' or request.term ~= state.term then
        return {term = state.term}
    end
    local is_prefix = log_position.is_prefix_of_leader_log(request.log, state.term, elected_at)
    if is_prefix and not state.verified[request.name] then
        wait_for_disconnect(request.name)
        state.verified[request.name] = true
        state.heartbeat_due:broadcast()
        state.sources_changed:broadcast()
    end
    return {term = state.term, fits = is_prefix}
end

-- The leader connects to its followers as well: it receives no rows, but box.info then shows their state.
function leader.connect_followers()
    state.with_lock(function()
        if state.role == 'leader' and state.writable then
            state.replicate_from(heartbeats.verified_names())
        end
    end)
end

-- Completes the writes in progress and has the others elect at once.
function leader.resign()
    if state.role ~= 'leader' then
        return
    end
    local configuration = state.configuration
    state.writable = false
    box.cfg({read_only = true})
    local deadline = state.now() + configuration.timeout
    while state.now() < deadline
        and not (commitment.is_idle() and log_position.count_replicas(configuration.names) >= configuration.quorum) do
        fiber.sleep(0.001)
    end
    state.become_follower(nil)
    state.set_election_timer(state.election_timeout(), 2 * state.election_timeout())
    local resignation = {term = state.term, leader = configuration.name}
    peers.ask_all(state.peers, 'election.resign', {resignation}, configuration.timeout)
    fiber.sleep(RESIGN_DELAY)
end

-- Resigns in favour of `target`, which must hold every row; no write may be in progress. The other followers start an
-- election only if it fails.
function leader.transfer_to(target)
    local resignation = {term = state.term, leader = state.configuration.name, successor = target.name}
    state.writable = false
    box.cfg({read_only = true})
    commitment.wait_until_written()
    state.become_follower(nil)
    state.shorten_election_timer(target.name)
    peers.ask_all(state.peers, 'election.resign', {resignation}, state.configuration.timeout,
        function(answers) return answers[target.name] ~= nil end)
end

-- `promoted()` is called each time this node becomes writable.
function leader.start(promoted)
    on_promoted = promoted
end

return leader
