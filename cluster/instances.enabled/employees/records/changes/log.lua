-- The change log: one replicated space, written in the transactions that it describes. So every leader has the entries of
-- exactly the confirmed writes. docs/decisions/0029 has the reasons.
--
-- An entry is {space, number, at, kind, ...}. The numbers of a space ascend in commit order; a rollback leaves a gap. `at`
-- is the wall clock in microseconds. {number, at} is a position, which no other cluster and no other history has.
--
--   'change', previous, row   either row can be null
--   'part', text              the rows of a change that exceeds a tuple, in parts; its 'change' follows, without rows
--   'link', target, bucket    a bucket has moved: read the log of target = {shard, number} too, and up to that number first
--   'reset'                   earlier entries do not lead to the rows that the space has now
--
-- While a space is recorded, _schema has the number of its last reset. Removing that row needs no memory.
local fiber = require('fiber')
local internal_spaces = require('records.storage.internal_spaces')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')

local log = {
    -- No declared space can have this name.
    NAME = 'records.changes',
    -- Signaled after each GROWTH_BYTES.
    has_grown = fiber.cond(),
}

-- About 300 changes of small rows.
local GROWTH_BYTES = 2 ^ 14
local grown_bytes = 0

-- {space -> its last number}, valid in one term. Not read from the log each time: a transaction with the isolation
-- `read-confirmed` does not see the entries before its own.
local numbers, numbers_term = {}, nil

local RESET_PREFIX = 'records_changes_of_'

-- The number of the last reset of a space; nil while its entries are incomplete.
function log.reset_number(name)
    local row = box.space._schema:get(RESET_PREFIX .. name)
    return row and row[2]
end

-- Marks the entries of a space as incomplete, until its next reset.
function log.invalidate(name)
    box.space._schema:delete(RESET_PREFIX .. name)
end

function log.create()
    local space = internal_spaces.create(log.NAME)
    internal_spaces.extend_format(space, {
        {name = 'space', type = 'string'},
        {name = 'number', type = 'unsigned'},
        {name = 'at', type = 'unsigned'},
        {name = 'kind', type = 'string'},
    })
    space:create_index('position', {parts = {'space', 'number'}, if_not_exists = true})
end

-- Nil until a leader has created the log.
function log.index()
    local space = box.space[log.NAME]
    return space and space.index[0]
end

-- The newest entry of a space, or nil.
function log.last(name)
    local index = log.index()
    return index and index:max(name)
end

-- Iterates over the names of the spaces that have entries.
function log.names()
    return function(index, name)
        local entry = index:select(name, {iterator = 'GT', limit = 1})[1]
        return entry and entry.space
    end, log.index(), ''
end

-- Adds an entry in the open transaction, which must commit without a yield. Returns its number.
local function append(name, kind, first, second)
    local term = leadership.term()
    if term ~= numbers_term then
        numbers, numbers_term = {}, term
    end
    numbers[name] = 1 + (numbers[name] or (log.last(name) or {number = log.reset_number(name) or 0}).number)
    grown_bytes = grown_bytes + box.space[log.NAME]:insert({name, numbers[name], math.floor(1e6 * fiber.time()), kind, first, second}):bsize()
    if grown_bytes >= GROWTH_BYTES then
        grown_bytes = 0
        log.has_grown:signal()
    end
    return numbers[name]
end

function log.append_reset(name)
    return box.space._schema:replace({RESET_PREFIX .. name, append(name, 'reset')})[2]
end

function log.append_link(name, target, bucket)
    return append(name, 'link', target, bucket)
end

-- `previous` and `row` are tuples or nil.
function log.append_change(name, previous, row)
    local size = math.floor(box.cfg.memtx_max_tuple_size / 2)
    if (previous and box.tuple.bsize(previous) or 0) + (row and box.tuple.bsize(row) or 0) <= size then
        return append(name, 'change', previous or box.NULL, row or box.NULL)
    end
    local rows = msgpack.encode({previous or box.NULL, row or box.NULL})
    for first = 1, #rows, size do
        append(name, 'part', rows:sub(first, first + size - 1))
    end
    return append(name, 'change')
end

function log.has_any(name, first, last)
    local entry = log.index() and log.index():select({name, first}, {iterator = 'GE', limit = 1})[1]
    return entry ~= nil and entry.space == name and entry.number <= last
end

-- The first entry from a number on that is a position; the newest if there is none. Skips to the last reset: earlier rows
-- can have other fields.
function log.find(name, from)
    for _, entry in log.index():pairs({name, math.max(from, log.reset_number(name))}, {iterator = 'GE'}) do
        if entry.space ~= name then
            break
        elseif entry.kind ~= 'part' then
            return entry
        end
    end
    return log.last(name)
end

-- Returns the entries after a number, with their parts joined, and their bytes. The last one can exceed `limits.bytes`.
function log.read(name, after, limits)
    local entries, parts, bytes = {}, {}, 0
    for _, entry in log.index():pairs({name, after}, {iterator = 'GT'}) do
        if entry[1] ~= name or #entries >= limits.entries or (bytes >= limits.bytes and #parts == 0) then
            break
        end
        bytes = bytes + entry:bsize()
        if entry[4] == 'part' then
            table.insert(parts, entry[5])
        elseif #parts > 0 then
            local rows = msgpack.decode(table.concat(parts))
            table.insert(entries, {name, entry.number, entry.at, entry.kind, rows[1], rows[2]})
            parts = {}
        else
            table.insert(entries, entry)
        end
    end
    return entries, bytes
end

return log
