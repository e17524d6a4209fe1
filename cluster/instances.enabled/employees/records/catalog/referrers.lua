-- Gives each served space (catalog/served_space.lua) its `referrers`: the fields of any space that refer to its rows, like foreign
-- keys. The removal of a row uses them to find the dependent rows, and to apply the declared `on_remove` action, such as a cascade.
local buckets = require('records.catalog.buckets')
local formats = require('records.catalog.formats')
local indexes = require('records.catalog.indexes')
local ownership = require('records.catalog.ownership')
local pending_constraints = require('records.catalog.pending_constraints')
local problems = require('records.declaration.problems')
local revisions = require('records.catalog.revisions')

local referrers = {}

---@class Referrer
---@field space table The Tarantool space that has the referring field.
---@field field table The referring field.
---@field handle table? A Tarantool index that begins with the field. Nil if there is no such index.
---@field served table? The served space that has the field. Always set if `on_remove` is set.
---@field on_remove string? What happens to a referring row when its target is removed. Nil restricts the removal.

-- Returns why one transaction cannot read both a row of `target` and the rows of `space` that refer to it; nil if it can.
local function find_transaction_obstacle(space, field, target)
    local stored_space = box.space[space.name]
    local stored_target = box.space[target.name]
    if stored_space ~= nil and stored_target ~= nil and stored_space.engine ~= stored_target.engine then
        return ('%s and %s have different engines'):format(space.name, target.name)
    end

    local is_either_sharded = buckets.is_on() and (space.sharding_key or target.sharding_key) ~= nil
    if is_either_sharded and not buckets.are_shared(space, field, target, target.key[1]) then
        return ('a row of %s and its %s can be on different shards'):format(target.name, space.name)
    end
    return nil
end

-- Returns the results of find_transaction_obstacle() for all references. `by_field` has the obstacle of each referring field.
-- `by_target` has, for each referenced space, the first obstacle among the references to that space.
function referrers.collect_obstacles(declared)
    local by_field = {}
    local by_target = {}
    for _, space in pairs(declared) do
        for _, field in ipairs(space.fields) do
            local target = field.references and declared[field.references]
            if target ~= nil then
                by_field[field] = find_transaction_obstacle(space, field, target)
                by_target[target] = by_target[target] or by_field[field]
            end
        end
    end
    return {by_field = by_field, by_target = by_target}
end

-- Returns {space -> why one transaction cannot read one of its rows together with all rows that refer to it}.
function referrers.find_removal_obstacles(declared)
    return referrers.collect_obstacles(declared).by_target
end

-- Returns why the `on_remove` of a field cannot be applied, or nil.
local function find_action_obstacle(obstacles, space, field)
    if not field.on_remove then
        return nil
    elseif field.on_remove == 'cascade' then
        -- A cascade removes rows of `space`, so it must also see all rows that refer to these rows.
        return obstacles.by_field[field] or obstacles.by_target[space]
    end
    return obstacles.by_field[field]
end

-- Returns the actions that can be applied, as {space name -> {field number -> on_remove}}, and a problem for each other action.
local function choose_actions(declared, obstacles)
    local actions = {}
    local action_problems = {}
    for name, space in pairs(declared) do
        actions[name] = {}
        for number, field in ipairs(space.fields) do
            local obstacle = find_action_obstacle(obstacles, space, field)
            if obstacle then
                table.insert(action_problems, problems.new(space, number, 'on_remove acts as restrict: ' .. obstacle))
            else
                actions[name][number] = field.on_remove
            end
        end
    end
    return actions, action_problems
end

-- Returns the index that begins with a field, or nil. The cache is {position and type of a field -> index, or false}.
local function find_index(stored_space, field)
    local revision = revisions.of(stored_space.name)
    revision.first_indexes = revision.first_indexes or {}
    local known = revision.first_indexes
    local key = field.number .. indexes.stored_type(field)
    if known[key] == nil then
        known[key] = indexes.beginning_with(stored_space, {field}) or false
    end
    return known[key] or nil
end

-- Returns the referrer for the field at a position of a Tarantool space. `entry` has the name and the nullability of the field.
---@return Referrer
local function new_referrer(stored_space, number, entry, target)
    local key = target.key[1]
    local field = {name = entry.name, number = number, type = key.type, type_name = key.type_name, is_nullable = entry.is_nullable}
    return {space = stored_space, field = field, handle = find_index(stored_space, field)}
end

-- Completes a referrer, and adds it to the `referrers` of its target.
---@param referrer Referrer
local function register(referrer, target, served, actions)
    local space = served[referrer.space.name]
    local number = referrer.field.number
    referrer.served = space
    -- While a field changes its target, it refers to two spaces. Its `on_remove` is only about the declared one.
    if space ~= nil and space.fields[number].references == target.name then
        referrer.on_remove = actions[space.name][number]
    end
    table.insert(target.referrers, referrer)
    target.has_dependents = target.has_dependents or referrer.on_remove ~= nil
end

-- Adds each referring field of a Tarantool space to the `referrers` of its target.
local function register_references(stored_space, format, served, actions)
    local space = served[stored_space.name]
    -- A space of this project has its references in its format, so they hold even if this node does not declare them.
    local belongs_to_other_program = space ~= nil and space.is_existing
    local entries = belongs_to_other_program and space.fields or format

    for number, entry in ipairs(entries) do
        local target = entry.references and served[entry.references]
        if target ~= nil then
            register(new_referrer(stored_space, number, entry, target), target, served, actions)
        end
    end
end

-- Adds a declared reference that the format does not have yet: as a referrer if an index finds all of its rows, else as pending.
---@param space BoundSpace
---@param field BoundField
local function register_new_reference(space, field, served, actions)
    local target = served[field.references]
    local referrer = field.entry and new_referrer(box.space[space.name], field.number, field.entry, target)
    -- The leader stores the default in older rows just before it records the reference.
    local is_default_unindexed = field.default ~= nil and (field.entry == nil or field.entry.references == nil)
    if referrer ~= nil and referrer.handle ~= nil and not is_default_unindexed then
        register(referrer, target, served, actions)
    elseif field.entry ~= nil or (is_default_unindexed and served[space.name] ~= nil) then
        table.insert(target.pending_referrers, pending_constraints.new_reference(space, field))
    end
end

-- The leader records a reference in the format only after it has built the index, which can take a rebuild.
---@param space BoundSpace
local function register_new_references(space, served, actions)
    if box.space[space.name] == nil or ownership.is_existing(space) then
        return
    end
    for _, field in ipairs(space.fields) do
        local has_target = field.references ~= nil and served[field.references] ~= nil
        local is_declared = has_target and not field.is_hidden and not field.is_incompatible
        local is_recorded = field.entry ~= nil and field.entry.references == field.references
        if is_declared and not is_recorded then
            register_new_reference(space, field, served, actions)
        end
    end
end

-- Fills `referrers`, `pending_referrers` and `has_dependents` of the served spaces. `served` and `declared` are {stored name -> space},
-- and `obstacles` is from collect_obstacles(). Returns a problem for each `on_remove` that cannot be applied.
function referrers.add(served, declared, obstacles)
    local actions, action_problems = choose_actions(declared, obstacles)
    for _, row in box.space._space:pairs() do
        local stored_space = box.space[row.id]
        if stored_space ~= nil then
            register_references(stored_space, formats.read_shared(stored_space.name), served, actions)
        end
    end
    for _, space in pairs(declared) do
        register_new_references(space, served, actions)
    end
    return action_problems
end

return referrers
