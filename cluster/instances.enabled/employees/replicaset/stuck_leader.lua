-- Replaces a leader that has won its election, but never takes over the synchronous queue (Tarantool 3). Such a leader stays read-only,
-- for example because its disk hangs. Its heartbeats go on, and it cannot resign, so its followers must start the next election.
local candidate_backoff = require('replicaset.candidate_backoff')
local early_election = require('replicaset.early_election')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local members = require('replicaset.members')

local stuck_leader = {}

local CHECK_INTERVAL_SECONDS = 0.1
-- In election timeouts. A takeover needs milliseconds, but a leader that is only slow must not be replaced: if it logs its
-- takeover after the next leader has, the other nodes refuse its log, and it needs a new copy of the data.
local PATIENCE_ELECTIONS = 3

-- What this follower has seen unchanged since a time; nil while it waits for no takeover.
---@type {term: integer, log_length: integer, since: number}?
local standstill

-- Returns the name of the elected leader, if that is another node whose takeover has not arrived here.
---@return string?
local function find_awaited_leader()
    local election = box.info.election
    if election.state ~= 'follower' or election.leader == 0 or box.info.synchro.queue.term >= election.term then
        return nil
    end
    local replica = box.info.replication[election.leader]
    return replica and members.name_of(replica)
end

-- Returns for how many seconds neither the term nor the log of this node has changed.
---@return number
local function track_standstill()
    local term = box.info.election.term
    local log_length = candidate_backoff.log_length()
    if standstill == nil or standstill.term ~= term or standstill.log_length ~= log_length then
        standstill = {term = term, log_length = log_length, since = fiber.clock()}
    end
    return fiber.clock() - standstill.since
end

-- True if this node has the whole log of the leader. Otherwise the leader may only be waiting for this node.
---@param leader string
---@return boolean
local function has_log_of(leader)
    local peer = early_election.peers[leader]
    local answer = peer and peer:call('replicaset.is_leader_down', {{op = 'is_leader_down', leader = leader}}, box.cfg.replication_timeout)
    return answer ~= nil and answer.log_length <= candidate_backoff.log_length()
end

local function replace_if_stuck()
    local leader = find_awaited_leader()
    if leader == nil then
        standstill = nil
        return
    end
    local term = box.info.election.term
    local patience_seconds = PATIENCE_ELECTIONS * box.cfg.election_timeout
    if track_standstill() < patience_seconds or candidate_backoff.is_active() or not has_log_of(leader) then
        return
    end

    -- The call has yielded.
    if find_awaited_leader() == leader and candidate_backoff.has_voters(leader) then
        log.warn('Leader %s has not become writable within %g s: starting an election', leader, patience_seconds)
        standstill = nil
        candidate_backoff.start_election(early_election.peers, term)
    end
end

--- Returns a function that stops watching.
---@return fun()
function stuck_leader.watch()
    return fibers.loop('stuck_leader', function()
        fiber.sleep(CHECK_INTERVAL_SECONDS)
        replace_if_stuck()
    end)
end

return stuck_leader
