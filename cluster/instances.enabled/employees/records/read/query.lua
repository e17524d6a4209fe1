-- records.get, records.pages and records.count. A call examines a limited number of rows for a limited time, so it never
-- blocks Tarantool's thread for long. It returns the key where it stopped, and the gateway continues from there. A scan does
-- not yield, so it sees a consistent snapshot; catalog/indexes.lua, read/search.lua and storage/long_reads.lua have the exceptions.
-- A linearizable read must fit in one call. docs/decisions/0017 has the costs.
local advice = require('records.read.advice')
local collectors = require('records.read.collectors')
local consistency = require('records.read.consistency')
local coverage = require('records.read.coverage')
local digests = require('records.values.digests')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local filter = require('records.read.filter')
local garbage = require('records.storage.garbage')
local groups = require('records.read.groups')
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local long_reads = require('records.storage.long_reads')
local merging = require('records.read.merging')
local plans = require('records.read.plans')
local ranks = require('records.read.ranks')
local recorder = require('records.changes.recorder')
local row_versions = require('records.storage.row_versions')
local rules = require('records.read.rules')
local searches = require('records.read.search')
local slices = require('records.storage.slices')
local sorting = require('records.read.sorting')
local spaces = require('records.catalog.spaces')
local time_hints = require('records.catalog.time_hints')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local MAX_IDS = 500
-- Limits of one call. `rows` take about 0.3 ms of Tarantool's thread. `seconds` covers the slow cases: LuaJIT compiles
-- new code, or a filter searches long texts. `bytes` limits the rows in the reply, because a large reply delays all
-- others on the connection; the gateway fetches larger pages in parts.
local SHORT = {rows = 500, seconds = 2e-3, bytes = 2 ^ 20}
-- The pages of a live query should be one snapshot.
local STAMPED = {rows = SHORT.rows, seconds = 5e-3, bytes = SHORT.bytes}
-- For a linearizable read that exceeds SHORT: about 10 ms. Gateways accept replies of 8 MiB, and the last row can exceed `bytes`.
local LONG = {rows = 10000, seconds = 0.1, bytes = 6 * 2 ^ 20}
-- Of a count that borrows its rows, and so leaves no garbage. Groups divide it by their work for each row.
local BORROWED_ROWS = 5000
local ROWS_PER_CLOCK_CHECK = 16
-- Ranks change with each write, so their loops have no yield points.
local MAX_RANK_SECONDS = 0.04
-- A reply reports its size only from here on: the gateway does not count smaller pages.
local MIN_REPORTED_BYTES = 2 ^ 14
-- A reply names a missing index if the call has examined this many rows beyond its page.
local MIN_ADVISED_ROWS = 100

local GET = validation.set({'space', 'ids', 'buckets', 'access'})
-- Older gateways send `is_continued`, which is ignored.
local PAGE = validation.set({
    'space', 'order', 'then', 'then_by', 'descending', 'filter', 'after', 'before', 'limit', 'budget', 'is_continued',
    'buckets', 'merge', 'access', 'logs', 'offset',
})
local COUNT = validation.set({'space', 'filter', 'after', 'budget', 'is_continued', 'buckets', 'access', 'groups'})

local function parse_space(request, known, catalog)
    validation.check_keys(request, known, 'a read')
    local space = catalog:find(request.space) or validation.refuse('the space %s', request.space)
    consistency.check_space(space)
    return space
end

