-- The election state of this node, and the only functions that change it.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fio = require('fio')
local log = require('log')
local commitment = require('tarantool2.commitment')
local log_position = require('tarantool2.log_position')
local term_store = require('tarantool2.term_store')

-- Seconds between two candidates: enough to request, store and return a vote.
local STAGGER = 0.015
-- How long the others leave a leadership transfer to its target, which is elected in about 10 ms. On a busy machine it
-- can need more than 0.2 s, and another node would win.
local TRANSFER_TIMEOUT = 0.5
-- How long a peer on this network takes to detect that a connection was closed.
local CLOSE_DETECTION_TIME = 0.01

local state = {
    configuration = nil,
    -- {name -> connection}: replicaset/peers.lua.
    peers = {},
    role = 'follower',
    term = 0,
    -- The candidate that this node voted for in this term.
    vote = nil,
    leader = nil,
    -- The leader has announced that it resigns, and whether it transfers leadership to this node.
    has_resigned = false,
    is_transfer_target = false,
    heartbeat_at = 0,
    -- When this node becomes a candidate, unless a heartbeat arrives before.
    election_at = 0,
    -- As the leader: has been promoted, and may lead until then by the last answers of a majority.
    writable = false,
    lease_until = 0,
    -- {name -> true}: members whose logs are a prefix of the leader's; and whether this node's log is.
    verified = {},
    is_verified = false,
    -- Conditions that wake the heartbeats, the replication and the election timer.
    heartbeat_due = fiber.cond(),
    sources_changed = fiber.cond(),
    timer_changed = fiber.cond(),
}

local term_path
-- The names of the members that this node replicates from, as one string.
local sources = ''

-- Monotonic seconds, which include the time in which the process was frozen.
function state.now()
    return clock.monotonic()
end

-- Four missed heartbeats, as in Tarantool 3.
function state.election_timeout()
    return 4 * state.configuration.timeout
end

-- Starts an election after a random time in these limits.
function state.set_election_timer(least, most)
    state.election_at = state.now() + least + math.random() * (most - least)
end

-- After a heartbeat or a vote (Raft 5.2).
function state.reset_election_timer()
    local timeout = state.election_timeout()
    state.set_election_timer(timeout, timeout + state.configuration.timeout)
end

-- Starts an election soon: the members one after another, so that they do not split the vote, and after the `target` of
-- a leadership transfer.
function state.shorten_election_timer(target)
    local rank = 0
    for _, member in ipairs(state.configuration.members) do
        if member.name == state.configuration.name then
            break
        end
        rank = rank + (member.name ~= state.leader and 1 or 0)
    end
    local delay = rank * STAGGER
    if target ~= nil then
        delay = target == state.configuration.name and 0 or TRANSFER_TIMEOUT + delay
    end
    state.election_at = state.now() + delay
    state.timer_changed:broadcast()
end

-- Lets another candidate go first.
function state.yield_election()
    state.election_at = math.max(state.election_at, state.now() + 4 * STAGGER)
end

local lock = {held = false, released = fiber.cond()}

local function unlock()
    lock.held = false
    lock.released:signal()
end

-- Runs `fn` alone: changes of the term, the vote and the sources yield.
function state.with_lock(fn)
    while lock.held do
        lock.released:wait()
        fiber.testcancel()
    end
    lock.held = true
    return fibers.finally(unlock, fn)
end

-- While this is true, this node votes for no other (Ongaro's dissertation, 4.2.3).
function state.leader_is_alive()
    if state.role == 'leader' then
        return state.now() < state.lease_until
    end
    local peer = state.peers[state.leader]
    if peer == nil or peer.is_down or state.has_resigned then
        return false
    end
    return state.now() - state.heartbeat_at < state.election_timeout()
end

-- Replicates from these members only. Under the lock. Tarantool 2.6 then reconnects to all of them, and a peer that has
-- not yet detected the end of the old connection refuses the new one for 0.25 s.
function state.replicate_from(names)
    table.sort(names)
    local key = table.concat(names, ' ')
    if key == sources then
        return
    end
    local configuration = state.configuration
    local uris = {}
    for _, name in ipairs(names) do
        table.insert(uris, ('%s:%s@%s'):format(configuration.login, configuration.password, state.peers[name].uri))
    end
    if sources ~= '' and key ~= '' then
        box.cfg({replication = {}})
        fiber.sleep(CLOSE_DETECTION_TIME)
    end
    sources = key
    box.cfg({replication = uris})
end

-- Reconnects to the members that this node replicates from.
function state.reconnect()
    state.with_lock(function()
        sources = 'stopped'
    end)
    state.sources_changed:broadcast()
end

function state.become_follower(leader)
    state.role = 'follower'
    state.leader = leader
    state.writable = false
    state.has_resigned, state.is_transfer_target = false, false
    state.heartbeat_at = state.now()
    state.sources_changed:broadcast()
end

-- Votes in the current term and returns when the vote is on disk. Under the lock. Raises an error if the disk is full;
-- this node then leaves the election to the others.
function state.vote_for(candidate)
    local done, err = pcall(term_store.save, term_path, {term = state.term, vote = candidate})
    if not done then
        state.reset_election_timer()
        error(err, 0)
    end
    state.vote = candidate
end

-- Enters a higher term. Under the lock. Returns when the term is on disk and this node's log can no longer change:
-- neither by rows of an earlier leader nor by its own. `choose()` returns the vote. It is called when the log has
-- stopped changing, and its result is stored together with the term.
function state.enter_term(term, choose)
    if state.role == 'leader' then
        log.warn('Stepping down in term %d: observed term %d', state.term, term)
    end
    state.term = term
    state.become_follower(nil)
    state.is_verified, state.verified = false, {}
    state.vote = nil
    box.cfg({read_only = true})
    commitment.wait_until_written()
    state.replicate_from({})
    state.vote_for(choose and choose() or nil)
end

-- Enters this term if it is higher. Waits for a change of term in progress.
function state.observe_term(term)
    state.with_lock(function()
        if term > state.term then
            state.enter_term(term)
        end
    end)
end

-- Restores the term and vote of the last run.
function state.start(configuration)
    state.configuration = configuration
    term_path = fio.pathjoin(configuration.wal_dir, 'election.json')
    local saved = term_store.load(term_path)
    state.term, state.vote = saved.term, saved.vote
    -- Data from a backup can have later terms than the directory that it was put into.
    local last_term = log_position.last_term()
    if last_term > saved.term then
        state.term, state.vote = last_term, nil
    end
    math.randomseed(tonumber(clock.realtime64() % 2 ^ 31) + configuration.name:byte(-1))
    state.set_election_timer(0.05, 0.2)
end

return state
