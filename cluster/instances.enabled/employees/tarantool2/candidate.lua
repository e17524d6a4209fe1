-- Candidacy (Raft 5.2) with a pre-vote (Ongaro's dissertation, 9.6): a node that only lost its own connection to the
-- leader does not depose it by a higher term.
local fibers = require('replicaset.fibers')
local log_position = require('tarantool2.log_position')
local peers = require('replicaset.peers')
local state = require('tarantool2.raft_state')

local candidate = {}

local is_requesting_pre_votes = false

local function count(answers)
    local votes, highest_term = 1, 0
    for _, answer in pairs(answers) do
        votes = votes + (answer.granted and 1 or 0)
        highest_term = math.max(highest_term, answer.term)
    end
    return votes, highest_term
end

-- Returns true if a majority votes for this node. `is_trial` marks a pre-vote.
local function request_votes(term, is_trial)
    local configuration = state.configuration
    local request = {
        term = term, candidate = configuration.name, log = log_position.now(), is_trial = is_trial,
    }
    local answers = peers.ask_all(state.peers, 'election.vote', {request}, configuration.timeout,
        function(answers) return count(answers) >= configuration.quorum end)
    local votes, highest_term = count(answers)
    if highest_term > state.term then
        state.observe_term(highest_term)
    end
    return votes >= configuration.quorum
end

-- Returns true if this node was elected.
function candidate.start_election()
    local term, timeout = state.term, state.configuration.timeout
    is_requesting_pre_votes = true
    -- In a leadership transfer the leader itself has resigned, so there is no pre-vote.
    local can_start = fibers.finally(function() is_requesting_pre_votes = false end, function()
        return state.is_transfer_target or request_votes(term + 1, true)
    end)
    if not can_start then
        -- The peers detect the leader's exit within a few milliseconds. Without a majority, this is repeated less
        -- often.
        state.set_election_timer(0.007, state.leader == nil and timeout or 0.03)
        return false
    end
    state.with_lock(function()
        if state.term == term and not state.leader_is_alive() then
            state.enter_term(term + 1, function() return state.configuration.name end)
            state.role = 'candidate'
        end
    end)
    local function is_candidate()
        return state.term == term + 1 and state.role == 'candidate'
    end
    if not is_candidate() then
        return false
    end
    -- After a split vote, the node with the shorter time starts the next election.
    state.set_election_timer(0.06, timeout)
    return request_votes(term + 1, false) and is_candidate()
end

-- Called by another candidate. One that is not a member in this node's configuration gets no vote.
function candidate.on_vote_request(request)
    if state.peers[request.candidate] == nil then
        return {term = state.term, granted = false}
    end
    local function is_up_to_date()
        return log_position.is_up_to_date(request.log, log_position.now())
    end
    if request.is_trial then
        -- If two nodes request pre-votes of each other, only one may succeed; otherwise both split the vote.
        local has_priority = is_requesting_pre_votes and state.configuration.name < request.candidate
        local granted = request.term > state.term and not state.leader_is_alive() and is_up_to_date()
            and not has_priority
        if granted then
            state.yield_election()
        end
        return {term = state.term, granted = granted}
    end
    return state.with_lock(function()
        if request.term < state.term or state.leader_is_alive() then
            return {term = state.term, granted = false}
        end
        if request.term > state.term then
            state.enter_term(request.term, function() return is_up_to_date() and request.candidate or nil end)
        elseif state.vote == nil and is_up_to_date() then
            state.vote_for(request.candidate)
        end
        local granted = state.vote == request.candidate
        if granted then
            state.reset_election_timer()
        end
        return {term = state.term, granted = granted}
    end)
end

return candidate
