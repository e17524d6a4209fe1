-- The functions that nodes of version 0.1 call, for a rolling upgrade: early elections and leadership transfers (Tarantool 3).
local candidate_backoff = require('replicaset.candidate_backoff')
local early_election = require('replicaset.early_election')
local members = require('replicaset.members')
local transfer = require('replicaset.transfer')
local transfer_target = require('replicaset.transfer_target')

-- Seconds.
local CALL_TIMEOUT = 0.1

local function sees_leader_gone(leader)
    local answer = early_election.is_leader_down(leader)
    return {status = 'ok', gone = answer.is_down, progress = answer.log_length, term = answer.term}
end

local function let_stand(request)
    request.log_length = request.progress
    return {status = 'ok', lets = candidate_backoff.yield_candidacy(request).yields}
end

local function is_handing_over(request)
    return {status = 'ok', is_wanted = transfer.is_transferring(request).is_transferring}
end

-- transfer_target.start_election(), which asks a leader of version 0.1.
local function stand_for_election(request)
    local leader = early_election.peers[request.leader]
    local answer = leader ~= nil
        and leader:call('replicaset.is_handing_over', {{to = members.self(), term = request.term}}, CALL_TIMEOUT)
    local is_confirmed = answer and answer.is_wanted
    if not is_confirmed or box.info.election.term ~= request.term or candidate_backoff.is_orphan() then
        return {status = 'ok', is_elected = false}
    end
    candidate_backoff.take_over(early_election.peers, request.leader)
    return {status = 'ok', is_elected = box.info.election.state == 'leader'}
end

return {
    ['replicaset.is_handing_over'] = is_handing_over,
    ['replicaset.let_stand'] = let_stand,
    ['replicaset.may_succeed'] = transfer_target.can_take_over,
    ['replicaset.sees_leader_gone'] = sees_leader_gone,
    ['replicaset.stand_for_election'] = stand_for_election,
}
