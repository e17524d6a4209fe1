-- Leader election and commitment for Tarantool 2.6, after the Raft paper (5.2 to 5.4), with pre-vote and check quorum
-- (Ongaro's dissertation, 9.6 and 6.2).
--
-- follower   Replicates from the leader and from other verified members. Entered at the start, on a higher term, and
--            by a leader that has lost its quorum. Left after the election timeout without a heartbeat, or when the
--            leader's process has exited.                                                              follower.lua
-- candidate  Has won a pre-vote, entered the next term and voted for itself. Does not replicate. Left on a majority
--            of votes, on a leader's heartbeat, or when the votes do not arrive in time.              candidate.lua
-- leader     Sends heartbeats. Writable after its promotion: when a majority holds all of its rows and the row that
--            starts its term.                                                            leader.lua, heartbeats.lua
--
-- Two rules protect the data. A node that enters a term stops all replication before it answers, so late rows of a
-- deposed leader reach no voter. And a node replicates again only after the leader has verified that its log is a
-- prefix of the leader's. Otherwise it has rows that no majority held: it discards its data and resyncs from the
-- leader.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local handover = require('replicaset.handover')
local candidate = require('tarantool2.candidate')
local commitment = require('tarantool2.commitment')
local follower = require('tarantool2.follower')
local heartbeats = require('tarantool2.heartbeats')
local leader = require('tarantool2.leader')
local log_order = require('tarantool2.log_order')
local log_position = require('tarantool2.log_position')
local peers = require('replicaset.peers')
local replication_recovery = require('replicaset.replication_recovery')
local state = require('tarantool2.raft_state')

local TICK = 0.005

local election = {}

-- Called by the peers, as election.vote and so on.
local API = {
    vote = candidate.on_vote_request,
    heartbeat = follower.on_heartbeat,
    join_log = leader.on_join_request,
    resign = follower.on_resignation,
    -- Called by the founder of a replica set.
    state = function()
        return {term = state.term, leader = state.leader, has_started = state.configuration ~= nil}
    end,
}

local function check_timers()
    if state.role == 'leader' then
        leader.check_lease()
    elseif state.now() >= state.election_at and not state.leader_is_alive() then
        if candidate.start_election() then
            leader.begin()
        end
    end
    state.timer_changed:wait(TICK)
end

local function update_replication()
    if state.role == 'leader' then
        leader.connect_followers()
    elseif state.role == 'follower' then
        follower.replicate()
    end
    state.sources_changed:wait(state.configuration.timeout / 2)
end

local function on_peer_change(peer)
    if peer.is_down and peer.name == state.leader then
        state.shorten_election_timer()
    end
    state.heartbeat_due:broadcast()
    state.sources_changed:broadcast()
end

-- The names of the functions that peers call.
function election.function_names()
    local names = {}
    for name in pairs(API) do
        table.insert(names, 'election.' .. name)
    end
    table.sort(names)
    return names
end

-- Defines these functions. Called before the node listens.
function election.publish()
    rawset(_G, 'election', API)
end

local callbacks = {}
-- {name -> function that closes the connection}
local disconnects = {}

-- Connects to new peers and disconnects from others; `list` as in replicaset/peers.lua.
function election.set_peers(list)
    local wanted = {}
    for _, peer in ipairs(list) do
        wanted[peer.name] = true
        if state.peers[peer.name] == nil then
            local by_name, disconnect = peers.connect({peer}, on_peer_change)
            state.peers[peer.name], disconnects[peer.name] = by_name[peer.name], disconnect
            heartbeats.send_to(by_name[peer.name])
        end
    end
    for name, disconnect in pairs(disconnects) do
        if not wanted[name] then
            state.peers[name], state.verified[name], disconnects[name] = nil, nil, nil
            disconnect()
        end
    end
    state.heartbeat_due:broadcast()
    state.sources_changed:broadcast()
end

-- Takes part in elections from now on.
function election.start(configuration, list)
    state.start(configuration)
    commitment.start({
        configuration = configuration,
        led_term = function() return state.role == 'leader' and state.term or nil end,
    })
    leader.start(function()
        for _, callback in ipairs(callbacks) do
            callback()
        end
    end)
    election.set_peers(list)
    fibers.loop('election_timer', check_timers)
    fibers.loop('election_replication', update_replication)
    replication_recovery.watch(state.reconnect)
    box.ctl.on_shutdown(function()
        handover.announce(state.peers, 'shut-down')
        leader.resign()
    end)
end

-- Why this node does not replicate from a peer.
function election.missing_upstream(name)
    local peer = state.peers[name]
    local problem = 'Not a source of replication until the leader has verified its log'
    return {status = 'disconnected', message = peer.connection == nil and peer.problem or problem}
end

-- The engine of replicaset/transfer.lua.
election.transfer = {
    peers = function() return state.peers end,
    is_settled = commitment.is_idle,
    -- If the target fails, another node is elected, so this call does not.
    transfer_to = function(peer) leader.transfer_to(peer) end,
}

-- The engine of replicaset/leadership.lua.
local engine = {has_synchronous_spaces = false, wait_before_write = log_order.wait}
election.leadership = engine

-- A leader without a quorum loses its lease well before the others elect another.
function engine.fencing()
    return 'strict'
end

function engine.election_timeout()
    return state.configuration.election_timeout
end

function engine.term()
    return state.term
end

function engine.led_terms()
    local last = log_position.last_term()
    return last, log_position.term_before(last)
end

function engine.stalled_seconds()
    if state.role ~= 'leader' then
        return 0
    end
    -- The lease lasts for two heartbeats, and the first of them is the usual pause between two.
    local silence = state.now() - state.lease_until + state.configuration.timeout
    return math.max(silence, commitment.longest_wait_seconds())
end

function engine.info()
    local is_writable = engine.may_write()
    local is_new = state.role == 'leader' and not state.writable
    return {
        role = state.role,
        term = state.term,
        leader = state.leader,
        writable = is_writable,
        read_only_reason = not is_writable and (is_new and 'synchro' or 'election') or nil,
    }
end

-- The clock continues while the process is frozen: so a leader that resumes after the election of another refuses every
-- request in its sockets.
function engine.may_write()
    return state.writable and state.now() < state.lease_until
end

engine.is_writable_leader = engine.may_write

-- Raises an error if it is not known in time whether a majority holds the transaction; the next leader then decides.
function engine.commit(timeout)
    leader.write_through(box.commit)
    if not commitment.wait_for_majority(state.now() + timeout) then
        local reason = 'The write is in the log of this leader, but no majority has confirmed it'
        box.error({code = box.error.SYNC_QUORUM_TIMEOUT, reason = reason})
    end
end

-- The rows are visible at once, and reads wait for the majority.
function engine.on_commit(callback, has_rows)
    commitment.watch_open_transaction(has_rows)
    callback()
end

-- Returns true when a majority holds every row that is visible here. Followers cannot know that, and return true.
local function confirm_reads(timeout)
    return state.role ~= 'leader' or commitment.wait_until_reads_commit(state.now() + timeout)
end

function engine.confirm_reads()
    return confirm_reads(state.election_timeout())
end

-- Reads first and confirms then: under load there is always a row in progress, so waiting before the read would not
-- help.
function engine.read_here(read, timeout)
    local result = read()
    if confirm_reads(timeout) then
        return result
    end
    return nil, 'TRY_AGAIN', 'No majority has confirmed the rows that were read'
end

-- Within the lease no other can have been elected.
engine.read_as_leader = engine.read_here

function engine.read_linearizable(read, timeout)
    local deadline = state.now() + timeout
    if not heartbeats.prove_leadership(math.min(deadline, state.lease_until)) then
        return nil, 'TRY_AGAIN', 'No majority has confirmed that this node leads'
    end
    return engine.read_here(read, deadline - state.now())
end

function engine.start()
    return function() end
end

function engine.on_writable(callback)
    local is_due, is_running = false, false
    local function repeat_until_done()
        is_due = true
        if is_running then
            return
        end
        is_running = true
        while state.writable and is_due do
            is_due = false
            if not callback() then
                is_due = true
                fiber.sleep(0.1)
            end
        end
        is_running = false
    end
    local function call_again()
        fibers.start('on_writable', repeat_until_done)
    end
    table.insert(callbacks, repeat_until_done)
    call_again()
    local function stop()
        for i, known in ipairs(callbacks) do
            if known == repeat_until_done then
                table.remove(callbacks, i)
            end
        end
    end
    return stop, call_again
end

return election
