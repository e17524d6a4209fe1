-- Evaluates `ancestors` and `descendants` in a row-level rule (read/relations.lua). A move can make a tree deeper than the limit, and
-- that must fail no request of other users. So an overlong walk has the result that denies its row, which the gateway names.
--
-- A walk goes on beyond the limit, and records its length from each value. A scan thus reads a long chain once, and not once for each row.
local cursors = require('records.read.cursors')
local relations = require('records.read.relations')
local rule_memory = require('records.read.rule_memory')

local rule_walks = {}

---@class WalkLimit
---@field levels integer
---@field matches_beyond boolean The result of a walk that needs more levels.

---@class WalkedValues The values from which a walk is complete, by relations.key_of().
---@field distances table<any, number> The levels to a matching row. Infinite if there is none.
---@field lengths table<any, number> The levels to the last row. Only with `matches_beyond`.
---@field count integer

---@class RuleWalk
---@field relation table
---@field meter Meter
---@field findings Findings
---@field walked WalkedValues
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
        level.row = cursors.look_up(walk.relation.index.handle, value, walk.meter)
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
    local walked = walk.walked
    walked.distances[level.key] = level.distance
    if walk.relation.limit.matches_beyond then
        walked.lengths[level.key] = level.length
    end
    walked.count = walked.count + 1
    rule_memory.note_growth(walk.findings, 1)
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
    local walked = walk.walked
    if walked.distances[key] ~= nil then
        add_branch(level, walked.distances[key], walked.lengths[key] or 0)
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
    local findings = meter:state_of(relation).findings
    ---@cast findings -nil
    if findings.walked == nil or findings.walked.count > rule_memory.MAX_VALUES then
        findings.walked = {distances = {}, lengths = {}, count = 0}
    end
    return {relation = relation, meter = meter, findings = findings, walked = findings.walked, path = {}, is_on_path = {}}
end

---@param meter Meter
local function find_match(relation, value, meter, examine)
    local walk = new_walk(relation, meter)
    local key = relations.key_of(relation, value)
    local walked = walk.walked
    if walked.distances[key] == nil then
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
    return walked.distances[key] <= limit.levels or (limit.matches_beyond and walked.lengths[key] > limit.levels)
end

--- Like relations.has_match(), for a relation with a `limit`.
---@param meter Meter
---@return boolean
function rule_walks.has_match(relation, value, meter, examine)
    local known = meter:cache(relation)
    local key = relations.key_of(relation, value)
    if known[key] == nil then
        local is_match = relations.decide_by_list(relation, key, meter)
        if is_match == nil then
            is_match = find_match(relation, value, meter, examine)
        end
        known[key] = is_match
    end
    return known[key]
end

return rule_walks
