-- Walks up a reference with `tree: true`: to test a write, and to find the cycles among stored rows.
--
-- Two moves cannot make a cycle together. In memtx, a write sees all earlier writes, even unconfirmed ones, and no other write commits
-- before it ends (storage/long_writes.lua). Vinyl aborts a transaction if another changes a row of its walk.
local binary = require('records.values.binary')
local field_values = require('records.constraints.field_values')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local key_def = require('key_def')
local tree_depth = require('records.values.tree_depth')
local values = require('records.values.values')
local yield_points = require('records.values.yield_points')

local trees = {}

-- Returns nil for a root, and for a value of another type, which refers to no row.
local function get_parent_id(space, reference, row)
    local id = row[reference.number]
    if id == nil or not space.key[1].type.has(id) then
        return nil
    end
    return id
end

-- Returns the row with an id, or nil. The row can be borrowed, and is then valid only until the next lookup or yield.
local function find_row(space, id)
    local stored_space = box.space[space.name]
    if stored_space.engine == 'memtx' and space.key[1].type.number_kind == 'integer' then
        return indexes.peek(stored_space.index[0], id)
    end
    return indexes.get(space.name, binary.pack({values.for_index(space.key[1], id)}))
end

-- Returns the function that compares two ids as the primary index does. The index of another program can have a collation.
local function new_id_comparison(space)
    local collation = box.space[space.name].index[0].parts[1].collation
    if collation == nil then
        return function(a, b) return field_values.are_equal(space.key[1], a, b) end
    end
    local definition = key_def.new({{fieldno = 1, type = 'scalar', collation = collation}})
    return function(a, b) return definition:compare({a}, {b}) == 0 end
end

--- True if a stored row has the id of this row.
function trees.is_id_taken(space, row)
    local id = row[space.key[1].number]
    return id ~= nil and find_row(space, id) ~= nil
end

--- Returns a test that is true if a written row would be its own ancestor, or have too many ancestors, as below a stored cycle.
---@return fun(row: table): boolean
function trees.new_write_test(space, reference)
    local is_same_id
    return function(row)
        yield_points.pass()
        -- A plan also compiles the constraints of a space that has no index yet.
        is_same_id = is_same_id or new_id_comparison(space)
        local own_id = row[space.key[1].number]
        local id = get_parent_id(space, reference, row)
        local depth = 0
        while id ~= nil do
            depth = depth + 1
            if depth > tree_depth.MAX or (own_id ~= nil and is_same_id(id, own_id)) then
                return true
            end
            local ancestor = find_row(space, id)
            id = ancestor and get_parent_id(space, reference, ancestor)
        end
        return false
    end
end

---@class TreeFaults Ids are results of values.key_of().
---@field cycles string[][] The ids of each cycle.
---@field too_deep string[] The ids of the highest rows with too many ancestors.

---@class TreeSearch
---@field space table
---@field reference table
---@field depths table<string, number> The number of ancestors of each known parent. Infinite in a cycle and below it.
---@field faults TreeFaults
---@field yield_if_due function

-- Returns the number of ancestors of a row, and records a cycle when the first walk enters it.
---@param search TreeSearch
local function count_ancestors(search, row)
    local path = {}
    local positions = {}
    local depth_above_path = -1
    while true do
        local parent_id = get_parent_id(search.space, search.reference, row)
        search.yield_if_due()
        row = parent_id ~= nil and find_row(search.space, parent_id)
        local id = row and values.key_of(search.space.key, row)
        if not id then
            break
        elseif search.depths[id] ~= nil then
            depth_above_path = search.depths[id]
            break
        elseif positions[id] ~= nil then
            table.insert(search.faults.cycles, table.move(path, positions[id], #path, 1, {}))
            depth_above_path = math.huge
            break
        end
        table.insert(path, id)
        positions[id] = #path
    end

    local depth = depth_above_path + 1 + #path
    for position, id in ipairs(path) do
        search.depths[id] = depth - position
    end
    return depth
end

--- Reads all rows of a bound space, and yields meanwhile.
---@return TreeFaults
function trees.find_faults(space, reference)
    local faults = {cycles = {}, too_deep = {}}
    local search = {space = space, reference = reference, depths = {}, faults = faults, yield_if_due = garbage.pacer()}
    for _, row in box.space[space.name].index[0]:pairs() do
        if count_ancestors(search, row) == tree_depth.MAX + 1 then
            table.insert(faults.too_deep, values.key_of(space.key, row))
        end
    end
    return faults
end

return trees