local function parse_ids(request, catalog)
    local space = parse_space(request, GET, catalog)
    filter.require_access(space, request.access)
    if #request.ids > MAX_IDS then
        validation.refuse('a read of %d ids: %d are the most', #request.ids, MAX_IDS)
    end
    return {space = space, ids = request.ids, coverage = coverage.parse(space, request.buckets)}
end

-- Returns a scan (read/iterators.lua) that also has {collector, filter, before, limit, coverage}, or a search.
local function new_scan(collector, compiled, order, request)
    local space = compiled.space
    time_hints.check_scan(space, order, compiled)
    local scan = {
        collector = collector,
        space = space,
        order = order,
        descending = request.descending == true,
        after = wire.parse_key(order, request.after),
        before = wire.parse_key(order, request.before),
        filter = compiled,
        limit = request.limit,
        offset = request.offset,
        logs = request.logs,
        name = request.space,
        coverage = coverage.parse(space, request.buckets),
    }
    compiled.coverage = scan.coverage
    if compiled.clauses ~= nil or request.then_by ~= nil or request.budget ~= nil then
        return searches.new(scan, request)
    end
    scan.plan = plans.choose(scan)
    return scan
end

local function parse_page(request, catalog)
    local space = parse_space(request, PAGE, catalog)
    local following = request.then_by ~= nil and sorting.parse_names(request) or request['then']
    local order = plans.order_by(space, request.order, following)
    local scan = new_scan(collectors.page, filter.compile(space, request.filter, request.access), order, request)
    if scan.coverage ~= nil then
        merging.prepare(scan, request.merge)
    end
    return scan
end

local function parse_pages(requests, catalog)
    local pages = {}
    for i, request in ipairs(requests) do
        pages[i] = parse_page(request, catalog)
    end
    return pages
end

local function parse_count(request, catalog)
    local space = parse_space(request, COUNT, catalog)
    local compiled = filter.compile(space, request.filter, request.access)
    if request.groups == nil then
        return new_scan(collectors.count, compiled, plans.order_to_count(space, compiled), request)
    end
    local wanted = groups.parse(compiled, request.groups)
    local scan = new_scan(groups, compiled, wanted.order, request)
    scan.groups = wanted
    return scan
end

-- The functions below feed the collector of a scan. They return the row at which it has stopped, or nil if none remain.

-- Stops when `max_rows` or the deadline is reached. Always examines some rows, so that each call makes progress.
local function feed_from_plan(scan, result, max_rows, deadline)
    local add, taken, began_at = scan.collector.add, 0, scan.after and yield_points.cpu_time()
    local slice = slices.ending_at(deadline)
    -- A condition can take milliseconds on one long text.
    local rows_per_check = #scan.filter.fields > 0 and 1 or ROWS_PER_CLOCK_CHECK
    for row in plans.candidates(scan) do
        -- The way back to `after` does not count: it yields, and can take longer than a whole call (indexes.open_after).
        if taken == 0 and began_at then
            slice = slices.ending_at(deadline + yield_points.cpu_time() - began_at)
        end
        if scan.before ~= nil and iterators.has_ended(scan, row) then
            return nil
        end
        taken = taken + 1
        local is_enough = filter.matches(scan.filter, row) and add(result, row, scan)
        if is_enough or scan.examined >= max_rows or (taken % rows_per_check == 0 and slice:is_over()) then
            return row
        elseif scan.is_linearizable then
            yield_points.pass()
        end
    end
end

-- For a bucket that has moved here during a count: a scan of the whole shard for each would outlast the request.
local function feed_from_buckets(scan, result, found)
    for _, row in ipairs(found) do
        if filter.matches(scan.filter, row) and iterators.has_begun(scan, row) then
            scan.collector.add(result, row, scan)
        end
    end
    scan.examined = #found
end

local function feed(scan, result, limits, deadline)
    local covered, limit = scan.coverage, scan.limit
    if limit == nil and covered ~= nil and not scan.plan.is_hash_order then
        local began_at, few = yield_points.cpu_time(), covered:few_rows(limits.rows)
        if few then
            return feed_from_buckets(scan, result, few)
        end
        -- The attempt can take as long as a whole call, which would then hardly advance.
        deadline = deadline + yield_points.cpu_time() - began_at
    elseif limit ~= nil and limit > 0 and limit <= limits.rows and iterators.can_select(scan) and (covered == nil or covered.is_whole) then
        return scan.collector.take(result, iterators.first(scan), scan)
    end
    return feed_from_plan(scan, result, limits.rows, deadline)
end

local function advised(scan, reply, examined)
    if (reply.steps or examined) >= MIN_ADVISED_ROWS + (reply.rows and #reply.rows or 0) then
        reply.missing_index = advice.missing_index(scan)
    end
    return reply, examined
end

-- Returns the reply of the collector, and the number of examined rows.
local function collect(scan, limits, deadline, is_linearizable)
    scan.examined = 0
    scan.is_linearizable = is_linearizable
    if scan.runs ~= nil then
        return merging.merge(scan), scan.limit
    elseif scan.is_search then
        return advised(scan, searches.run(scan, is_linearizable and limits or nil))
    end
    local result = scan.collector.new(scan)
    local last = feed(scan, result, limits, deadline)
    return advised(scan, scan.collector.finish(result, scan, last and wire.key(scan.order, last), scan.examined), scan.examined)
end

-- The time that a call has for ranks (read/ranks.lua).
local function start_slice(limits)
    local seconds = math.max(limits.seconds, slices.SECONDS)
    return slices.start(math.min(seconds, MAX_RANK_SECONDS))
end

-- get(), read_pages() and count() return the reply, the number of examined rows, and the limit that cut the reply short, if any.

-- Never returns a partial result, because an omitted row means "not found". After REPLY_TOO_LARGE, the gateway asks for fewer ids.
local function get(request)
    local found, bytes = {}, 0
    for i, id in ipairs(request.ids) do
        local key = wire.parse_id(request.space, id)
        local row = key and indexes.get(request.space.name, key)
        if row ~= nil and (request.coverage == nil or request.coverage:has(row)) then
            table.insert(found, row)
            bytes = bytes + row:bsize()
        end
        if bytes > LONG.bytes and #request.ids > 1 then
            return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = LONG.bytes}, i, nil
        end
    end
    found = request.coverage and request.coverage:finish_rows(found) or found
    local reported_bytes = bytes >= MIN_REPORTED_BYTES and bytes or nil
    return {rows = wire.rows(request.space, found), columns = request.space.columns, bytes = reported_bytes}, #request.ids, nil
end

-- Reads one page per scan. Omits the remaining pages when a limit is reached. `positions` are those of the change log, by space.
local function read_pages(scans, limits, is_linearizable)
    local deadline = yield_points.cpu_time() + limits.seconds
    local slice = start_slice(limits)
    local pages, positions, examined, bytes, exceeded = {}, {}, 0, 0, nil
    for i, scan in ipairs(scans) do
        if i > 1 and (bytes >= limits.bytes or yield_points.cpu_time() >= deadline) then
            return {pages = pages, positions = positions}, examined, bytes >= limits.bytes and 'bytes' or 'rows'
        end
        positions[scan.name] = positions[scan.name] or recorder.position(scan.space.name)
        for j = 1, scan.logs and #scan.logs or 0 do
            positions[scan.logs[j]] = positions[scan.logs[j]] or recorder.position(scan.space.catalog.stored_names[scan.logs[j]] or '')
        end
        scan.max_bytes = limits.bytes - bytes
        scan.slice = slice
        local has_skipped = scan.offset and ranks.skip(scan, scan.offset)
        local page, of_page = coverage.read(collect, scan, limits, deadline, is_linearizable)
        if page.status ~= nil or page.exceeded ~= nil then
            return page, examined + of_page, page.exceeded
        end
        page.is_collated, page.columns, page.has_skipped = scan.is_collated, scan.space.columns, has_skipped
        local page_bytes = page.bytes or 0
        page.bytes = page_bytes >= MIN_REPORTED_BYTES and page_bytes or nil
        pages[i], examined, bytes = page, examined + of_page, bytes + page_bytes
        if page.scanned_to ~= nil and #page.rows < scan.limit then
            exceeded = bytes >= limits.bytes and 'bytes' or 'rows'
        end
    end
    return {pages = pages, positions = positions}, examined, exceeded
end

-- The number of the rows of a scan, if that does not need the scan; otherwise nil. Vinyl only estimates its length.
local function length_of(scan)
    if scan.filter.clauses ~= nil or scan.after ~= nil or scan.space.is_vinyl then
        return nil
    elseif #scan.filter.fields > 0 then
        return ranks.count(scan)
    elseif row_versions.are_many(box.space[scan.space.name].index[0]) then
        scan.is_slowed = true
        return nil
    end
    return scan.coverage == nil and box.space[scan.space.name]:len() or scan.coverage:count_all()
end

-- A count uses its rows before it yields. Merging prefixes can yield, and so do searches and vinyl.
local function borrow_rows(scan)
    if not indexes.CAN_BORROW or scan.is_search or scan.space.is_vinyl or #scan.plan.prefixes ~= 1 then
        return false
    end
    for _, compiled in ipairs(scan.filter.fields) do
        -- Such a condition has yield points.
        if compiled.searches_text and compiled.field.collation ~= nil then
            return false
        end
    end
    scan.plan = table.copy(scan.plan)
    scan.plan.index, scan.is_borrowing = indexes.borrowing(scan.plan.index), true
    return true
end

local function count(scan, limits, is_linearizable)
    scan.slice, scan.is_slowed = start_slice(limits), false
    local length = scan.groups == nil and length_of(scan)
    local reply, examined = length and {count = length, examined = 0} or scan.groups and groups.by_ranks(scan), 0
    if reply == nil or (is_linearizable and reply.scanned_to ~= nil) then
        if is_linearizable and scan.is_slowed and scan.slice:is_over() then
            return {}, 0, 'rows'
        elseif not is_linearizable and borrow_rows(scan) then
            limits = {rows = math.ceil(BORROWED_ROWS / (scan.groups and scan.groups.work or 1)), seconds = limits.seconds}
        end
        reply, examined = collect(scan, limits, yield_points.cpu_time() + limits.seconds, is_linearizable)
    end
    return reply, examined, reply.exceeded or reply.scanned_to and 'rows'
end

-- Serializes LONG reads. Each first waits for a majority, which lets the event loop run between them. A hundred without
-- a break would delay the leader's heartbeats until it is deposed.
local long_read_lock = fiber.channel(1)
-- Seconds. The gateway retries until the deadline of its request.
local LOCK_TIMEOUT = 1

local function read_long(read_within)
    if not long_read_lock:put(true, LOCK_TIMEOUT) then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'Other linearizable lists are being read'}
    end
    return fibers.finally(function() long_read_lock:get() end, read_within, LONG)
