-- What a follower does when its leader wants to resign because it is sick: it has a slow disk, or too little CPU time.
-- The leader (resignation.lua) calls twice: first to ask whether the follower is fit, and then to announce its successor.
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
---@field is_candidate boolean true if the node can run for election
---@field log_length integer the number of rows in the log of the node
---@field lsn integer the LSN of the last row of the leader that the node has

---@class Resignation
---@field leader string
---@field term integer
---@field reason SicknessReason
---@field at number monotonic seconds

local succession = {}

-- A heartbeat, as a unit of time, is replication.timeout.
-- A disk that needs longer than this for a test write is not clearly better than the disk of the sick leader.
local DISK_PROBE_TIMEOUT_HEARTBEATS = 0.5
-- A leader whose term lasts longer than this after its announcement has not resigned.
local ANNOUNCEMENT_VALIDITY_HEARTBEATS = 8

---@type Resignation? a resignation that was announced, and has not happened yet
local announced
---@type Resignation? the last resignation that has happened
local last_resignation
-- True while a probe waits for the disk. More probes would occupy all threads that Tarantool has for files.
local is_probing = false

-- True if a test write to the disk succeeds in time. The log of a follower is idle while the disk of the leader hangs, so only a
-- write shows whether its own disk hangs too.
---@return boolean
local function can_write_quickly()
    if is_probing then
        return false
    end
    is_probing = true
    local result = fiber.channel(1)

    local function probe_disk()
        local is_synced = pcall(box.ctl.wal_sync)
        result:put(is_synced and files.can_write_log())
    end
    local function end_probe()
        is_probing = false
    end
    fibers.start('disk_probe', function() fibers.finally(end_probe, probe_disk) end)

    return result:get(heartbeats(DISK_PROBE_TIMEOUT_HEARTBEATS)) == true
end

-- True if this node is up to date, is connected to a majority without the leader, and is healthier than the leader.
---@param request SuccessionRequest
---@return boolean
local function is_fit(request)
    -- The synchronous queue has the leader's term once the PROMOTE record of that term has arrived. A PROMOTE that arrives after
    -- the next election is a split brain.
    local follows_leader = box.info.election.term == request.term and box.info.synchro.queue.term == request.term
    if not follows_leader or candidate_backoff.is_orphan() then
        return false
    elseif not candidate_backoff.has_voters(request.leader) then
        return false
    end
    return vitals.is_free_of(request.sickness) and can_write_quickly()
end

---@param request SuccessionRequest
---@return Fitness
function succession.report_fitness(request)
    local leader = members.replica_of(request.leader)
    return {
        status = 'ok',
        is_fit = leader ~= nil and is_fit(request),
        is_candidate = not candidate_backoff.is_active(),
        log_length = candidate_backoff.log_length(),
        lsn = leader ~= nil and box.info.vclock[leader.id] or 0,
    }
end

-- Keeps this node from running for election, unless it is the successor. Every candidate starts an election when the leader
-- resigns, and two candidates split the vote.
---@param request SuccessionRequest
function succession.prepare_election(request)
    succession.note_announcement(request)
    if request.successor ~= members.self() then
        -- yield_candidacy() stands back only for a candidate whose log is at least as long as this node's. math.huge passes that check.
        candidate_backoff.yield_candidacy({candidate = request.successor, term = request.term, log_length = math.huge})
    end
    return {status = 'ok'}
end

-- Notes that a leader is about to resign.
---@param request SuccessionRequest
function succession.note_announcement(request)
    announced = {leader = request.leader, term = request.term, reason = request.sickness, at = clock.monotonic()}
end

-- Records the announced resignation once its leader is gone, or drops it when it expires. Must be called several times per
-- heartbeat.
function succession.settle_announcement()
    if announced == nil then
        return
    end
    local election = box.info.election
    -- `election.leader` is 0 while this node knows no leader.
    if election.term > announced.term or election.leader == 0 then
        last_resignation = announced
        announced = nil
    elseif clock.monotonic() > announced.at + heartbeats(ANNOUNCEMENT_VALIDITY_HEARTBEATS) then
        announced = nil
    end
end

-- Returns the last resignation of any leader that this node knows of, or nil.
---@return Resignation?
function succession.get_last_resignation()
    succession.settle_announcement()
    return last_resignation
end

return succession
