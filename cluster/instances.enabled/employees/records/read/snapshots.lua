-- Answers all reads of a serializable query from one moment (moments/moments.lua): src/records/store/snapshot-reader.ts.
-- The reads have the form and the limits of those that a commit repeats.
local buckets = require('records.catalog.buckets')
local calls = require('records.read.calls')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local moments = require('records.moments.moments')
local msgpack = require('msgpack')
local queries = require('records.read.queries')
local single_reads = require('records.read.single_reads')
local yield_points = require('records.values.yield_points')

local snapshots = {}

-- As for a linearizable read: a snapshot first gets SHORT, and then waits in a queue to get LONG.
local SHORT = {rows = 500, bytes = 6 * 2 ^ 20}
local LONG = {rows = 10000, bytes = SHORT.bytes}

local function is_on_other_shard(read)
    return read.bucket ~= nil and not buckets.readable().has[read.bucket]
end

local function refuse(read, reason)
    return {status = 'rejected', code = 'READ_NOT_REPEATABLE', reason = reason, space = read.request.space, max = LONG.rows}
end

---@param parsed Query[]
local function answer_all(parsed, limits)
    local rows_left = limits.rows
    local answers = {}
    local bytes = 0
    for i, query in ipairs(parsed) do
        local answer = rows_left > 0 and single_reads.answer_serializable(query, rows_left)
        if not answer then
            return refuse(query, 'scan')
        end
        -- `answer.bytes` omits small rows.
        bytes = bytes + #msgpack.encode(answer)
        if bytes > limits.bytes then
            return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = limits.bytes}
        end
        rows_left = rows_left - answer.examined
        answers[i] = answer
        yield_points.pass()
    end
    return {answers = answers}
end

local function answer_within(reads, catalog, limits)
    local parsed = {}
    local names = {}
    for i, read in ipairs(reads) do
        if is_on_other_shard(read) then
            return refuse(read, 'shard')
        end
        local query, obstacle = single_reads.parse_serializable(read, {catalog = catalog, engine = 'memtx'})
        if query == nil then
            return refuse(read, obstacle)
        end
        parsed[i] = query
        for name in pairs(queries.list_spaces(query)) do
            names[name] = true
        end
    end

    local moment = moments.open(names)
    for _, query in ipairs(parsed) do
        query.moment = moment
    end
    return moments.run(moment, long_reads.run_with_pauses, answer_all, parsed, limits)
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
