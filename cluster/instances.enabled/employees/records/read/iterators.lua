-- Iterators over indexes (catalog/indexes.lua): functions that return the next row, or nil at the end.
--
-- A scan is {space, order, plan, descending, after, examined}. `order` is a list of fields that ends in the primary key, so
-- there are no ties. A key is a position in that order: a value for each field. The scan starts after the key `after`, if
-- there is one. `examined` counts the rows read from Tarantool.
--
-- A plan (read/plans.lua) is {index, prefixes, ranges}. Each prefix has values for the first columns of the index; the
-- ascending `ranges` are of the next column. A range is {low, high}. Its bounds are {value, is_exclusive}, or nil.
local binary = require('records.values.binary')
local indexes = require('records.catalog.indexes')
local row_versions = require('records.storage.row_versions')
local slices = require('records.storage.slices')
local time_hints = require('records.catalog.time_hints')

local iterators = {}

local ASCENDING = {sign = 1, inclusive = 'GE', exclusive = 'GT', equal = 'EQ', first = 'low', last = 'high'}
local DESCENDING = {sign = -1, inclusive = 'LE', exclusive = 'LT', equal = 'REQ', first = 'high', last = 'low'}
-- Reading and sorting this many rows takes about 0.3 ms of Tarantool's thread.
local MAX_SORTED_ROWS = 350

-- Has no loop for the most frequent order: LuaJIT compiles short inner loops badly.
function iterators.key_of(order, row)
    if #order == 1 then
        return {row[order[1].number]}
    end
    local key = {}
    for i = 1, #order do
        local value = row[order[i].number]
        key[i] = value == nil and box.NULL or value
    end
    return key
end

-- Like those of read/sorting.lua, for a scan in one direction. On demand: most scans compare no keys.
local function add_parts(scan)
    scan.parts = {}
    for slot, field in ipairs(scan.order) do
        scan.parts[slot] = {slot = slot, descending = scan.descending, compare = scan.plan.index.by_number[field.number].compare}
    end
    return scan.parts
end

-- True if the key `a` comes before `b`, by the first `count` parts or by all.
function iterators.is_before(scan, a, b, count)
    local parts = scan.parts or add_parts(scan)
    for i = 1, count or #parts do
        local part = parts[i]
        local x, y = a[part.slot], b[part.slot]
        local difference = rawequal(x, y) and 0 or part.compare(x, y)
        if difference ~= 0 then
            return (difference < 0) ~= part.descending
        end
    end
    return false
end

-- True if a row comes after the key `after`, or there is none.
function iterators.has_begun(scan, row)
    return scan.after == nil or iterators.is_before(scan, scan.after, iterators.key_of(scan.order, row))
end

-- True if a row does not come before the key `before`, which the scan must have.
function iterators.has_ended(scan, row)
    return not iterators.is_before(scan, iterators.key_of(scan.order, row), scan.before)
end

-- True if a value is outside a bound. `sign` is 1 for an upper bound, -1 for a lower bound.
local function is_beyond(column, bound, value, sign)
    if bound == nil then
        return false
    end
    local difference = sign * column.compare(value, bound.value)
    return difference > 0 or (difference == 0 and bound.is_exclusive == true)
end

local function has_prefix(index, prefix, row)
    for i = 1, #prefix do
        local column = index.columns[i]
        if column.compare(row[column.number], prefix[i]) ~= 0 then
            return false
        end
    end
    return true
end

-- The key `after` as a value for each column of the index.
local function position_of(scan, index, prefix)
    local position = {}
    for i = 1, #index.columns do
        position[i] = i > #prefix and scan.after[scan.order.slots[index.columns[i].number]] or (i <= #prefix and prefix[i])
    end
    return position
end

-- The iterator type that starts at the rows with a key. It ends with them, unless the index cannot use EQ.
local function equal_in(index, direction)
    return index.equal == 'EQ' and direction.equal or direction.inclusive
end

