-- Makes a sick leader resign (Tarantool 3). Its heartbeats go on, so Tarantool would never replace it: docs/decisions/0032.
--
-- 1. The leader asks its followers whether they are fit. Those that are must be a majority without it.
-- 2. It names the one with the longest log as its successor; the others back off.
-- 3. It becomes a voter. That needs no write, and the successor starts an ordinary election.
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

-- In heartbeats. A starved leader can be stopped for a heartbeat between its question and the answers.
local CALL_TIMEOUT = 2
-- In heartbeats. Each attempt makes the followers write a file.
local RETRY_PAUSE = 1
-- In heartbeats. A leader that is starved this soon after its predecessor is starved by the load that came with the role.
local INHERITED_WITHIN = 16
-- Seconds for which such a leader stays. Otherwise the role would go round for as long as the load lasts.
local COOLDOWN = 300

local is_running = false
---@type {obstacle: Obstacle, term: integer, sickness: Sickness}? why the last attempt has failed
local last_refusal
-- The last term that this node has led, and after which it has abstained.
local abstained_after

-- A leader whose PROMOTE is still on its way to the log must stay: logged after that of the next leader, it is a split brain.
---@return boolean
local function is_established_leader()
    local election = box.info.election
    if election.state ~= 'leader' then
        return false
    end
    local queue = box.info.synchro.queue
    return queue.owner == box.info.id and queue.term == election.term
end

---@param sickness Sickness
---@return boolean
local function is_in_cooldown(sickness)
    local previous = succession.last_resignation()
    return previous ~= nil
        and previous.reason == vitals.STARVED
        and sickness.reason == vitals.STARVED
        and sickness.since < previous.at + heartbeats(INHERITED_WITHIN)
        and clock.monotonic() < previous.at + COOLDOWN
end

-- Returns {name -> Fitness} of the fit followers if they are a majority, else nil.
---@param request SuccessionRequest
---@return table<string, Fitness>?
local function find_fit_majority(request)
    local quorum = math.max(members.quorum(), box.info.synchro.quorum)
    local fit, count = {}, 0
    local answers = peers.ask_all(early_election.peers, 'replicaset.can_take_over', {request}, heartbeats(CALL_TIMEOUT))
    for name, answer in pairs(answers) do
        if answer.is_fit then
            fit[name] = answer
            count = count + 1
        end
    end
    return count >= quorum and fit or nil
end

-- Returns the candidate with the longest log: nodes do not vote for a shorter one than their own.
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

-- Any of the fit followers can win the election.
---@param fit table<string, Fitness>
---@return boolean
local function have_asynchronous_writes(fit)
    for _, answer in pairs(fit) do
        if not asynchronous_writes.are_replicated_at(answer.lsn) then
            return false
        end
    end
    return true
end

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
    peers.ask_all(early_election.peers, 'replicaset.can_take_over', {request}, heartbeats(CALL_TIMEOUT), have_all_fit_answered)
end

-- Returns when this node can be a candidate again: it is healthy, or the others cannot keep a leader without it.
local function wait_until_healthy_or_needed()
    local led_at = clock.monotonic()
    local function is_needed()
        return clock.monotonic() > led_at + 2 * box.cfg.election_timeout
    end
    repeat
        fiber.sleep(heartbeats(0.1))
        local has_leader = box.info.election.leader ~= 0
        if has_leader then
            led_at = clock.monotonic()
        end
    until (has_leader and not vitals.has_symptom()) or is_needed()
end

---@param message string for the log, which can block: it is written after this node has become a voter
local function abstain(message)
    abstained_after = box.info.synchro.queue.term
    candidate_backoff.abstain_during(function()
        log.warn(message)
        wait_until_healthy_or_needed()
    end)
end

-- True if fencing has ended the term of this node before it could resign. It has the longest log, and would be elected again.
---@return boolean
local function is_fenced_leader()
    local election = box.info.election
    if election.leader ~= 0 or candidate_backoff.is_active() then
        return false
    end
    local queue = box.info.synchro.queue
    return queue.owner == box.info.id and queue.term ~= abstained_after
end

---@param request SuccessionRequest
local function resign(request)
    asynchronous_writes.refuse_after(request.term)
    succession.announce(request)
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
    elseif not have_asynchronous_writes(fit) then
        return 'asynchronous-writes'
    end
    request.successor = successor
    announce_successor(request, fit)
    -- The calls have yielded. Nothing yields from here until this node is a voter.
    if not is_established_leader() or box.info.election.term ~= request.term then
        return nil
    elseif not have_asynchronous_writes(fit) then
        return 'asynchronous-writes'
    end
    resign(request)
    return nil
end

---@param sickness Sickness
---@return Obstacle?
local function current_obstacle(sickness)
    local is_current = last_refusal ~= nil
        and last_refusal.sickness == sickness
        and last_refusal.term == box.info.election.term
    return is_current and last_refusal.obstacle or nil
end

---@param sickness Sickness
local function treat(sickness)
    local term = box.info.election.term
    local obstacle = try_to_resign(sickness)
    if obstacle == nil then
        return
    end
    if obstacle ~= current_obstacle(sickness) then
        log.warn('This leader is sick (%s), but stays: %s', sickness.reason, obstacle)
    end
    last_refusal = {obstacle = obstacle, term = term, sickness = sickness}
    fiber.sleep(heartbeats(RETRY_PAUSE))
end

-- For `replicaset.status`; nil unless this node watches its health.
function resignation.report()
    if not is_running then
        return nil
    end
    local now = clock.monotonic()
    local report = {delays = delays.in_last_hour()}
    local sickness = vitals.sickness()
    if sickness ~= nil then
        report.sickness = {reason = sickness.reason, seconds = now - sickness.since, obstacle = current_obstacle(sickness)}
    end
    local last = succession.last_resignation()
    if last ~= nil then
        report.resignation = {leader = last.leader, term = last.term, reason = last.reason, age = now - last.at}
    end
    return report
end

-- Watches the health of this node. Returns a function that ends this.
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
    local stop_treating = fibers.loop('resignation', function()
        local sickness = found_symptom:wait(1) and vitals.sickness()
        if sickness and is_established_leader() then
            treat(sickness)
        elseif sickness and is_fenced_leader() then
            abstain(('This former leader is sick (%s): it is no candidate'):format(sickness.reason))
        end
    end)
    is_running = true
    return function()
        is_running = false
        stop_treating()
        stop_sampling()
        stop_tracking()
    end
end

return resignation
