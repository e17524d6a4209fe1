-- The side of a follower when a sick leader wants to resign: see resignation.lua.
local candidate_backoff = require('replicaset.candidate_backoff')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local heartbeats = require('replicaset.health.heartbeats')
local members = require('replicaset.members')
local vitals = require('replicaset.health.vitals')

---@class SuccessionRequest
---@field leader string
---@field term integer
---@field sickness SicknessReason
---@field successor string? set when the leader has decided to resign

---@class Fitness
---@field is_fit boolean true if the node can be part of the next leader's majority
---@field is_candidate boolean
---@field log_length integer
---@field lsn integer of the last row of the leader that the node has

---@class Resignation
---@field leader string
---@field term integer
---@field reason SicknessReason
---@field at number monotonic seconds

local succession = {}

-- In heartbeats. A disk that needs longer for the probe is not clearly better than that of the leader.
local DISK_PROBE_TIMEOUT = 0.5
-- In heartbeats. A leader whose term lasts longer than this after its announcement has not resigned.
local ANNOUNCEMENT_VALIDITY = 8

---@type Resignation?, Resignation?
local announced, last_resignation
-- True while a probe waits for the disk. More of them would occupy all threads that Tarantool has for files.
local is_probing = false

-- The log of a follower is idle while the disk of the leader hangs, so only a write shows whether its own disk hangs too.
---@return boolean
local function can_write_quickly()
    if is_probing then
        return false
    end
    is_probing = true
    local result = fiber.channel(1)
    fibers.start('disk_probe', fibers.finally, function() is_probing = false end, function()
        result:put(pcall(box.ctl.wal_sync) and files.can_write_log())
    end)
    return result:get(heartbeats(DISK_PROBE_TIMEOUT)) == true
end

---@param request SuccessionRequest
---@return boolean
local function is_fit(request)
    -- The queue is in the leader's term once its PROMOTE has arrived. A PROMOTE that arrives later is a split brain.
    local follows_leader = box.info.election.term == request.term and box.info.synchro.queue.term == request.term
    return follows_leader
        and not candidate_backoff.is_orphan()
        and candidate_backoff.has_voters(request.leader)
        and vitals.is_calm(request.sickness)
        and can_write_quickly()
end

---@param request SuccessionRequest
---@return Fitness
local function report_fitness(request)
    local leader = members.replica_of(request.leader)
    return {
        status = 'ok',
        is_fit = leader ~= nil and is_fit(request),
        is_candidate = not candidate_backoff.is_active(),
        log_length = candidate_backoff.log_length(),
        lsn = leader ~= nil and box.info.vclock[leader.id] or 0,
    }
end

-- Every candidate starts an election when the leader resigns, and two candidates split the vote.
---@param request SuccessionRequest
local function prepare_election(request)
    succession.announce(request)
    if request.successor ~= members.self() then
        candidate_backoff.yield_candidacy({candidate = request.successor, term = request.term, log_length = math.huge})
    end
    return {status = 'ok'}
end

-- Called by a sick leader.
---@param request SuccessionRequest
function succession.answer(request)
    if request.successor == nil then
        return report_fitness(request)
    end
    return prepare_election(request)
end

-- Notes that a leader is about to resign.
---@param request SuccessionRequest
function succession.announce(request)
    announced = {leader = request.leader, term = request.term, reason = request.sickness, at = clock.monotonic()}
end

-- Decides whether an announced resignation has happened. Must be called several times per heartbeat.
function succession.settle_announcement()
    if announced == nil then
        return
    end
    local election = box.info.election
    if election.term > announced.term or election.leader == 0 then
        last_resignation = announced
        announced = nil
    elseif clock.monotonic() > announced.at + heartbeats(ANNOUNCEMENT_VALIDITY) then
        announced = nil
    end
end

-- The last resignation of any leader that this node knows of.
---@return Resignation?
function succession.last_resignation()
    succession.settle_announcement()
    return last_resignation
end

return succession
