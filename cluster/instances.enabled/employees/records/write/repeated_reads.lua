-- Optimistic concurrency control for serializable writes. The gateway sends the reads from which it has computed a write, and the
-- transaction repeats them. The write is applied only if all results are still the same.
--
-- A read is {kind, request, result, bucket, step_count}: `request` is for read/serializable_reads.lua, and `result` is the count, or the
-- digest of the rows or groups, that the gateway has got. The read is repeated after `step_count` steps; by default before the first.
-- A list that is too large for the transaction is repeated outside of it: write/large_reads.lua.
local buckets = require('records.catalog.buckets')
local digested_rows = require('records.read.digested_rows')
local large_reads = require('records.write.large_reads')
local long_read_queue = require('records.read.long_read_queue')
local serializable_reads = require('records.read.serializable_reads')
local used_fields = require('records.write.used_fields')
local validation = require('records.values.validation')
local yield_points = require('records.values.yield_points')

local repeated_reads = {}

local READ_KEYS = validation.set({'kind', 'request', 'result', 'bucket', 'step_count'})
local PLAIN_ROW_KEYS = validation.set({'space', 'ids'})
local KINDS = validation.set({'row', 'page', 'count', 'groups'})
-- The rows that all reads of a write may examine in its transaction.
local MAX_ROWS = 10000
-- After these, each list may still examine this many rows there. Putting it off would cost more.
local FEW_ROWS = 32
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
---@field write Write? Set if the write may read lists beyond `rows_left`.

--- Returns the scope for reads that must all fit into the transaction.
---@return ReadScope
function repeated_reads.new_scope(catalog, is_vinyl)
    return {catalog = catalog, engine = is_vinyl and 'vinyl' or 'memtx', rows_left = MAX_ROWS}
end

--- Returns the scope for the reads of a write, of any size. Call it at the start of a transaction, within large_reads.run().
---@param write Write
---@return ReadScope
function repeated_reads.begin(write)
    large_reads.begin_transaction(write)
    local scope = repeated_reads.new_scope(write.step.catalog, write.is_vinyl)
    scope.write = write
    return scope
end

local function refuse(read, obstacle)
    return {status = 'rejected', code = 'READ_NOT_REPEATABLE', reason = obstacle, space = read.request.space}
end

-- Returns nothing if the read is put off.
---@param query Query
---@param scope ReadScope
---@return TransactionAnswer?, table?
local function answer_query(read, query, scope)
    local write = scope.write
    local large = write and large_reads.find(write, read)
    local answer = large and large.answer
    if large == nil then
        local max_rows = math.min(math.max(scope.rows_left, FEW_ROWS), serializable_reads.MAX_LIST_ROWS)
        answer = serializable_reads.answer(query, max_rows)
        scope.rows_left = scope.rows_left - (answer and answer.examined or max_rows)
    end
    if answer ~= nil then
        return answer, nil
    elseif write == nil or large ~= nil or query.kind == 'rows' then
        return nil, refuse(read, 'scan')
    elseif scope.engine == 'memtx' then
        large_reads.put_off(write, read, query)
        return nil, nil
    end

    -- A transaction of vinyl holds up no other write, and Tarantool aborts it if its reads change.
    answer = long_read_queue.run(serializable_reads.answer_large, query, write.expires_at)
    return answer, answer == nil and refuse(read, 'scan') or nil
end

--- Returns the answer to a read; or nil and a rejection if the read is impossible in this transaction; or nothing if it is put off.
--- Raises the reply if another node or a later attempt can serve the read.
---@param scope ReadScope
---@return TransactionAnswer?, table?
function repeated_reads.answer(read, scope)
    local query, obstacle = serializable_reads.parse(read, scope)
    if query == nil then
        return nil, refuse(read, obstacle)
    end
    return answer_query(read, query, scope)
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

-- Returns true if a read has another result now, or false and perhaps a rejection.
---@param scope ReadScope
---@param used UsedFields?
---@return boolean, table?
local function has_changed(read, scope, used)
    if is_unchanged_row(read, scope, used) then
        scope.rows_left = scope.rows_left - 1
        return false, nil
    end
    local query, obstacle = serializable_reads.parse(read, scope)
    if query == nil then
        return false, refuse(read, obstacle)
    end
    local answer, rejection = answer_query(read, query, scope)
    if answer == nil then
        return false, rejection
    elseif not has_same_result(read, answer, used) then
        return true, nil
    end
    local large = large_reads.find(scope.write, read)
    return large ~= nil and large_reads.is_outdated(scope.write, large, query, used), nil
end

--- Repeats the reads that follow a number of steps. Returns nil if all results are the same, or the rejection of an impossible read.
--- If a result differs, READS_CHANGED is raised, not returned. A returned rejection would be stored as the reply to all retries, but
--- the gateway will compute the write again, and send it with the same request id.
---@alias ReadVerifier fun(step_count: integer): table?

--- A caller that stops before the last read must call large_reads.stop_if_put_off().
---@param write Write Its `reads` are in the order of their `step_count`.
---@return ReadVerifier
function repeated_reads.new_verifier(write)
    local reads = write.request.reads or {}
    -- For each read; null if any change of its rows counts.
    local uses = write.request.used_fields or {}
    local scope = repeated_reads.begin(write)
    local position = 1
    return function(step_count)
        while position <= #reads and (reads[position].step_count or 0) <= step_count do
            local used = uses[position] ~= nil and uses[position] or nil
            local is_changed, rejection = has_changed(reads[position], scope, used)
            if rejection ~= nil then
                return rejection
            elseif is_changed then
                raise_change(position)
            end
            position = position + 1
            yield_points.pass()
        end
        if position > #reads then
            large_reads.stop_if_put_off(write)
        end
        return nil
    end
end

return repeated_reads
