-- Sorts the rows of blocks (blocks/blocks.lua) into the groups of an aggregation (read/groups.lua), and counts them. Groups are
-- numbered from 1 on. Nothing here yields.
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local derived_columns = require('records.blocks.derived_columns')
local hot_loops = require('records.values.hot_loops')
local periods = require('records.values.periods')
local row_values = require('records.values.row_values')
local tuple_fields = require('records.values.tuple_fields')
local wire = require('records.values.wire')

hot_loops.add_module()

local numbers = columns.numbers

---@class Numbering Gives keys the numbers from 1 on, in the order in which they first occur.
---@field count integer
---@field by_key table<any, integer>

---@class Level The state for one field of Aggregation.by.
---@field values Numbering
---@field groups Numbering The combinations of its values with those of the earlier fields.
---@field tokens table<any, table> The keys of the values for which columns.read_keys() has none.
---@field period_by_key table<string, any> Maps the key of a date to the key of its period.

---@class Grouping
---@field query Query
---@field keys any[][] For each field of Aggregation.by: its value in each group, in the format of the reply.
---@field counts integer[] For each group.
---@field bytes integer The size of the strings in the keys and totals of the groups.
---@field levels Level[] For each field of Aggregation.by.

-- The group key for null, because nil cannot be a table key.
local NULL_KEY = {}
-- Stands for NaN, and for a stored value that does not have the type of its field.
local INVALID = {}
-- More than the groups of one call.
local MAX_GROUPS = 2 ^ 24

local group_keys = {INVALID = INVALID}

-- The number of the value of each row in one field.
local value_numbers = blocks.new_integers()
-- The rows that a fast loop passes on to the general decoder.
local rows_to_decode = blocks.new_selection()

---@param query Query
---@return Grouping
function group_keys.new(query)
    local grouping = {query = query, keys = {}, counts = {}, bytes = 0, levels = {}}
    for level = 1, #query.groups.by do
        grouping.keys[level] = {}
        grouping.levels[level] = {values = {count = 0, by_key = {}}, groups = {count = 0, by_key = {}}, tokens = {}, period_by_key = {}}
    end
    return grouping
end

--- Returns the value of a field as clients see it, nil for null, or INVALID.
local function read_value(space, field, row)
    local value = tuple_fields.read(row, field.number)
    if value == nil then
        return field.default
    end

    local is_nan = value ~= value
    if is_nan or (row_values.can_have_other_types(space, field) and not field.type.has(value)) then
        return INVALID
    end
    return value
end
group_keys.read_value = read_value

-- Returns the value of a row for the field at `level` in Aggregation.by, in the format of the reply.
local function encode_key(query, level, row)
    local field = query.groups.by[level]
    local calendar = query.groups.calendars[level]
    local value = read_value(query.space, field, row)
    if rawequal(value, INVALID) then
        -- The marker by which the gateway recognizes a value of a wrong type.
        return wire.MISFIT
    elseif value ~= nil and calendar ~= nil then
        return (periods.of_value(calendar, value))
    end
    return (wire.value(field.type, value))
end

