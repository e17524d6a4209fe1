-- A moment lets a read see its spaces as they were when it began, although it yields or takes several calls. It has a view
-- (moments/views.lua) of each of these spaces. A read that ends without a yield needs none. docs/decisions/0039 has the reasons.
--
--   open     a call reads it, or has just read it at a mark (moments/marks.lua), as further calls can
--   lent     the gateway has its token (moments/tokens.lua), and can continue the read until the lease ends
--   dropped  it was the largest when all moments together exceeded MAX_BYTES. Its reads fail
--   closed   a call with its token restores it from the change log, or else is refused with MOMENT_LOST
local binding = require('records.catalog.binding')
local compaction = require('records.moments.compaction')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local garbage = require('records.storage.garbage')
local journals = require('records.changes.journals')
local marks = require('records.moments.marks')
local recorder = require('records.changes.recorder')
local tokens = require('records.moments.tokens')
local views = require('records.moments.views')

local moments = {
    -- For all moments of this node together: 300,000 changes of small rows, and half of the lowest `lua.memory`.
    MAX_BYTES = 128 * 2 ^ 20,
}

-- Estimated memory of a moment without changes.
local MOMENT_BYTES = 2048
-- Seconds. The gateway continues a list at once, unless the list waits in a queue.
local LEASE = 5
-- Seconds, after the end of a list. Equal lists share their first call, and each continues on its own.
local FINAL_LEASE = 1
local MAX_LEASE = 60
-- Seconds. The reads of one query mostly follow each other at once.
local MARK_LEASE = 0.1
local SWEEP_INTERVAL = 0.5

local LOST = {status = 'rejected', code = 'MOMENT_LOST'}
local INTERRUPTED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'The node has lost track of the changes during the read'}

---@class Moment
---@field views table<integer, View> By the id of the space.
---@field positions table<string, table|false> By the stored name of each space: the position of its change log.
---@field truncations table<integer, integer> By the id of the space.
---@field readable table? With sharding, the buckets that the shard had. The views keep their rows, also after they have left.
---@field schema_version integer
---@field reader_count integer The calls that are using it.
---@field sorted_runs table<SortedRun, true> For its lists: read/sorted_runs.lua.
---@field compacted table<View, Compacted>? What replaces the changes of its views once no call uses it.
---@field token string?
---@field expires_at number The end of its lease, on fiber.clock().
---@field failure table? The reply for its reads, once it is dropped.
local Moment = {}
Moment.__index = Moment

---@type table<Moment, true> Neither dropped nor closed.
local kept = {}
---@type table<string, Moment> Lent or dropped, by token.
local lent = {}
---@type table<string, Moment> By the number of a mark, and the names of the spaces.
local by_mark = setmetatable({}, {__mode = 'v'})
---@type table<integer, Moment|ReadMark> By the id of the fiber that is in moments.run() or moments.probe().
local current = {}
-- At least the memory of all moments. It only grows, until count_bytes() corrects it.
local estimated_bytes = 0
-- The memory of all moments at the last sweep, plus all growth since then.
local uncollected_bytes = 0
local is_sweeping = false

-- Returns the memory of all moments, and for each journal in use the part that the oldest of its views needs.
local function count_bytes()
    local total = 0
    local bytes_by_journal = {}
    for moment in pairs(kept) do
        total = total + MOMENT_BYTES
        for _, view in pairs(moment.views) do
            total = total + view.own_bytes
            bytes_by_journal[view.journal] = math.max(bytes_by_journal[view.journal] or 0, view:count_journal_bytes())
        end
    end
    for _, bytes in pairs(bytes_by_journal) do
        total = total + bytes
    end
    return total, bytes_by_journal
end

local function correct_estimate()
    estimated_bytes = count_bytes()
    return estimated_bytes
end

---@return Moment
local function find_largest()
    local largest
    local most_bytes = -1
    for moment in pairs(kept) do
        local bytes = 0
        for _, view in pairs(moment.views) do
            bytes = bytes + view.own_bytes + view:count_journal_bytes()
        end
        if bytes > most_bytes then
            largest = moment
            most_bytes = bytes
        end
    end
    return largest
end

---@param moment Moment
local function drop(moment, failure)
    kept[moment] = nil
    moment.failure = failure
    moment.sorted_runs = {}
    moment.compacted = nil
    for _, view in pairs(moment.views) do
        view:drop(failure)
    end
end

local function build_limit_reply()
    local message = ('Too many rows have changed during this read. A node keeps %d MiB of changed rows for all running reads: '
        .. 'narrow the filter, or read when fewer rows are written'):format(moments.MAX_BYTES / 2 ^ 20)
    return {status = 'rejected', code = 'LIMIT_EXCEEDED', limit = 'changedBytes', max = moments.MAX_BYTES, message = message}
