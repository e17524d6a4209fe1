-- Writes the results of a read as MessagePack, by copying the bytes of the stored rows. Decoding these rows for Tarantool to encode
-- them again would make a table of each row and a string of each value. Only a read that borrows its rows is packed: such a read
-- never yields, and takes no references to its rows (read/cursors.lua).
local buffer = require('buffer')
local ffi = require('ffi')
local msgpack = require('msgpack')
local pickle = require('pickle')
local selections = require('records.read.selections')
local tuple_fields = require('records.values.tuple_fields')

local packing = {}

-- The type markers of MessagePack, and their limits.
local FIXARRAY = 0x90
local MAX_FIXARRAY_LENGTH = 15
local ARRAY_16 = 0xdc
local MAX_ARRAY_16_LENGTH = 0xffff
local ARRAY_32 = 0xdd
local NIL = 0xc0
local STR_8 = 0xd9

-- A read that borrows does not yield, so all reads can share one buffer.
local output = buffer.ibuf()

--- True if the rows of a query can be packed. Tarantool 2.6 cannot send raw bytes. In a space that another program has created
--- (`is_existing`), the type of each value must be checked, so its bytes cannot simply be copied.
---@param query Query
---@param meter Meter
function packing.can_pack(query, meter)
    local has_rows = query.kind == 'rows' or (query.kind == 'page' and query.limit <= MAX_ARRAY_16_LENGTH)
    local can_copy_bytes = meter.can_borrow and not query.space.is_existing and query.derived == nil
    return has_rows and can_copy_bytes and msgpack.object_from_raw ~= nil
end

local function write_list_header(length)
    if length <= MAX_FIXARRAY_LENGTH then
        output:alloc(1)[0] = FIXARRAY + length
        return
    end
    local header = output:alloc(3)
    header[0] = ARRAY_16
    header[1] = math.floor(length / 0x100)
    header[2] = length % 0x100
end

local function write_value(value)
    if rawequal(value, box.NULL) then
        output:alloc(1)[0] = NIL
    elseif type(value) == 'string' and #value <= 0xff then
        local bytes = output:alloc(2 + #value)
        bytes[0] = STR_8
        bytes[1] = #value
        ffi.copy(bytes + 2, value, #value)
    else
        msgpack.encode(value, output)
    end
end

local function write_field(space, field, row)
    if selections.is_sent_as_stored(field) then
        local bytes, size = tuple_fields.find_bytes(row, field.number)
        if size > 0 then
            ffi.copy(output:alloc(size), bytes, size)
            return
        end
    end
    write_value(selections.read_value(space, field, row))
end

-- `row` is a borrowed tuple, null, or the values of a row that selections.encode() has converted already.
local function write_row(query, row)
    local selection = query.selection or query.space.sent_fields
    if type(row) == 'table' or rawequal(row, box.NULL) then
        write_value(row)
    elseif query.selection == nil and query.space.is_sent_as_stored then
        local size = tuple_fields.measure(row)
        ffi.C.box_tuple_to_buf(row, output:alloc(size), size)
    else
        write_list_header(#selection)
        for i = 1, #selection do
            write_field(query.space, selection[i], row)
        end
    end
end

local function write_rows(query, rows)
    write_list_header(#rows)
    for i = 1, #rows do
        write_row(query, rows[i])
    end
end

--- Returns rows by id, or a list of pages, as one object that Tarantool sends as it is; and its size in bytes.
---@param query Query
function packing.pack(query, results)
    output:reset()
    if query.kind == 'rows' then
        write_rows(query, results)
    else
        write_list_header(#results)
        for _, page in ipairs(results) do
            write_rows(query, page)
        end
    end
    local size = output:size()
    return msgpack.object_from_raw(output.rpos, size), size
end

--- Returns the items of a list of up to 65,535 items as MessagePack, for join().
function packing.encode_items(list)
    local header_size = #list <= MAX_FIXARRAY_LENGTH and 1 or 3
    return (msgpack.encode(list):sub(header_size + 1))
end

--- Returns the list of `count` items from some results of encode_items(), as one object that Tarantool sends as it is.
---@param parts string[]
function packing.join(parts, count)
    return msgpack.object_from_raw(pickle.pack('bN', ARRAY_32, count) .. table.concat(parts))
end

return packing
