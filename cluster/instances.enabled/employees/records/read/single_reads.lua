-- records.get, records.pages and records.count with one request for each list. Older gateways call them for all reads. The current
-- gateway calls them for reads that must fit one call: linearizable reads, and the reads of serializable mutations.
--
-- A list is a page, a count or groups. A meter (read/meters.lua) limits the work of a read, in steps: rows and index lookups. A short
-- read never yields, and is deferred if it needs more time. It is then repeated as a long read, which yields. A bounded read fails at
-- its limits. An answer with `scanned_to` has stopped at that key.
local advice = require('records.read.advice')
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local digested_rows = require('records.read.digested_rows')
local digests = require('records.values.digests')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local long_read_queue = require('records.read.long_read_queue')
local long_reads = require('records.storage.long_reads')
local merging = require('records.read.merging')
local meters = require('records.read.meters')
local queries = require('records.read.queries')
local slices = require('records.storage.slices')
local validation = require('records.values.validation')

local single_reads = {}

-- The limits of a linearizable read. It first gets SHORT, and then waits for a lock to get LONG: about 10 ms. Gateways accept
-- replies of 8 MiB, and the last row can exceed `bytes`.
local SHORT = {rows = 500, seconds = 2e-3, bytes = calls.BYTES}
local LONG = {rows = 10000, seconds = 0.2, bytes = 6 * 2 ^ 20}
-- Rows by id have no limit but their number and their size.
local UNLIMITED = {rows = math.huge, seconds = math.huge}
-- These calls have no timeout, so this ends a long read that finds no key to continue from.
local MAX_STEPS = 1e6
-- A reply reports its size only from here on: the gateway does not count smaller pages.
local MIN_REPORTED_BYTES = 2 ^ 14

local KEYS_BY_KIND = {
    rows = validation.set({'space', 'ids', 'buckets', 'access'}),
    count = validation.set({
        'space', 'filter', 'after', 'budget', 'buckets', 'access', 'groups', 'derived', 'moment', 'hold',
    }),
    page = validation.set({
        'space', 'order', 'then', 'then_by', 'descending', 'filter', 'after', 'before', 'limit', 'budget',
        'buckets', 'merge', 'access', 'logs', 'offset', 'derived', 'select', 'moment', 'hold',
    }),
}
local SPACES_KEYS = validation.set({'spaces'})

-- The error code for each limit of a linearizable read. No further call continues such a read.
local REFUSALS = {rows = 'TOO_MANY_EXAMINED', bytes = 'REPLY_TOO_LARGE'}
-- The reply for a count that has exceeded its limits only because old MVCC versions of rows slow it down. Once they are freed, a retry
-- succeeds.
local SLOWED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'A large transaction slows down the counts of this space'}

local function parse(kind, request, catalog)
    return queries.parse(kind, request, KEYS_BY_KIND[kind], catalog)
end

local function to_reported_bytes(bytes)
    return bytes >= MIN_REPORTED_BYTES and bytes or nil
end

