-- Reads write-ahead logs, and returns only the transactions that the cluster has committed, in their order.
--
-- A log has each transaction before its fate is known. A later entry confirms it, or rolls it back. The reader of logs does not tell
-- which transactions are synchronous, so all of them wait here for such an entry. A mark causes one every second.
local statements = require('archive.statements')
local xlog = require('xlog')

local confirmed = {}

-- The group of rows that are not replicated, such as the votes of a node.
local LOCAL_GROUP = 1
-- The keys in the body of a decision: the node whose transactions it concerns, and a position in its log.
local OWNER_KEY = box.iproto.key.REPLICA_ID
local LSN_KEY = box.iproto.key.LSN

-- The types of entries that change no row: a statement that a trigger has skipped, and the term and vote of a node.
local IS_WITHOUT_EFFECT = {NOP = true, RAFT = true}
local UNKNOWN_TYPE = '%s has an entry of the type %s, which this version cannot replay with Tarantool %s'
-- Changes of all other system spaces are synchronous: replicaset/health/synchronous_schema.lua.
local IS_ASYNCHRONOUS_SYSTEM_SPACE = {_cluster = true, _sequence_data = true}

---@class LoggedTransaction
---@field rows table[] Its statements, as xlog.pairs() returns them.
---@field owner integer The id of the node that has run it.
---@field lsn integer The position of its last row in the log of that node.

---@class Queue
---@field waiting LoggedTransaction[] Oldest first.
---@field last_lsns table<integer, integer> The position of the last row that was read, by the id of its node.
---@field commit fun(transaction: LoggedTransaction)

-- Commits the first `count` waiting transactions.
---@param queue Queue
local function commit_first(queue, count)
    local waiting = queue.waiting
    queue.waiting = table.move(waiting, count + 1, #waiting, 1, {})
    for i = 1, count do
        queue.commit(waiting[i])
    end
end

---@param queue Queue
local function confirm(queue, decision)
    local confirmed_count = 0
    for i, transaction in ipairs(queue.waiting) do
        if transaction.owner == decision[OWNER_KEY] and transaction.lsn <= decision[LSN_KEY] then
            confirmed_count = i
        end
    end
    commit_first(queue, confirmed_count)
end

-- Drops a transaction, and all behind it.
---@param queue Queue
local function roll_back(queue, decision)
    for i, transaction in ipairs(queue.waiting) do
        if transaction.owner == decision[OWNER_KEY] and transaction.lsn >= decision[LSN_KEY] then
            queue.waiting = table.move(queue.waiting, 1, i - 1, 1, {})
            return
        end
    end
end

local function is_synchronous_space(space)
    if space.id <= box.schema.SYSTEM_ID_MAX then
        return not IS_ASYNCHRONOUS_SYSTEM_SPACE[space.name]
    end
    return space.is_sync
end

---@param transaction LoggedTransaction
local function is_synchronous(transaction)
    for _, row in ipairs(transaction.rows) do
        local space = box.space[row.BODY.space_id]
        if space == nil or is_synchronous_space(space) then
            return true
        end
    end
    return false
end

-- A new leader confirms what it has from its predecessor. The first other synchronous transaction is rolled back, with all behind it.
---@param queue Queue
local function change_leader(queue, decision)
    confirm(queue, decision)

    local asynchronous_count = 0
    for _, transaction in ipairs(queue.waiting) do
        if is_synchronous(transaction) then
            break
        end
        asynchronous_count = asynchronous_count + 1
    end
    commit_first(queue, asynchronous_count)
    queue.waiting = {}
end

-- By the type of the entry.
local DECISIONS = {RAFT_CONFIRM = confirm, RAFT_ROLLBACK = roll_back, RAFT_PROMOTE = change_leader, RAFT_DEMOTE = change_leader}

-- Notes the position of a row. Returns false if rows before it are missing: each node numbers its rows without gaps.
---@param queue Queue
local function note_position(queue, header)
    if header.replica_id == nil or header.group_id == LOCAL_GROUP then
        return true
    end
    local last_lsn = queue.last_lsns[header.replica_id]
    queue.last_lsns[header.replica_id] = header.lsn
    return last_lsn == nil or header.lsn <= last_lsn + 1
end

-- Returns a description if it has stopped at missing rows, or at an entry of an unknown type.
---@param queue Queue
---@return string?
local function read_log(queue, path)
    local rows = {}
    for _, row in xlog.pairs(path) do
        local header = row.HEADER
        if not note_position(queue, header) then
            return ('rows are missing in or before %s'):format(path)
        end

        local decide = DECISIONS[header.type]
        if decide ~= nil then
            decide(queue, row.BODY)
        elseif statements.can_run(header.type) then
            if header.group_id ~= LOCAL_GROUP then
                table.insert(rows, row)
            end
        elseif not IS_WITHOUT_EFFECT[header.type] then
            return UNKNOWN_TYPE:format(path, header.type, _TARANTOOL:match('^[%d.]+'))
        end

        -- A transaction of one row has no `tsn`, the id of a transaction.
        local is_last_row = header.commit or header.tsn == nil
        if is_last_row and #rows > 0 then
            local last_header = rows[#rows].HEADER
            table.insert(queue.waiting, {rows = rows, owner = last_header.replica_id, lsn = last_header.lsn})
            rows = {}
        end
    end
    return nil
end

-- Returns an iterator over the committed transactions in the logs at `paths`. Calls on_log_read() after each log.
-- If rows are missing or of an unknown type, that call gets a description, and the iterator ends.
---@param paths string[]
---@param on_log_read fun(damage: string?)
---@return fun(): LoggedTransaction?
function confirmed.transactions(paths, on_log_read)
    return coroutine.wrap(function()
        local queue = {waiting = {}, last_lsns = {}, commit = coroutine.yield}
        for _, path in ipairs(paths) do
            local damage = read_log(queue, path)
            on_log_read(damage)
            if damage ~= nil then
                return
            end
        end
    end)
end

return confirmed
