-- The operations on the change log of a space, which the leader serves. The comment of each function has its request and its reply.
local buckets = require('records.catalog.buckets')
local calls = require('records.read.calls')
local chains = require('records.changes.chains')
local conditions = require('records.read.conditions')
local consistency = require('records.read.consistency')
local coverage = require('records.read.coverage')
local cursor_key = require('records.changes.cursor_key')
local fiber = require('fiber')
local filter = require('records.read.filter')
local garbage = require('records.storage.garbage')
local history = require('records.changes.history')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local needs = require('records.catalog.needs')
local readiness = require('replicaset.readiness')
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')
local trusted_clock = require('replicaset.trusted_clock')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

-- As for a page of rows.
local LIMITS = {entries = 500, bytes = calls.BYTES}
-- Seconds.
local MAX_WAIT = 5

local SPACE_KEYS = {'op', 'hash', 'space', 'buckets', 'access'}
local KEYS_BY_OPERATION = {
    read_changes = validation.set({'from', 'wait', unpack(SPACE_KEYS)}),
    search_changes = validation.set({'history', unpack(SPACE_KEYS)}),
    test_texts = validation.set({'tests', unpack(SPACE_KEYS)}),
}
local ON_LEADER = {consistency = 'leader'}

local changes = {}

local function parse(request)
    validation.check_keys(request, KEYS_BY_OPERATION[request.op], 'a read of changes')
    validation.check_keys(request.history, history.QUERY, 'a read of history')
    local catalog = spaces.catalog(request.hash)
    local declared = catalog.declared[catalog.stored_names[request.space]]
    filter.require_access(declared or {}, request.access)
    if declared ~= nil and box.space[declared.name] == nil then
        -- Dropped: its subscribers must get the reset.
        return {name = declared.name, key = declared.key, is_sent_as_stored = true, changed_types = {}}
    end
    local space = catalog:find(request.space) or validation.refuse('the space %s', request.space)
    coverage.parse(space, request.buckets)
    return space
end

local function to_wire(space, entries)
    if space.is_sent_as_stored and next(space.changed_types) == nil then
        return
    end
    for i, entry in ipairs(entries) do
        entries[i] = box.tuple.is(entry) and entry:totable() or entry
        for number = 5, 6 do
            if entry[4] == 'change' and entries[i][number] ~= nil then
                entries[i][number] = wire.logged_row(space, entries[i][number])
            end
        end
    end
end

local function list_partial(entries)
    local numbers = setmetatable({}, {__serialize = 'seq'})
    for _, entry in ipairs(entries) do
        if chains.is_broken(entry, log.has) then
            table.insert(numbers, entry[2])
        end
    end
    return numbers
end

-- Returns the reply, whose entries are as they are stored, and their space.
local function read_entries(request)
    local space, refusal = validation.parse(parse, request)
    if space == nil then
        return refusal
    elseif not recorder.is_recorded(space.name) or readiness.problem() then
        local need = readiness.problem() or (space.is_existing and needs.for_changes(space))
        return need and validation.not_available(need) or {status = 'rejected', code = 'NOT_RECORDED'}
    elseif recorder.position(space.name) == nil then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'This leader has not prepared the change log yet'}
    end
    local query = request.history
    local from = query ~= nil and 0 or request.from
    local start = from ~= nil and log.find(space.name, from) or log.last(space.name)
    local entries, bytes, before
    if query ~= nil then
        entries, bytes, before = history.search(space, query, start.number)
    else
        entries, bytes = log.read(space.name, start.number, LIMITS)
    end
    garbage.collect_after(#entries)
    local readable = request.buckets and from == nil and buckets.readable().text or nil
    return {
        status = 'ok', start = {start.number, start.at}, entries = entries, columns = space.columns, bytes = bytes,
        partial = query ~= nil and list_partial(entries) or nil,
        buckets = readable, before = before, erasures = log.erasures(), cursor_key = from == nil and cursor_key.get() or nil,
    }, space
end

local function match_texts(request)
    local space, matches = parse(request), {}
    for i, test in ipairs(request.tests) do
        local field = (space.by_name or {})[test[1]] or validation.refuse('%s in a filter', test[1])
        matches[i] = conditions.matches(conditions.compile(space, field, test[2]), test[3])
        fiber.yield()
    end
    return {status = 'ok', matches = matches}
end

local function measure_reach(hash)
    local reach = setmetatable({}, {__serialize = 'seq'})
    for name, space in pairs(spaces.catalog(hash).declared) do
        local is_here = space.sharding_key ~= nil or buckets.is_home()
        if is_here and recorder.position(name) ~= nil then
            local seconds = trusted_clock.now() - tonumber(log.find(name, 0).at) / 1e6
            table.insert(reach, {space.declared_name, math.max(0, seconds)})
        end
    end
    return {status = 'ok', reach = reach}
end

local function read_on_leader(request)
    local space
    local reply = consistency.read(function()
        local stored_reply, read_space = read_entries(request)
        space = read_space
        return stored_reply
    end, ON_LEADER)
    if reply.entries ~= nil then
        -- An entry can have two rows with 1 MiB of JSON each.
        yield_points.run_with_yields(to_wire, space, reply.entries)
    end
    return reply
end

--- Replies with `start`, the first position from the number `from` on, or else the newest; and with the `entries` after it. The gateway
--- compares `start` with its cursor. If `from` is the newest number, the call first waits for a commit, for up to `wait` seconds.
--- Without `from`, the reply also has the `cursor_key` of changes/cursor_key.lua, and with `buckets = true` the readable buckets.
---@param request {space: string, from: integer?, wait: number?, buckets: string|true|nil}
function changes.read(request)
    local space = validation.parse(parse, request)
    local newest = space and recorder.position(space.name)
    if newest ~= nil and newest[1] == request.from and request.wait ~= nil and leadership.may_write() then
        recorder.wait(space.name, math.min(request.wait, MAX_WAIT))
    end
    return read_on_leader(request)
end

--- Replies with the `entries` that match a query of changes/history.lua. `start` is the oldest position, and `before` continues the search.
--- `partial` has the numbers of the entries whose transaction has lost a part in another space: changes/chains.lua.
---@param request {space: string, history: table}
function changes.search(request)
    return read_on_leader(request)
end

--- Replies with `matches`: true for each {field, conditions, text} whose text matches. The ICU of a gateway can differ from that of the
--- nodes, so only they know what a list would have.
---@param request {space: string, tests: any[][]}
function changes.test_texts(request)
    local reply, refusal = validation.parse(match_texts, request)
    return reply or refusal
end

--- Replies with `reach`: a list of {space, seconds since its oldest position}.
---@param request {hash: string?}
function changes.measure_reach(request)
    local reply, refusal = validation.parse(measure_reach, request.hash)
    return reply or refusal
end

return changes
