-- Heartbeats of the leader. They keep followers from electing another, and the answers prove that this node still
-- leads: for one lease, or for a single read.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local state = require('tarantool2.raft_state')

local heartbeats = {}

-- {name -> when the last heartbeat was sent that this peer has answered}
local answered_at = {}
-- When the last read arrived that needs a later heartbeat.
local requested_at = 0
local answered = fiber.cond()

-- When the last heartbeat was sent that a majority has answered. This node counts as answering now.
local function majority_answered_at()
    local configuration = state.configuration
    local times = {}
    for _, member in ipairs(configuration.members) do
        local is_self = member.name == configuration.name
        table.insert(times, is_self and state.now() or answered_at[member.name] or 0)
    end
    table.sort(times, function(a, b) return a > b end)
    return times[configuration.quorum]
end

-- The lease begins when the heartbeat was sent, not when it was answered.
function heartbeats.renew_lease()
    local lease = majority_answered_at() + 2 * state.configuration.timeout
    state.lease_until = math.max(state.lease_until, lease)
end

-- Starts a new term: answers of the last one no longer count.
function heartbeats.begin()
    answered_at = {}
    heartbeats.renew_lease()
end

-- The names of the members whose logs are a prefix of this leader's.
function heartbeats.verified_names()
    local names = {}
    for name in pairs(state.verified) do
        table.insert(names, name)
    end
    return setmetatable(names, {__serialize = 'seq'})
end

local function send(peer)
    local configuration = state.configuration
    local sent_at, term = state.now(), state.term
    local heartbeat = {term = term, leader = configuration.name, fitting = heartbeats.verified_names()}
    local answer = peer:call('election.heartbeat', {heartbeat}, 2 * configuration.timeout)
    if answer == nil then
        return
    end
    if answer.term > state.term then
        state.observe_term(answer.term)
    elseif state.role == 'leader' and state.term == term then
        answered_at[peer.name] = sent_at
        heartbeats.renew_lease()
    end
end

-- Returns true when a majority has answered, to a heartbeat sent after this call, that it knows no later term (Ongaro's
-- dissertation, 6.4): no other leader can have confirmed anything before. Returns false if that is not known by the
-- deadline (monotonic), or this node no longer leads. Reads that arrive while a heartbeat is in flight share the next
-- one.
function heartbeats.prove_leadership(deadline)
    local term, called_at = state.term, state.now()
    local function is_leader()
        return state.role == 'leader' and state.term == term
    end
    requested_at = called_at
    state.heartbeat_due:broadcast()
    while is_leader() and majority_answered_at() < called_at and state.now() < deadline do
        answered:wait(math.max(0, deadline - state.now()))
    end
    return is_leader() and majority_answered_at() >= called_at
end

-- Sends heartbeats to a peer for as long as it is one.
function heartbeats.send_to(peer)
    fibers.loop('heartbeats_' .. peer.name, function()
        local started_at = state.now()
        local can_send = state.role == 'leader' and peer.connection ~= nil
        if can_send then
            send(peer)
            answered:broadcast()
        end
        -- A read that arrived meanwhile needs another at once.
        if not can_send or started_at >= requested_at then
            -- Counted from the sending, like the lease: a late answer leaves too little of it for a whole interval.
            local due_at = started_at + state.configuration.timeout / 2
            state.heartbeat_due:wait(math.max(0, due_at - state.now()))
        end
        return state.peers[peer.name] == peer
    end)
end

return heartbeats
