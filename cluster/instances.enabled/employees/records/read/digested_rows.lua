-- Converts rows together with their digests, and reads such rows by id without a meter. Serializable code reads each row twice: for the
-- code, and in its commit.
--
-- Each read looks up the present tuple. A tuple never changes, so its conversion and its digest are computed only once.
local cursors = require('records.read.cursors')
local digests = require('records.values.digests')
local ffi = require('ffi')
local indexes = require('records.catalog.indexes')
local residuals = require('records.read.residuals')
local tuple_fields = require('records.values.tuple_fields')
local wire = require('records.values.wire')

local digested_rows = {}

---@class DigestedRow
---@field tuple any Keeps the address from being reused.
---@field space table The served space for which the tuple was converted.
---@field row table As the gateway gets it.
---@field digest string
---@field bytes integer

-- More rows need the garbage collection of a meter.
local MAX_IDS = 50
-- Only the first rows of a page are cached, because a long list would enlarge the cache for good.
local MAX_PAGE_ROWS = 50
local POINTER = ffi.typeof('const void *')
local ADDRESS = ffi.typeof('uintptr_t')

--- The values are weak: each cycle of the garbage collector empties this cache, so it holds only what would be garbage anyway.
---@type table<number, DigestedRow>
local by_address = setmetatable({}, {__mode = 'v'})

local function convert_tuple(space, tuple)
    return space.is_sent_as_stored and tuple or wire.tuple(space, tuple)
end

---@param found any A tuple, which can be borrowed.
---@return DigestedRow
local function digest_tuple(space, found)
    local address = tonumber(ffi.cast(ADDRESS, ffi.cast(POINTER, found))) --[[@as number]]
    local known = by_address[address]
    if known ~= nil and known.space == space then
        return known
    end
    local tuple = cursors.retain(found)
    local row = convert_tuple(space, tuple)
    local digested = {tuple = tuple, space = space, row = row, digest = digests.of_row(row), bytes = tuple_fields.measure(tuple)}
    by_address[address] = digested
    return digested
end

---@return DigestedRow?
local function find(space, id)
    local key = wire.parse_id(space, id)
    local tuple = key and indexes.peek(box.space[space.name].index[0], key)
    return tuple and digest_tuple(space, tuple)
end

--- Returns a row of a space in memtx as the gateway gets it, or nil. Computes no digest.
function digested_rows.find_row(space, id)
    local key = wire.parse_id(space, id)
    local tuple = key and indexes.get(space.name, key)
    return tuple and convert_tuple(space, tuple)
end

--- True if a row of a space in memtx exists, and has this digest.
---@param digest string
function digested_rows.has_digest(space, id, digest)
    local digested = find(space, id)
    return digested ~= nil and digested.digest == digest
end

--- Returns nil for a query that needs read/answers.lua: with buckets, a rule or a selection, in vinyl, with many or large rows,
--- or with rows that have changed since its moment.
---@param query Query
---@param max_bytes integer
---@return Answer?
function digested_rows.read(query, max_bytes)
    local space = query.space
    local ids = query.request.ids
    local needs_tests = query.coverage ~= nil or not residuals.matches_all(query.filter)
    if needs_tests or query.selection ~= nil or space.is_vinyl or #ids > MAX_IDS then
        return nil
    elseif query.moment ~= nil and query.moment:find_changed(space.indexes[1].handle.space_id) then
        return nil
    end

    local answer = {results = {}, digests = {}, columns = space.columns, bytes = 0, examined = #ids}
    for i = 1, #ids do
        local digested = find(space, ids[i])
        if digested == nil then
            answer.results[i] = box.NULL
        else
            answer.results[i] = digested.row
            table.insert(answer.digests, digested.digest)
            answer.bytes = answer.bytes + digested.bytes
        end
        if answer.bytes > max_bytes then
            return nil
        end
    end
    return answer
end

--- True if convert() takes a further row of a query.
---@param query Query
function digested_rows.has_room(query)
    return query.digested ~= nil and #query.digested < MAX_PAGE_ROWS
end

--- Returns a row of a page as the gateway gets it, and keeps its digest for add_digests().
---@param query Query
---@param tuple any Can be borrowed.
function digested_rows.convert(query, tuple)
    local digested = digest_tuple(query.space, tuple)
    table.insert(query.digested, digested)
    return digested.row
end

--- Returns the rows of an answer: those of its page, or the rows by id that exist.
---@param answer Answer
---@param query Query
---@return table[]
function digested_rows.list_rows(answer, query)
    if query.kind == 'page' then
        return answer.results[1] or {}
    end
    local rows = {}
    for _, row in ipairs(answer.results) do
        if row ~= nil then
            table.insert(rows, row)
        end
    end
    return rows
end

--- Adds `digests` to an answer that has rows: one digest for each row of list_rows().
---@param answer Answer
---@param query Query
function digested_rows.add_digests(answer, query)
    local has_rows = query.kind == 'rows' or (query.kind == 'page' and query.request.merge == nil)
    if not has_rows then
        return
    end
    local rows = digested_rows.list_rows(answer, query)
    answer.digests = table.new(#rows, 0)
    for i, row in ipairs(rows) do
        local digested = query.digested[i]
        local is_known = digested ~= nil and rawequal(digested.row, row)
        answer.digests[i] = is_known and digested.digest or digests.of_row(row)
    end
end

return digested_rows
