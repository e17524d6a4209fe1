-- Evaluates `ancestors` and `descendants` in a row-level rule (read/relations.lua). A move can make a tree deeper than the limit, and
-- that must fail no request of other users. So an overlong walk has the result that denies its row, which the gateway names.
--
-- A walk goes on beyond the limit, and records its length from each value. A scan thus reads a long chain once, and not once for each row.
local relations = require('records.read.relations')

local rule_walks = {}

---@class WalkLimit
---@field levels integer
---@field matches_beyond boolean The result of a walk that needs more levels.

---@class RuleWalk
---@field relation table
---@field meter Meter
---@field distances table<any, number> By relations.key_of(): the levels to a matching row. Infinite if there is none.
---@field lengths table<any, number> By relations.key_of(): the levels to the last row.
---@field path WalkLevel[]
---@field is_on_path table<any, true>

---@class WalkLevel The rows that are directly related to one value.
---@field key any
---@field row any The unread result of a lookup.
---@field cursor table?
---@field distance number
---@field length number

---@param walk RuleWalk
local function enter_level(walk, value, key)
    local level = {key = key, distance = math.huge, length = 0}
    walk.meter:step()
    if relations.is_lookup(walk.relation, value, walk.meter) then
        level.row = relations.look_up(walk.relation, value, walk.meter)
    else
        level.cursor = relations.open_related(walk.relation, value, walk.meter)
    end
    table.insert(walk.path, level)
    walk.is_on_path[key] = true
end

-- Records a row of a level, with the results of the walk from that row.
---@param level WalkLevel
local function add_branch(level, distance, length)
    level.distance = math.min(level.distance, distance + 1)
    level.length = math.max(level.length, length + 1)
end

---@param walk RuleWalk
local function leave_level(walk)
    local level = table.remove(walk.path)
    walk.is_on_path[level.key] = nil
    walk.distances[level.key] = level.distance
    walk.lengths[level.key] = level.length
    if #walk.path > 0 then
        add_branch(walk.path[#walk.path], level.distance, level.length)
    end
end

-- Returns nil after the last row of a level, or if the walk has a match within its limit.
---@param walk RuleWalk
---@param level WalkLevel
local function take_row(walk, level)
    local levels_before = #walk.path - 1
    if levels_before + level.distance <= walk.relation.limit.levels then
        return nil
    elseif level.cursor ~= nil then
        return level.cursor:next()
    end
    local row = level.row
    level.row = nil
    return row
end

-- Goes on from a row that does not match.
---@param walk RuleWalk
---@param level WalkLevel
local function pass_row(walk, level, row)
    local value = relations.value_of(walk.relation.near, row)
    local can_pass = walk.relation.can_pass
    if value == nil or (can_pass ~= nil and not can_pass(row, walk.meter)) then
        return add_branch(level, math.huge, 0)
    end
    local key = relations.key_of(walk.relation, value)
    if walk.distances[key] ~= nil then
        add_branch(level, walk.distances[key], walk.lengths[key])
    elseif walk.is_on_path[key] then
        -- In a cycle, a walk up has seen all ancestors when it comes round. A walk down has not seen all branches yet.
        add_branch(level, math.huge, walk.relation.is_list and math.huge or 0)
    else
        enter_level(walk, value, key)
    end
end

---@param meter Meter
---@return RuleWalk
local function new_walk(relation, meter)
    local results = meter:cache(relation.limit)
    results.distances = results.distances or {}
    results.lengths = results.lengths or {}
    return {relation = relation, meter = meter, distances = results.distances, lengths = results.lengths, path = {}, is_on_path = {}}
end

---@param meter Meter
local function find_match(relation, value, meter, examine)
    local walk = new_walk(relation, meter)
    local key = relations.key_of(relation, value)
    if walk.distances[key] == nil then
        enter_level(walk, value, key)
    end

    while #walk.path > 0 do
        local level = walk.path[#walk.path]
        local row = take_row(walk, level)
        if row and level.cursor ~= nil then
            meter:step()
        end
        if not row then
            leave_level(walk)
        elseif relations.is_settled_by_listing(relation, meter) then
            return relations.is_listed(relation, key, meter)
        elseif examine(relation.filters[1], row, meter) then
            add_branch(level, 0, 0)
        else
            pass_row(walk, level, row)
        end
    end

    local limit = relation.limit
    return walk.distances[key] <= limit.levels or (limit.matches_beyond and walk.lengths[key] > limit.levels)
end

--- Like relations.has_match(), for a relation with a `limit`.
---@param meter Meter
---@return boolean
function rule_walks.has_match(relation, value, meter, examine)
    local known = meter:cache(relation)
    local key = relations.key_of(relation, value)
    if known[key] == nil then
        known[key] = relations.is_listed(relation, key, meter) or find_match(relation, value, meter, examine)
    end
    return known[key]
end

return rule_walks
