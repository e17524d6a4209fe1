-- Lets gateways tell a handover, which is a planned change of the leader, from a failover. Before a transfer or a shutdown, the
-- leader calls replicaset.can_take_over on its possible successors, which then report the handover in their status.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')

-- How long an announcement is reported: enough for an election and a poll of the gateway. It must expire, because a transfer can be
-- refused. A later failure of the same leader would then be mistaken for a handover.
local VALIDITY_SECONDS = 30

local handover = {}

local announced_term
local announced_at = -math.huge

-- Announces the shutdown of this node to its peers, if it leads. Does not wait: a frozen peer must not delay the election.
function handover.announce(peers)
    local info = leadership.info()
    if info.role ~= 'leader' then
        return
    end
    for _, peer in pairs(peers or {}) do
        local request = {op = 'can_take_over', leader = members.self(), term = info.term}
        fibers.start_now('handover', function()
            peer:call('replicaset.can_take_over', {request}, box.cfg.replication_timeout)
        end)
    end
end

-- Remembers an announcement that this node has received from the leader.
function handover.note(request)
    announced_term = request.term
    announced_at = fiber.clock()
end

-- Returns the term whose leader has recently announced a handover, or nil.
function handover.term()
    local is_recent = fiber.clock() < announced_at + VALIDITY_SECONDS
    return is_recent and announced_term or nil
end

return handover
