-- Reads: records.get, records.pages, records.count. Keyset pages on the indexes. A call examines a bounded number of rows for a bounded
-- time, says where it stopped, and the gateway goes on from there, so none holds Tarantool's thread for long. None yields, so
-- each is of one moment. What is read linearizably comes as a whole, or is refused. docs/decisions/0017 has the costs.
local clock = require('clock')
local consistency = require('records.consistency')
local fiber = require('fiber')
local filter = require('records.filter')
local garbage = require('records.garbage')
local rows = require('records.rows')
local spaces = require('records.spaces')
local validation = require('records.validation')

local MAX_IDS = 500
-- Limits of a call: some 0.3 ms of Tarantool's thread. That many rows take longer while LuaJIT compiles what is called for the first
-- time, or when long texts are searched; hence the seconds. `bytes` are those of the rows in the reply, which delays all others on the
-- connection: the gateway gets larger pages in parts.
local SHORT = {rows = 500, seconds = 2e-3, bytes = 2 ^ 20}
-- Of a linearizable list or count that needs more: some 10 ms. Gateways take replies of 8 MiB, and the last row may exceed the limit.
local LONG = {rows = 10000, seconds = 0.1, bytes = 6 * 2 ^ 20}
local ROWS_BETWEEN_LOOKS = 16
-- The gateway counts larger pages only.
local FEW_BYTES = 2 ^ 14

local GET = validation.set({'space', 'ids'})
-- Gateways of the version before send `is_continued`, which is not used.
local PAGE = validation.set({'space', 'order', 'descending', 'filter', 'after', 'before', 'limit', 'is_continued'})
local COUNT = validation.set({'space', 'filter', 'after', 'is_continued'})

local function parse_space(request, known)
    validation.check_keys(request, known, 'a read')
    return spaces.find(request.space) or validation.refuse('the space %s', request.space)
end

