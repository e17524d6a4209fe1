-- A block holds consecutive rows of a scan, so that they can be processed one field at a time: docs/architecture.md#scans.
--
-- A row as a Lua object needs a finalizer, which costs ten times as much as reading the row. A block instead takes a reference to
-- each row, and gives all back together. So its rows stay valid across yields, until the block is cleared.
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local tuple_fields = require('records.values.tuple_fields')

hot_loops.add_module()

ffi.cdef('void *memmove(void *to, const void *from, size_t size);')

local C = ffi.C

local MAX_ROWS = 1024
-- A block ends with the row that reaches this size. That keeps each loop over its strings below a millisecond.
local MAX_BYTES = 2 ^ 18
local MAX_UNUSED_BLOCKS = 64

local blocks = {MAX_ROWS = MAX_ROWS, MAX_BYTES = MAX_BYTES}

---@class Block
---@field count integer
---@field bytes integer At least the size of the rows.
---@field rows cdata Pointers to the tuples, by their positions from 1 on.
---@field verdicts cdata The result of the last test of each row (blocks/verdicts.lua).
---@field keys any[] A Lua value for each row, such as the result of the last columns.read_keys().
---@field groups cdata The number of the group of each row (read/group_keys.lua).
---@field derived table<table, DerivedColumn> By field (blocks/derived_columns.lua).
---@field selection Selection The rows that have passed all tests so far.

---@class Selection Some rows of a block.
---@field count integer
---@field positions integer[] Ascending.

local SELECTION = ffi.typeof('struct { int32_t count; uint16_t positions[$]; }', MAX_ROWS + 1)
local POINTERS = ffi.typeof('void *[$]', MAX_ROWS + 1)
local POINTER_BYTES = ffi.sizeof('void *')
local VERDICTS = ffi.typeof('uint8_t[$]', MAX_ROWS + 1)
local INTEGERS = ffi.typeof('int32_t[$]', MAX_ROWS + 1)
local ITERATOR_POINTER = ffi.typeof('box_iterator_t *')
local TUPLE_POINTERS = ffi.typeof('box_tuple_t **')
local TUPLE = ffi.typeof('box_tuple_t &')

local ALL_POSITIONS = SELECTION()
for position = 1, MAX_ROWS do
    ALL_POSITIONS.positions[position] = position
end

local unused_blocks = {}

---@return Selection
function blocks.new_selection()
    return SELECTION()
end

--- Adds a row to the end of a selection.
function blocks.select(selection, position)
    selection.count = selection.count + 1
    selection.positions[selection.count] = position
end

--- Returns an array with an integer for each position in a block.
function blocks.new_integers()
    return INTEGERS()
end

local function new_block()
    return {
        count = 0,
        bytes = 0,
        rows = POINTERS(),
        verdicts = VERDICTS(),
        keys = table.new(MAX_ROWS, 0),
        groups = blocks.new_integers(),
        derived = {},
        selection = SELECTION(),
    }
end

--- Returns an empty block, which must be passed to release().
---@return Block
function blocks.acquire()
    return table.remove(unused_blocks) or new_block()
end

local function truncate(block, count)
    local rows = block.rows
    for position = count + 1, block.count do
        C.box_tuple_unref(rows[position])
    end
    block.count = count
end

---@param block Block
function blocks.clear(block)
    truncate(block, 0)
    block.bytes = 0
end

---@param block Block
function blocks.release(block)
    blocks.clear(block)
    block.derived = {}
    if #unused_blocks < MAX_UNUSED_BLOCKS then
        table.insert(unused_blocks, block)
    end
end

--- True if a block of up to `max_count` rows takes another row.
function blocks.has_room(block, max_count)
    return block.count < max_count and block.bytes < MAX_BYTES
end

--- Adds a row to a block that has room, and returns the size of the row.
function blocks.append(block, row)
    assert(block.count < MAX_ROWS)
    C.box_tuple_ref(row)
    block.count = block.count + 1
    block.rows[block.count] = row
    local size = tuple_fields.measure(row)
    block.bytes = block.bytes + size
    return size
end

--- True if a block of up to `max_count` rows takes a row at any position. Only its last row may exceed MAX_BYTES.
function blocks.can_insert(block, row, max_count)
    return block.count < math.min(max_count, MAX_ROWS) and block.bytes + tuple_fields.measure(row) < MAX_BYTES
end

--- Adds a row before the row at a position. Only if can_insert() is true.
function blocks.insert(block, position, row)
    C.box_tuple_ref(row)
    C.memmove(block.rows + position + 1, block.rows + position, (block.count + 1 - position) * POINTER_BYTES)
    block.rows[position] = row
    block.count = block.count + 1
    block.bytes = block.bytes + tuple_fields.measure(row)
end

function blocks.remove(block, position)
    block.bytes = block.bytes - tuple_fields.measure(block.rows[position])
    C.box_tuple_unref(block.rows[position])
    C.memmove(block.rows + position, block.rows + position + 1, (block.count - position) * POINTER_BYTES)
    block.count = block.count - 1
end

--- Adds the next rows of an iterator of memtx, until the block has no room.
function blocks.fill(block, iterator, max_count)
    local source = ffi.cast(ITERATOR_POINTER, iterator)
    local rows = block.rows
    local slots = ffi.cast(TUPLE_POINTERS, rows)
    for position = block.count + 1, math.min(max_count, MAX_ROWS) do
        if block.bytes >= MAX_BYTES then
            break
        elseif C.box_iterator_next(source, slots + position) ~= 0 then
            box.error()
        elseif rows[position] == nil then
            break
        end
        C.box_tuple_ref(rows[position])
        block.count = position
        block.bytes = block.bytes + tuple_fields.measure(rows[position])
    end
end

--- Returns a row, which is valid until the block is cleared.
function blocks.get_row(block, position)
    return (ffi.cast(TUPLE, block.rows[position]))
end

--- Drops the rows at the end of a block that are not wanted, and returns true if there were any. The first `wanted_count` rows stay.
---@param is_wanted fun(row: cdata): boolean Once it is false, it must be false for all later rows.
function blocks.cut(block, wanted_count, is_wanted)
    if block.count == wanted_count or is_wanted(blocks.get_row(block, block.count)) then
        return false
    end
    local first_unwanted = block.count
    while wanted_count + 1 < first_unwanted do
        local middle = math.floor((wanted_count + first_unwanted) / 2)
        if is_wanted(blocks.get_row(block, middle)) then
            wanted_count = middle
        else
            first_unwanted = middle
        end
    end
    truncate(block, wanted_count)
    return true
end

--- Sets the selection of a block to all of its rows.
function blocks.select_all(block)
    local selection = block.selection
    ffi.copy(selection.positions, ALL_POSITIONS.positions, 2 * (block.count + 1))
    selection.count = block.count
end

return blocks
