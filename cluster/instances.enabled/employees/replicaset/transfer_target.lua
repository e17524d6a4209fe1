-- Leadership transfer, the target's side: see transfer.lua.
local log = require('log')
local candidate_backoff = require('replicaset.candidate_backoff')
local early_election = require('replicaset.early_election')
local handover = require('replicaset.handover')
local members = require('replicaset.members')

-- Seconds.
local CALL_TIMEOUT = 0.1

local transfer_target = {}

-- Called by the leader. An answer also shows that this node is not frozen.
function transfer_target.can_take_over(request)
    handover.note(request)
    candidate_backoff.stand_if_writable()
    local replica = members.replica_of(request.leader)
    local upstream = replica and replica.upstream
    return {
        status = 'ok',
        has_stopped = upstream ~= nil and upstream.status == 'stopped',
        is_orphan = candidate_backoff.is_orphan(),
        is_abstaining = candidate_backoff.is_abstaining(),
        -- Tarantool 2.6 requests votes on separate connections.
        lacks_voters = box.info.election ~= nil and not candidate_backoff.has_voters(),
    }
end

-- Called by the leader (Tarantool 3). Neither box.ctl.promote() nor the voters check whether a leader is alive, and
-- this request may have waited in the socket of a frozen process: so the leader must confirm it.
function transfer_target.start_election(request)
    local leader = early_election.peers[request.leader]
    local transfer = {op = 'is_transferring', to = members.self(), term = request.term}
    local answer = leader ~= nil and leader:call('replicaset.is_transferring', {transfer}, CALL_TIMEOUT)
    local is_confirmed = answer and answer.is_transferring
    if not is_confirmed or box.info.election.term ~= request.term or candidate_backoff.is_orphan() then
        return {status = 'ok', is_elected = false}
    end
    log.info('Starting an election at the request of leader %s', request.leader)
    candidate_backoff.take_over(early_election.peers, request.leader)
    return {status = 'ok', is_elected = box.info.election.state == 'leader'}
end

return transfer_target