-- Returns the key and the iterator type with which to start reading at a bound.
local function start_of(index, prefix, bound, direction)
    if bound == nil then
        return prefix, index.is_tree and equal_in(index, direction) or 'ALL'
    end
    local key = table.copy(prefix)
    key[#key + 1] = bound.value
    return key, bound.is_exclusive and direction.exclusive or direction.inclusive
end

-- Returns an iterator from the start of a range, or from the key `after`; nil if the range is before that key. The second
-- result is true if the iterator ends with the prefix.
local function open_range(scan, plan, prefix, range)
    local index, direction = plan.index, scan.descending and DESCENDING or ASCENDING
    local is_after = scan.after ~= nil and plan == scan.plan and function(row) return iterators.has_begun(scan, row) end
    if plan.is_lookup then
        local next_row = indexes.open(index, prefix, {iterator = index.equal})
        return is_after and indexes.skip(next_row, is_after) or next_row
    elseif is_after then
        local column, position = index.columns[#prefix + 1], position_of(scan, index, prefix)
        if is_beyond(column, range[direction.last], position[#prefix + 1], direction.sign) then
            return nil
        elseif not is_beyond(column, range[direction.first], position[#prefix + 1], -direction.sign) then
            return indexes.open_after(index, position, direction, is_after)
        end
    end
    local key, iterator = start_of(index, prefix, range[direction.first], direction)
    iterator = plan.ranges.are_values and equal_in(index, direction) or iterator
    return indexes.open(index, key, {iterator = iterator}), iterator == direction.equal
end

-- Cuts ranges at the spans of an index, if it has any: catalog/time_hints.lua.
local function in_spans(index, prefix, ranges)
    if not index.has_time_hints then
        return ranges
    elseif #prefix > 0 then
        return time_hints.can_seek(index, prefix[1]) and ranges or {}
    end
    local column, pieces = index.columns[1], {}
    for _, span in ipairs(time_hints.spans_of(index)) do
        local from_low = span.low and iterators.clip(ranges, column, span.low, false) or ranges
        for _, piece in ipairs(iterators.clip(from_low, column, span.high, true)) do
            table.insert(pieces, piece)
        end
    end
    return pieces
end

-- Iterates over the ranges of one prefix.
function iterators.in_ranges(scan, plan, prefix)
    local ranges, column = in_spans(plan.index, prefix, plan.ranges), plan.index.columns[#prefix + 1]
    local direction = scan.descending and DESCENDING or ASCENDING
    local opened, first, last, next_row, is_exact = 0, nil, nil, nil, false
    return function()
        while next_row ~= nil or opened < #ranges do
            if next_row == nil then
                opened = opened + 1
                local range = ranges[scan.descending and #ranges + 1 - opened or opened]
                -- The row that follows a span can be on either side of it.
                first = ranges ~= plan.ranges and range[direction.first] or nil
                last, next_row, is_exact = range[direction.last], open_range(scan, plan, prefix, range)
            end
            local row = next_row and next_row()
            if row ~= nil and (is_exact or #prefix == 0 or has_prefix(plan.index, prefix, row)) then
                scan.examined = scan.examined + 1
                -- Decodes the field only if there is a bound: decoding is most of the cost here.
                local value = (first or last) and row[column.number]
                if not is_beyond(column, last, value, direction.sign) and not is_beyond(column, first, value, -direction.sign) then
                    return row
                end
            end
            next_row = nil
        end
        return nil
    end
end

-- Iterates over all prefixes of a plan. open(scan, plan, prefix) returns rows that are sorted by `scan.depth` parts already.
function iterators.merge(scan, open)
    local plan, heads = scan.plan, {}
    if #plan.prefixes == 1 then
        return open(scan, plan, plan.prefixes[1])
    end
    -- Keeps `heads` sorted, with the next row last.
    local function advance(head)
        head.row = head.next_row()
        if head.row ~= nil then
            head.key = iterators.key_of(scan.order, head.row)
            local low, high = 1, #heads + 1
            while low < high do
                local middle = math.floor((low + high) / 2)
                local is_earlier = iterators.is_before(scan, head.key, heads[middle].key, scan.depth)
                low, high = is_earlier and middle + 1 or low, is_earlier and high or middle
            end
            table.insert(heads, low, head)
        end
    end
    for _, prefix in ipairs(plan.prefixes) do
        advance({next_row = open(scan, plan, prefix)})
    end
    return function()
        local head = table.remove(heads)
        local row = head and head.row
        if head ~= nil then
            advance(head)
        end
        return row
    end
end

-- The parts of ranges from the bound `start` on, in a direction.
function iterators.clip(ranges, column, start, descending)
    local direction, clipped = descending and DESCENDING or ASCENDING, {}
    for _, range in ipairs(ranges) do
        if is_beyond(column, range[direction.first], start.value, -direction.sign) then
            table.insert(clipped, range)
        elseif not is_beyond(column, range[direction.last], start.value, direction.sign) then
            table.insert(clipped, {[direction.first] = start, [direction.last] = range[direction.last]})
        end
    end
    return clipped
end

-- True if iterators.first() can serve the scan.
function iterators.can_select(scan)
    local index = scan.plan.index
    return #scan.filter.fields == 0 and scan.before == nil and index.is_tree and not index.has_time_hints
        and (scan.after == nil or #index.columns == index.width)
end

-- Returns the first rows of a scan as a list. Faster than an iterator.
function iterators.first(scan)
    local index, direction = scan.plan.index, scan.descending and DESCENDING or ASCENDING
    local key = scan.after and binary.pack(position_of(scan, index, {}))
    local found = index.handle:select(key, {iterator = key and direction.exclusive or direction.inclusive, limit = scan.limit})
    scan.examined = #found
    return found
end

-- True if a range has more than `count` rows. Probes with `offset`: Tarantool skips rows much faster than Lua reads them.
function iterators.exceed(index, prefix, range, count)
    for _, piece in ipairs(in_spans(index, prefix, {range})) do
        local column, key, iterator = index.columns[#prefix + 1], start_of(index, prefix, piece.low, ASCENDING)
        local row = row_versions.find_at_offset(index.handle, binary.pack(key), {iterator = iterator, offset = count})
        if row ~= nil and has_prefix(index, prefix, row) and not is_beyond(column, piece.high, row[column.number], 1) then
            return true
        end
    end
    return false
end

-- The number of rows in a range of one value, up to `limit`. Nil if the index cannot look values up.
function iterators.count_value(index, prefix, range, limit)
    if index.equal ~= 'EQ' or index.has_time_hints then
        return nil
    end
    local key = start_of(index, prefix, range.low, ASCENDING)
    return #index.handle:select(binary.pack(key), {limit = limit})
end

-- True if sorting the rows in ranges of the first column is cheaper than a scan: they are few, and at most a tenth of the space.
-- Also false if finding that out takes too long.
function iterators.are_few(index, ranges)
    local left = math.floor(math.min(MAX_SORTED_ROWS, row_versions.estimate_length(index.handle) / 10))
    local slice = slices.start()
    for _, range in ipairs(ranges) do
        if iterators.exceed(index, {}, range, math.max(0, left)) or slice:is_over() then
            return false
        elseif ranges.are_values then
            left = left - row_versions.count_few(index.handle, binary.pack({range.low.value}))
        end
    end
    return true
end

-- Reads all rows in those ranges, and iterates over them in the order of the scan.
function iterators.sorted(scan, index, ranges)
    local entries = {}
    for row in iterators.in_ranges(scan, {index = index, ranges = ranges}, {}) do
        local key = iterators.key_of(scan.order, row)
        if scan.after == nil or iterators.is_before(scan, scan.after, key) then
            table.insert(entries, {key = key, row = row})
        end
    end
    table.sort(entries, function(a, b) return iterators.is_before(scan, a.key, b.key) end)
    local taken = 0
    return function()
        taken = taken + 1
        return entries[taken] and entries[taken].row
    end
end

return iterators
