-- Answers all reads of a serializable query from one moment (moments/moments.lua). Only gateways of protocol 2 ask for that.
-- The reads have the form and the limits of those that a commit repeats.
local buckets = require('records.catalog.buckets')
local calls = require('records.read.calls')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local moments = require('records.moments.moments')
local msgpack = require('msgpack')
local queries = require('records.read.queries')
local serializable_reads = require('records.read.serializable_reads')
local validation = require('records.values.validation')
local yield_points = require('records.values.yield_points')

local snapshots = {}

-- As for a linearizable read: a snapshot first gets SHORT, and then waits in a queue to get LONG.
local SHORT = {rows = 500, bytes = calls.MAX_LIST_BYTES}
local LONG = {rows = 10000, bytes = SHORT.bytes}

local REQUEST_KEYS = validation.set({'op', 'hash', 'reads', 'bucket', 'consistency'})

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
        local answer = rows_left > 0 and serializable_reads.answer(query, rows_left)
        if not answer then
            return refuse(query, 'scan')
        end
        -- `answer.bytes` omits the digests.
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

-- Returns {queries, space_names}, or a refusal.
local function parse_all(reads, catalog)
    local parsed = {queries = {}, space_names = {}}
    for i, read in ipairs(reads) do
        if is_on_other_shard(read) then
            return refuse(read, 'shard')
        end
        local query, obstacle = serializable_reads.parse(read, {catalog = catalog, engine = 'memtx'})
        if query == nil then
            return refuse(read, obstacle)
        end
        parsed.queries[i] = query
        for name in pairs(queries.list_spaces(query)) do
            parsed.space_names[name] = true
        end
        yield_points.pass()
    end
    return parsed
end

local function answer_within(reads, catalog, limits)
    local readable = buckets.is_on() and buckets.readable()
    local parsed = long_reads.run_with_pauses(parse_all, reads, catalog)
    if parsed.queries == nil then
        return parsed
    elseif readable and buckets.readable() ~= readable then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'A bucket has moved while the reads were parsed'}
    end

    local moment = moments.open(parsed.space_names)
    for _, query in ipairs(parsed.queries) do
        query.moment = moment
    end
    return moments.run(moment, long_reads.run_with_pauses, answer_all, parsed.queries, limits)
end

local function read_snapshot(request, catalog)
    validation.parse_or_raise(validation.check_keys, request, REQUEST_KEYS, 'a snapshot')
    if is_on_other_shard(request) then
        return buckets.wrong_bucket()
    end
    local reply = answer_within(request.reads, catalog, SHORT)
    if reply.reason ~= 'scan' then
        return reply
    end
    return long_read_queue.run(function()
        long_reads.pause(long_read_queue.wait)
        return answer_within(request.reads, catalog, LONG)
    end)
end

---@param request {reads: table[], bucket: integer?} With sharding, the gateway has chosen this shard by `bucket`.
function snapshots.serve(request)
    return calls.serve(read_snapshot, request)
end

return snapshots
