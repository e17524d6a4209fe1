-- Collects the distinct values that the field `far` of a relation (read/relations.lua) has in some related rows.
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local hot_loops = require('records.values.hot_loops')
local relations = require('records.read.relations')

hot_loops.add_module()

local related_values = {}

---@class RelatedValues
---@field count integer
---@field values any[]
---@field is_listed table<any, true> By relations.key_of().

local MAX_PREALLOCATED = 2 ^ 15

---@return RelatedValues
function related_values.new(expected_count)
    local room = math.min(expected_count, MAX_PREALLOCATED)
    return {count = 0, values = table.new(room, 0), is_listed = table.new(0, room)}
end

---@param list RelatedValues
function related_values.add(list, key, value)
    if not list.is_listed[key] then
        list.is_listed[key] = true
        list.count = list.count + 1
        list.values[list.count] = value
    end
end

-- The rows whose values read_integers() leaves to the general decoder.
local other_rows = blocks.new_selection()

local function read_integers(block, selection, field)
    local values = block.keys
    columns.locate(block, selection, field)
    columns.read_numbers(selection, field)
    other_rows.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        local integer = columns.numbers[position]
        if math.abs(integer) < columns.MAX_NUMERIC_KEY then
            values[position] = integer
        else
            blocks.select(other_rows, position)
        end
    end
    return other_rows
end

--- Returns relations.value_of() for the selected rows, by position. The result is `block.keys`.
---@param block Block
---@param selection Selection
function related_values.read(block, selection, field)
    local remaining = selection
    if columns.kind_of(field) == 'integer' then
        remaining = read_integers(block, selection, field)
    end
    for i = 1, remaining.count do
        local position = remaining.positions[i]
        block.keys[position] = relations.value_of(field, blocks.get_row(block, position))
    end
    return block.keys
end

--- Adds the values of the selected rows of a block.
---@param list RelatedValues
---@param block Block
function related_values.add_block(list, relation, block)
    local selection = block.selection
    local values = related_values.read(block, selection, relation.far)
    for i = 1, selection.count do
        local value = values[selection.positions[i]]
        if value ~= nil then
            related_values.add(list, relations.key_of(relation, value), value)
        end
    end
end

return related_values
