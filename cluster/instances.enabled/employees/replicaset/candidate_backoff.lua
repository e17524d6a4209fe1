-- Candidate backoff (Tarantool 3): while one node starts an election, the others do not, so that one candidate gets all
-- votes.
--
-- Tarantool can split a vote by itself. A node that receives a new term without a vote request votes for itself, and
-- the term arrives first: the request waits behind the rows that the voter has still to apply (measured: 0.2 s under
-- load, 2 of 50 kills). A split vote costs an election timeout. So a node asks the others to back off before it starts
-- an election, and again while it is a candidate.
--
-- An orphan is no candidate either, nor is a node with the option `read_only`: Tarantool would elect it, and it stays read-only.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local members = require('replicaset.members')
local peers = require('replicaset.peers')

-- Seconds.
local CALL_TIMEOUT = 0.1
-- Shorter, because clients wait during a leadership transfer.
local TRANSFER_CALL_TIMEOUT = 0.02
local READ_ONLY_CHECK_INTERVAL = 0.05

local candidate_backoff = {}

-- Starting an election, or waiting for its votes.
local is_electing = false
local backs_off_until = 0
local is_excluded = false
local is_retired = false
local is_abstaining = false
local is_unable = false

-- Half of what a split vote costs.
local function duration()
    return box.cfg.election_timeout / 2
end

-- The number of rows in this node's log; component 0 of a vclock counts local rows.
function candidate_backoff.log_length()
    local length = 0
    for id, lsn in pairs(box.info.vclock) do
        length = length + (id ~= 0 and lsn or 0)
    end
    return length
end

-- True while this node starts no election.
function candidate_backoff.is_active()
    return box.cfg.election_mode ~= 'candidate'
end

local function stand_again()
    if not is_retired and not is_abstaining then
        box.cfg({election_mode = 'candidate'})
    end
end

-- For a node that stops. If it were elected, it could log its PROMOTE and exit before it has sent it. After its restart, the
-- others would refuse that record as a split brain (gh-8095).
function candidate_backoff.retire()
    is_retired = true
    box.cfg({election_mode = 'voter'})
end

-- Ends the leadership of this node at once.
function candidate_backoff.step_down()
    box.cfg({election_mode = 'voter'})
    stand_again()
end

-- Ends the leadership of this node at once. The node is no candidate until `wait` has returned.
function candidate_backoff.abstain_during(wait)
    box.cfg({election_mode = 'voter'})
    is_abstaining = true
    fibers.finally(function()
        is_abstaining = false
        stand_again()
    end, wait)
end

function candidate_backoff.is_abstaining()
    return is_abstaining or is_unable
end

--- While true, this node could serve no request as the leader, and is no candidate.
---@param value boolean
function candidate_backoff.set_unable(value)
    is_unable = value
end

local function back_off(term)
    backs_off_until = fiber.clock() + duration()
    if candidate_backoff.is_active() then
        return
    end
    box.cfg({election_mode = 'voter'})
    fibers.loop('candidate_backoff', function()
        repeat
            fiber.sleep(0.005)
            local election = box.info.election
            local has_new_leader = election.term > term and election.leader ~= 0
        until has_new_leader or fiber.clock() >= backs_off_until
        if not is_excluded then
            stand_again()
        end
        return false
    end)
end

candidate_backoff.back_off = back_off

-- True if this node has started and has not caught up with its peers.
function candidate_backoff.is_orphan()
    return box.info.status == 'orphan'
end

-- True if replication runs in both directions with a majority, not counting the node `absent`. Otherwise Tarantool begins a
-- term and gives it up at once, which costs an election timeout. Nodes take up to a heartbeat to reconnect to a restarted peer.
function candidate_backoff.has_voters(absent)
    local count = 1
    for _, replica in pairs(box.info.replication) do
        local is_linked = (replica.upstream or {}).status == 'follow' and (replica.downstream or {}).status == 'follow'
        count = count + (is_linked and members.name_of(replica) ~= absent and 1 or 0)
    end
    return count >= members.quorum()
end

