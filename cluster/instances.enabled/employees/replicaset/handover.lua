-- Tells a planned change of the leader from a failover. Before a transfer or a shutdown, the leader calls
-- replicaset.can_take_over on its possible successors, which report that in their status.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')

-- Seconds: enough for an election and a poll. It ends because a transfer can be refused, and the leader fail later.
local VALIDITY = 30

local handover = {}

local term, noted_at = nil, -math.huge

-- At a shutdown. Does not wait: a frozen peer must not delay the election.
function handover.announce(peers)
    local info = leadership.info()
    for _, peer in pairs(info.role == 'leader' and peers or {}) do
        local request = {leader = members.self(), term = info.term}
        fibers.start_now('handover', peer.call, peer, 'replicaset.can_take_over', {request}, box.cfg.replication_timeout)
    end
end

function handover.note(request)
    term, noted_at = request.term, fiber.clock()
end

-- The term whose leader has recently announced a handover, or nil.
function handover.term()
    return fiber.clock() < noted_at + VALIDITY and term or nil
end

return handover
