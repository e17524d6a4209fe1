-- Keeps the values of derived fields for the rows of a block (blocks/blocks.lua) as MessagePack. So blocks/columns.lua decodes them
-- like stored values. Computing can yield and decoding cannot, so prepare() must come before columns.locate().
local blocks = require('records.blocks.blocks')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local msgpack = require('msgpack')

hot_loops.add_module()

local derived_columns = {}

---@class DerivedColumn
---@field pointers cdata To the MessagePack of each value, by the position of its row.
---@field by_value table<any, string> The MessagePack of recent values. It also keeps these strings from the garbage collector.
---@field bytes integer The estimated memory of `by_value`.

local POINTERS = ffi.typeof('const uint8_t *[$]', blocks.MAX_ROWS + 1)
local BYTE_POINTER = ffi.typeof('const uint8_t *')
local CHAR_POINTER = ffi.typeof('const char *')
local ENCODED_NULL = msgpack.encode(box.NULL)
local ENTRY_BYTES = 64
local MAX_BYTES = 2 ^ 20

--- Returns the column of a field in a block, with null for the selected rows. The values of other rows become invalid.
---@return DerivedColumn
function derived_columns.open(block, selection, field)
    local column = block.derived[field]
    if column == nil or column.bytes > MAX_BYTES then
        column = {pointers = POINTERS(), by_value = {}, bytes = 0}
        block.derived[field] = column
    end
    local pointers = column.pointers
    local null = ffi.cast(BYTE_POINTER, ENCODED_NULL)
    for i = 1, selection.count do
        pointers[selection.positions[i]] = null
    end
    return column
end

local function add_value(column, field, value)
    -- Tarantool 2.6 would encode 1e20 as an integer.
    local is_float = type(value) == 'number' and field.type.number_kind == 'float'
    local encoded = msgpack.encode(is_float and ffi.cast('double', value) or value)
    column.by_value[value] = encoded
    column.bytes = column.bytes + ENTRY_BYTES + #encoded
    return encoded
end

--- Sets a field in the selected rows.
---@param values any[] By position, with nil for null.
function derived_columns.set(block, selection, field, values)
    local column = derived_columns.open(block, selection, field)
    local by_value = column.by_value
    local pointers = column.pointers
    for i = 1, selection.count do
        local position = selection.positions[i]
        local value = values[position]
        if not rawequal(value, nil) then
            local encoded = by_value[value] or add_value(column, field, value)
            pointers[position] = ffi.cast(BYTE_POINTER, encoded)
        end
    end
end

local function compute_rows(block, selection, field)
    local compute = field.derivation.compute
    for i = 1, selection.count do
        local position = selection.positions[i]
        block.keys[position] = compute(blocks.get_row(block, position))
    end
    derived_columns.set(block, selection, field, block.keys)
end

--- Computes a field for the selected rows, if it is derived.
---@param block Block
---@param selection Selection
function derived_columns.prepare(block, selection, field)
    if field.derivation ~= nil then
        local compute_block = field.derivation.compute_block or compute_rows
        compute_block(block, selection, field)
    end
end

--- Copies the entries of the selected rows from one array of pointers to another.
function derived_columns.copy(selection, from, into)
    for i = 1, selection.count do
        local position = selection.positions[i]
        into[position] = from[position]
    end
end

--- Returns a row in which tuple_fields.read() finds a field. For a derived field, that row has only the prepared value.
function derived_columns.get_row(block, position, field)
    if field.derivation == nil then
        return (blocks.get_row(block, position))
    end
    local value = msgpack.decode_unchecked(ffi.cast(CHAR_POINTER, block.derived[field].pointers[position]))
    return {[field.number] = value}
end

return derived_columns
