-- Commits a change that keeps followers busy, such as the index of a large space (Tarantool 3).
--
-- A follower applies rows one after another, and meanwhile neither reads the leader's heartbeats nor answers them (applier.cc,
-- applier_process_batch). So with strict fencing, the leader would step down after two heartbeats, and after four the followers would elect
-- another. Instead, the leader asks its peers by calls, which they answer while they are busy, to start no election.
local candidate_backoff = require('replicaset.candidate_backoff')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local early_election = require('replicaset.early_election')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')
local peers = require('replicaset.peers')

-- Seconds. A peer that has answered starts no election for half of an election timeout.
local INTERVAL = 0.05
-- A reload of the configuration opens the connections to the peers again.
local RECONNECT_TIME = 0.25

local busy_followers = {}

-- The commits for which fencing is off. A commit can begin before the fiber of the previous commit has noticed its end.
local suspension_count = 0

local function suspend_fencing()
    box.cfg({election_fencing_mode = 'off'})
    suspension_count = suspension_count + 1
end

local function resume_fencing()
    suspension_count = suspension_count - 1
    if suspension_count == 0 then
        box.cfg({election_fencing_mode = require('config'):get('replication.election_fencing_mode')})
    end
end

-- Calls a function on all peers. Returns true if `accepts(answer)` is true for a majority of the nodes, this one included.
local function ask_majority(name, argument, accepts)
    local count = 1
    for _, answer in pairs(peers.ask_all(early_election.peers, name, {argument}, box.cfg.replication_timeout)) do
        count = count + (accepts(answer) and 1 or 0)
    end
    return count >= members.quorum()
end

-- Returns true if a majority starts no election for now.
local function has_majority()
    -- No log is longer than the leader's, even if its followers receive more rows before this request.
    local request = {op = 'yield_candidacy', candidate = members.self(), term = box.info.election.term, log_length = math.huge}
    return ask_majority('replicaset.yield_candidacy', request, function(answer) return answer.yields end)
end

-- Steps down after three heartbeats without a majority: another leader is elected after four at the earliest. A follower that completes an
-- index of a million rows answers nothing for one or two.
local function lead_until_committed(state)
    local confirmed_at = clock.monotonic()
    while not state.has_ended do
        local asked_at = clock.monotonic()
        if has_majority() then
            confirmed_at = asked_at
        elseif not state.has_ended and clock.monotonic() > confirmed_at + 3 * box.cfg.replication_timeout then
            log.warn('Stepping down: no majority answers while the followers are busy')
            -- Fencing would wait until the connections of the followers have timed out.
            candidate_backoff.step_down()
            return
        end
        fiber.sleep(INTERVAL)
    end
end

local function all_follow()
    for id, replica in pairs(box.info.replication) do
        if id ~= box.info.id and (replica.downstream or {}).status ~= 'follow' then
            return false
        end
    end
    return true
end

local function keep_leading(state)
    local started_at = clock.monotonic()
    fibers.finally(resume_fencing, lead_until_committed, state)
    -- A follower that is slower than the majority would depose this leader. It gets as long again.
    local deadline = 2 * clock.monotonic() - started_at
    while leadership.may_write() and not all_follow() and clock.monotonic() < deadline do
        has_majority()
        fiber.sleep(INTERVAL)
    end
end

local function commit()
    local state = {has_ended = false}
    suspend_fencing()
    fibers.start('busy_followers', keep_leading, state)
    fibers.finally(function() state.has_ended = true end, box.commit)
end

-- Returns a function that commits the open transaction, and returns when a majority has applied it. To be called before that transaction,
-- which must not wait after a change of the schema. Raises an error if no majority answers this node.
function busy_followers.prepare_commit()
    local deadline = clock.monotonic() + RECONNECT_TIME
    -- Changes nothing there, and needs the same privilege: if the leader stops before the commit, another is elected at once.
    while not ask_majority('replicaset.is_leader_down', {op = 'is_leader_down', leader = members.self()}, function() return true end) do
        if clock.monotonic() > deadline then
            error('it would keep the followers busy, and no majority of the nodes answers calls of the leader', 0)
        end
        fiber.sleep(INTERVAL / 10)
    end
    return commit
end

return busy_followers