end

-- {exceeded limit -> code}. A linearizable read cannot be continued: a second call would see another snapshot.
local REFUSALS = {rows = 'TOO_MANY_EXAMINED', bytes = 'REPLY_TOO_LARGE'}
-- A count that only row versions have kept from fitting succeeds when they are freed.
local SLOWED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'A large transaction slows down the counts of this space'}

-- A log that is incomplete has -1.
local function ends_of(logs, hash)
    local numbers, stored_names = {}, spaces.catalog(hash).stored_names
    for i, name in ipairs(logs) do
        numbers[i] = (recorder.position(stored_names[name] or '') or {-1})[1]
    end
    return numbers
end

-- True if a transaction can keep the snapshot of a parsed request, or of a list of them. It cannot read both engines.
local function can_keep_snapshot(parsed)
    local requests = parsed.space ~= nil and {parsed} or parsed
    for _, request in ipairs(requests) do
        if request.space.is_vinyl or (request.filter ~= nil and rules.reads_engine(request.filter, true)) then
            return false
        end
    end
    return box.cfg.memtx_use_mvcc_engine == true
end

local function run_read(read, parsed, limits, is_linearizable)
    local function read_covered(within)
        return coverage.read(read, parsed, within, is_linearizable)
    end
    if not is_linearizable then
        return long_reads.run(read_covered, limits)
    elseif can_keep_snapshot(parsed) then
        return long_reads.run_on_snapshot(read_covered, limits)
    end
    return read_covered(limits)
