-- Tells gateways why a leader has given up its term, so that they do not take a planned change of the leader for a failure. The leader
-- announces the handover to its peers, and every node reports it in its status. A sick leader has its own announcement: succession.lua.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')

---@alias HandoverCause 'transferred' | 'shut-down' | 'resigned'

-- How long an announcement is reported: enough for an election and a poll of the gateway. It must expire, because its withdrawal can
-- get lost. A later failure of the same leader would then be mistaken for a handover.
local VALIDITY_SECONDS = 30

local handover = {}

---@type {term: integer, cause: HandoverCause, at: number}?
local announced

-- Does not wait: a frozen peer must not delay the election.
---@param cause HandoverCause|false
local function tell_all(peers, cause)
    local info = leadership.info()
    if info.role ~= 'leader' then
        return
    end
    local request = {op = 'can_take_over', leader = members.self(), term = info.term, handover = cause}
    handover.note(request)
    for _, peer in pairs(peers or {}) do
        fibers.start_now('handover', function()
            peer:call('replicaset.can_take_over', {request}, box.cfg.replication_timeout)
        end)
    end
end

-- Announces that this node gives up its term now, if it leads.
---@param cause HandoverCause
function handover.announce(peers, cause)
    tell_all(peers, cause)
end

-- Withdraws the announcement, if this node still leads.
function handover.withdraw(peers)
    tell_all(peers, false)
end

-- Remembers an announcement of the leader, or its withdrawal. A request without `handover` only asks whether this node can take over.
---@param request {term: integer, handover: HandoverCause|false|nil}
function handover.note(request)
    local cause = request.handover
    if cause == false then
        announced = nil
    elseif cause ~= nil then
        announced = {term = request.term, cause = cause, at = fiber.clock()}
    end
end

-- Returns the term whose leader has recently announced a handover, and the cause; or nil.
---@return integer?, HandoverCause?
function handover.find_recent()
    if announced == nil or fiber.clock() >= announced.at + VALIDITY_SECONDS then
        return nil, nil
    end
    return announced.term, announced.cause
end

return handover
