-- Serves a batch: rows, pages, counts and groups of any spaces in one call of records.pages. Each read can be for many ids or
-- parents, so a gateway needs one call for each level of a GraphQL query. docs/protocol.md#batches has the format.
--
-- Without `options.timeout`, all reads are short: they never yield, and a read that needs more than a few milliseconds is answered with
-- `is_deferred`. The gateway then repeats it with a timeout, which allows a long read: one that yields to other requests.
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local clock = require('clock')
local fiber = require('fiber')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local meters = require('records.read.meters')
local packing = require('records.read.packing')
local queries = require('records.read.queries')
local slices = require('records.storage.slices')
local validation = require('records.values.validation')

local batches = {}

local MAX_READS = 200
-- Seconds. No gateway waits longer.
local MAX_TIMEOUT = 3600
-- Seconds. If the current pass of the event loop has already taken longer, a batch yields before it reads: see batches.serve().
local MAX_REPLY_DELAY = 0.3e-3

local KEYS_BY_KIND = {
    rows = validation.set({'kind', 'space', 'derived', 'access', 'buckets', 'select', 'ids'}),
    count = validation.set({'kind', 'space', 'derived', 'access', 'buckets', 'filter', 'each', 'after', 'groups', 'moment', 'hold'}),
    page = validation.set({
        'kind', 'space', 'derived', 'access', 'buckets', 'select', 'filter', 'each',
        'order', 'then', 'then_by', 'descending', 'after', 'before', 'limit', 'offset', 'logs', 'omits_positions', 'moment', 'hold',
    }),
}

local function check_batch(requests, options)
    if #requests > MAX_READS then
        validation.refuse('a batch of %d reads: %d are the most', #requests, MAX_READS)
    elseif options.consistency == 'linearizable' or options.digests then
        validation.refuse('a batch that must be one snapshot')
    elseif options.timeout ~= nil and type(options.timeout) ~= 'number' then
        validation.refuse('a timeout that is no number')
    end
    for _, request in ipairs(requests) do
        if KEYS_BY_KIND[request.kind] == nil then
            validation.refuse('a read of the kind %s', tostring(request.kind))
        end
    end
end

local function answer_as_short_read(query, meter, answer_options)
    query.is_packed = packing.can_pack(query, meter)
    local answer = answers.build(query, meter, answer_options)
    if query.is_packed then
        answer.results, answer.bytes = packing.pack(query, answer.results)
        query.is_packed = false
    end
    return answer
end

-- Answers a read that may take long. A continued page tries a short read first, which sends its rows several times as fast. If that
-- runs out of time, few rows match, and a long read gets much further.
local function answer_until(deadline_at, query, answer_options)
    local is_continued_page = query.kind == 'page' and query.after ~= nil and (query.path == nil or query.path.depth > 0)
    if is_continued_page then
        local meter = answers.new_short_meter(query)
        local answer = answer_as_short_read(query, meter, answer_options)
        local is_out_of_time = meter.should_stop and answer.scanned_to ~= nil
        if not answer.is_deferred and not is_out_of_time then
            return answer
        end
    end
    return answers.build(query, meters.long({deadline_at = deadline_at, waits_first = is_continued_page}), answer_options)
end

local function answer_reads(requests, options, catalog)
    local deadline_at = options.timeout ~= nil and clock.monotonic() + math.min(options.timeout, MAX_TIMEOUT)
    local slice = slices.start(calls.get_seconds(options))
    local answer_options = {max_bytes = calls.BYTES, explains = options.explain == true}
    local reply = {answers = {}, positions = {}}

    for i, request in ipairs(requests) do
        if i > 1 and (answer_options.max_bytes <= 0 or slice:is_over()) then
            break
        end
        local started_at = clock.monotonic()
        local query = queries.parse(request.kind, request, KEYS_BY_KIND[request.kind], catalog)
        if query.kind == 'page' and not request.omits_positions then
            calls.add_positions(reply.positions, query)
        end

        local answer
        if deadline_at then
            answer = answer_until(deadline_at, query, answer_options)
        else
            answer = answer_as_short_read(query, answers.new_short_meter(query), answer_options)
        end
        answer.seconds = clock.monotonic() - started_at
        answer_options.max_bytes = answer_options.max_bytes - answer.bytes
        reply.answers[i] = answer
    end
    return reply
end

local function answer_when_admitted(requests, options, catalog)
    long_reads.pause(long_read_queue.wait)
    return answer_reads(requests, options, catalog)
end

local function read_batch(requests, options, catalog)
    validation.parse_or_raise(check_batch, requests, options)
    if options.timeout ~= nil then
        return long_read_queue.run(answer_when_admitted, requests, options, catalog)
    end
    return answer_reads(requests, options, catalog)
end

--- True if the first argument of records.pages is a batch.
function batches.is_batch(requests)
    return type(requests) == 'table' and type(requests[1]) == 'table' and requests[1].kind ~= nil
end

function batches.serve(requests, options, hash)
    -- Tarantool sends replies only at the end of a pass of its event loop. fiber.clock() stands still during a pass, so the difference
    -- is the time for which earlier replies can have waited. A yield sends them, and the gateway works on them while this batch is read.
    if clock.monotonic() - fiber.clock() > MAX_REPLY_DELAY then
        fiber.yield()
    end
    return calls.serve(read_batch, requests, options, hash)
end

return batches
