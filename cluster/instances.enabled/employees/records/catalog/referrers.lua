-- Completes the served spaces (catalog/served_space.lua) with the fields that refer to them. A referrer is {space, field, handle}:
-- `space` is that of Tarantool, and `handle` is nil without an index. With `on_remove`, it also has its `served` space.
local buckets = require('records.catalog.buckets')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')

local referrers = {}

-- Why one transaction cannot read the rows of a declared space that refer to a row of `target`; or false.
local function obstacle(space, field, target)
    local own, other = box.space[space.name], box.space[target.name]
    if own ~= nil and other ~= nil and own.engine ~= other.engine then
        return ('%s and %s have different engines'):format(space.name, target.name)
    end
    local is_sharded = buckets.is_on() and (space.sharding_key or target.sharding_key) ~= nil
    return is_sharded and not buckets.are_shared(space, field, target, target.key[1])
        and ('a row of %s and its %s can be on different shards'):format(target.name, space.name)
end

-- Returns {declared field -> why its `on_remove` cannot be applied}. A cascade must see all that refers to the rows that it removes.
local function find_obstacles(declared)
    local of_field, of_target = {}, {}
    for _, space in pairs(declared) do
        for _, field in ipairs(space.fields) do
            local target = declared[field.references]
            if target ~= nil then
                of_field[field] = obstacle(space, field, target)
                of_target[target] = of_target[target] or of_field[field]
            end
        end
    end
    for _, space in pairs(declared) do
        for _, field in ipairs(space.fields) do
            of_field[field] = field.on_remove and (of_field[field] or field.on_remove == 'cascade' and of_target[space])
        end
    end
    return of_field
end

-- A space of this project has its references in its format, so they hold even if this node does not declare them.
local function add_from(existing, format, served, actions)
    local space = served[existing.name]
    for number, given in ipairs(space and space.is_existing and space.fields or format) do
        local target = served[given.references]
        if target ~= nil then
            local key, on_remove = target.key[1], space and actions[existing.name][number]
            local field = {name = given.name, number = number, type = key.type, type_name = key.type_name, is_nullable = given.is_nullable}
            table.insert(target.referrers, {
                space = existing, field = field, handle = indexes.beginning_with(existing, {field}), served = space, on_remove = on_remove,
            })
            target.has_dependents = target.has_dependents or on_remove ~= nil
        end
    end
end

-- Both arguments are {name -> space}. Returns the problems.
function referrers.add(served, declared)
    local obstacles, actions, found = find_obstacles(declared), {}, {}
    for name, space in pairs(declared) do
        actions[name] = {}
        for number, field in ipairs(space.fields) do
            if obstacles[field] then
                table.insert(found, problems.new(space, number, 'on_remove acts as restrict: ' .. obstacles[field]))
            else
                actions[name][number] = field.on_remove
            end
        end
    end
    for _, row in box.space._space:pairs() do
        if box.space[row.id] ~= nil then
            add_from(box.space[row.id], row.format, served, actions)
        end
    end
    return found
end

return referrers