end

local function note_growth(bytes)
    estimated_bytes = estimated_bytes + bytes
    uncollected_bytes = uncollected_bytes + bytes
    while estimated_bytes > moments.MAX_BYTES do
        correct_estimate()
        if estimated_bytes > moments.MAX_BYTES then
            drop(find_largest(), build_limit_reply())
        end
    end
    compaction.start_if_due(kept, estimated_bytes, moments.MAX_BYTES, correct_estimate)
end

---@param journal Journal? Nil for all journals.
local function drop_readers(journal)
    marks.forget(journal and journal.space.id)
    for moment in pairs(kept) do
        if journal == nil or moment.views[journal.space.id] ~= nil then
            drop(moment, INTERRUPTED)
        end
    end
end

journals.set_listener({before_change = marks.note_change, on_growth = note_growth, on_gap = drop_readers})

---@param moment Moment
local function close_if_unused(moment)
    if moment.reader_count > 0 or fiber.clock() < moment.expires_at then
        return
    end
    -- Compiled code can keep a reference to a moment for good. Its views must not keep all later changes then.
    drop(moment, moment.failure or LOST)
    if lent[moment.token] == moment then
        lent[moment.token] = nil
    end
end

-- The journals outlast their moments until a sweep, so that a series of reads does not set a trigger for each read.
local function sweep()
    fiber.sleep(SWEEP_INTERVAL)
    for _, moment in pairs(lent) do
        close_if_unused(moment)
    end
    for moment in pairs(kept) do
        close_if_unused(moment)
    end
    local bytes, bytes_by_journal = count_bytes()
    estimated_bytes = bytes
    bytes = bytes + marks.expire(bytes_by_journal)
    journals.keep_only(bytes_by_journal)
    -- Former rows keep their part of memtx.memory until the garbage collector has run.
    local freed_bytes = uncollected_bytes - bytes
    uncollected_bytes = bytes
    garbage.collect_removed(freed_bytes)

    -- A moment can have come and gone during that collection, and left its journals.
    is_sweeping = journals.are_open() or next(kept) ~= nil or next(lent) ~= nil
    return is_sweeping
end

local function start_sweeping()
    if not is_sweeping then
        is_sweeping = true
        fibers.loop('moments', sweep)
    end
end

local function count_truncations(space_id)
    local row = box.space._truncate:get(space_id)
    return row and row[2] or 0
end

--- Returns the moment of a mark, or else the present one. Pass it to run() or lend() before the next yield. Can raise a reply.
---@param names table<string, any> The stored names of the spaces to read, as keys.
---@param mark ReadMark?
---@return Moment
function moments.open(names, mark)
    local moment = setmetatable({
        views = {},
        positions = {},
        truncations = {},
        schema_version = binding.schema_version(),
        sorted_runs = {},
        reader_count = 0,
        expires_at = 0,
    }, Moment)
    if mark ~= nil then
        moment.readable = mark.readable
    else
        moment.readable = marks.read_buckets()
    end
    for name in pairs(names) do
        local space = box.space[name]
        local entry = nil
        if mark ~= nil and mark:has_changed(space.id) then
            entry = mark:find_entry(space.id) or error(LOST, 0)
            moment.positions[name] = entry.position
        else
            moment.positions[name] = recorder.position(name) or false
        end
        moment.views[space.id] = views.open(space, note_growth, entry)
        moment.truncations[space.id] = count_truncations(space.id)
    end
    kept[moment] = true
    note_growth(MOMENT_BYTES)
    start_sweeping()
    return moment
end

--- Like marks.take().
---@param catalog Catalog
---@param hold number
function moments.take_mark(catalog, hold)
    start_sweeping()
    return marks.take(catalog, hold)
end

--- Returns the mark of a token, or raises a reply.
---@return ReadMark
function moments.find_mark(token)
    return marks.find(tostring(token)) or error(LOST, 0)
end

--- Like open(), but the reads of the same spaces share the moment, and so its overlays. It also serves them if the mark is forgotten.
---@param names table<string, any>
---@param mark ReadMark
---@return Moment
function moments.share(names, mark)
    local sorted_names = {}
    for name in pairs(names) do
        table.insert(sorted_names, name)
    end
    table.sort(sorted_names)
    local key = mark.number .. ' ' .. table.concat(sorted_names, ' ')
    local moment = by_mark[key]
    if moment == nil or not moment:is_valid() then
        moment = moments.open(names, mark)
        by_mark[key] = moment
    end
    moment.expires_at = math.max(moment.expires_at, fiber.clock() + MARK_LEASE)
    return moment
