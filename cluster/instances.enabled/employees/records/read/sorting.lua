-- The order of a search (read/search.lua), in which each field has its own direction. Adds to the search:
--
--   parts  a {field, slot, descending, compare} for each field that decides the order; `slot` is its position in a key
--   plan   the index to read
--   depth  the number of parts by which that index is sorted
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local plans = require('records.read.plans')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local sorting = {}

local THEN_BY = validation.set({'field', 'descending'})
local WHOLE_RANGE = {{}}

-- The names of the fields in `then_by`.
function sorting.parse_names(request)
    if request['then'] ~= nil then
        validation.refuse('then together with then_by')
    end
    local names = {}
    for i, given in ipairs(request.then_by) do
        validation.check_keys(given, THEN_BY, 'an order')
        names[i] = tostring(given.field)
    end
    return names
end

-- Omits repeated fields, and those after the primary key. The second result is true if all have one direction.
local function parts_of(search, then_by)
    local parts, is_uniform, missing = {}, true, #search.space.key
    for slot, field in ipairs(search.order) do
        if missing > 0 and search.order.slots[field.number] == slot then
            local descending = (then_by[slot - 1] or search).descending == true
            table.insert(parts, {field = field, slot = slot, descending = descending})
            is_uniform, missing = is_uniform and descending == search.descending, missing - (field.is_key and 1 or 0)
        end
    end
    return parts, is_uniform
end

-- A plan for walk() below, or nil. The filter must have values for the columns before the first part.
local function plan_walk(search, index)
    local parts, length, depth = search.parts, 0, 0
    local width = index.is_tree and math.min(index.width, #index.columns) or 0
    while length < width and index.columns[length + 1].field ~= parts[1].field do
        length = length + 1
    end
    while length + depth < width and depth < #parts and index.columns[length + depth + 1].field == parts[depth + 1].field do
        depth = depth + 1
    end
    local plan = depth > 0 and plans.narrowest(search.filter, index, length)
    if not plan or plan.length < length then
        return nil
    end
    plan.depth = depth
    return plan
end

local function deepest_walk(search)
    local best
    for _, index in ipairs(search.space.indexes) do
        local plan = plan_walk(search, index)
        if plan and (best == nil or plan.depth > best.depth or (plan.depth == best.depth and plan.length > best.length)) then
            best = plan
        end
    end
    return best
end

-- Compares values as clients see them: null is the default, and a value of another type is null.
local function comparison_without_index(space, field)
    if field.type.is_unordered then
        validation.refuse('the order %s', field.name)
    end
    local compare = indexes.comparison(field, {type = indexes.stored_type(field), collation = field.collation})
    local function shown(value)
        if value == nil then
            return field.default
        elseif space.is_existing and not field.type.has(value) then
            return nil
        end
        return value
    end
    return function(a, b) return compare(shown(a), shown(b)) end
end

-- Refuses the request if no index has the first field.
function sorting.prepare(search, then_by)
    local parts, is_uniform = parts_of(search, then_by)
    search.parts = parts
    local plan = #then_by == 0 and plans.choose(search) or (is_uniform and plans.find(search))
        or deepest_walk(search) or plans.without_index(search)
    search.plan, search.depth = plan, plan.depth or #parts
    for _, part in ipairs(parts) do
        local column = plan.index.by_number[part.field.number]
        part.compare = column and column.compare or comparison_without_index(search.space, part.field)
    end
end

-- Iterates over the rows of a prefix, from the key `from` on. Seeks each value of the next column, and walks the rows
-- that have it, so one index serves any combination of directions.
local function walk(search, prefix, from)
    local plan, level = search.plan, #prefix - search.plan.length + 1
    local part, ranges = search.parts[level], level == 1 and plan.ranges or WHOLE_RANGE
    local start, next_inner = from and {value = from[part.slot]}, nil
    local function seek()
        local rest = start and iterators.clip(ranges, part, start, part.descending) or ranges
        return iterators.in_ranges({descending = part.descending, examined = 0}, {index = plan.index, ranges = rest}, prefix)
    end
    return level == plan.depth and seek() or function()
        local row = next_inner and next_inner()
        while row == nil do
            local first = seek()()
            if first == nil then
                return nil
            end
            local longer, value = table.copy(prefix), wire.parse_key({part.field}, wire.key({part.field}, first))[1]
            longer[#longer + 1], start = value, {value = value, is_exclusive = true}
            next_inner = walk(search, longer, from and part.compare(value, from[part.slot]) == 0 and from)
            row = next_inner()
        end
        return row
    end
end

-- Iterates over the rows that can match, sorted by `depth` parts. If these are not all, rows before `after` can be among them.
function sorting.open(search)
    if search.plan.depth == nil then
        return iterators.merge(search, iterators.in_ranges)
    end
    local next_row = iterators.merge(search, function(_, _, prefix) return walk(search, prefix, search.after) end)
    if search.after == nil or search.depth < #search.parts then
        return next_row
    end
    return indexes.skip(next_row, function(row) return iterators.has_begun(search, row) end)
end

return sorting
