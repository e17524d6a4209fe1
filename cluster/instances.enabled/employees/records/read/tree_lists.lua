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

---@class TreeWalk A walk that has reached its `max` goes on when the read can afford more.
---@field list RelatedValues
---@field position integer Of the next value of the list to follow.
---@field level_end integer The position of the last value with the same depth.
---@field depth integer
---@field match_count integer The first values of the list are those of the matching rows.
---@field is_overlong boolean? True if the walk of a rule has passed its limit. Then read/rule_walks.lua decides each row.
---@field is_large boolean? True if only a scan may complete the walk.
---@field relation table
---@field meter Meter
---@field max number The most values of the list.
---@field used_values any[] The values for which the index has had rows.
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
    if row and not rawequal(walk.used_values[#walk.used_values], value) then
        table.insert(walk.used_values, value)
    end
    while row and list.count <= walk.max do
        walk.meter:step()
        local next_value = relations.value_of(relation.far, row)
        if next_value ~= nil and (relation.can_pass == nil or relation.can_pass(row, walk.meter)) then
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

---@param walk TreeWalk
local function begin_level(walk)
    local relation = walk.relation
    walk.level_end = walk.list.count
    walk.depth = walk.depth + 1
    if relation.limit == nil then
        tree_depth.check(relation.space, walk.depth)
    else
        -- A list of ancestors stands for their children, which are one level further.
        local distance = relation.is_list and walk.depth or walk.depth + 1
        walk.is_overlong = distance > relation.limit.levels
    end
end

-- Returns false if the list would have too many values or levels.
---@param walk TreeWalk
local function advance(walk)
    local list = walk.list
    local follow = walk.edges and follow_edges or follow_index
    while walk.position <= list.count do
        if walk.position > walk.level_end then
            begin_level(walk)
        end
        if walk.is_overlong then
            break
        end
        follow(list, walk, list.values[walk.position])
        if list.count > walk.max then
            break
        end
        walk.position = walk.position + 1
    end
    return walk.position > list.count
end

---@param walk TreeWalk
local function keep_only_matches(walk)
    local list = walk.list
    for position = walk.match_count + 1, list.count do
        list.is_listed[relations.key_of(walk.relation, list.values[position])] = nil
        list.values[position] = nil
    end
    list.count = walk.match_count
end

local function rewind(walk)
    -- A rule needs the true depth of each value.
    if walk.relation.limit ~= nil then
        keep_only_matches(walk)
    end
    walk.position = 1
    walk.level_end = walk.list.count
    -- The list begins with the ids of the matching rows, or with those of their parents.
    walk.depth = walk.relation.is_list and 1 or 0
end

---@param list RelatedValues The values of the matching rows.
---@return TreeWalk
function tree_lists.begin(list, relation, meter)
    local walk = {list = list, match_count = list.count, relation = relation, meter = meter, used_values = {}}
    rewind(walk)
    return walk
end

--- Completes a walk by reading up to `max` rows. Returns its list, or nil if that is not enough.
---@param walk TreeWalk
---@return RelatedValues?
function tree_lists.complete(walk, max)
    local relation = walk.relation
    local length = row_versions.estimate_length(relation.index.handle)
    local largest_subtree = math.huge
    -- The edges of a scan do not tell at which rows a walk ends.
    if relations.can_scan(relation, walk.meter) and relation.can_pass == nil then
        largest_subtree = math.max(SMALL_SUBTREE, SMALL_SHARE * length)
    end

    if walk.is_overlong then
        return nil
    elseif relation.is_list then
        -- The walk goes up, and a row has few ancestors.
        walk.max = math.huge
    elseif not walk.is_large then
        walk.max = math.min(max, largest_subtree)
    elseif max < length then
        return nil
    else
        walk.max = math.huge
        walk.edges = tree_lists.scan_edges(relation, {from = relation.near, to = relation.far}, walk.meter)
        rewind(walk)
    end
    if not advance(walk) then
        walk.is_large = max >= largest_subtree
        return nil
    end

    local list = walk.list
    if walk.edges == nil and not relation.is_list then
        -- Most rows of a subtree are leaves, whose children need not be looked up again.
        list.values = walk.used_values
        list.count = #list.values
    end
    return list
end

return tree_lists
