-- Extends the list of a recursive relation (read/related_values.lua) from its matching rows to all levels of their tree: a row whose
-- field `near` has a listed value matches too, and so its field `far` is listed. A few rows are looked up, and many are scanned.
local blocks = require('records.blocks.blocks')
local cursors = require('records.read.cursors')
local hot_loops = require('records.values.hot_loops')
local paths = require('records.read.paths')
local related_values = require('records.read.related_values')
local relations = require('records.read.relations')
local row_versions = require('records.storage.row_versions')
local scans = require('records.read.scans')
local tree_depth = require('records.values.tree_depth')

hot_loops.add_module()

local tree_lists = {}

-- A subtree is looked up if it has at most this many rows, or at most this share of all rows.
local SMALL_SUBTREE = 500
local SMALL_SHARE = 0.01

---@class TreeWalk
---@field relation table
---@field meter Meter
---@field max number The most values of the list.
---@field edges Edges? Set if the space was scanned.

---@class Edges The rows of a tree, numbered from 1, and chained by their value in one field.
---@field count integer
---@field first table<any, integer> Maps relations.key_of() of a value to a row that has it.
---@field next integer[] For each row, the next row with the same value, or 0.
---@field values any[] For each row, its value in the other field of the relation.

local function add_edges(edges, relation, block, fields)
    local count = edges.count
    table.move(related_values.read(block, block.selection, fields.to), 1, block.count, count + 1, edges.values)
    local values = related_values.read(block, block.selection, fields.from)
    local first = edges.first
    local next_rows = edges.next
    for position = 1, block.count do
        if values[position] ~= nil then
            local key = relations.key_of(relation, values[position])
            next_rows[count + position] = first[key] or 0
            first[key] = count + position
        end
    end
    edges.count = count + block.count
end

--- Reads a whole tree, for walks from one field of its relation to the other.
---@param fields {from: table, to: table}
---@param meter Meter
---@return Edges
function tree_lists.scan_edges(relation, fields, meter)
    local primary = relation.space.indexes[1]
    local length = row_versions.estimate_length(primary.handle)
    local edges = {count = 0, first = table.new(0, math.floor(length / 2)), next = table.new(length, 0), values = table.new(length, 0)}
    local cursor = scans.open({meter = meter}, paths.whole(primary))
    local block = meter:take_block()
    repeat
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        add_edges(edges, relation, block, fields)
    until not has_more
    meter:give_back(block)
    return edges
end

-- These two functions list the values that one step leads to from a listed value.

local function follow_index(list, walk, value)
    local relation = walk.relation
    walk.meter:step()
    local cursor = cursors.open(relation.near_index, {value}, relation.near_index.equal, walk.meter)
    local row = cursor:next()
    while row and list.count <= walk.max do
        walk.meter:step()
        local next_value = relations.value_of(relation.far, row)
        if next_value ~= nil then
            related_values.add(list, relations.key_of(relation, next_value), next_value)
        end
        row = cursor:next()
    end
end

local function follow_edges(list, walk, value)
    local edges = walk.edges
    local row = edges.first[relations.key_of(walk.relation, value)] or 0
    while row > 0 do
        local key = relations.key_of(walk.relation, edges.values[row])
        -- No row refers to a leaf, so the list does not need it.
        if edges.first[key] ~= nil then
            related_values.add(list, key, edges.values[row])
        end
        row = edges.next[row]
    end
    walk.meter:step(0)
end

-- Returns false if the list would have too many values.
---@param walk TreeWalk
local function add_levels(list, walk)
    local follow = walk.edges and follow_edges or follow_index
    local position = 1
    -- The list begins with the ids of the matching rows, or with those of their parents.
    local depth = walk.relation.is_list and 1 or 0
    while position <= list.count and list.count <= walk.max do
        tree_depth.check(walk.relation.space, depth)
        local last_of_level = list.count
        while position <= last_of_level and list.count <= walk.max do
            follow(list, walk, list.values[position])
            position = position + 1
        end
        depth = depth + 1
    end
    return list.count <= walk.max
end

--- Completes a list by reading up to `max` rows. Returns false if that is not enough.
---@param list RelatedValues
---@param meter Meter
function tree_lists.complete(list, relation, max, meter)
    local walk = {relation = relation, meter = meter, max = max}
    local length = row_versions.estimate_length(relation.index.handle)
    local small_size = math.max(SMALL_SUBTREE, SMALL_SHARE * length)
    local state = meter:state_of(relation)
    local can_scan = relations.can_scan(relation, meter)

    if relation.is_list then
        -- The walk goes up, and a row has few ancestors.
        walk.max = math.huge
    elseif state.is_large_subtree then
        walk.edges = tree_lists.scan_edges(relation, {from = relation.near, to = relation.far}, meter)
    elseif can_scan then
        walk.max = math.min(max, small_size)
    end
    -- During a yield, a row can move to a parent whose children were looked up already.
    list.is_complete = list.is_complete and (meter.can_borrow or walk.edges ~= nil)

    if add_levels(list, walk) then
        return true
    end
    state.is_large_subtree = can_scan and max >= small_size
    -- A large subtree waits until the read can afford the scan.
    state.exceeded_max = state.is_large_subtree and length - 1 or max
    return false
end

return tree_lists