-- Returns why this node could not write even as the leader, or nil.
local function find_read_only_reason()
    if candidate_backoff.is_orphan() then
        return 'an orphan'
    elseif box.cfg.read_only then
        return 'configured with read_only'
    elseif is_unable then
        return 'without a declaration'
    end
    return nil
end

local function end_exclusion()
    log.info('This node could write again: it can be a candidate')
    stand_again()
    is_excluded = false
end

-- A leader is an orphan for a moment whenever its list of peers changes: it steps down only if that lasts.
local function update_candidacy(reason, read_only_since)
    local is_lasting = fiber.clock() - read_only_since > box.cfg.election_timeout
    local must_exclude = reason ~= nil and (is_lasting or box.info.election.state ~= 'leader')
    if must_exclude and not candidate_backoff.is_active() then
        log.warn('This node is %s, and cannot write: it is no candidate', reason)
        is_excluded = true
        box.cfg({election_mode = 'voter'})
    elseif is_excluded and not must_exclude then
        end_exclusion()
    end
end

-- Makes an excluded node a candidate if it could write by now, without waiting for the watcher.
function candidate_backoff.stand_if_writable()
    if is_excluded and find_read_only_reason() == nil then
        end_exclusion()
    end
end

-- Excludes this node from candidacy while it could not write as the leader. Returns a function that ends this.
function candidate_backoff.watch_read_only()
    local read_only_since = fiber.clock()
    return fibers.loop('orphan_watcher', function()
        local reason = find_read_only_reason()
        if reason == nil then
            read_only_since = fiber.clock()
        end
        update_candidacy(reason, read_only_since)
        fiber.sleep(READ_ONLY_CHECK_INTERVAL)
    end)
end

-- Called by a peer that starts an election. Refuses a peer that cannot win, since its log is shorter. If two nodes ask
-- each other, the first by name is the candidate.
function candidate_backoff.yield_candidacy(request)
    local election = box.info.election
    local has_priority = is_electing and members.self() < request.candidate
    local can_win = request.term >= election.term and request.log_length >= candidate_backoff.log_length()
    local yields = can_win and election.state == 'follower' and not has_priority
    if yields then
        back_off(request.term)
    else
        backs_off_until = 0
    end
    return {status = 'ok', yields = yields}
end

local function request_backoff(list, timeout, is_enough)
    local request = {
        op = 'yield_candidacy', candidate = members.self(), term = box.info.election.term, log_length = candidate_backoff.log_length(),
    }
    return peers.ask_all(list, 'replicaset.yield_candidacy', {request}, timeout, is_enough)
end

-- Votes can arrive late, but not after several election timeouts.
local function repeat_requests(list)
    local deadline = fiber.clock() + 4 * box.cfg.election_timeout
    fiber.sleep(duration() / 3)
    while box.info.election.state == 'candidate' and fiber.clock() < deadline do
        request_backoff(list, CALL_TIMEOUT)
        fiber.sleep(duration() / 3)
    end
end

local function promote(list)
    fibers.start('backoff_requests', repeat_requests, list)
    local done, err = pcall(box.ctl.promote)
    if not done then
        log.info('The election was not won: %s', err)
    end
    return done
end

-- Starts an election if a quorum, this node included, backs off; `list` is all peers. Returns true if this node was
-- elected.
function candidate_backoff.start_election(list, term)
    local function has_quorum(answers)
        local count = 1
        for _, answer in pairs(answers) do
            count = count + (answer.yields and 1 or 0)
        end
        return count >= members.quorum()
    end
    is_electing = true
    return fibers.finally(function() is_electing = false end, function()
        local can_start = has_quorum(request_backoff(list, CALL_TIMEOUT, has_quorum)) and box.info.election.term == term
        return can_start and promote(list)
    end)
end

-- Starts an election at the request of `leader`, which backs off without being asked.
function candidate_backoff.take_over(list, leader)
    local others = {}
    for name, peer in pairs(list) do
        others[name] = name ~= leader and peer or nil
    end
    request_backoff(others, TRANSFER_CALL_TIMEOUT)
    promote(others)
end

return candidate_backoff
