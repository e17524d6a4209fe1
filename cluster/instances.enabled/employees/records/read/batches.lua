-- The operation `read`, which serves a batch: rows, pages, counts and groups of any spaces. Each read can be for many ids or parents, so a
-- gateway needs one call for each level of a GraphQL query. docs/protocol.md#batches has the format.
--
-- Without `timeout`, all reads are short: a read that needs more than a few milliseconds is answered with `is_deferred`. The gateway then
-- repeats it with a timeout, which allows a long read: one that yields to other requests.
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local clock = require('clock')
local digested_rows = require('records.read.digested_rows')
local fiber = require('fiber')
local linearizable_reads = require('records.read.linearizable_reads')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local merging = require('records.read.merging')
local meters = require('records.read.meters')
local moments = require('records.moments.moments')
local packing = require('records.read.packing')
local queries = require('records.read.queries')
local slices = require('records.storage.slices')
local validation = require('records.values.validation')

local batches = {}

---@class Batch: ReadCall
---@field reads table[]
---@field timeout number? Seconds.
---@field hold number? The seconds for which the gateway can use the mark that reads with `mark = true` get.
---@field digests boolean? True to add the digest of each row (read/digested_rows.lua).
---@field explain boolean? True to add the plan to each answer.

local MAX_READS = 200
-- Seconds. No gateway waits longer.
local MAX_TIMEOUT = 3600
-- Seconds. If the current pass of the event loop has already taken longer, a batch yields before it reads: see batches.serve().
local MAX_REPLY_DELAY = 0.3e-3

local BATCH_KEYS = validation.set({'op', 'hash', 'reads', 'consistency', 'bookmark', 'logs', 'timeout', 'hold', 'digests', 'explain'})

---@param batch Batch
local function check_batch(batch)
    validation.check_keys(batch, BATCH_KEYS, 'a batch')
    if type(batch.reads) ~= 'table' or #batch.reads > MAX_READS then
        validation.refuse('reads that are no list of up to %d reads', MAX_READS)
    elseif batch.timeout ~= nil and type(batch.timeout) ~= 'number' then
        validation.refuse('a timeout that is no number')
    end
    local needs_single_lists = batch.digests or batch.consistency == 'linearizable'
    for _, read in ipairs(batch.reads) do
        if read.each ~= nil and (needs_single_lists or read.budget ~= nil) then
            validation.refuse('each together with digests, a budget or a linearizable read')
        end
    end
end

local function answer_as_short_read(query, meter, answer_options)
    query.is_packed = query.digested == nil and packing.can_pack(query, meter)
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

---@param batch Batch
---@param deadline_at number|false False for a short read.
---@return Answer
local function answer_query(query, batch, deadline_at, answer_options)
    if query.request.kind == 'merge' then
        return merging.answer(query)
    elseif batch.consistency == 'linearizable' then
        return linearizable_reads.answer(query, deadline_at and 'long' or 'short', answer_options)
    elseif deadline_at then
        return answer_until(deadline_at, query, answer_options)
    end
    return answer_as_short_read(query, answers.new_short_meter(query), answer_options)
end

---@param batch Batch
---@return Answer
local function answer_with_digests(query, batch, deadline_at, answer_options)
    local cached_answer = query.kind == 'rows' and digested_rows.read(query, answer_options.max_bytes)
    if cached_answer then
        return cached_answer
    end
    query.digested = {}
    local answer = answer_query(query, batch, deadline_at, answer_options)
    digested_rows.add_digests(answer, query)
    return answer
end

---@param batch Batch
local function answer_reads(batch, catalog)
    local deadline_at = batch.timeout ~= nil and clock.monotonic() + math.min(batch.timeout, MAX_TIMEOUT)
    local slice = slices.start(calls.get_seconds(batch))
    local answer_options = {max_bytes = calls.BYTES, explains = batch.explain == true}
    local answer_one = batch.digests and answer_with_digests or answer_query
    local reply = {answers = {}, positions = {}}

    for i, read in ipairs(batch.reads) do
        if i > 1 and (answer_options.max_bytes <= 0 or slice:is_over()) then
            break
        end
        local started_at = clock.monotonic()
        if read.mark == true then
            reply.mark = reply.mark or moments.take_mark(catalog, tonumber(batch.hold) or 0)
            read.mark = reply.mark
        end
        local query = queries.parse(read.kind, read, catalog)
        local needs_positions = query.kind == 'page' and not read.omits_positions
        local earlier_positions
        if needs_positions and query.mark ~= nil and not query.mark:is_present() then
            earlier_positions = calls.list_earlier_positions(query)
        elseif needs_positions then
            calls.add_positions(reply.positions, query)
        end

        local answer = answer_one(query, batch, deadline_at, answer_options)
        answer.positions = earlier_positions
        answer.seconds = clock.monotonic() - started_at
        answer_options.max_bytes = answer_options.max_bytes - answer.bytes
        reply.answers[i] = answer
    end
    return reply
end

local function answer_when_admitted(batch, catalog)
    long_reads.pause(long_read_queue.wait)
    return answer_reads(batch, catalog)
end

local function answer_as_long_reads(batch, catalog)
    return long_read_queue.run(answer_when_admitted, batch, catalog)
end

---@param batch Batch
function batches.serve(batch)
    local _, refusal = validation.parse(check_batch, batch)
    if refusal ~= nil then
        return refusal
    end
    -- Tarantool sends replies only at the end of a pass of its event loop. fiber.clock() stands still during a pass, so the difference
    -- is the time for which earlier replies can have waited. A yield sends them, and the gateway works on them while this batch is read.
    if clock.monotonic() - fiber.clock() > MAX_REPLY_DELAY then
        fiber.yield()
    end

    if batch.timeout == nil then
        return calls.serve(answer_reads, batch)
    elseif batch.consistency == 'linearizable' then
        return linearizable_reads.run_alone(calls.serve, answer_reads, batch)
    end
    return calls.serve(answer_as_long_reads, batch)
end

return batches
