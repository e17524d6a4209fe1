-- Answers a read of serializable code where no further call can continue it: in the transaction of a write, or in a snapshot.
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local digested_rows = require('records.read.digested_rows')
local digests = require('records.values.digests')
local queries = require('records.read.queries')
local validation = require('records.values.validation')

local serializable_reads = {}

---@class TransactionAnswer
---@field result integer|string What a write compares: the count, or the digest of the rows or groups.
---@field rows table[]?
---@field digests string[]? One for each row.
---@field columns integer[]?
---@field groups table[]?
---@field examined integer
---@field bytes integer

local PARSED_KINDS = {row = 'rows', page = 'page', count = 'count', groups = 'count'}
-- Custom code asks for 1,001 rows if it wants all matches, which are mostly few. A trial scan for so many rows would use up a fifth of
-- what a transaction may examine. So a page is planned for at most the rows of a GraphQL page.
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

---@return TransactionAnswer?
local function read_list(query, max_rows)
    query.expected_rows = query.limit and math.min(query.limit, MAX_EXPECTED_ROWS)
    query.digested = {}
    local answer = answers.build_whole(query, {rows = max_rows, seconds = SERIALIZABLE_SECONDS, bytes = calls.MAX_LIST_BYTES})
    local list = answer.results[1]
    if list == nil then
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
    return read_list(query, max_rows)
end

--- Answers a read in the open transaction of a write. Raises the reply if another node or a later attempt can serve the read.
---@param read {kind: 'row'|'page'|'count'|'groups', request: table}
---@param scope ReadScope
---@return TransactionAnswer?
---@return 'shard'|'engine'|'scan'|nil obstacle Why the read is impossible there.
function serializable_reads.answer_in_transaction(read, scope)
    local query, obstacle = serializable_reads.parse(read, scope)
    if query == nil then
        return nil, obstacle
    end
    local answer = serializable_reads.answer(query, scope.rows_left)
    return answer, answer == nil and 'scan' or nil
end

return serializable_reads