local function parse_ids(request)
    local space = parse_space(request, GET)
    if #request.ids > MAX_IDS then
        validation.refuse('a read of %d ids: %d are the most', #request.ids, MAX_IDS)
    end
    return {space = space, ids = request.ids}
end

-- A walk, as records/rows.lua has it, with {filter, before, limit}.
local function parse_page(request)
    local space = parse_space(request, PAGE)
    local order = space.by_name[request.order]
    if order == nil or (order.number ~= 1 and not order.is_indexed) then
        validation.refuse('the order %s', request.order)
    end
    return {
        space = space,
        order = order,
        descending = request.descending,
        after = spaces.key_from_wire(order, request.after),
        before = spaces.key_from_wire(order, request.before),
        filter = filter.compile(space, request.filter),
        limit = request.limit,
    }
end

local function parse_pages(requests)
    local pages = {}
    for i, request in ipairs(requests) do
        pages[i] = parse_page(request)
    end
    return pages
end

-- The field that a filter bounds to the fewest values, or else to a range.
local function narrowest(space, ranges)
    local found, fewest
    for _, field in ipairs(space.fields) do
        local own = ranges[field.name]
        local breadth = own ~= nil and (own[1].is_one_value and #own or math.huge)
        if breadth and (found == nil or breadth < fewest) then
            found, fewest = field, breadth
        end
    end
    return found
end

local function parse_count(request)
    local space = parse_space(request, COUNT)
    local wanted = filter.compile(space, request.filter)
    local order = not wanted.is_empty and narrowest(space, wanted.ranges) or space.fields[1]
    local after = spaces.key_from_wire(order, request.after)
    return {space = space, order = order, descending = false, after = after, filter = wanted}
end

-- The rows that may match, in the order of the walk.
local function source_of(walk)
    local space, order, ranges = walk.space, walk.order, walk.filter.ranges
    local bounded = order.number == 1 and narrowest(space, ranges)
    local used = bounded and ranges[bounded.name][1].is_one_value and bounded or order
    for name, own in pairs(ranges) do
        local field = space.by_name[name]
        if field ~= used and rows.are_few(space, field, own) then
            return rows.sorted(walk, field, own)
        end
    end
    if used ~= order then
        return rows.merged(walk, used, ranges[used.name])
    end
    return rows.along(walk, order, ranges[order.name] or {{}}, walk.after)
end

-- Visits what matches until `visit` returns true, so many rows have been examined, or the time is over; some rows are examined even then,
-- so that each call comes further. Returns the place where it stopped, for the gateway; nil when there is no more.
local function scan(walk, max_rows, deadline, visit)
    walk.examined = 0
    if walk.filter.is_empty then
        return nil
    end
    local order, taken = walk.order, 0
    for row in source_of(walk) do
        if walk.before ~= nil and not rows.is_before(walk, rows.key_of(order, row), walk.before) then
            return nil
        end
        taken = taken + 1
        local is_enough = filter.matches(walk.filter, row) and visit(row)
        local is_over = walk.examined >= max_rows or (taken % ROWS_BETWEEN_LOOKS == 0 and clock.thread() >= deadline)
        if is_enough or is_over then
            return spaces.key_to_wire(order, rows.key_of(order, row))
        end
    end
    return nil
end

local function list(items)
    return setmetatable(items, {__serialize = 'seq'})
end

-- The functions below return what the reply has, how many rows were examined, and which of the limits has kept it from being complete.

-- Rows of these ids, those that exist. All or none: a missing row is one that does not exist. The gateway asks for fewer ids then.
local function get(request)
    local found, existing, bytes = {}, box.space[request.space.name], 0
    for i, id in ipairs(request.ids) do
        local row = existing:get(id)
        if row ~= nil then
            table.insert(found, row)
            bytes = bytes + row:bsize()
        end
        if bytes > LONG.bytes and #request.ids > 1 then
            return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = LONG.bytes}, i, nil
        end
    end
    return {rows = list(spaces.to_wire(request.space, found)), bytes = bytes >= FEW_BYTES and bytes or nil}, #request.ids, nil
end

-- One page for each walk, or as many of the first as the limits allow.
local function read_pages(walks, limits)
    local deadline = clock.thread() + limits.seconds
    local pages, examined, bytes, excess = {}, 0, 0, nil
    for i, walk in ipairs(walks) do
        if i > 1 and (bytes >= limits.bytes or clock.thread() >= deadline) then
            return {pages = pages}, examined, bytes >= limits.bytes and 'bytes' or 'rows'
        end
        local found, bytes_before = {}, bytes
        local scanned_to = scan(walk, limits.rows, deadline, function(row)
            table.insert(found, row)
            bytes = bytes + row:bsize()
            return #found >= walk.limit or bytes >= limits.bytes
        end)
        pages[i] = {
            rows = list(spaces.to_wire(walk.space, found)),
            scanned_to = scanned_to,
            examined = walk.examined,
            bytes = bytes - bytes_before >= FEW_BYTES and bytes - bytes_before or nil,
        }
        examined = examined + walk.examined
        if scanned_to ~= nil and #found < walk.limit then
            excess = bytes >= limits.bytes and 'bytes' or 'rows'
        end
    end
    return {pages = pages}, examined, excess
end

-- How many match, or how many in the part that the limits allow; without a filter the space can tell.
local function count(walk, limits)
    if #walk.filter.fields == 0 then
        return {count = box.space[walk.space.name]:len(), examined = 0}, 0, nil
    end
    local number = 0
    local scanned_to = scan(walk, limits.rows, clock.thread() + limits.seconds, function()
        number = number + 1
        return false
    end)
    return {count = number, scanned_to = scanned_to, examined = walk.examined}, walk.examined, scanned_to ~= nil and 'rows' or nil
end

-- Holds an item while a long list is read. One at a time: each asks a majority first, and the event loop runs meanwhile. A hundred in a
-- row would hold up the leader's heartbeats until it is deposed.
local turn = fiber.channel(1)
-- Seconds. The gateway calls again until the deadline of its request.
local TURN_TIMEOUT = 1

local function read_in_turn(read_within)
    if not turn:put(true, TURN_TIMEOUT) then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'Other linearizable lists are being read'}
    end
    local done, reply = pcall(read_within, LONG)
    turn:get()
    return done and reply or error(reply, 0)
end

-- By the limit that a linearizable list or count exceeds. It cannot come in parts: several calls are of several moments.
local REFUSALS = {rows = 'TOO_MANY_EXAMINED', bytes = 'REPLY_TOO_LARGE'}

-- A function of the node's API: `parse` refuses what this version does not know, and `read` must not yield.
local function served(parse, read)
    local function parse_call(request, options)
        consistency.check(options)
        return parse(request)
    end
    return function(request, options)
        local parsed, refusal = validation.parse(parse_call, request, options)
        if refusal ~= nil then
            return refusal
        end
        local is_linearizable = options ~= nil and options.consistency == 'linearizable'
        local excess
        local function read_within(limits)
            return consistency.read(function()
                local reply, examined
                reply, examined, excess = read(parsed, limits)
                garbage.collect_after(examined)
                if excess ~= nil and is_linearizable then
                    return {status = 'rejected', code = REFUSALS[excess], max = limits[excess]}
                end
                reply.status = reply.status or 'ok'
                return reply
            end, options)
        end
        local reply = read_within(SHORT)
        return excess ~= nil and is_linearizable and read_in_turn(read_within) or reply
    end
end

return {
    get = served(parse_ids, get),
    pages = served(parse_pages, read_pages),
    count = served(parse_count, count),
}
