-- Finds rows by indexes, regardless of their order. Candidates are a list of plans (read/iterators.lua) and walks
-- (storage/word_walks.lua) that together contain all matches of a filter. Its `size` estimates their rows.
local filter = require('records.read.filter')
local iterators = require('records.read.iterators')
local msgpack = require('msgpack')
local plans = require('records.read.plans')
local relations = require('records.read.relations')
local row_versions = require('records.storage.row_versions')
local word_walks = require('records.storage.word_walks')

local candidates = {}

-- A probe cannot be interrupted, and vinyl skips rows slowly.
local MAX_VINYL_ROWS = 2000
-- Fewer rows of one value are read instead of probed. A relation has thousands of such values, and on Tarantool 3.3 each probe
-- also visits the recently written rows of the space.
local FEW_ROWS = 16

-- The result is less than twice the number of rows, and above `max` only if that number is.
local function size_of_range(plan, prefix, range, max, meter)
    local counted = plan.ranges.are_values and iterators.count_value(plan.index, prefix, range, FEW_ROWS)
    if counted and counted < FEW_ROWS then
        return math.max(1, counted)
    end
    local size = counted or 1
    while iterators.exceed(plan.index, prefix, range, size) do
        if size >= max then
            return math.huge
        end
        size = math.min(2 * size, max)
        meter:check()
    end
    return size
end

local function of_plan(space, plan, max, meter)
    local index, size = plan.index, 0
    max = space.is_vinyl and math.min(max, MAX_VINYL_ROWS) or max
    if plan.ranges.are_values and plan.length + 1 == index.width and (index == space.indexes[1] or not index.is_tree) then
        size = #plan.prefixes * #plan.ranges
        return size <= max and {plan, size = size} or nil
    elseif not index.is_tree then
        return nil
    end
    for _, prefix in ipairs(plan.prefixes) do
        for _, range in ipairs(plan.ranges) do
            size = size + size_of_range(plan, prefix, range, max - size, meter)
            meter:check()
            if size > max then
                return nil
            end
        end
    end
    return {plan, size = size}
end

local function of_branches(_, clause, max, meter)
    local union = {size = 0}
    for _, branch in ipairs(clause.filters) do
        local found = candidates.find(branch, max - union.size, meter)
        if found == nil then
            return nil
        end
        for _, plan in ipairs(found) do
            table.insert(union, plan)
        end
        union.size = union.size + found.size
    end
    return union
end

local function all_rows(space, max)
    local primary = space.indexes[1]
    return row_versions.estimate_length(primary.handle) <= max and {{index = primary, prefixes = {{}}, ranges = {{}}}} or nil
end

-- The values of `far` in the matching rows of the other space, as ranges. Nil if that needs more than `max` rows.
function candidates.related_values(relation, max, meter)
    local inner, ranges, is_seen = relation.filters[1], {are_values = true}, {}
    local found = candidates.find(inner, max, meter) or all_rows(relation.space, max)
    if found == nil then
        return nil
    end
    candidates.each(relation.space, found, meter, function(row)
        local value = relations.value_of(relation.far, row)
        local key = value ~= nil and relation.far.type.key(value)
        if key and not is_seen[key] and filter.examine(inner, row, meter) then
            local bound = {value = value}
            ranges[#ranges + 1], is_seen[key] = {low = bound, high = bound}, true
            relations.note_match(relation, value, meter)
        end
    end)
    return ranges
end

local function of_relation(space, relation, max, meter)
    for _, index in ipairs(space.indexes) do
        local first = index.columns[1]
        if first ~= nil and first.field == relation.near and first.collation == relation.handle.parts[1].collation then
            local known = meter:cache(relation.filters)
            known.ranges = known.ranges or candidates.related_values(relation, max, meter)
            return known.ranges and of_plan(space, {index = index, prefixes = {{}}, length = 0, ranges = known.ranges}, max, meter)
        end
    end
    return nil
end

local OF_CLAUSE = {['or'] = of_branches, related = of_relation, words = word_walks.rarest, ['not'] = function() return nil end}

-- The candidates of the most selective part of a filter, or nil if each part has more than `max`.
function candidates.find(compiled, max, meter)
    local space, best = compiled.space, nil
    local function try(find, part)
        best = max >= 0 and find(space, part, max, meter) or best
        max = best and best.size - 1 or max
    end
    for _, index in ipairs(space.indexes) do
        if filter.ranges(compiled, index, 1) ~= nil then
            try(of_plan, plans.narrowest(compiled, index, math.min(index.width, #index.columns) - 1))
        end
    end
    for _, clause in ipairs(compiled.clauses or {}) do
        try(OF_CLAUSE[clause.kind], clause)
    end
    return best
end

-- A table key, which cdata and NaN cannot be.
local function id_of(space, row)
    local number = space.key[1].number
    local first = box.tuple.slice(row, number - 1, number)
    if #space.key == 1 and type(first) ~= 'cdata' and first == first then
        return first
    end
    return msgpack.encode(iterators.key_of(space.key, row))
end

local function each_of_plan(plan, meter, visit)
    local scan = {examined = 0}
    for _, prefix in ipairs(plan.prefixes) do
        -- One range at a time: many empty ones take time, too.
        for _, range in ipairs(plan.ranges) do
            meter:step()
            for row in iterators.in_ranges(scan, {index = plan.index, ranges = {range, are_values = plan.ranges.are_values}}, prefix) do
                meter:step()
                visit(row)
            end
        end
    end
end

-- Returns a function that passes each row on only once.
function candidates.once(space, visit)
    local is_seen = {}
    return function(row)
        local id = id_of(space, row)
        if not is_seen[id] then
            is_seen[id] = true
            return visit(row)
        end
    end
end

-- Calls `visit` once for each candidate. A walk first asks `omits(primary key)`, if it is given.
function candidates.each(space, found, meter, visit, omits)
    visit = candidates.once(space, visit)
    for _, source in ipairs(found) do
        if source.lookup == nil then
            each_of_plan(source, meter, visit)
        else
            -- Ids mostly follow the order of the list. Once a page is full, later rows need no test.
            word_walks.run(source, {descending = meter.search.descending, omits = omits}, meter, visit)
        end
    end
end

return candidates
