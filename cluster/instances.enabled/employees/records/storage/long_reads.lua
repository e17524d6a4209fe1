-- Keeps a read from holding the node where it cannot stop and continue in the next call: in the middle of one long string, and
-- anywhere in a linearizable read.
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local slices = require('records.storage.slices')
local transient_errors = require('replicaset.transient_errors')
local yield_points = require('records.values.yield_points')

local long_reads = {}

-- A linearizable read first runs without a transaction, which would keep a version of each row. 10,000 short rows fit in this time.
local SLICES_WITHOUT_TRANSACTION = 2
-- Tracking the rows of a transaction can take as long as reading them.
local TRANSACTION_COST = 2
-- Seconds. Replaces `database.txn_timeout`, which an application can have set to less than a read takes.
local TRANSACTION_TIMEOUT = 60

---@alias ReadLimits {rows: integer, seconds: number, bytes: integer}
---Returns the reply, the number of examined rows, and the name of the limit that has cut the reply short, if any.
---@alias LimitedRead fun(limits: ReadLimits): table, integer, string?

local function build_retry_reply(message)
    return {status = 'not_applied', code = 'TRY_AGAIN', message = message}
end

--- Lets other requests run by calling `wait`. Raises a reply if the read cannot continue afterwards: the iterator of a dropped
--- index ends without an error, and a former leader can have read rows that are not confirmed.
---@param wait fun(argument: any)
function long_reads.pause(wait, argument)
    local schema_version = binding.schema_version()
    local was_read_only = box.info.ro
    wait(argument)
    if box.info.ro ~= was_read_only or binding.schema_version() ~= schema_version then
        error(build_retry_reply('The leader or the schema has changed during the read'), 0)
    end
end

local function yield()
    long_reads.pause(fiber.sleep, 0)
end

-- The snapshot of a transaction lacks the rows of a bucket that arrives later.
local function yield_in_transaction()
    local readable = buckets.is_on() and buckets.readable()
    yield()
    if readable and buckets.readable() ~= readable then
        error(build_retry_reply('A bucket has moved during the read'), 0)
    end
end

-- Takes the results of a protected call of a LimitedRead. A raised reply becomes its result.
local function unwrap(done, result, examined, exceeded)
    if done then
        return result, examined, exceeded
    elseif type(result) == 'table' then
        return result, 0, result.exceeded
    elseif type(result) == 'cdata' and transient_errors[result.code] ~= nil then
        return build_retry_reply(tostring(result)), 0, nil
    end
    error(result, 0)
end

--- Runs a read that needs no snapshot, and yields after each slice.
---@param read LimitedRead
---@param limits ReadLimits
function long_reads.run(read, limits)
    return unwrap(yield_points.pcall(yield, read, limits))
end

local function run_in_transaction(read, limits)
    local extended_limits = {rows = limits.rows, bytes = limits.bytes, seconds = TRANSACTION_COST * limits.seconds}
    box.begin({txn_isolation = 'read-confirmed', timeout = TRANSACTION_TIMEOUT})
    local done, result, examined, exceeded = yield_points.pcall(yield_in_transaction, read, extended_limits)
    box.rollback()
    return unwrap(done, result, examined, exceeded)
end

--- Runs a read of memtx that must see one snapshot. Needs MVCC. A read that takes long is repeated in a transaction, which keeps
--- its snapshot across yields.
---@param read LimitedRead
---@param limits ReadLimits
function long_reads.run_on_snapshot(read, limits)
    local is_abandoned = false
    local function abandon_if_long(slice_count)
        if slice_count >= SLICES_WITHOUT_TRANSACTION then
            is_abandoned = true
            error({exceeded = 'rows'}, 0)
        end
    end
    local reply, examined, exceeded = unwrap(yield_points.pcall(abandon_if_long, read, limits))
    local has_time_left = limits.seconds > SLICES_WITHOUT_TRANSACTION * slices.SECONDS
    if not is_abandoned or not has_time_left then
        return reply, examined, exceeded
    end
    local can_continue, refusal = pcall(yield)
    if not can_continue then
        return unwrap(false, refusal)
    end
    return run_in_transaction(read, limits)
end

return long_reads
