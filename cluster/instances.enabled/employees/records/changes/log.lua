-- The change log: one replicated space, written in the transactions that it describes. So every leader has the entries of
-- exactly the confirmed writes. docs/decisions/0029 has the reasons.
--
-- An entry is {space, number, at, kind, ...}. The numbers of a space ascend in commit order; a rollback leaves a gap. `at`
-- is the wall clock in microseconds. {number, at} is a position, which no other cluster and no other history has.
--
--   'change', previous, row   either row can be null. There can follow a number that, with `at`, identifies the transaction; and for
--                             the write of a gateway, its subject and operation; and for that of a task, its depth.
--                             changes/chains.lua and operator/erasure.lua can add further fields
--   'erased'                  a change whose rows were erased. Subscribers take it for a reset
--   'part', text              the rows of a change that exceeds a tuple, in parts; its 'change' follows, without rows
--   'link', target, bucket    a bucket has moved: read the log of target = {shard, number} too, and up to that number first
--   'reset'                   earlier entries do not lead to the rows that the space has now
--
-- While a space is recorded, _schema has the number of its last reset. Removing that row needs no memory. Unlike the entries, the rows
-- of _schema are visible before they are confirmed.
local chains = require('records.changes.chains')
local ffi = require('ffi')
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local internal_spaces = require('records.storage.internal_spaces')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local trusted_clock = require('replicaset.trusted_clock')
local tuple_fields = require('records.values.tuple_fields')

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
-- The fiber.clock() at which the term was last read.
local term_read_at
-- The last transaction with a change: {id, at}. All its entries have the same `at`, even if it yields.
local stamped = {}

local NO_AUTHOR = {}
local RESET_PREFIX = 'records_changes_of_'
local ERASURES = 'records_erasures'

-- The number of the last reset of a space; nil while its entries are incomplete.
function log.reset_number(name)
    local row = indexes.lookup(box.space._schema.index[0], RESET_PREFIX .. name)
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

-- The time of the newest entry of any space, in seconds; nil if there is none.
function log.find_newest_time()
    if log.index() == nil then
        return nil
    end
    local newest
    for name in log.names() do
        newest = math.max(newest or 0, tonumber(log.last(name).at) / 1e6)
    end
    return newest
end

local function now()
    return math.floor(1e6 * trusted_clock.now_cached())
end

-- Forgets the numbers of an earlier term. Reading the term is a quarter of the cost of an entry, and once in each iteration of the
-- event loop is enough: no node writes in two terms within one iteration.
local function follow_term()
    local loop_time = fiber.clock()
    if loop_time == term_read_at then
        return
    end
    term_read_at = loop_time
    local term = leadership.term()
    if term ~= numbers_term then
        numbers, numbers_term = {}, term
    end
end

-- Adds an entry in the open transaction, which must commit before any other does. Returns its number.
local function append(name, kind, first, second, transaction, author)
    follow_term()
    numbers[name] = 1 + (numbers[name] or (log.last(name) or {number = log.reset_number(name) or 0}).number)
    local at = (kind == 'change' or kind == 'part') and stamped.at or now()
    author = author or NO_AUTHOR
    local entry = {name, numbers[name], at, kind, first, second, transaction, author[1], author[2], author[3]}
    if kind == 'change' then
        chains.extend(entry)
    end
    local inserted = assert(box.space[log.NAME]:insert(entry), 'A trigger has skipped an entry of the change log')
    grown_bytes = grown_bytes + tuple_fields.measure(inserted)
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

-- `previous` and `row` are tuples or nil. `author` is {subject, operation} or nil.
function log.append_change(name, previous, row, transaction, author)
    if transaction ~= stamped.id then
        stamped.id = transaction
        stamped.at = now()
        chains.begin()
    end
    local size = math.floor(box.cfg.memtx_max_tuple_size / 2)
    local previous_bytes = previous and tuple_fields.measure(previous) or 0
    local row_bytes = row and tuple_fields.measure(row) or 0
    if previous_bytes + row_bytes <= size then
        return append(name, 'change', previous or box.NULL, row or box.NULL, transaction, author)
    end
    local rows = msgpack.encode({previous or box.NULL, row or box.NULL})
    for first = 1, #rows, size do
        append(name, 'part', rows:sub(first, first + size - 1))
    end
    return append(name, 'change', box.NULL, box.NULL, transaction, author)
end

-- Call this after a rollback to a savepoint, if the transaction then changes further rows.
function log.note_rollback()
    if log.index() ~= nil then
        chains.forget_rolled_back(log.index())
    end
end

-- True if readers of the log can still get an entry.
function log.has(name, number)
    return number >= (log.reset_number(name) or math.huge) and log.index():get({name, number}) ~= nil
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

-- The parts before an entry, and their text; that is nil if the log begins among them.
local function parts_of(entry)
    local parts, texts = {}, {}
    for _, part in log.index():pairs({entry[1], entry[2]}, {iterator = 'LT'}) do
        if part[1] ~= entry[1] or part[4] ~= 'part' then
            return parts, part[1] == entry[1] and table.concat(texts) or nil
        end
        table.insert(parts, part)
        table.insert(texts, 1, part[5])
    end
    return parts, nil
end

