-- Makes a sick leader resign (Tarantool 3). A node is sick if its disk is slow, or it is starved of CPU time (vitals.lua). Its
-- heartbeats go on, so Tarantool would never replace it: docs/decisions/0032.
--
-- 1. The leader asks its followers whether they are fit: healthy and connected (succession.lua). The fit followers must be a
--    majority without the leader.
-- 2. The leader names the follower with the longest log as its successor; the other followers do not run for election.
-- 3. The leader abstains: it becomes a node that only votes. That needs no write, and the successor starts an ordinary election.
--
-- A new leader cannot resign if its disk hangs before its first write. Its followers then replace it: stuck_leader.lua.
local asynchronous_writes = require('replicaset.health.asynchronous_writes')
local candidate_backoff = require('replicaset.candidate_backoff')
local clock = require('clock')
local delays = require('replicaset.health.delays')
local early_election = require('replicaset.early_election')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local heartbeats = require('replicaset.health.heartbeats')
local log = require('log')
local members = require('replicaset.members')
local peers = require('replicaset.peers')
local succession = require('replicaset.health.succession')
local vitals = require('replicaset.health.vitals')

---@alias Obstacle 'no-healthy-majority' | 'asynchronous-writes' | 'cooldown'

local resignation = {}

-- A heartbeat, as a unit of time, is replication.timeout. A call gets two heartbeats, because a starved leader can itself be stopped
-- for one heartbeat between its question and the answers.
local CALL_TIMEOUT_HEARTBEATS = 2
-- The pause between two attempts to resign. Each attempt makes the followers write a file.
local RETRY_PAUSE_HEARTBEATS = 1
-- If a leader is starved this soon after its predecessor resigned, it has inherited the starvation: the cause is the load on any leader.
local INHERITED_WITHIN_HEARTBEATS = 16
-- How long a leader with inherited starvation stays. Otherwise the leadership would pass from node to node while the load lasts.
local COOLDOWN_SECONDS = 300
-- How often a node that abstains checks whether it can be a candidate again.
local POLL_INTERVAL_HEARTBEATS = 0.1
-- After this many election timeouts without a leader, a sick leader is better than none.
local MAX_LEADERLESS_ELECTIONS = 2

local is_running = false
---@type {obstacle: Obstacle, term: integer, sickness: Sickness}? why the last attempt has failed
local last_refusal
-- The term that this node had led when it last abstained.
local abstained_after_term

-- True if this node leads, and has logged the PROMOTE record that begins its term. Until then it must not resign: a PROMOTE that
-- is logged after that of the next leader is a split brain.
---@return boolean
local function is_established_leader()
    local election = box.info.election
    if election.state ~= 'leader' then
        return false
    end
    local queue = box.info.synchro.queue
    return queue.owner == box.info.id and queue.term == election.term
end

-- True if this leader became starved right after its predecessor resigned for the same reason, and must still stay.
---@param sickness Sickness
---@return boolean
local function is_in_cooldown(sickness)
    local previous = succession.get_last_resignation()
    if previous == nil then
        return false
    end
    local are_both_starved = previous.reason == vitals.STARVED and sickness.reason == vitals.STARVED
    local is_inherited = are_both_starved and sickness.since < previous.at + heartbeats(INHERITED_WITHIN_HEARTBEATS)
    return is_inherited and clock.monotonic() < previous.at + COOLDOWN_SECONDS
end

-- Returns {name -> answer} when all peers have answered, when the optional `is_enough(answers)` is true, or after a timeout.
---@param op 'report_fitness'|'prepare_election'
---@param succession_request SuccessionRequest
local function ask_followers(op, succession_request, is_enough)
    local request = table.copy(succession_request)
    request.op = op
    local timeout = heartbeats(CALL_TIMEOUT_HEARTBEATS)
    return peers.ask_all(early_election.peers, 'replicaset.can_take_over', {request}, timeout, is_enough)
end

-- Returns {name -> Fitness} of the fit followers if they are a majority, else nil.
---@param request SuccessionRequest
---@return table<string, Fitness>?
local function find_fit_majority(request)
    local quorum = math.max(members.quorum(), box.info.synchro.quorum)
    local answers = ask_followers('report_fitness', request)

    local fit = {}
    local count = 0
    for name, answer in pairs(answers) do
        if answer.is_fit then
            fit[name] = answer
            count = count + 1
        end
    end
    return count >= quorum and fit or nil
end

-- Returns the candidate with the longest log, because a node does not vote for a candidate whose log is shorter than its own.
---@param fit table<string, Fitness>
---@return string?
local function choose_successor(fit)
    local best
    for name, answer in pairs(fit) do
        if answer.is_candidate and (best == nil or answer.log_length > fit[best].log_length) then
            best = name
        end
    end
    return best
end

-- True if each fit follower has all asynchronous writes of this leader. Any of them can win the election, and a winner that lacks
-- such a write would later reject it as a split brain.
---@param fit table<string, Fitness>
---@return boolean
local function have_all_asynchronous_writes(fit)
    for _, answer in pairs(fit) do
        if not asynchronous_writes.are_replicated_at(answer.lsn) then
            return false
        end
    end
    return true
end

-- Tells the followers the successor in `request`, and waits until all fit followers have answered, or for the timeout.
---@param request SuccessionRequest
---@param fit table<string, Fitness>
local function announce_successor(request, fit)
    local function have_all_fit_answered(answers)
        for name in pairs(fit) do
            if answers[name] == nil then
                return false
            end
        end
        return true
    end
    ask_followers('prepare_election', request, have_all_fit_answered)
