-- Iterators over indexes: functions that return the next row, or nil at the end. They never yield.
--
-- A scan is {space, order, descending, after, examined}. `order` is the id field, or a field whose index ends in the
-- id, so there are no ties. Nulls sort first. A key is a position in that order: {id} or {value, id}. The scan starts
-- after the key `after`, if there is one. `examined` counts the rows read from Tarantool.
--
-- A range of an index is {low, high, is_one_value}. Its bounds are {value, is_exclusive}, or nil.
local rows = {}

local ASCENDING = {sign = 1, inclusive = 'GE', exclusive = 'GT', equal = 'EQ'}
local DESCENDING = {sign = -1, inclusive = 'LE', exclusive = 'LT', equal = 'REQ'}
-- Reading and sorting this many rows takes about 0.3 ms of Tarantool's thread.
local MAX_SORTED_ROWS = 350

local function index_of(space, field)
    local indexes = box.space[space.name].index
    return field.number == 1 and indexes[0] or indexes[field.name]
end

-- Negative when `a` comes before `b`, 0 when they are equal.
local function compare(field, a, b)
    if a == nil or b == nil then
        return (a == nil and 0 or 1) - (b == nil and 0 or 1)
    end
    local less = field.type.less
    return less(a, b) and -1 or (less(b, a) and 1 or 0)
end

-- True if a value is outside a bound. `sign` is 1 for an upper bound, -1 for a lower bound.
local function is_beyond(field, bound, value, sign)
    if bound == nil then
        return false
    end
    local difference = sign * compare(field, value, bound.value)
    return difference > 0 or (difference == 0 and bound.is_exclusive == true)
end

-- Returns the key and the iterator type with which to start reading a range.
local function start_of(field, range, first, direction, after)
    if after ~= nil and not is_beyond(field, first, after[1], -direction.sign) then
        return after, direction.exclusive
    end
    if first == nil then
        return {}, direction.inclusive
    end
    return {first.value}, range.is_one_value and direction.equal or (first.is_exclusive and direction.exclusive or direction.inclusive)
end

-- Returns the first rows of a scan as a list. Faster than an iterator.
function rows.first(scan)
    local key, iterator = start_of(scan.order, {}, nil, scan.descending and DESCENDING or ASCENDING, scan.after)
    local found = index_of(scan.space, scan.order):select(key, {iterator = iterator, limit = scan.limit})
    scan.examined = #found
    return found
end

-- Iterates over the `ranges` of a field in index order, starting after the key `after`. `ranges` must be ascending.
function rows.in_ranges(scan, field, ranges, after)
    local index, number = index_of(scan.space, field), field.number
    local direction = scan.descending and DESCENDING or ASCENDING
    local opened = 0
    local last, next_row, param, state

    local function open_next_range()
        while opened < #ranges do
            opened = opened + 1
            local range = ranges[scan.descending and #ranges + 1 - opened or opened]
            local first = range.low
            last = range.high
            if scan.descending then
                first, last = last, first
            end
            if after == nil or not is_beyond(field, last, after[1], direction.sign) then
                local key, iterator = start_of(field, range, first, direction, after)
                next_row, param, state = index:pairs(key, {iterator = iterator}):unwrap()
                return true
            end
        end
        return false
    end

    return function()
        while next_row ~= nil or open_next_range() do
            local row
            state, row = next_row(param, state)
            if row ~= nil then
                scan.examined = scan.examined + 1
                -- Decodes the field only if there is a bound: decoding is most of the cost here.
                if last == nil or not is_beyond(field, last, row[number], direction.sign) then
                    return row
                end
            end
            next_row = nil
        end
        return nil
    end
end

-- Iterates in id order over the rows that have one of several values in a field. The index ends in the id, so the rows
-- of each value are sorted already, and only need to be merged.
function rows.merged(scan, field, ranges)
    local heads = {}
    for _, range in ipairs(ranges) do
        local after = scan.after and {range.low.value, scan.after[1]}
        local head = {next_row = rows.in_ranges(scan, field, {range}, after)}
        head.row = head.next_row()
        if head.row ~= nil then
            -- Decodes the id once, not in each comparison.
            head.id = head.row[1]
            table.insert(heads, head)
        end
    end

    return function()
        local first
        for i, head in ipairs(heads) do
            if first == nil or (head.id < heads[first].id) ~= scan.descending then
                first = i
            end
        end
        if first == nil then
            return nil
        end
        local head = heads[first]
        local row = head.row
        head.row = head.next_row()
        if head.row == nil then
            table.remove(heads, first)
        else
            head.id = head.row[1]
        end
        return row
    end
end

-- True if sorting the rows of the ranges is cheaper than a scan: they are few, and at most a tenth of the space. Probes
-- with `offset`, because Tarantool skips rows much faster than Lua reads them.
function rows.are_few(space, field, ranges)
    local index = index_of(space, field)
    local left = math.floor(math.min(MAX_SORTED_ROWS, index:len() / 10))
    for _, range in ipairs(ranges) do
        local key, iterator = start_of(field, range, range.low, ASCENDING)
        local row = index:select(key, {iterator = iterator, offset = left, limit = 1})[1]
        if row ~= nil and not is_beyond(field, range.high, row[field.number], 1) then
            return false
        end
        left = range.is_one_value and left - index:count(key) or left
    end
    return true
end

function rows.key_of(order, row)
    if order.number == 1 then
        return {row[1]}
    end
    local value = row[order.number]
    return {value == nil and box.NULL or value, row[1]}
end

-- True if the key `a` comes before `b` in the direction of the scan.
function rows.is_before(scan, a, b)
    if scan.descending then
        a, b = b, a
    end
    local difference = compare(scan.order, a[1], b[1])
    return difference < 0 or (difference == 0 and #a > 1 and a[2] < b[2])
end

-- Reads all rows in the `ranges` of a field, and iterates over them in the order of the scan.
function rows.sorted(scan, field, ranges)
    local entries = {}
    for row in rows.in_ranges(scan, field, ranges) do
        local key = rows.key_of(scan.order, row)
        if scan.after == nil or rows.is_before(scan, scan.after, key) then
            table.insert(entries, {key = key, row = row})
        end
    end
    table.sort(entries, function(a, b) return rows.is_before(scan, a.key, b.key) end)
    local taken = 0
    return function()
        taken = taken + 1
        return entries[taken] and entries[taken].row
    end
end

return rows
