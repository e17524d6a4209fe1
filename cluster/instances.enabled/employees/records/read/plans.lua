-- Chooses the index for a scan (read/iterators.lua). An index serves an order if its columns are those of the order, after a
-- prefix of columns that the filter restricts to single values.
local binary = require('records.values.binary')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local needs = require('records.catalog.needs')
local validation = require('records.values.validation')

local plans = {}

-- Each costs an index lookup. A filter has up to 100 values of a field, and a text up to 5 forms.
local MAX_PREFIXES = 500
local NO_PREFIX, WHOLE_RANGE = {{}}, {{}}

-- The fields, then the primary key. `slots` has the first position of each field, by its number.
local function new_order(space, fields)
    local order = {fields = fields, slots = {}}
    for _, list in ipairs({fields, space.key}) do
        for _, field in ipairs(list) do
            table.insert(order, field)
            order.slots[field.number] = order.slots[field.number] or #order
        end
    end
    return order
end

local function field_of(space, name)
    return space.by_name[name] or validation.refuse('the order %s', name)
end

-- The order by a field, and then by the `following` ones. The first field of the primary key alone stands for the whole key.
function plans.order_by(space, name, following)
    local field = field_of(space, name)
    if following == nil or #following == 0 then
        space.orders[name] = space.orders[name] or new_order(space, field == space.key[1] and {} or {field})
        return space.orders[name]
    end
    local fields = {field}
    for _, other in ipairs(following) do
        table.insert(fields, field_of(space, other))
    end
    return new_order(space, fields)
end

