-- Answers a read of serializable code where no further call can continue it: in the transaction of a write, or in a snapshot.
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local digested_rows = require('records.read.digested_rows')
local digests = require('records.values.digests')
local long_reads = require('records.storage.long_reads')
local orders = require('records.read.orders')
local queries = require('records.read.queries')
local validation = require('records.values.validation')

local serializable_reads = {
    -- The rows that one list may examine in a transaction: about 8 ms, in which no other write runs. A scan outside of it takes a
    -- twentieth of that time for each row.
    MAX_LIST_ROWS = 2000,
    TIMED_OUT = {status = 'not_applied', code = 'DEADLINE_PASSED', message = 'A large read has not ended before the deadline'},
}

---@class TransactionAnswer
---@field result integer|string What a write compares: the count, or the digest of the rows or groups.
---@field rows table[]?
---@field digests string[]? One for each row.
---@field columns integer[]?
---@field groups table[]?
---@field examined integer
---@field bytes integer

local PARSED_KINDS = {row = 'rows', page = 'page', count = 'count', groups = 'count'}
-- Custom code asks for 1,001 rows if it wants all matches, which are mostly few. A trial scan for so many rows would use up
-- MAX_LIST_ROWS. So a page is planned for at most the rows of a GraphQL page.
local MAX_EXPECTED_ROWS = 201
-- The CPU time for one read of serializable code. Its transaction holds up other writes.
local SERIALIZABLE_SECONDS = 0.1

---@return TransactionAnswer?
local function read_rows(query)
    local answer = digested_rows.read(query, calls.BYTES)
    if answer == nil then
        query.digested = {}
        answer = answers.build_rows(query, {max_bytes = calls.MAX_LIST_BYTES})
        digested_rows.add_digests(answer, query)
    end
    local id_count = #query.request.ids
    if #answer.results < id_count then
        return nil
    end
    return {
        result = table.concat(answer.digests), rows = digested_rows.list_rows(answer, query), digests = answer.digests,
        columns = answer.columns, examined = id_count, bytes = answer.bytes,
    }
end

---@param limits ListLimits
---@return TransactionAnswer?
local function read_list(query, limits)
    query.expected_rows = query.limit and math.min(query.limit, MAX_EXPECTED_ROWS)
    query.digested = {}
    local answer = answers.build_whole(query, limits)
    local list = answer.results[1]
    if answer.is_timed_out then
        error(serializable_reads.TIMED_OUT, 0)
    elseif list == nil then
        answers.refuse_if_slowed(answer)
        return nil
    end

    if query.kind == 'count' then
        return {result = list, examined = answer.examined, bytes = answer.bytes}
    elseif query.kind == 'groups' then
        -- Many groups are packed already (read/packing.lua).
        local result = digests.of_set(type(list) == 'table' and list or list:decode())
        return {result = result, groups = list, examined = answer.examined, bytes = answer.bytes}
    end
    digested_rows.add_digests(answer, query)
    return {
        result = table.concat(answer.digests), rows = list, digests = answer.digests, columns = answer.columns,
        examined = answer.examined, bytes = answer.bytes,
    }
end

--- Parses a read of serializable code. Raises the reply if another node or a later attempt can serve the read.
---@param read {kind: 'row'|'page'|'count'|'groups', request: table}
---@param scope {catalog: table, engine: 'memtx'|'vinyl'}
---@return Query?
---@return 'shard'|'engine'|nil obstacle Why the read is impossible there.
function serializable_reads.parse(read, scope)
    local query, refusal = validation.parse(queries.parse, PARSED_KINDS[read.kind], read.request, scope.catalog)
    if refusal ~= nil and refusal.status == 'rejected' then
        return nil, 'shard'
    elseif query == nil then
        error(refusal, 0)
    elseif not queries.reads_only(query, scope.engine) then
        return nil, 'engine'
    end
    return query, nil
end

--- Answers the result of parse(). Returns nil if that needs more than `max_rows` rows.
---@param query Query
---@return TransactionAnswer?
function serializable_reads.answer(query, max_rows)
    if query.kind == 'rows' then
        return read_rows(query)
    end
    return read_list(query, {rows = max_rows, seconds = SERIALIZABLE_SECONDS, bytes = calls.MAX_LIST_BYTES})
end

--- Like answer(), for a list of any number of rows. Yields, so it needs a moment or a transaction of vinyl. Returns nil if the result
--- does not fit into a reply.
---@param query Query
---@param deadline_at number
---@return TransactionAnswer?
---@return any[]? end_key The key of the last row of a full page, unless its order has derived fields.
function serializable_reads.answer_large(query, deadline_at)
    -- A sum of floats depends on the order of its rows, and so on the plan. Small groups get the plan that they have in a transaction.
    local answer = query.kind == 'groups' and long_reads.run_with_pauses(serializable_reads.answer, query, serializable_reads.MAX_LIST_ROWS)
    answer = answer or read_list(query, {deadline_at = deadline_at, bytes = calls.MAX_LIST_BYTES})
    if answer == nil or query.kind ~= 'page' then
        return answer, nil
    elseif not query.last_row or query.order.has_derived then
        return answer, nil
    end
    return answer, orders.read_key(query.order, query.last_row)
end

return serializable_reads
