-- Optimistic concurrency control for serializable writes. The gateway sends the reads from which it has computed a write, and the
-- transaction repeats them. The write is applied only if all results are still the same.
--
-- A read is {kind, request, result, bucket, step_count}: `request` is for read/serializable_reads.lua, and `result` is the count, or the
-- digest of the rows or groups, that the gateway has got. The read is repeated after `step_count` steps; by default before the first.
local buckets = require('records.catalog.buckets')
local digested_rows = require('records.read.digested_rows')
local serializable_reads = require('records.read.serializable_reads')
local used_fields = require('records.write.used_fields')
local validation = require('records.values.validation')
local yield_points = require('records.values.yield_points')

local repeated_reads = {}

local READ_KEYS = validation.set({'kind', 'request', 'result', 'bucket', 'step_count'})
local PLAIN_ROW_KEYS = validation.set({'space', 'ids'})
local KINDS = validation.set({'row', 'page', 'count', 'groups'})
-- The number of rows that all reads of a write may examine: about 10 ms, in which no other write runs.
local MAX_ROWS = 10000
-- The `result` of a read into which the gateway has put the values of commits in flight: src/extensions/contention/pipeline.ts.
local PREDICTED = 'predicted'

-- Refuses the request if a read has an unknown key or kind.
function repeated_reads.check_keys(reads)
    for _, read in ipairs(reads) do
        validation.check_keys(read, READ_KEYS, 'a repeated read')
        if not KINDS[read.kind] then
            validation.refuse('%s in the kinds of reads', tostring(read.kind))
        end
    end
end

-- True if the first read is from a vinyl space. For a write that changes no rows, that decides the engine of its transaction.
function repeated_reads.are_in_vinyl(reads)
    local space = reads[1] and box.space[reads[1].request.space]
    return space ~= nil and space.engine == 'vinyl'
end

local function raise_change(position)
    error({status = 'rejected', code = 'READS_CHANGED', place = position - 1}, 0)
end

--- For a write that is rejected without verifying its reads. Raises READS_CHANGED if the code has got predicted values: they can be
--- wrong, and the only cause of that rejection.
---@param reads table[]
function repeated_reads.refuse_predictions(reads)
    for position, read in ipairs(reads) do
        if read.result == PREDICTED then
            raise_change(position)
        end
    end
end

---@class ReadScope What the reads of one transaction share.
---@field catalog table
---@field engine 'memtx'|'vinyl'
---@field rows_left integer

---@return ReadScope
function repeated_reads.new_scope(catalog, is_vinyl)
    return {catalog = catalog, engine = is_vinyl and 'vinyl' or 'memtx', rows_left = MAX_ROWS}
end

--- Returns the answer to a read, or nil and a rejection if the read is impossible in this transaction.
---@param scope ReadScope
---@return TransactionAnswer?, table?
function repeated_reads.answer(read, scope)
    local answer, obstacle = serializable_reads.answer_in_transaction(read, scope)
    if obstacle ~= nil then
        return nil, {status = 'rejected', code = 'READ_NOT_REPEATABLE', reason = obstacle, space = read.request.space, max = MAX_ROWS}
    end
    scope.rows_left = scope.rows_left - answer.examined
    return answer, nil
end

---@param used UsedFields?
local function has_same_result(read, answer, used)
    if answer.result == read.result then
        return true
    elseif used == nil then
        return false
    elseif read.request.select ~= nil then
        return used_fields.are_unchanged(used, answer.rows, nil)
    end
    return used_fields.are_unchanged(used, answer.rows, answer.columns)
end

--- Returns a string that changes exactly if a read would no longer pass its verification, or nil if the read is impossible in `scope`.
---@param scope ReadScope
---@param used UsedFields?
---@return string?
function repeated_reads.summarize(read, scope, used)
    local answer = repeated_reads.answer(read, scope)
    if answer == nil then
        return nil
    elseif used == nil then
        return tostring(answer.result)
    end
    return used_fields.encode(used, answer.rows, read.request.select == nil and answer.columns or nil)
end

-- True if a read asks for one row by its id, and for nothing else.
local function is_plain_row_read(read)
    for key in pairs(read.request) do
        if not PLAIN_ROW_KEYS[key] then
            return false
        end
    end
    return read.kind == 'row' and type(read.request.ids) == 'table' and #read.request.ids == 1
end

-- Verifies the most common read without building a query. False means that only the query can tell.
---@param scope ReadScope
---@param used UsedFields?
local function is_unchanged_row(read, scope, used)
    if scope.engine ~= 'memtx' or not buckets.is_home() or not is_plain_row_read(read) then
        return false
    end
    local space = validation.parse(scope.catalog.find, scope.catalog, read.request.space)
    if space == nil or space.is_vinyl or space.has_rules or space.sharding_key ~= nil then
        return false
    end

    local id = read.request.ids[1]
    if read.result ~= PREDICTED and digested_rows.has_digest(space, id, read.result) then
        return true
    end
    local row = used ~= nil and digested_rows.find_row(space, id)
    return row and used_fields.are_unchanged(used, {row}, space.columns) or false
end

--- Repeats the reads that follow a number of steps. Returns nil if all results are the same, or the rejection of an impossible read.
--- If a result differs, READS_CHANGED is raised, not returned. A returned rejection would be stored as the reply to all retries, but
--- the gateway will compute the write again, and send it with the same request id.
---@alias ReadVerifier fun(step_count: integer): table?

---@param reads table[] In the order of their `step_count`.
---@param scope ReadScope
---@param uses UsedFields[] For each read; null if any change of its rows counts.
---@return ReadVerifier
function repeated_reads.new_verifier(reads, scope, uses)
    local position = 1
    return function(step_count)
        while position <= #reads and (reads[position].step_count or 0) <= step_count do
            local read = reads[position]
            if is_unchanged_row(read, scope, uses[position]) then
                scope.rows_left = scope.rows_left - 1
            else
                local answer, rejection = repeated_reads.answer(read, scope)
                if rejection ~= nil then
                    return rejection
                elseif not has_same_result(read, answer, uses[position]) then
                    raise_change(position)
                end
            end
            position = position + 1
            yield_points.pass()
        end
        return nil
    end
end

return repeated_reads
