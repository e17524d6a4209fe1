-- Compares one bound space (catalog/binding.lua) with the database. The result is a served space (catalog/served_space.lua), or the
-- problems that keep the space from being served. It is reused until the space changes.
local bound_spaces = require('records.catalog.bound_spaces')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local served_space = require('records.catalog.served_space')

local comparisons = {}

-- A column is a position in the rows of a reply. This value stands for a declared field that these rows do not have.
local NO_COLUMN = 0

-- Returns the position of a field in the rows of a reply. These rows have the stored order, but lack the bucket id.
local function find_column(space, field)
    if field.entry == nil or field.is_incompatible then
        return NO_COLUMN
    elseif space.bucket_number and field.number > space.bucket_number then
        return field.number - 1
    end
    return field.number
end

-- Returns the column of each declared field, or nil if the rows of a reply already have the declared order.
local function map_columns(space)
    local row_width = #space.fields
    if space.bucket_number then
        row_width = row_width - 1
    end

    local columns = {}
    local needs_reordering = false
    for place, field in ipairs(space.listed) do
        local column = find_column(space, field)
        -- A field that rows lack needs no reordering if it is declared behind their last value: the gateway reads nothing there.
        local is_missing_at_end = column == NO_COLUMN and place > row_width
        if column ~= place and not is_missing_at_end then
            needs_reordering = true
        end
        columns[place] = column
    end
    return needs_reordering and columns or nil
end

-- Returns the problems that keep a bound space of this project from being served. `ignores_resolvable` leaves out the problems
-- that a step of a release can resolve, such as a changed type.
function comparisons.conflicts(space, ignores_resolvable)
    local stored_space = box.space[space.name]
    local message = space.conflict
    if message == nil and stored_space ~= nil then
        message = bucket_field.conflict(space)
    end
    if message == nil and space.has_namesake and not ignores_resolvable then
        message = ('the leader has not dropped the empty space %s yet'):format(space.declared_name)
    end

    if message then
        return {problems.new(space, nil, message)}
    elseif stored_space == nil then
        return {}
    end
    return layout.conflicts(space, stored_space, ignores_resolvable)
end

-- True if a bound space is stored with another primary key than it declares.
function comparisons.has_other_key(space)
    local stored_space = box.space[space.name]
    return stored_space ~= nil and layout.key_conflict(space, stored_space) ~= nil
end

local function compare_space_of_other_program(space, stored_space)
    local conflicts = needs.conflicts(space, stored_space)
    if #conflicts > 0 then
        return nil, conflicts
    end
    local served = served_space.of_other_program(space, stored_space)
    if not served then
        return nil, {}
    end
    return served, needs.of_served(served, stored_space)
end

local function compare_space_of_this_project(space, stored_space, source)
    -- If a field has got another type, a gateway with another declaration loses only that field, not the whole space.
    local is_other_declaration = source.own ~= nil
    local conflicts = comparisons.conflicts(space, is_other_declaration)
    if stored_space == nil or #conflicts > 0 then
        return nil, conflicts
    end

    local served = served_space.of_this_project(space, stored_space)
    if not served then
        return nil, {}
    end
    served.columns = map_columns(served)
    return served, {}
end

-- Returns the served space for a bound space, or nil if it cannot be served; and a list of its problems.
local function compare_with_database(space, source)
    local stored_space = box.space[space.name]
    if stored_space == nil and space.sharding_key == nil and not buckets.is_home() then
        -- A space without a sharding key is stored on one shard only, the home shard.
        return nil, {}
    elseif ownership.is_existing(space) then
        return compare_space_of_other_program(space, stored_space)
    end
    return compare_space_of_this_project(space, stored_space, source)
end

-- Turns an error into a problem. Other programs can define unsupported spaces, which must not break the other spaces or the status.
local function compare_safely(space, source)
    local succeeded, served_or_error, space_problems = pcall(compare_with_database, space, source)
    if not succeeded then
        return nil, {problems.new(space, nil, tostring(served_or_error))}
    end
    return served_or_error, space_problems
end

-- True if the comparison of a space can change only with its definition or with the buckets of this shard, and not with its rows.
local function is_comparison_lasting(space)
    if box.space[space.name] == nil then
        return true
    elseif ownership.is_existing(space) then
        return box.space._bucket == nil
    end
    local lacks_fields = space.fields[#space.fields].entry == nil
    local wants_buckets = buckets.is_on() and space.sharding_key ~= nil
    return not lacks_fields and wants_buckets == (space.bucket_rule ~= nil)
end

-- True if a comparison also holds when this shard gains or loses buckets.
local function holds_for_any_share(served)
    return served ~= nil and not served.is_existing and (served.sharding_key == nil or served.bucket_index ~= nil)
end

--- A comparison without problems that no write can change.
---@class Comparison
---@field served table? Only a pattern, which each catalog copies.
---@field share string
---@field is_sharded boolean
---@field is_for_other boolean True if it was made for another declaration than that of this node, which ignores some problems.

---@param known Comparison
local function can_reuse(known, source)
    if known.is_for_other and source.own == nil then
        return false
    end
    return known.share == source.share or (known.is_sharded == buckets.is_on() and holds_for_any_share(known.served))
end

--- True if compare() has a result for these arguments that holds whatever rows are added or removed.
function comparisons.is_lasting(space, source)
    local known = space.results.comparison
    return known ~= nil and can_reuse(known, source)
end

--- Returns the served space, which must not be changed, or nil if the space cannot be served; and a list of its problems.
---@param space BoundSpace
---@param source {share: string, own: Catalog?} As for catalog.new().
function comparisons.compare(space, source)
    if comparisons.is_lasting(space, source) then
        return space.results.comparison.served, {}
    end

    local served, space_problems = compare_safely(space, source)
    if #space_problems == 0 and is_comparison_lasting(space) then
        space.results.comparison = {served = served, share = source.share, is_sharded = buckets.is_on(), is_for_other = source.own ~= nil}
    end
    return served, space_problems
end

--- Compares the spaces of a declaration in advance, so that catalog.new() is quick. Calls `pause`, which can yield, after each space.
---@param share string As for catalog.new().
function comparisons.prepare(declared, share, pause)
    for _, declared_space in pairs(declared) do
        comparisons.compare(bound_spaces.get(declared_space, declared), {share = share})
        pause()
    end
end

return comparisons
