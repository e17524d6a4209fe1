-- Computes the sum, minimum or maximum of one field for each group (read/group_keys.lua), from blocks of rows (blocks/blocks.lua). A fast
-- loop handles the values that blocks/columns.lua knows, and leaves the others to Tarantool's decoder. Nothing here yields.
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local derived_columns = require('records.blocks.derived_columns')
local ffi = require('ffi')
local group_keys = require('records.read.group_keys')
local hot_loops = require('records.values.hot_loops')
local msgpack = require('msgpack')
local sums = require('records.values.sums')
local tuple_fields = require('records.values.tuple_fields')
local wire = require('records.values.wire')

hot_loops.add_module()

local encoded = columns.encoded
local numbers = columns.numbers

local totals = {}

---@class Total
---@field kind 'sum'|'min'|'max'
---@field field table
---@field sums Sums?
---@field values any[]? For each group: the minimum or maximum of the values that were decoded, or box.NULL.
---@field undecoded (string|false)[]? For each group: the MessagePack of the minimum or maximum of the other numbers and times.
---@field bounds number[]? For each group: what columns.read_numbers() gives for that value, negated for a maximum.

local MAX_EXACT_DOUBLE = 2 ^ 53
-- The most bytes of a term of a sum, and of a printed decimal or time, in a reply.
local TERM_BYTES = 11
local PRINTED_BYTES = 42

-- The rows that a fast loop passes on to the general decoder.
local rows_to_decode = blocks.new_selection()

---@return Total
function totals.new(kind, field)
    if kind == 'sum' then
        return {kind = kind, field = field, sums = sums.new()}
    end
    return {kind = kind, field = field, values = {}, undecoded = {}, bounds = {}}
end

local function can_aggregate(value)
    return value ~= nil and not rawequal(value, group_keys.INVALID)
end

local function measure(value)
    return type(value) == 'string' and #value or 0
end

local ADD_KNOWN = {}

function ADD_KNOWN.integer(block, sum_by_group, field)
    local groups = block.groups
    local selection = block.selection
    columns.read_numbers(selection, field)
    for i = 1, selection.count do
        local position = selection.positions[i]
        if math.abs(numbers[position]) < MAX_EXACT_DOUBLE then
            sums.add_integer(sum_by_group, groups[position], numbers[position])
        elseif not tuple_fields.is_null(encoded[position]) then
            blocks.select(rows_to_decode, position)
        end
    end
end

function ADD_KNOWN.float(block, sum_by_group, field)
    local groups = block.groups
    local selection = block.selection
    columns.read_numbers(selection, field)
    for i = 1, selection.count do
        local position = selection.positions[i]
        local number = numbers[position]
        if number == number then
            sums.add_float(sum_by_group, groups[position], number)
        elseif not tuple_fields.is_null(encoded[position]) then
            blocks.select(rows_to_decode, position)
        end
    end
end

function ADD_KNOWN.decimal(block, sum_by_group)
    local groups = block.groups
    local selection = block.selection
    for i = 1, selection.count do
        local position = selection.positions[i]
        local is_added = sums.try_add_decimal(sum_by_group, groups[position], encoded[position])
        if not is_added and not tuple_fields.is_null(encoded[position]) then
            blocks.select(rows_to_decode, position)
        end
    end
end

local ADD_DECODED = {integer = sums.add, decimal = sums.add, float = sums.add_float}