end

--- Returns the view of a space, if the space has changed since the moment. Otherwise its indexes have the right rows until the next yield.
---@param space_id integer
---@return View?
function Moment:find_changed(space_id)
    local view = self.views[space_id]
    return view ~= nil and view.first.next ~= nil and view or nil
end

---@param space_id integer
function Moment:has_changed(space_id)
    return self:find_changed(space_id) ~= nil
end

--- Refuses a continued read of other spaces than the moment has, as after a release that has changed a rule.
---@param names table<string, any>
function Moment:require_spaces(names)
    for name in pairs(names) do
        if self.positions[name] == nil then
            error(LOST, 0)
        end
    end
end

-- A truncation runs no trigger for the rows, and does not change the version of the schema.
---@param moment Moment
local function has_same_spaces(moment)
    for name in pairs(moment.positions) do
        local space = box.space[name]
        local view = space and moment.views[space.id]
        if view == nil or view.journal.space ~= space or moment.truncations[space.id] ~= count_truncations(space.id) then
            return false
        end
    end
    return true
end

function Moment:is_valid()
    return self.failure == nil and self.schema_version == binding.schema_version() and has_same_spaces(self)
end

--- Raises a reply if what a call has read so far can be wrong.
function Moment:check()
    if not self:is_valid() then
        error(self.failure or INTERRUPTED, 0)
    end
end

--- Returns the first result of fn(...), and keeps a moment meanwhile.
---@param moment Moment
function moments.run(moment, fn, ...)
    local id = fiber.id()
    local outer = current[id]
    current[id] = moment
    moment.reader_count = moment.reader_count + 1
    local function leave()
        current[id] = outer
        moment.reader_count = moment.reader_count - 1
        close_if_unused(moment)
        if compaction.adopt(moment) then
            correct_estimate()
        end
    end
    return fibers.finally(leave, fn, ...)
end

--- Like run(), for a function that reads no rows at a mark, but calls has_changed().
---@param mark ReadMark
function moments.probe(mark, fn, ...)
    local id = fiber.id()
    current[id] = mark
    return fibers.finally(function() current[id] = nil end, fn, ...)
end

--- Returns the moments that reads can still use.
---@return table<Moment, true>
function moments.get_kept()
    return kept
end

--- True if this fiber is in run() or probe(), and a space has changed since then. For the probes of an index that have no meter.
---@param space_id integer
function moments.has_changed(space_id)
    local moment = next(current) and current[fiber.id()]
    return moment ~= nil and moment:has_changed(space_id)
end

--- Keeps a moment for the next call of its read, and returns its token.
---@param moment Moment
---@param seconds number? The default suits a list.
---@return string
function moments.lend(moment, seconds)
    moment.token = moment.token or tokens.encode(moment.positions, moment.readable)
    moment.expires_at = fiber.clock() + math.min(seconds or LEASE, MAX_LEASE)
    lent[moment.token] = moment
    return moment.token
end

--- Shortens the lease of a moment whose list has ended.
---@param moment Moment
function moments.give_back(moment)
    moment.expires_at = math.min(moment.expires_at, fiber.clock() + FINAL_LEASE)
end

-- True if a lent moment still has all changes of its spaces, and its former rows fit the schema.
---@param moment Moment
local function adapt_to_schema(moment)
    if moment.failure == INTERRUPTED or not has_same_spaces(moment) then
        return false
    elseif moment.schema_version == binding.schema_version() then
        return true
    elseif tokens.decode_if_fitting(moment.token) == nil then
        return false
    end
    for _, view in pairs(moment.views) do
        view:forget_indexes()
    end
    moment.schema_version = binding.schema_version()
    return true
end

---@param text string
---@return Moment
local function restore(text)
    local token = tokens.decode_if_fitting(text) or error(LOST, 0)
    local moment = moments.open(token.spaces)
    moments.run(moment, function()
        if not tokens.rewind(moment, token) then
            error(LOST, 0)
        end
        moment.token = text
        moments.lend(moment)
    end)
    return moment
end

--- Returns the moment of a token, or raises a reply. Yields if it must restore the moment.
---@param token string
---@return Moment
function moments.resume(token)
    local moment = lent[token]
    if moment == nil or not adapt_to_schema(moment) then
        moment = restore(token)
    end
    moment:check()
    moment.expires_at = math.max(moment.expires_at, fiber.clock() + LEASE)
    return moment
end

return moments
