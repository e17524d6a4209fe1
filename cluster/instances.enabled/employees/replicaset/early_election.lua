-- Early election (Tarantool 3): followers elect as soon as the leader's process has exited, not after four missed
-- heartbeats.
--
-- An election can start at any time without harm to the data (Raft 5.2), but box.ctl.promote() skips the pre-vote: a
-- follower that only lost its own connection could depose a healthy leader. So a majority, this node included, must
-- find the leader's port closed. The follower with the longest log goes first, the others STAGGER apart: simultaneous
-- candidates split the vote, which costs an election timeout. See also candidate_backoff.lua.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local candidate_backoff = require('replicaset.candidate_backoff')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')
local peers = require('replicaset.peers')

-- Seconds.
local STAGGER = 0.03
local CALL_TIMEOUT = 0.1
local ATTEMPT_INTERVAL = 0.001
-- As a share of the election timeout. A backoff that begins then lasts until the rival has begun the next term.
local SPLIT_VOTE_AFTER = 0.7

local early_election = {}
-- {name -> connection} to each peer; empty before the start.
early_election.peers = {}

-- Called by a peer that has found the leader's port closed.
---@param request {leader: string}
function early_election.is_leader_down(request)
    local peer = early_election.peers[request.leader]
    local info = leadership.info()
    return {
        status = 'ok',
        is_down = peer ~= nil and peer.is_down,
        log_length = candidate_backoff.log_length(),
        term = info.term,
        role = info.role,
    }
end

local function ask_peers(leader)
    return peers.ask_all(early_election.peers, 'replicaset.is_leader_down', {{op = 'is_leader_down', leader = leader}}, CALL_TIMEOUT)
end

-- How many of the followers that answered go before this one: those with a longer log, then those first by name.
local function rank_among(answers)
    local length, rank = candidate_backoff.log_length(), 0
    for name, answer in pairs(answers) do
        if answer.log_length > length or (answer.log_length == length and name < members.self()) then
            rank = rank + 1
        end
    end
    return rank
end

-- False if another node has started an election. The peers are asked because Tarantool learns of a vote through
-- replication, which can be busy with rows; a second candidate would split the vote.
local function is_still_needed(leader, term)
    for _, answer in pairs(ask_peers(leader)) do
        if answer.term > term then
            return false
        end
    end
    local election = box.info.election
    return election.term == term and election.state == 'follower' and early_election.peers[leader].is_down
        and not candidate_backoff.is_active()
end

-- An attempt can be repeated hundreds of times in one term.
local logged_term

-- Returns false if it must be tried again.
local function replace(leader)
    if candidate_backoff.is_active() or not candidate_backoff.has_voters(leader) then
        return false
    end
    local term = box.info.election.term
    local answers = ask_peers(leader)
    local agreeing = 1
    for name, answer in pairs(answers) do
        if answer.is_down then
            agreeing = agreeing + 1
        else
            answers[name] = nil
        end
    end
    if agreeing < members.quorum() then
        return false
    end
    local rank = rank_among(answers)
    fiber.sleep(rank * STAGGER)
    if rank > 0 and not is_still_needed(leader, term) then
        return true
    end
    if logged_term ~= term then
        logged_term = term
        log.info('The process of leader %s has exited: starting an election', leader)
    end
    return candidate_backoff.start_election(early_election.peers, term)
end

-- The nodes detect that a process has exited within a few milliseconds of each other, and reconnect to a voter that has just
-- restarted within a heartbeat.
local function count_attempts()
    return (CALL_TIMEOUT + box.cfg.replication_timeout) / ATTEMPT_INTERVAL
end

local function leader_name()
    local replica = box.info.replication[box.info.election.leader]
    return replica and replica.name
end

local function is_candidate_in(term)
    local election = box.info.election
    return election.state == 'candidate' and election.term == term
end

-- Two candidates that have split the vote time out at almost the same moment, and often split it again. So only the one that
-- ranks first stands in the next term.
local function back_off_after_split_vote(term)
    fiber.sleep(SPLIT_VOTE_AFTER * box.cfg.election_timeout)
    if not is_candidate_in(term) then
        return
    end
    local rivals = {}
    for name, answer in pairs(ask_peers(members.self())) do
        if answer.role == 'candidate' and answer.term == term then
            rivals[name] = answer
        end
    end
    if rank_among(rivals) > 0 and is_candidate_in(term) then
        log.info('The vote of term %d is split: leaving the next term to another candidate', term)
        candidate_backoff.back_off(term)
    end
end

local function watch_candidacy(_, election)
    if election.role == 'candidate' then
        fibers.start('split_vote', back_off_after_split_vote, election.term)
    end
end

-- Watches the process of the leader. Returns a function that ends this.
function early_election.start()
    local changed = fiber.cond()
    local stop_peers
    early_election.peers, stop_peers = peers.connect(members.peers(), function() changed:broadcast() end)
    local stop_worker = fibers.loop('early_election', function()
        changed:wait(1)
        for _ = 1, count_attempts() do
            local leader = leader_name()
            local peer = early_election.peers[leader]
            if peer == nil or not peer.is_down or replace(leader) then
                break
            end
            fiber.sleep(ATTEMPT_INTERVAL)
        end
    end)
    local candidacy_watcher = box.watch('box.election', watch_candidacy)
    return function()
        candidacy_watcher:unregister()
        stop_worker()
        stop_peers()
    end
end

return early_election