local function update_sums(total, block, grouping)
    local field = total.field
    local sum_by_group = total.sums
    sums.extend(sum_by_group, #grouping.counts)
    rows_to_decode.count = 0
    columns.locate(block, block.selection, field)
    ADD_KNOWN[field.type.number_kind](block, sum_by_group, field)

    local add = ADD_DECODED[field.type.number_kind]
    local convert = field.type.convert
    for i = 1, rows_to_decode.count do
        local position = rows_to_decode.positions[i]
        local value = group_keys.read_value(grouping.query.space, field, derived_columns.get_row(block, position, field))
        if can_aggregate(value) then
            add(sum_by_group, block.groups[position], convert and convert(value) or value)
        end
    end
end

local function copy_bytes(bytes)
    return (ffi.string(bytes, tuple_fields.size_of(bytes)))
end

-- Finds the numbers that clearly surpass the others of their groups, and drops the values that they replace.
local function update_bounds(block, total, sign)
    local groups = block.groups
    local selection = block.selection
    local bounds = total.bounds
    for i = 1, selection.count do
        local position = selection.positions[i]
        local number = sign * numbers[position]
        if number + math.abs(number) * columns.TOLERANCE < bounds[groups[position]] then
            bounds[groups[position]] = number
            total.undecoded[groups[position]] = false
        end
    end
end

-- Keeps the values that update_bounds() has found, and selects the rows with other values that can surpass them.
local function update_undecoded(block, total, sign)
    local groups = block.groups
    local selection = block.selection
    local bounds = total.bounds
    local undecoded = total.undecoded
    rows_to_decode.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        local group = groups[position]
        local number = sign * numbers[position]
        local is_surpassed = number - math.abs(number) * columns.TOLERANCE > bounds[group]
        if not is_surpassed and not tuple_fields.is_null(encoded[position]) then
            local bytes = copy_bytes(encoded[position])
            if number == bounds[group] and not undecoded[group] then
                undecoded[group] = bytes
            elseif bytes ~= undecoded[group] then
                blocks.select(rows_to_decode, position)
            end
        end
    end
end

local function select_rows_beyond_strings(block, total, sign)
    local groups = block.groups
    local selection = block.selection
    local values = total.values
    local has_default = total.field.default ~= nil
    rows_to_decode.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        local current = values[groups[position]]
        if columns.sizes[position] >= 0 and type(current) == 'string' then
            if sign * columns.compare_content(position, current) < 0 then
                blocks.select(rows_to_decode, position)
            end
        elseif has_default or not tuple_fields.is_null(encoded[position]) then
            blocks.select(rows_to_decode, position)
        end
    end
end

-- Handles the rows that need no decoding, and returns the selection of the others.
local function update_by_bytes(total, block)
    local field = total.field
    if columns.kind_of(field) == nil or field.collation ~= nil then
        return block.selection
    end
    local sign = total.kind == 'min' and 1 or -1
    columns.locate(block, block.selection, field)
    if columns.has_numbers(field) then
        columns.read_numbers(block.selection, field)
        update_bounds(block, total, sign)
        update_undecoded(block, total, sign)
    else
        columns.read_contents(block.selection, field)
        select_rows_beyond_strings(block, total, sign)
    end
    return rows_to_decode
end

-- True if `value` replaces the `current` minimum or maximum, which is null before the first value.
---@param kind 'min'|'max'
local function is_new_extreme(kind, field, value, current)
    if rawequal(current, box.NULL) then
        return true
    elseif kind == 'max' then
        return field.type.less(current, value)
    end
    return field.type.less(value, current)
end

local function update_extremes(total, block, grouping)
    local field = total.field
    for group = #total.values + 1, #grouping.counts do
        total.values[group] = box.NULL
        total.undecoded[group] = false
        total.bounds[group] = math.huge
    end

    local contenders = update_by_bytes(total, block)
    for i = 1, contenders.count do
        local position = contenders.positions[i]
        local group = block.groups[position]
        local value = group_keys.read_value(grouping.query.space, field, derived_columns.get_row(block, position, field))
        if can_aggregate(value) and is_new_extreme(total.kind, field, value, total.values[group]) then
            grouping.bytes = grouping.bytes + measure(value) - measure(total.values[group])
            total.values[group] = value
        end
    end
end

--- Adds the selected rows of a block, after group_keys.add().
---@param total Total
---@param block Block
---@param grouping Grouping
function totals.add(total, block, grouping)
    if total.kind == 'sum' then
        update_sums(total, block, grouping)
    else
        update_extremes(total, block, grouping)
    end
end

--- Returns the most bytes that the total of one group takes in a reply, unless that total is a string.
---@param total Total
function totals.measure_number(total)
    return total.kind == 'sum' and TERM_BYTES * #total.sums.exponents or PRINTED_BYTES
end

local function find_extreme(total, group)
    local decoded = total.values[group]
    if not total.undecoded[group] then
        return decoded
    end
    local other = msgpack.decode(total.undecoded[group])
    if not rawequal(decoded, box.NULL) and is_new_extreme(total.kind, total.field, decoded, other) then
        return decoded
    end
    return other
end

--- Returns the totals of the groups from `first` to `last`, in the format of the reply.
---@param total Total
function totals.encode(total, first, last)
    if total.kind == 'sum' then
        return (sums.to_wire(total.sums, first, last))
    end
    local values = {}
    for group = first, last do
        values[group - first + 1] = wire.value(total.field.type, find_extreme(total, group))
    end
    return values
end

return totals