local function append_key(grouping, level, row)
    local keys = grouping.keys[level]
    local key = encode_key(grouping.query, level, row)
    keys[#keys + 1] = key
    if type(key) == 'string' then
        grouping.bytes = grouping.bytes + #key
    end
end

--- Adds a group that an index has counted, by one of its rows.
---@param grouping Grouping
function group_keys.add_counted(grouping, row, count)
    table.insert(grouping.counts, count)
    for level = 1, #grouping.keys do
        append_key(grouping, level, row)
    end
end

-- Returns the table key of a row for the field at `level` in Aggregation.by, by decoding its value.
local function read_key(grouping, level, row)
    local query = grouping.query
    local field = query.groups.by[level]
    local calendar = query.groups.calendars[level]
    local value = read_value(query.space, field, row)
    if value == nil then
        return NULL_KEY
    elseif rawequal(value, INVALID) then
        return INVALID
    elseif calendar ~= nil then
        return periods.of_value(calendar, value) + hot_loops.KEY_OFFSET
    end
    -- A table compares cdata keys by identity. And the value itself could equal the key of another value from columns.read_keys().
    local key = type(value) == 'cdata' and field.type.key(value) or value
    local tokens = grouping.levels[level].tokens
    tokens[key] = tokens[key] or {}
    return tokens[key]
end

local function read_periods(block, calendar)
    local keys = block.keys
    local selection = block.selection
    for i = 1, selection.count do
        local position = selection.positions[i]
        local seconds = numbers[position]
        if seconds == seconds then
            keys[position] = periods.of_seconds(calendar, seconds) + hot_loops.KEY_OFFSET
        else
            keys[position] = tuple_fields.is_null(columns.encoded[position]) and NULL_KEY
        end
    end
end

-- Replaces the keys of values by those of their periods, as far as these are known.
local function recall_periods(block, period_by_key)
    local keys = block.keys
    local selection = block.selection
    rows_to_decode.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        local period = period_by_key[keys[position]]
        if period == nil then
            blocks.select(rows_to_decode, position)
        else
            keys[position] = period
        end
    end
end

local function select_rows_without_key(keys, selection)
    rows_to_decode.count = 0
    for i = 1, selection.count do
        if not keys[selection.positions[i]] then
            blocks.select(rows_to_decode, selection.positions[i])
        end
    end
end

-- Sets `block.keys` for the field at `level` in Aggregation.by.
local function read_keys(grouping, level, block)
    local selection = block.selection
    local field = grouping.query.groups.by[level]
    local calendar = grouping.query.groups.calendars[level]
    local period_by_key = grouping.levels[level].period_by_key
    columns.locate(block, selection, field)
    if calendar ~= nil and columns.kind_of(field) == 'time' then
        columns.read_numbers(selection, field)
        read_periods(block, calendar)
        select_rows_without_key(block.keys, selection)
    elseif calendar ~= nil then
        columns.read_keys(block, selection, field)
        recall_periods(block, period_by_key)
    else
        columns.read_keys(block, selection, field)
        select_rows_without_key(block.keys, selection)
    end

    for i = 1, rows_to_decode.count do
        local position = rows_to_decode.positions[i]
        local value_key = block.keys[position]
        block.keys[position] = read_key(grouping, level, derived_columns.get_row(block, position, field))
        -- Times that are stored as strings rarely repeat.
        if value_key and field.type_name == 'date' then
            period_by_key[value_key] = block.keys[position]
        end
    end
end

---@param numbering Numbering
local function number_keys(block, numbering, into)
    local keys = block.keys
    local selection = block.selection
    local by_key = numbering.by_key
    for i = 1, selection.count do
        local position = selection.positions[i]
        local number = by_key[keys[position]]
        if number == nil then
            number = numbering.count + 1
            numbering.count = number
            by_key[keys[position]] = number
        end
        into[position] = number
    end
end

-- Sets the key of each row to the pair of its group so far and its value in a further field.
local function pair_keys(block)
    local keys = block.keys
    local groups = block.groups
    local selection = block.selection
    for i = 1, selection.count do
        local position = selection.positions[i]
        keys[position] = groups[position] + value_numbers[position] / MAX_GROUPS
    end
end

local function put_into_one_group(block)
    local groups = block.groups
    local selection = block.selection
    for i = 1, selection.count do
        groups[selection.positions[i]] = 1
    end
end

-- Sets `block.groups`.
local function find_groups(grouping, block)
    if #grouping.levels == 0 then
        put_into_one_group(block)
    end
    for level, numberings in ipairs(grouping.levels) do
        read_keys(grouping, level, block)
        if level > 1 then
            number_keys(block, numberings.values, value_numbers)
            pair_keys(block)
        end
        number_keys(block, numberings.groups, block.groups)
    end
end

-- Counts the rows, and selects the first row of each new group in `rows_to_decode`.
local function count_rows(block, counts)
    local groups = block.groups
    local selection = block.selection
    rows_to_decode.count = 0
    local group_count = #counts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local group = groups[position]
        if group > group_count then
            group_count = group
            counts[group] = 0
            blocks.select(rows_to_decode, position)
        end
        counts[group] = counts[group] + 1
    end
end

--- Sets `block.groups` for the selected rows, and counts them.
---@param grouping Grouping
---@param block Block
function group_keys.add(grouping, block)
    find_groups(grouping, block)
    count_rows(block, grouping.counts)
    for level, field in ipairs(grouping.query.groups.by) do
        for i = 1, rows_to_decode.count do
            append_key(grouping, level, derived_columns.get_row(block, rows_to_decode.positions[i], field))
        end
    end
end

return group_keys