-- Never returns a part of the rows, because an omitted row means "not found". After REPLY_TOO_LARGE, the gateway asks for fewer ids.
local function read_rows(query)
    local id_count = #query.request.ids
    local answer = answers.build(query, meters.bounded(UNLIMITED), {max_bytes = LONG.bytes + 1})
    if answer.bytes > LONG.bytes and id_count > 1 then
        return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = LONG.bytes}
    end

    local rows = {}
    for _, row in ipairs(answer.results) do
        if row ~= nil then
            rows[#rows + 1] = row
        end
    end
    return {rows = rows, columns = answer.columns, buckets = answer.buckets, bytes = to_reported_bytes(answer.bytes)}
end

local function read_rows_with_digests(query)
    local reply = digested_rows.read(query, calls.BYTES)
    if reply ~= nil then
        reply.bytes = to_reported_bytes(reply.bytes)
        return reply
    end
    local metered_reply = read_rows(query)
    metered_reply.digests = metered_reply.rows and digests.of(metered_reply.rows)
    return metered_reply
end

-- Answers a list within a meter, and within the `budget` of the request: the rows that it may examine for lack of an index.
local function answer_list(query, meter, max_bytes)
    local budget = tonumber(query.request.budget)
    if budget ~= nil then
        local causes = {filter = advice.for_filter(query.filter), order = advice.for_order(query, query.path)}
        meter.budget = {rows = budget, advice = causes, spent_by_space = {}, spent = 0}
    end
    local answer = answers.build(query, meter, {max_bytes = max_bytes, continues_full_pages = true})
    answer.spent = meter.budget and math.ceil(meter.budget.spent)
    answer.is_slowed = meter.is_slowed
    return answer
end

-- Answers a list that can be continued by another call.
local function answer_in_steps(query, max_bytes)
    local answer = answer_list(query, answers.new_short_meter(query), max_bytes)
    if answer.is_deferred then
        answer = long_read_queue.run(answer_list, query, meters.long({steps = MAX_STEPS, waits_first = true}), max_bytes)
    end
    if answer.exceeded ~= nil then
        answer.too_expensive = {space = query.space.declared_name, fields = {}, can_index = false}
    end
    return answer
end

-- Answers a whole list in one call. If the list does not fit the limits, `answer.exceeded` names the limit: 'rows' or 'bytes'.
local function answer_at_once(query, limits)
    local meter = meters.bounded({rows = limits.rows, seconds = limits.seconds, can_yield = true})
    local answer = answer_list(query, meter, limits.bytes)
    if answer.scanned_to ~= nil and query.kind ~= 'page' then
        answer.exceeded = 'rows'
    elseif answer.scanned_to ~= nil and #answer.results[1] < query.limit then
        answer.exceeded = 'bytes'
    end
    return answer
end

-- Answers a whole list, or raises the refusal.
local function answer_linearizable(query, limits)
    local answer = long_reads.run_with_pauses(answer_at_once, query, limits)
    local exceeded = answer.exceeded
    if exceeded == nil then
        return answer
    elseif answer.is_slowed and limits ~= SHORT then
        error(SLOWED, 0)
    end
    error({
        status = 'rejected',
        code = REFUSALS[exceeded],
        max = limits[exceeded],
        examined = answer.examined,
        missing_index = answer.missing_index,
        plan = answer.plan,
    }, 0)
end

local RESULT_KEYS = {page = 'rows', count = 'count', groups = 'groups'}

local function to_reply(query, answer)
    return {
        [RESULT_KEYS[query.kind]] = answer.results[1],
        scanned_to = answer.scanned_to,
        moment = answer.moment,
        key_fields = answer.key_fields,
        has_skipped = answer.has_skipped and answer.has_skipped[1],
        too_expensive = answer.too_expensive,
        examined = answer.spent or answer.examined,
        steps = answer.spent and answer.examined,
        bytes = to_reported_bytes(answer.bytes),
        buckets = answer.buckets,
        columns = answer.columns,
        is_collated = answer.is_collated,
        missing_index = answer.missing_index,
        plan = answer.plan,
    }
end

-- In the three functions below, `limits` are those of a linearizable read, and nil for any other.

local function read_list(query, max_bytes, limits)
    -- A request with `merge` reads no rows: it asks for the order of keys from the pages of several shards.
    if query.request.merge ~= nil and query.coverage ~= nil then
        return {merged = merging.merge(query, query.request.merge), buckets = query.coverage.covered.text}, 0
    end
    local answer = limits and answer_linearizable(query, limits) or answer_in_steps(query, max_bytes)
    return to_reply(query, answer), answer.bytes
end

local function read_count(request, _, catalog, limits)
    return (read_list(parse('count', request, catalog), calls.BYTES, limits))
end

-- Omits the last pages if the call reaches a limit. A linearizable call is rejected instead.
local function read_pages(requests, options, catalog, limits)
    if type(requests) ~= 'table' then
        validation.explain('This version does not take pages that are no list')
    end
    local slice = slices.start(limits and limits.seconds or calls.get_seconds(options))
    local bytes_left = limits and limits.bytes or calls.BYTES
    local reply = {pages = {}, positions = {}}
    for i, request in ipairs(requests) do
        if i > 1 and (bytes_left <= 0 or slice:is_over()) then
            if limits ~= nil then
                local exceeded = bytes_left <= 0 and 'bytes' or 'rows'
                return {status = 'rejected', code = REFUSALS[exceeded], max = limits[exceeded]}
            end
            break
        end
        local query = parse('page', request, catalog)
        calls.add_positions(reply.positions, query)
        if options.digests then
            query.digested = {}
        end
        local page, bytes = read_list(query, bytes_left, limits)
        page.digests = options.digests and page.rows and digested_rows.list_digests(query, page.rows) or nil
        reply.pages[i] = page
        bytes_left = bytes_left - bytes
    end
    return reply
end

-- Lets one linearizable read with the LONG limits run at a time. Each such read first waits for a majority of the nodes, which lets the
-- event loop run between two reads. A hundred reads without a break would delay the leader's heartbeats until it is deposed.
local long_read_lock = fiber.channel(1)
-- Seconds. The gateway retries until the deadline of its request.
local LOCK_TIMEOUT = 1

local function serve_lists(read, request, options, hash)
    if type(options) ~= 'table' or options.consistency ~= 'linearizable' then
        return calls.serve(read, request, options, hash)
    end

    local function serve_within(limits)
        return calls.serve(function(_, _, catalog) return read(request, options, catalog, limits) end, request, options, hash)
    end
    local reply = serve_within(SHORT)
    if reply.code ~= REFUSALS.rows and reply.code ~= REFUSALS.bytes then
        return reply
    elseif not long_read_lock:put(true, LOCK_TIMEOUT) then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'Other linearizable lists are being read'}
    end
    return fibers.finally(function() long_read_lock:get() end, serve_within, LONG)