end

-- Returns when this node can be a candidate again: it is healthy, or the others cannot keep a leader without it.
local function wait_until_healthy_or_needed()
    local leader_seen_at = clock.monotonic()
    local function is_needed()
        return clock.monotonic() > leader_seen_at + MAX_LEADERLESS_ELECTIONS * box.cfg.election_timeout
    end
    repeat
        fiber.sleep(heartbeats(POLL_INTERVAL_HEARTBEATS))
        local has_leader = box.info.election.leader ~= 0
        if has_leader then
            leader_seen_at = clock.monotonic()
        end
    until (has_leader and not vitals.has_symptom()) or is_needed()
end

-- Makes this node a voter, and returns when it can be a candidate again.
---@param message string for the log, which can block: it is written after this node has become a voter
local function abstain(message)
    abstained_after_term = box.info.synchro.queue.term
    candidate_backoff.abstain_during(function()
        log.warn(message)
        wait_until_healthy_or_needed()
    end)
end

-- True if Tarantool has deposed this leader for lack of a quorum (fencing) before it could resign, and there is no new leader
-- yet. Unless it abstains, this node would be elected again, because it has the longest log.
---@return boolean
local function is_fenced_leader()
    local election = box.info.election
    local has_leader = election.leader ~= 0
    local is_candidate = not candidate_backoff.is_active()
    if has_leader or not is_candidate then
        return false
    end
    -- The last leader owns the synchronous queue until the next leader takes over.
    local queue = box.info.synchro.queue
    return queue.owner == box.info.id and queue.term ~= abstained_after_term
end

---@param request SuccessionRequest
local function resign(request)
    asynchronous_writes.refuse_after(request.term)
    succession.note_announcement(request)
    abstain(('This leader is sick (%s) and has resigned in favor of %s'):format(request.sickness, request.successor))
end

-- Returns why this leader must stay; nil if it has resigned, or no longer needs to.
---@param sickness Sickness
---@return Obstacle?
local function try_to_resign(sickness)
    if is_in_cooldown(sickness) then
        return 'cooldown'
    end

    local request = {leader = members.self(), term = box.info.election.term, sickness = sickness.reason}
    local fit = find_fit_majority(request)
    local successor = fit and choose_successor(fit)
    if successor == nil then
        return 'no-healthy-majority'
    elseif not have_all_asynchronous_writes(fit) then
        return 'asynchronous-writes'
    end

    request.successor = successor
    announce_successor(request, fit)

    -- The calls have yielded. Nothing yields from here until this node is a voter.
    if not is_established_leader() or box.info.election.term ~= request.term then
        return nil
    elseif not have_all_asynchronous_writes(fit) then
        return 'asynchronous-writes'
    end
    resign(request)
    return nil
end

-- Returns why the last attempt to resign has failed, or nil if that was in another term or during an earlier sickness.
---@param sickness Sickness
---@return Obstacle?
local function find_current_obstacle(sickness)
    local is_current = last_refusal ~= nil
        and last_refusal.sickness == sickness
        and last_refusal.term == box.info.election.term
    return is_current and last_refusal.obstacle or nil
end

-- Makes one attempt to resign. If the leader must stay, logs a new obstacle, and pauses before the next attempt.
---@param sickness Sickness
local function resign_or_note_obstacle(sickness)
    local term = box.info.election.term
    local obstacle = try_to_resign(sickness)
    if obstacle == nil then
        return
    end
    if obstacle ~= find_current_obstacle(sickness) then
        log.warn('This leader is sick (%s), but stays: %s', sickness.reason, obstacle)
    end
    last_refusal = {obstacle = obstacle, term = term, sickness = sickness}
    fiber.sleep(heartbeats(RETRY_PAUSE_HEARTBEATS))
end

-- Returns {delays, sickness?, resignation?} for `replicaset.status`; nil unless this node watches its health.
function resignation.report()
    if not is_running then
        return nil
    end
    local now = clock.monotonic()
    local report = {delays = delays.summarize_last_hour()}
    local sickness = vitals.sickness()
    if sickness ~= nil then
        report.sickness = {reason = sickness.reason, seconds = now - sickness.since, obstacle = find_current_obstacle(sickness)}
    end
    local last = succession.get_last_resignation()
    if last ~= nil then
        report.resignation = {leader = last.leader, term = last.term, reason = last.reason, age = now - last.at}
    end
    return report
end

local function react_to_symptom()
    local sickness = vitals.sickness()
    if sickness == nil then
        return
    elseif is_established_leader() then
        resign_or_note_obstacle(sickness)
    elseif is_fenced_leader() then
        abstain(('This former leader is sick (%s): it is no candidate'):format(sickness.reason))
    end
end

-- Watches the health of this node. Returns a function that stops watching.
---@return fun()
function resignation.start()
    local found_symptom = fiber.cond()
    local stop_tracking = asynchronous_writes.watch()
    local stop_sampling = vitals.watch(function()
        succession.settle_announcement()
        if vitals.has_symptom() then
            found_symptom:signal()
        end
    end)
    local stop_resigning = fibers.loop('resignation', function()
        if found_symptom:wait(1) then
            react_to_symptom()
        end
    end)
    is_running = true
    return function()
        is_running = false
        stop_resigning()
        stop_sampling()
        stop_tracking()
    end
end

return resignation