function log.is_in_parts(change)
    return change[6] == nil and change[5] == nil
end

-- Returns a change with its rows, and its bytes; nil if it has lost parts.
function log.joined(change)
    if not log.is_in_parts(change) then
        return change, change:bsize()
    end
    local text, joined = select(2, parts_of(change)), change:totable()
    if text == nil then
        return nil
    end
    joined[5], joined[6] = unpack((msgpack.decode(text)))
    return joined, #text
end

-- Returns the entries after a number, with their parts joined, and their bytes. The last one can exceed `limits.bytes`.
function log.read(name, after, limits)
    local entries, has_parts, bytes = {}, false, 0
    for _, entry in log.index():pairs({name, after}, {iterator = 'GT'}) do
        if entry[1] ~= name or #entries >= limits.entries or (bytes >= limits.bytes and not has_parts) then
            break
        end
        local is_part = entry[4] == 'part'
        entries[#entries + 1] = not is_part and (has_parts and log.joined(entry) or entry) or nil
        has_parts, bytes = is_part, bytes + entry:bsize()
    end
    return entries, bytes
end

ffi.cdef('void *box_tuple_format_default(void); box_tuple_t *box_tuple_new(void *, const char *, const char *);')

-- {previous, row} as tuples. `text` is a short list, whose header is one byte, and which begins with them.
local function decode_rows(text)
    local rows, from = {}, 2
    for _, side in ipairs({'previous', 'row'}) do
        local value, to = msgpack.decode(text, from)
        if value ~= nil then
            local bytes = ffi.cast('const char *', text) - 1
            local tuple = ffi.C.box_tuple_new(ffi.C.box_tuple_format_default(), bytes + from, bytes + to)
            rows[side] = tuple ~= nil and box.internal.tuple.bless(tuple) or box.error()
        end
        from = to
    end
    return rows
end

-- {previous, row} of a change as tuples, or nil if the log lacks it. Lua values would lose types, such as that of the double 1.0.
function log.exact_rows(name, number)
    local change = log.index():get({name, number})
    if change == nil or change[4] ~= 'change' or number < (log.reset_number(name) or math.huge) or log.joined(change) == nil then
        return nil
    end
    return decode_rows(log.is_in_parts(change) and select(2, parts_of(change)) or msgpack.encode(change:transform(1, 4)))
end

-- Changes with each erasure, so that gateways drop their copies of entries. Nil before the first.
function log.erasures()
    local row = box.space._schema:get(ERASURES)
    return row and row[2]
end

-- Makes gateways drop their copies of entries. Call it when log.erase() or log.erase_field() is committed, or a gateway could read the
-- former entries again. Call it even if no entry has changed: an earlier leader can have failed before its announcement.
function log.announce_erasure()
    box.begin({is_sync = true})
    box.space._schema:replace({ERASURES, (log.erasures() or 0) + 1})
    leadership.commit()
end

local function without_field(row, number)
    if row[number] == nil then
        return row
    end
    return row:update({{'=', number, box.NULL}})
end

-- Returns {previous, row} with the results of edit(tuple) in place of the rows that exist.
local function edit_each(rows, edit)
    return {rows.previous and edit(rows.previous) or box.NULL, rows.row and edit(rows.row) or box.NULL}
end

-- The parts keep their numbers, which are positions of cursors. If the first ones are lost, nothing can read the others.
local function edit_rows_in_parts(change, edit)
    local parts, text = parts_of(change)
    local remaining = ''
    if text ~= nil then
        remaining = msgpack.encode(edit_each(decode_rows(text), edit))
    end
    if remaining == text then
        return
    end
    local size = math.ceil(#remaining / math.max(1, #parts))
    -- The list has the last part first.
    for i, part in ipairs(parts) do
        local offset = (#parts - i) * size
        box.space[log.NAME]:replace(part:update({{'=', 5, remaining:sub(offset + 1, offset + size)}}))
    end
end

-- Sets one field to null in both rows of a change, in the open transaction. The other values keep their bytes.
function log.erase_field(change, number)
    if log.is_in_parts(change) then
        return edit_rows_in_parts(change, function(row) return without_field(row, number) end)
    end
    local operations = {}
    for side = 5, 6 do
        local row = change[side]
        if row ~= nil and row[number] ~= nil then
            table.insert(operations, {'=', ('[%d][%d]'):format(side, number), box.NULL})
        end
    end
    if #operations > 0 then
        box.space[log.NAME]:replace(change:update(operations))
    end
end

-- Replaces each row of a change with edit(tuple), in the open transaction. An entry has room for rows that grow a little.
function log.edit_rows(change, edit)
    if log.is_in_parts(change) then
        return edit_rows_in_parts(change, edit)
    end
    local rows = decode_rows(msgpack.encode(change:transform(1, 4)))
    local previous, row = unpack(edit_each(rows, edit))
    box.space[log.NAME]:replace(change:update({{'=', 5, previous}, {'=', 6, row}}))
end

-- Leaves only the position of a change, in the open transaction.
function log.erase(change)
    for _, part in ipairs((parts_of(change))) do
        log.index():delete({part[1], part[2]})
    end
    box.space[log.NAME]:replace({change[1], change[2], change[3], 'erased'})
end

return log
