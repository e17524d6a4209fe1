-- How far a node's log goes, and whether it is a prefix of the leader's (Raft 5.3 and 5.4.1).
--
-- Raft compares logs by term and index of their last entries. Tarantool 2.6 writes no terms into its log, so each
-- leader starts its term with a row in the space `election_terms`: {term, leader's id, vclock before that row}. The
-- last such row gives the term. Only one node writes in a term, so the sum of the vclock serves as the index.
local log_position = {}

-- A vclock as a list of {replica id, lsn}, because a table with holes does not survive MessagePack.
local function as_list(vclock)
    local list = {}
    for id, lsn in pairs(vclock) do
        if id ~= 0 then
            table.insert(list, {id, lsn})
        end
    end
    return list
end

local function lsn_in(list, wanted)
    for _, entry in ipairs(list) do
        if entry[1] == wanted then
            return entry[2]
        end
    end
    return 0
end

-- The term of the last entry; 0 without data.
function log_position.last_term()
    local space = box.space.election_terms
    local last = space ~= nil and space.index.term ~= nil and space.index.term:max()
    return last and last.term or 0
end

-- The last earlier term that has had a leader, or 0.
function log_position.term_before(term)
    local row = term > 0 and box.space.election_terms.index.term:select(term, {iterator = 'LT', limit = 1})[1]
    return row and row.term or 0
end

-- {term, length, vclock}: the end of this node's log.
function log_position.now()
    local vclock = as_list(box.info.vclock)
    local length = 0
    for _, entry in ipairs(vclock) do
        length = length + entry[2]
    end
    return {term = log_position.last_term(), length = length, vclock = vclock}
end

-- Raft 5.4.1: true if a node with log `mine` may vote for one with log `theirs`.
function log_position.is_up_to_date(theirs, mine)
    if theirs.term ~= mine.term then
        return theirs.term > mine.term
    end
    return theirs.length >= mine.length
end

-- True if a log that ends at `limit` has every row of `vclock`.
local function is_covered(vclock, limit)
    for _, entry in ipairs(vclock) do
        if entry[2] > lsn_in(limit, entry[1]) then
            return false
        end
    end
    return true
end

-- True if a follower's log is a prefix of this leader's; `elected_at` is the leader's vclock at its election. A log
-- that ends in an earlier term may extend to the start of the next one: rows beyond that were never confirmed and never
-- can be.
function log_position.is_prefix_of_leader_log(theirs, term, elected_at)
    local limit = elected_at
    if theirs.term == term then
        limit = as_list(box.info.vclock)
    else
        for _, row in box.space.election_terms.index.term:pairs({theirs.term}, {iterator = 'GT'}) do
            limit = row.vclock
            break
        end
    end
    return theirs.term <= term and is_covered(theirs.vclock, limit)
end

-- How many members, this one included, have every row of this node. `names` is {uuid -> name} of the members: a node
-- that has joined and is not yet a member does not count.
function log_position.count_replicas(names)
    local mine = as_list(box.info.vclock)
    local count = 1
    for id, replica in pairs(box.info.replication) do
        local downstream = replica.downstream
        if id ~= box.info.id and names[replica.uuid] ~= nil and downstream ~= nil and downstream.vclock ~= nil
            and is_covered(mine, as_list(downstream.vclock)) then
            count = count + 1
        end
    end
    return count
end

return log_position