end

local function read_ids(request, options, catalog)
    local query = parse('rows', request, catalog)
    if options.digests then
        return read_rows_with_digests(query)
    end
    return read_rows(query)
end

-- Replies with the rows and digests of each request of `request.spaces`, or with null for one that needs a call of its own.
local function read_ids_of_spaces(request, _, catalog)
    validation.parse_or_raise(validation.check_keys, request, SPACES_KEYS, 'a read of several spaces')
    local replies = {}
    local bytes_left = calls.BYTES
    for i, space_request in ipairs(request.spaces) do
        local reply = digested_rows.read(parse('rows', space_request, catalog), bytes_left)
        if reply ~= nil then
            bytes_left = bytes_left - reply.bytes
            reply.bytes = to_reported_bytes(reply.bytes)
        end
        replies[i] = reply or box.NULL
    end
    return {spaces = replies}
end

function single_reads.get(request, options, hash)
    local has_several_spaces = type(request) == 'table' and request.spaces ~= nil
    return calls.serve(has_several_spaces and read_ids_of_spaces or read_ids, request, options, hash)
end

function single_reads.pages(requests, options, hash)
    return serve_lists(read_pages, requests, options, hash)
end

function single_reads.count(request, options, hash)
    return serve_lists(read_count, request, options, hash)
end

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

-- Returns nil if the read exceeds a limit.
local function read_within(query, max_rows)
    if query.kind == 'rows' then
        local reply = read_rows_with_digests(query)
        return reply.rows and {
            rows = reply.rows, digests = reply.digests, columns = reply.columns, examined = #query.request.ids, bytes = reply.bytes or 0,
        }
    end
    query.expected_rows = query.limit and math.min(query.limit, MAX_EXPECTED_ROWS)
    query.digested = {}
    local answer = answer_at_once(query, {rows = max_rows, seconds = SERIALIZABLE_SECONDS, bytes = LONG.bytes})
    if answer.exceeded ~= nil and answer.is_slowed then
        error(SLOWED, 0)
    elseif answer.exceeded ~= nil or answer.results[1] == nil then
        return nil
    end
    return {[RESULT_KEYS[query.kind]] = answer.results[1], columns = answer.columns, examined = answer.examined, bytes = answer.bytes}
end

--- Parses a read of serializable code. Raises the reply if another node or a later attempt can serve the read.
---@param read {kind: 'row'|'page'|'count'|'groups', request: table}
---@param scope {catalog: table, engine: 'memtx'|'vinyl'}
---@return Query?
---@return 'shard'|'engine'|nil obstacle Why the read is impossible there.
function single_reads.parse_serializable(read, scope)
    local query, refusal = validation.parse(parse, PARSED_KINDS[read.kind], read.request, scope.catalog)
    if refusal ~= nil and refusal.status == 'rejected' then
        return nil, 'shard'
    elseif refusal ~= nil then
        error(refusal, 0)
    elseif not queries.reads_only(query, scope.engine) then
        return nil, 'engine'
    end
    return query, nil
end

--- Answers the result of parse_serializable(). Returns nil if that needs more than `max_rows` rows.
---@param query Query
---@return TransactionAnswer?
function single_reads.answer_serializable(query, max_rows)
    local answer = read_within(query, max_rows)
    if answer == nil then
        return nil
    elseif answer.rows ~= nil then
        answer.digests = answer.digests or digested_rows.list_digests(query, answer.rows)
        answer.result = table.concat(answer.digests)
    elseif answer.groups ~= nil then
        -- Many groups are packed already (read/packing.lua).
        answer.result = digests.of_set(type(answer.groups) == 'table' and answer.groups or answer.groups:decode())
    else
        answer.result = answer.count
    end
    return answer
end

--- Answers a read in the open transaction of a write. Raises the reply if another node or a later attempt can serve the read.
---@param read {kind: 'row'|'page'|'count'|'groups', request: table}
---@param scope ReadScope
---@return TransactionAnswer?
---@return 'shard'|'engine'|'scan'|nil obstacle Why the read is impossible there.
function single_reads.read_in_transaction(read, scope)
    local query, obstacle = single_reads.parse_serializable(read, scope)
    if query == nil then
        return nil, obstacle
    end
    local answer = single_reads.answer_serializable(query, scope.rows_left)
    return answer, answer == nil and 'scan' or nil
end

return single_reads