end

-- Builds a stored function. `parse` validates the request. `hash` is that of the gateway's declaration.
local function stored_function(parse, read)
    local function parse_call(request, options, hash)
        consistency.check(options)
        return parse(request, spaces.catalog(hash))
    end
    return function(request, options, hash)
        local parsed, refusal = validation.parse(parse_call, request, options, hash)
        if refusal ~= nil then
            return refusal
        end
        local is_linearizable = options ~= nil and options.consistency == 'linearizable'
        local logs, exceeded = options ~= nil and options.logs, nil
        local function read_within(limits)
            return consistency.read(function()
                local first = logs and ends_of(logs, hash)
                local reply, examined
                reply, examined, exceeded = run_read(read, parsed, limits, is_linearizable)
                garbage.collect_after(parsed.is_borrowing and 0 or examined)
                if exceeded ~= nil and is_linearizable and parsed.is_slowed then
                    return SLOWED
                elseif exceeded ~= nil and is_linearizable then
                    local index = (reply.pages and reply.pages[1] or reply).missing_index
                    return {status = 'rejected', code = REFUSALS[exceeded], max = limits[exceeded], examined = examined, missing_index = index}
                end
                reply.status, reply.stamp = reply.status or 'ok', logs and {first = first, last = ends_of(logs, hash)} or nil
                if options ~= nil and options.digests then
                    digests.add_to(reply)
                end
                return reply
            end, options)
        end
        local reply = read_within(logs and STAMPED or SHORT)
        return exceeded ~= nil and is_linearizable and read_long(read_within) or reply
    end
end

local function read_page(scan, limits)
    local reply, examined, exceeded = read_pages({scan}, limits, true)
    return reply.pages and reply.pages[1] or reply, examined, exceeded
end

local REPEATABLE = {row = {parse_ids, get}, page = {parse_page, read_page}, count = {parse_count, count}}

-- Repeats a read in the open transaction of a write. Returns the count or the joined digests, the number of examined
-- rows, and why it cannot be repeated, if so: 'shard', 'engine' or 'scan'. Raises the reply if another node can serve it.
local function again(kind, request, catalog, max_rows, is_vinyl)
    local parse, read = unpack(REPEATABLE[kind])
    local parsed, refusal = validation.parse(parse, request, catalog)
    if refusal ~= nil then
        return nil, 0, refusal.status == 'rejected' and 'shard' or error(refusal, 0)
    elseif parsed.space.is_vinyl ~= is_vinyl or (parsed.filter ~= nil and rules.reads_engine(parsed.filter, not is_vinyl)) then
        return nil, 0, 'engine'
    end
    local reply, examined, exceeded = coverage.read(read, parsed, {rows = max_rows, seconds = LONG.seconds, bytes = LONG.bytes}, true)
    garbage.collect_after(examined)
    if exceeded ~= nil and parsed.is_slowed then
        error(SLOWED, 0)
    elseif exceeded ~= nil or (reply.count or reply.rows) == nil then
        return nil, examined, 'scan'
    end
    return reply.count or table.concat(digests.of(reply.rows)), examined, nil
end

return {
    again = again,
    get = stored_function(parse_ids, get),
    pages = stored_function(parse_pages, read_pages),
    count = stored_function(parse_count, count),
}
