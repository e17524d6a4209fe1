-- Lets a long read yield, so that it does not block the node. Most reads simply stop at a limit, and the gateway continues them in
-- its next call. That is impossible in the middle of one long string, and anywhere in a linearizable read.
--
-- yield_points.pcall(handler, read, limits) runs the read, and calls the handler after each slice of CPU time. The handler can yield,
-- or end the read by raising a reply: a table that is thrown as an error.
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local slices = require('records.storage.slices')
local transient_errors = require('replicaset.transient_errors')
local yield_points = require('records.values.yield_points')

local long_reads = {}

-- A linearizable read first runs for this many slices without a transaction, which is enough for 10,000 short rows. A transaction is
-- avoided because MVCC would keep a version of each row that is read.
local SLICES_WITHOUT_TRANSACTION = 2
-- Multiplies the time limit of a read in a transaction: tracking its rows can take as long as reading them.
local TRANSACTION_TIME_FACTOR = 2
-- Seconds. Replaces `database.txn_timeout`, which an application can have set to less than a read takes.
local TRANSACTION_TIMEOUT = 60

---@alias ReadLimits {rows: integer, seconds: number, bytes: integer}
---Returns an answer, which names the limit that it has `exceeded`, if any. Raises a reply if the node cannot serve the read.
---@alias LimitedRead fun(limits: ReadLimits): Answer

local function build_retry_reply(message)
    return {status = 'not_applied', code = 'TRY_AGAIN', message = message}
end

--- Lets other requests run by calling `wait`. Raises a reply if the schema or the leader has changed meanwhile, because the result
--- could be wrong: the iterator of a dropped index ends without an error, and a former leader can have read unconfirmed rows.
---@param wait fun(argument: any)
function long_reads.pause(wait, argument)
    local schema_version = binding.schema_version()
    local was_read_only = box.info.ro
    wait(argument)
    if box.info.ro ~= was_read_only or binding.schema_version() ~= schema_version then
        error(build_retry_reply('The leader or the schema has changed during the read'), 0)
    end
end

-- Yields, and raises a reply if the readable buckets have changed: the snapshot of the transaction lacks the rows of a new bucket.
local function yield_with_same_buckets()
    local buckets_before = buckets.is_on() and buckets.readable()
    long_reads.pause(fiber.sleep, 0)
    if buckets_before and buckets.readable() ~= buckets_before then
        error(build_retry_reply('A bucket has moved during the read'), 0)
    end
end

--- Returns the reply that read(...) returns or raises. A transient error of Tarantool becomes the reply TRY_AGAIN. Any other error
--- is raised again.
function long_reads.catch_reply(read, ...)
    local succeeded, result = pcall(read, ...)
    if succeeded or type(result) == 'table' then
        return result
    elseif type(result) == 'cdata' and transient_errors[result.code] ~= nil then
        return build_retry_reply(tostring(result))
    end
    error(result, 0)
end

local function unwrap_pcall(succeeded, result)
    if not succeeded then
        error(result, 0)
    end
    return result
end

local function run_in_transaction(read, limits)
    local extended_limits = {rows = limits.rows, bytes = limits.bytes, seconds = TRANSACTION_TIME_FACTOR * limits.seconds}
    box.begin({txn_isolation = 'read-confirmed', timeout = TRANSACTION_TIMEOUT})
    local succeeded, result = yield_points.pcall(yield_with_same_buckets, read, extended_limits)
    box.rollback()
    return unwrap_pcall(succeeded, result)
end

--- Runs a read of memtx that must see one snapshot. Needs MVCC. A read that takes long is repeated in a transaction, which keeps
--- its snapshot across yields.
---@param read LimitedRead
---@param limits ReadLimits
function long_reads.run_on_snapshot(read, limits)
    local is_abandoned = false
    local function abandon_if_long(slice_count)
        if slice_count >= SLICES_WITHOUT_TRANSACTION then
            yield_points.disable()
            is_abandoned = true
            -- This is the answer if no time is left for a second attempt. As in read/meters.lua, 'rows' also stands for the time limit.
            error({exceeded = 'rows'}, 0)
        end
    end

    local answer = unwrap_pcall(yield_points.pcall(abandon_if_long, read, limits))
    local has_time_left = limits.seconds > SLICES_WITHOUT_TRANSACTION * slices.SECONDS
    if not is_abandoned or not has_time_left then
        return answer
    end

    -- The first attempt has blocked the node for its whole time, so other requests run before the second attempt.
    yield_with_same_buckets()
    return run_in_transaction(read, limits)
end

return long_reads
