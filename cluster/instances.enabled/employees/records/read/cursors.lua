-- A cursor returns the rows of an index one by one: `cursor:next()` is the next row, or nil at the end.
--
-- Most of the cost of reading a row is its reference, which needs a finalizer. So a read that never yields borrows its rows: they
-- have no reference, and are valid only until the read ends. Using a borrowed row after a yield can crash the node.
--
-- If the meter has a moment (moments/moments.lua), the cursors and lookups of this file return the rows of that moment. Code that asks an
-- index directly for more than an estimate must first test meter:find_changed().
--
-- Test a row with `if row`: `row == nil` calls the metamethod of tuples.
local binary = require('records.values.binary')
local blocks = require('records.blocks.blocks')
local ffi = require('ffi')
local indexes = require('records.catalog.indexes')
local integer_keys = require('records.values.integer_keys')
local moment_cursors = require('records.moments.moment_cursors')
local msgpack = require('msgpack')

local cursors = {}

---@class Cursor
---@field next fun(cursor: Cursor): cdata?
---@field fill fun(cursor: Cursor, block: Block, max_count: integer)? See cursors.fill().

ffi.cdef('box_iterator_t *box_index_iterator(uint32_t space_id, uint32_t index_id, int type, const char *key, const char *key_end);')

-- The most iterators that one read opens without a finalizer. A short read has no time for more.
local MAX_ITERATORS = 8192
local CHAR_POINTER = ffi.typeof('const char *')

-- The iterators of the read that borrows now, and their integer keys. Such a read does not yield, so there is only one.
local open_iterators = ffi.new('box_iterator_t *[?]', MAX_ITERATORS)
local key_buffer = ffi.new('char[?]', MAX_ITERATORS * integer_keys.MAX_BYTES)
local open_count = 0
-- The cursor for each position of `open_iterators`. Such a cursor stores only its position, so all reads reuse it.
local borrowing_cursors = {}
-- The keys that are not in `key_buffer`. An iterator points into its key, so this list keeps the keys from the garbage collector.
local encoded_keys = {}

