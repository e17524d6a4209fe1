-- Collects the distinct values that the field `far` of a relation (read/relations.lua) has in some related rows.
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local cursors = require('records.read.cursors')
local hot_loops = require('records.values.hot_loops')
local relations = require('records.read.relations')
local tree_depth = require('records.values.tree_depth')

hot_loops.add_module()

local related_values = {}

---@class RelatedValues
---@field count integer
---@field values any[]
---@field is_listed table<any, true> By relations.key_of().
---@field is_complete boolean? True if the list has each value whose related row has matched during the whole read.
---@field near_change integer? In a long read: the last change of the space of `near` before the list was begun.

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

-- Lists the usual integers among the values of the selected rows, and keeps only the other rows in the selection.
local function list_integers(list, field, block)
    local selection = block.selection
    local count = selection.count
    columns.locate(block, selection, field)
    columns.read_numbers(selection, field)
    selection.count = 0
    for i = 1, count do
        local position = selection.positions[i]
        local integer = columns.numbers[position]
        if math.abs(integer) < columns.MAX_NUMERIC_KEY then
            related_values.add(list, integer + hot_loops.KEY_OFFSET, integer)
        else
            blocks.select(selection, position)
        end
    end
end

--- Adds the values of the selected rows of a block. Changes the selection.
---@param list RelatedValues
---@param block Block
function related_values.add_block(list, relation, block)
    if columns.kind_of(relation.far) == 'integer' and columns.kind_of(relation.near) == 'integer' then
        list_integers(list, relation.far, block)
    end
    for i = 1, block.selection.count do
        local value = relations.value_of(relation.far, blocks.get_row(block, block.selection.positions[i]))
        if value ~= nil then
            related_values.add(list, relations.key_of(relation, value), value)
        end
    end
end

-- Adds the values of the rows that match a recursive relation because their field `near` has a listed value.
local function add_next_level(list, walk, value)
    local relation = walk.relation
    walk.meter:step()
    local cursor = cursors.open(relation.near_index, {value}, relation.near_index.equal, walk.meter)
    for row in cursor.next, cursor do
        tree_depth.check(relation.space, walk.depth)
        walk.meter:step()
        local next_value = relations.value_of(relation.far, row)
        if next_value ~= nil then
            related_values.add(list, relations.key_of(relation, next_value), next_value)
        end
        if list.count > walk.max then
            break
        end
    end
end

--- Completes the list of a recursive relation, level by level. Returns false if it would have more than `max` values.
---@param list RelatedValues
---@param meter Meter
function related_values.add_all_levels(list, relation, max, meter)
    local walk = {relation = relation, max = max, meter = meter, depth = 1}
    local last_of_level = list.count
    local position = 1
    while position <= list.count and list.count <= max do
        if position > last_of_level then
            walk.depth = walk.depth + 1
            last_of_level = list.count
        end
        add_next_level(list, walk, list.values[position])
        position = position + 1
    end
    return list.count <= max
end

return related_values
