-- The declared spaces, compared with the database. The database decides what is served: while config.yaml is changed node
-- by node, a node's declaration can be older or newer than the spaces that the leader has created (schema/schema.lua).
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local readiness = require('replicaset.readiness')
local referrers = require('records.catalog.referrers')
local served_space = require('records.catalog.served_space')
local validation = require('records.values.validation')

local spaces = {
    -- {name -> space}, as declaration/declared_space.lua describes them.
    declared = {},
    -- True if any has rules by row.
    have_rules = false,
    -- The only space of version 0.2.
    FIRST = 'employees',
}

-- The problems of the configuration itself.
local mistakes = {}
-- {name -> space}, as catalog/served_space.lua describes them.
local served = {}
-- {name -> list of problems} of the spaces that conflict with their declaration, and are not served.
local differences = {}
-- The mistakes, the differences, and what served spaces lack, as one sorted list.
local all_problems = {}
-- At the last comparison. `share` says which buckets this shard had.
local schema_version, share

function spaces.configure(declared, found)
    spaces.declared, mistakes, schema_version, spaces.have_rules = declared, found, nil, false
    for _, space in pairs(declared) do
        spaces.have_rules = spaces.have_rules or space.has_rules
    end
end

-- Returns the served space or nil, and its problems.
local function compare(space, existing)
    if existing == nil and space.sharding_key == nil and not buckets.is_home() then
        return nil, {}
    elseif ownership.is_existing(space) then
        local conflicts = needs.conflicts(space, existing)
        local found = #conflicts == 0 and served_space.of_other_program(space, existing) or nil
        return found, found and needs.of_served(found, existing) or conflicts
    end
    space = bucket_field.placed(space)
    local of_sharding = existing and bucket_field.conflict(space)
    local conflicts = of_sharding and {problems.new(space, nil, of_sharding)} or existing and layout.conflicts(space, existing) or {}
    return existing and #conflicts == 0 and served_space.of_this_project(space, existing) or nil, conflicts
end

local function refresh()
    served, differences, all_problems = {}, {}, mistakes
    for name, space in pairs(spaces.declared) do
        -- Other programs can define unsupported spaces. That must not stop the other spaces, nor the status.
        local done, result, found = pcall(compare, space, box.space[name])
        served[name], found = done and result or nil, found or {problems.new(space, nil, tostring(result))}
        differences[name] = served[name] == nil and #found > 0 and found or nil
        all_problems = problems.sorted(all_problems, found)
    end
    all_problems = problems.sorted(all_problems, referrers.add(served, spaces.declared))
end

-- Tarantool 2.6 has no box.info.schema_version.
function spaces.schema_version()
    return box.info.schema_version or box.internal.schema_version()
end

local function refresh_if_changed()
    local version = spaces.schema_version()
    local current = buckets.is_on() and (buckets.has_all() and 'all' or buckets.is_home() and 'home' or 'others')
    if version ~= schema_version or current ~= share then
        refresh()
        schema_version, share = version, current
    end
end

-- Discards the cached comparison: removing rows can resolve a conflict without a schema change.
function spaces.invalidate()
    schema_version = nil
end

local function refuse_if_declared(name)
    local space = spaces.declared[name]
    if space ~= nil then
        local need = differences[name] == nil and readiness.problem()
        local problem = (differences[name] or {})[1] or problems.new(space, nil, need or 'the leader has not created it yet')
        local refuse = (need or ownership.is_existing(space)) and validation.lack or validation.explain
        refuse(problems.text(problem))
    end
    for _, mistake in ipairs(mistakes) do
        if mistake.space == name then
            validation.explain(problems.text(mistake))
        end
    end
end

-- Returns a served space, or nil if it is not declared. Refuses the request if the space is declared but not served.
function spaces.find(name)
    refresh_if_changed()
    if served[name] == nil then
        refuse_if_declared(name)
    end
    return served[name]
end

-- {name -> list of problems} of the spaces that conflict with their declaration.
function spaces.differences()
    refresh_if_changed()
    return differences
end

-- The problems that every node knows, sorted.
function spaces.problems()
    refresh_if_changed()
    return all_problems
end

-- Returns a tuple with the changes, {field number -> value}. Pads a short row: before Tarantool 2.8.1, an update cannot skip fields.
function spaces.change(row, changes)
    local operations, length = {}, #row
    for number = 1, table.maxn(changes) do
        local value = changes[number]
        if type(value) ~= 'nil' or number > length then
            table.insert(operations, {'=', number, value == nil and box.NULL or value})
        end
    end
    return row:update(operations)
end

return spaces