-- Returns a pointer to the key of the next iterator in MessagePack, and its size. Returns nil if only `box` can encode the key.
local function encode_key(key)
    local bytes = key_buffer + open_count * integer_keys.MAX_BYTES
    if #key == 1 and integer_keys.fits(key[1]) then
        return bytes, integer_keys.encode(bytes, key[1])
    elseif integer_keys.fits_parts(key) then
        return bytes, integer_keys.encode_parts(bytes, key)
    elseif type(binary.pack(key)) ~= 'table' then
        return nil
    end
    local encoded = msgpack.encode(key)
    encoded_keys[#encoded_keys + 1] = encoded
    return ffi.cast(CHAR_POINTER, encoded), #encoded
end

local function open_iterator(index, iterator, key_start, key_size)
    local opened = ffi.C.box_index_iterator(index.handle.space_id, index.handle.id, box.index[iterator], key_start, key_start + key_size)
    if opened == nil then
        box.error()
    end
    return opened
end

local function next_borrowed(cursor)
    return (indexes.borrow_next(open_iterators[cursor.position]))
end

local function fill_borrowed(cursor, block, max_count)
    blocks.fill(block, open_iterators[cursor.position], max_count)
end

local function fill_from_iterator(cursor, block, max_count)
    blocks.fill(block, cursor.iterator, max_count)
end

-- Returns nil if the present rows will do: a read that borrows sees no further change.
---@param meter Meter
---@return View?
local function find_view(index, meter)
    if meter.can_borrow then
        return meter:find_changed(index.handle)
    end
    return meter.moment and meter.moment.views[index.handle.space_id]
end

---@param meter Meter
---@return Cursor
local function open_present_with(index, key, options, meter)
    local next_row, iterator = indexes.open(meter.can_borrow and indexes.borrowing(index) or index, key, options)
    local can_fill = indexes.CAN_BORROW and not index.is_vinyl
    return {next = next_row, iterator = iterator, fill = can_fill and fill_from_iterator or nil}
end

-- Like cursors.open(), but it ignores the moment of the read.
---@param iterator string
---@param meter Meter
---@return Cursor
local function open_present(index, key, iterator, meter)
    local key_start, key_size
    if meter.can_borrow and index.is_tree and open_count < MAX_ITERATORS then
        key_start, key_size = encode_key(key)
    end
    if key_size == nil then
        return open_present_with(index, key, {iterator = iterator}, meter)
    end

    local position = open_count
    open_iterators[position] = open_iterator(index, iterator, key_start, key_size)
    open_count = position + 1
    borrowing_cursors[position] = borrowing_cursors[position] or {next = next_borrowed, fill = fill_borrowed, position = position}
    return borrowing_cursors[position]
end

--- Counts the present rows with a key, up to `max`. It does not yield in memtx, and so borrows the rows for any kind of read.
---@param meter Meter
---@return integer
function cursors.count_present(index, key, max, meter)
    local key_count = #encoded_keys
    local key_start, key_size
    if indexes.CAN_BORROW and index.is_tree and not index.is_vinyl and open_count < MAX_ITERATORS then
        key_start, key_size = encode_key(key)
    end
    local count = 0
    if key_size == nil then
        local cursor = open_present_with(index, key, {iterator = 'EQ'}, meter)
        while count < max and cursor:next() do
            count = count + 1
        end
        return count
    end

    local iterator = open_iterator(index, 'EQ', key_start, key_size)
    while count < max and indexes.borrow_next(iterator) do
        count = count + 1
    end
    ffi.C.box_iterator_free(iterator)
    encoded_keys[key_count + 1] = nil
    return count
end

--- Opens a cursor with the options of index:pairs(). Its rows are borrowed if the meter allows that.
---@param meter Meter
---@return Cursor
function cursors.open_with(index, key, options, meter)
    local cursor = open_present_with(index, key, options, meter)
    local view = find_view(index, meter)
    if view == nil then
        return cursor
    end
    -- The caller can reuse its key.
    local own_key = #key == 1 and {key[1]} or {unpack(key)}
    return moment_cursors.wrap(cursor, view, {handle = index.handle, key = own_key, options = options, meter = meter})
end

--- Like open_with(), but faster for a read that borrows.
---@param iterator string A type of iterator, such as 'EQ'.
---@param meter Meter
---@return Cursor
function cursors.open(index, key, iterator, meter)
    local view = meter.moment and find_view(index, meter)
    -- Most parents of a query have no changed child, and a read that borrows sees no further change.
    local is_for_one_value = meter.can_borrow and (iterator == 'EQ' or iterator == 'REQ')
    if not view or (is_for_one_value and view:get_overlay(index.handle, meter):surely_lacks(key[1])) then
        return (open_present(index, key, iterator, meter))
    end
    return (cursors.open_with(index, key, {iterator = iterator}, meter))
end

--- Returns the row with a primary key, or nil. It is borrowed if the meter allows that.
---@param primary table The primary index of Tarantool.
---@param key any A value, or the result of binary.pack().
---@param meter Meter
function cursors.look_up(primary, key, meter)
    local row
    if meter.can_borrow then
        row = indexes.peek(primary, key)
    else
        row = indexes.get(primary.space_id, key)
    end
    local view = meter:find_changed(primary)
    if view == nil then
        return row
    end
    return (view:correct(primary, key, row, meter))
end

--- Frees the iterators of a read that has borrowed its rows.
function cursors.close_all()
    for position = 0, open_count - 1 do
        ffi.C.box_iterator_free(open_iterators[position])
    end
    open_count = 0
    if #encoded_keys > 0 then
        encoded_keys = {}
    end
end

local bless = box.internal.tuple.bless

--- Takes a reference to a row that may be borrowed. The returned row stays valid after the read.
function cursors.retain(row)
    return (bless(row))
end

--- Returns a row of a block that stays valid until the end of the read.
---@param meter Meter
function cursors.keep(block, position, meter)
    local row = blocks.get_row(block, position)
    if meter.can_borrow then
        return row
    end
    meter.garbage = meter.garbage + 1
    return (cursors.retain(row))
end

--- Adds rows to a block that next() would return, as far as they come from the same iterator as the row that it has just returned.
---@param cursor Cursor
---@param block Block
function cursors.fill(cursor, block, max_count)
    if cursor.fill ~= nil then
        cursor:fill(block, max_count)
    end
end

--- The `fill` of a cursor that passes on the rows of the cursor `current`.
function cursors.fill_from_current(cursor, block, max_count)
    cursors.fill(cursor.current, block, max_count)
end

--- Replaces the rows of a block with up to `max_count` next rows of a cursor, and selects them. Returns false if the cursor has ended.
---@param cursor Cursor
---@param block Block
---@param meter Meter
function cursors.read_block(cursor, block, max_count, meter)
    blocks.clear(block)
    local has_more = true
    while has_more and blocks.has_room(block, max_count) do
        local row = cursor:next()
        if row then
            blocks.append(block, row)
            local count = block.count
            cursors.fill(cursor, block, max_count)
            meter:step()
            meter:step_in_block(block.count - count)
        else
            has_more = false
        end
    end
    blocks.select_all(block)
    return has_more
end

local function next_wanted(cursor)
    local row = cursor.current:next()
    while cursor.is_wanted ~= nil and row and not cursor.is_wanted(row) do
        cursor.meter:pause()
        row = cursor.current:next()
    end
    cursor.is_wanted = nil
    return row
end

--- Returns a cursor that omits the first rows of `source`, until `is_wanted(row)` is true for the first time.
---@param source Cursor
---@param meter Meter
---@return Cursor
function cursors.skip_until(source, is_wanted, meter)
    return {next = next_wanted, fill = cursors.fill_from_current, current = source, is_wanted = is_wanted, meter = meter}
end

return cursors