-- The order of an index; without one, by the primary key.
function plans.order_of(space, index)
    local fields = {}
    for i, column in ipairs(index and index.columns or {}) do
        fields[i] = column.field
    end
    -- The order ends in the key anyway.
    for i = #space.key, 1, -1 do
        if fields[#fields] ~= space.key[i] then
            break
        end
        table.remove(fields)
    end
    return new_order(space, fields)
end

-- The order of the index whose first column the filter restricts to the fewest values, or else to a range; or else is `preferred`.
function plans.order_to_count(space, compiled, preferred)
    local found, fewest, otherwise
    for _, index in ipairs(space.indexes) do
        local is_usable = index.is_tree and index.is_complete
        local ranges = is_usable and filter.ranges(compiled, index, 1)
        local count = ranges and (ranges.are_values and #ranges or math.huge)
        if count and (found == nil or count < fewest) then
            found, fewest = index, count
        end
        -- In any other index, each call would skip the earlier rows with the same value: indexes.open_after.
        local can_seek = is_usable and (#index.columns == index.width or index.handle.tuple_pos ~= nil)
        otherwise = otherwise or (can_seek and index.columns[1].field == preferred and index)
    end
    return plans.order_of(space, found or otherwise)
end

-- True if the columns after the first `length` are in the order. `is_fixed` has the numbers of the first.
local function is_sorted(order, index, length, is_fixed)
    for slot, field in ipairs(order) do
        if order.slots[field.number] == slot and not is_fixed[field.number] then
            length = length + 1
            if length > #index.columns or index.columns[length].field ~= field then
                return false
            end
        end
    end
    return length == #index.columns
end

local function new_plan(compiled, index, prefixes, length)
    return {index = index, prefixes = prefixes, length = length, ranges = filter.ranges(compiled, index, length + 1, prefixes) or WHOLE_RANGE}
end

-- The plan whose prefixes have one more column. Nil unless the filter restricts that column to a few values.
local function narrow(compiled, plan)
    if not plan.ranges.are_values or #plan.prefixes * #plan.ranges > MAX_PREFIXES then
        return nil
    end
    local extended = {}
    for _, prefix in ipairs(plan.prefixes) do
        for _, range in ipairs(plan.ranges) do
            local longer = table.copy(prefix)
            longer[#longer + 1] = range.low.value
            table.insert(extended, longer)
        end
    end
    return new_plan(compiled, plan.index, extended, plan.length + 1)
end

-- The narrowest plan of an index, in no particular order. Its prefixes have `length` values, at most `max_length`.
function plans.narrowest(compiled, index, max_length)
    local plan = new_plan(compiled, index, NO_PREFIX, 0)
    while true do
        local narrower = plan.length < max_length and narrow(compiled, plan)
        if not narrower then
            return plan
        end
        plan = narrower
    end
end

-- The number of columns that a plan restricts; a range counts half.
local function score(plan)
    return plan.length + (plan.ranges == WHOLE_RANGE and 0 or plan.ranges.are_values and 1 or 0.5)
end

local function is_better(plan, other)
    local lead = score(plan) - score(other)
    return lead > 0 or (lead == 0 and #plan.prefixes * #plan.ranges < #other.prefixes * #other.ranges)
end

-- Tries the plans of an index from the widest to the narrowest. Returns the best that has the order, or `best` if that is better.
local function improve(best, scan, index)
    local plan = new_plan(scan.filter, index, NO_PREFIX, 0)
    -- Of the prefixes so far: the numbers of their fields, whether one has a null, and the most values that they have for a
    -- field of the order. With several such values, a key is not a position in each prefix.
    local is_fixed, has_null, in_order = {}, false, 0
    while true do
        -- A lookup finds at most one row per prefix.
        plan.is_lookup, plan.is_final = index.handle.unique and plan.length == index.width and not has_null, in_order > 0
        local can_continue = plan.is_lookup or (index.is_tree and in_order <= 1)
        if can_continue and is_sorted(scan.order, index, plan.length, is_fixed) and (best == nil or is_better(plan, best)) then
            best = plan
        end
        local fixed = plan.ranges
        plan = narrow(scan.filter, plan)
        if plan == nil then
            return best
        end
        local number = index.columns[plan.length].number
        is_fixed[number], has_null = true, has_null or (#fixed > 0 and fixed[1].low.value == nil)
        in_order = scan.order.slots[number] and math.max(in_order, #fixed) or in_order
    end
end

-- A hash index has an order of its own. It can only go forwards, and only from a row that it still has.
local function in_hash_order(scan)
    local space, index = scan.space, scan.space.indexes[1]
    if scan.descending or scan.before ~= nil then
        validation.lack('reading backwards ' .. needs.index(space, space.key))
    elseif scan.after ~= nil and index.handle:get(binary.pack(scan.after)) == nil then
        validation.lack('continuing a list after a removed row ' .. needs.index(space, space.key))
    end
    return {index = index, prefixes = NO_PREFIX, ranges = WHOLE_RANGE, is_final = true, is_hash_order = true}
end

-- Refuses the request, unless a hash index serves it.
function plans.without_index(scan)
    local space, fields = scan.space, scan.order.fields
    if #fields == 0 and not space.indexes[1].is_tree then
        return in_hash_order(scan)
    end
    fields = #fields > 0 and fields or space.key
    if space.is_existing then
        validation.lack('this order ' .. needs.index(space, fields))
    end
    validation.refuse('the order %s', indexes.names_of(fields, ', '))
end

-- Returns the plan of a scan, or nil if no index has its order.
function plans.find(scan)
    local is_filtered, best = #scan.filter.fields > 0, nil
    if not is_filtered and scan.order.plan ~= nil then
        return scan.order.plan
    end
    for _, index in ipairs(scan.space.indexes) do
        local first = index.is_complete and index.columns[1].number
        if first and (first == scan.order[1].number or scan.filter.by_number[first] ~= nil) then
            best = improve(best, scan, index)
        end
    end
    if not is_filtered then
        scan.order.plan = best
    end
    return best
end

-- Returns the plan of a scan, or refuses the request.
function plans.choose(scan)
    return plans.find(scan) or plans.without_index(scan)
end

-- Returns an iterator over the rows that can match, in the order of the scan. Sorts the rows of another index if they are few,
-- unless the plan is final: it could not continue from such a row.
function plans.candidates(scan)
    local used = scan.plan.index.columns[1].number
    for _, index in ipairs(scan.plan.is_final and {} or scan.space.indexes) do
        local first = index.is_tree and index.columns[1]
        local ranges = first and first.number ~= used and filter.ranges(scan.filter, index, 1)
        if ranges and iterators.are_few(index, ranges) then
            return iterators.sorted(scan, index, ranges)
        end
    end
    return iterators.merge(scan, iterators.in_ranges)
end

return plans
