-- Answers all reads of a serializable query from one state of the confirmed rows: src/records/store/snapshot-reader.ts. The reads have
-- the form and the limits of those that a commit repeats.
local buckets = require('records.catalog.buckets')
local calls = require('records.read.calls')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local msgpack = require('msgpack')
local single_reads = require('records.read.single_reads')
local yield_points = require('records.values.yield_points')

local snapshots = {}

-- As for a linearizable read: a snapshot first gets SHORT, and then waits in a queue to get LONG.
local SHORT = {rows = 500, seconds = 0.1, bytes = 6 * 2 ^ 20}
local LONG = {rows = 10000, seconds = 0.1, bytes = SHORT.bytes}

local function is_on_other_shard(read)
    return read.bucket ~= nil and not buckets.readable().has[read.bucket]
end

local function refuse(read, reason)
    return {status = 'rejected', code = 'READ_NOT_REPEATABLE', reason = reason, space = read.request.space, max = LONG.rows}
end

local function answer_all(reads, catalog, limits)
    local scope = {catalog = catalog, engine = 'memtx', rows_left = limits.rows}
    local answers = {}
    local bytes = 0
    for i, read in ipairs(reads) do
        if is_on_other_shard(read) then
            return refuse(read, 'shard')
        elseif scope.rows_left <= 0 then
            return refuse(read, 'scan')
        end
        local answer, obstacle = single_reads.read_in_transaction(read, scope)
        if answer == nil then
            return refuse(read, obstacle)
        end
        -- `answer.bytes` omits small rows.
        bytes = bytes + #msgpack.encode(answer)
        if bytes > limits.bytes then
            return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = limits.bytes}
        end
        scope.rows_left = scope.rows_left - answer.examined
        answers[i] = answer
        yield_points.pass()
    end
    return {answers = answers}
end

local function answer_within(reads, catalog, limits)
    if not box.cfg.memtx_use_mvcc_engine then
        return answer_all(reads, catalog, limits)
    end
    return long_reads.run_on_snapshot(function(within) return long_reads.catch_reply(answer_all, reads, catalog, within) end, limits)
end

local function read_snapshot(request, _, catalog)
    if is_on_other_shard(request) then
        return buckets.wrong_bucket()
    end
    local reply = answer_within(request.snapshot, catalog, SHORT)
    if reply.reason ~= 'scan' then
        return reply
    end
    return long_read_queue.run(function()
        long_reads.pause(long_read_queue.wait)
        return answer_within(request.snapshot, catalog, LONG)
    end)
end

---@param request {snapshot: table[], bucket: integer?} With sharding, the gateway has chosen this shard by `bucket`.
---@param options table
---@param hash string?
function snapshots.serve(request, options, hash)
    return calls.serve(read_snapshot, request, options, hash)
end

return snapshots
