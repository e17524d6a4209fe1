-- Reads the ranges of one prefix of a path (read/paths.lua), in either direction, and from any key on.
--
-- A path is the parts of one index to read. A prefix has values for the first columns of the index, and the ranges restrict the next
-- column. A range is {low, high}; each bound is {value, is_exclusive}, or nil for an open end.
local binary = require('records.values.binary')
local blocks = require('records.blocks.blocks')
local cursors = require('records.read.cursors')
local indexes = require('records.catalog.indexes')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local row_versions = require('records.storage.row_versions')
local time_hints = require('records.catalog.time_hints')
local tuple_fields = require('records.values.tuple_fields')

local ranges = {}

---@class Scan How a path is read.
---@field meter Meter
---@field descending boolean?
---@field after any[]? The rows begin after this key. Requires `order` and `parts`, and a path that is sorted in that order.
---@field order Order?
---@field parts SortPart[]?

-- The types of iterators for a direction, and the bounds of a range in the order in which they are passed.
local ASCENDING = {sign = 1, inclusive = 'GE', exclusive = 'GT', equal = 'EQ', first = 'low', last = 'high'}
local DESCENDING = {sign = -1, inclusive = 'LE', exclusive = 'LT', equal = 'REQ', first = 'high', last = 'low'}

local function get_direction(scan)
    return scan.descending and DESCENDING or ASCENDING
end

-- True if a value is outside a bound. `sign` is 1 for an upper bound, and -1 for a lower bound.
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
        if column.compare(tuple_fields.read(row, column.number), prefix[i]) ~= 0 then
            return false
        end
    end
    return true
end

--- Returns the parts of ranges from the bound `start` on, in the direction of a scan.
---@param list Range[]
---@return Range[]
function ranges.clip(list, column, start, scan)
    local direction = get_direction(scan)
    local clipped = {}
    for _, range in ipairs(list) do
        if is_beyond(column, range[direction.first], start.value, -direction.sign) then
            table.insert(clipped, range)
        elseif not is_beyond(column, range[direction.last], start.value, direction.sign) then
            table.insert(clipped, {[direction.first] = start, [direction.last] = range[direction.last]})
        end
    end
    return clipped
end

-- A bug of Tarantool misplaces some times in an index that begins with a datetime (catalog/time_hints.lua). For such an index, this
-- cuts the ranges at the borders of the spans of time within which the order is right. Returns the same list for any other index.
local function cut_at_spans(index, prefix, list)
    if not index.has_time_hints then
        return list
    elseif #prefix > 0 then
        return time_hints.can_seek(index, prefix[1]) and list or {}
    end

    local column = index.columns[1]
    local pieces = {}
    for _, span in ipairs(time_hints.spans_of(index)) do
        local from_low = span.low and ranges.clip(list, column, span.low, {descending = false}) or list
        for _, piece in ipairs(ranges.clip(from_low, column, span.high, {descending = true})) do
            table.insert(pieces, piece)
        end
    end
    return pieces
end

-- Returns the type of iterator that starts at the rows with a key. The iterator also ends after these rows, unless the index cannot use EQ.
local function choose_equal_iterator(index, direction)
    if not index.is_tree then
        return 'EQ'
    end
    return index.equal == 'EQ' and direction.equal or direction.inclusive
end

-- Returns the key and the type of iterator with which to start reading at a bound.
local function find_start(index, prefix, bound, direction)
    if bound ~= nil then
        return paths.with_value(prefix, #prefix + 1, bound.value), bound.is_exclusive and direction.exclusive or direction.inclusive
    end
    return prefix, index.is_tree and choose_equal_iterator(index, direction) or 'ALL'
end

-- Returns a cursor from the start of a range, and true if that cursor ends by itself, before any row with another prefix.
local function open_at_start(scan, path, prefix, range)
    local index = path.index
    if path.is_lookup then
        return cursors.open(index, prefix, index.equal, scan.meter), true
    end

    local direction = get_direction(scan)
    local key, iterator = find_start(index, prefix, range[direction.first], direction)
    if path.ranges.are_values then
        iterator = choose_equal_iterator(index, direction)
    end
    return cursors.open(index, key, iterator, scan.meter), iterator == direction.equal
end

-- Returns the key `after` as a value for each column of an index. Returns nil if the prefix has another value for a field of the order.
local function to_index_position(scan, index, prefix)
    local position = {}
    for i, column in ipairs(index.columns) do
        local slot = scan.order.slots[column.number]
        if i > #prefix then
            position[i] = scan.after[slot]
        elseif slot == nil or column.compare(prefix[i], scan.after[slot]) == 0 then
            position[i] = prefix[i]
        else
            return nil
        end
    end
    return position
end

-- Like open_at_start(), from the key `after` on. Returns nil if the range ends before that key.
local function open_after(scan, path, prefix, range)
    local function has_begun(row)
        return orders.has_begun(scan, row)
    end

    local index = path.index
    local position = not path.is_lookup and to_index_position(scan, index, prefix)
    if not position then
        local cursor, ends_with_prefix = open_at_start(scan, path, prefix, range)
        return cursors.skip_until(cursor, has_begun, scan.meter), ends_with_prefix
    end

    local direction = get_direction(scan)
    local column = index.columns[#prefix + 1]
    local value = position[#prefix + 1]
    if is_beyond(column, range[direction.last], value, direction.sign) then
        return nil
    elseif is_beyond(column, range[direction.first], value, -direction.sign) then
        return open_at_start(scan, path, prefix, range)
    end

    -- `starts_early` is true if the iterator starts at the first row with the same indexed values, which can be before the position.
    local key, options, starts_early = indexes.start_after(index, position, direction)
    local cursor = cursors.open_with(index, key, options, scan.meter)
    if not starts_early then
        return cursor, false
    end
    local function is_behind_position(row)
        return not has_prefix(index, {position[1]}, row) or has_begun(row)
    end
    return cursors.skip_until(cursor, is_behind_position, scan.meter), false
end

local function open_next_range(cursor)
    local scan = cursor.scan
    local direction = cursor.direction
    cursor.opened_count = cursor.opened_count + 1
    local range = cursor.ranges[scan.descending and #cursor.ranges + 1 - cursor.opened_count or cursor.opened_count]

    -- Normally only the last bound can end a range. In an index with misplaced times, the row that follows a range can also lie before
    -- its first bound, so both bounds are tested.
    local is_cut_at_spans = cursor.ranges ~= cursor.path.ranges
    cursor.first_bound = is_cut_at_spans and range[direction.first] or nil
    cursor.last_bound = range[direction.last]
    cursor.filled_count = 0

    -- Many empty ranges take time, too.
    scan.meter:check()
    local open = scan.after ~= nil and open_after or open_at_start
    cursor.current, cursor.ends_with_prefix = open(scan, cursor.path, cursor.prefix, range)
end

local function is_in_range(cursor, row)
    local index = cursor.path.index
    if not cursor.ends_with_prefix and not has_prefix(index, cursor.prefix, row) then
        return false
    elseif cursor.first_bound == nil and cursor.last_bound == nil then
        return true
    end
    local column = index.columns[#cursor.prefix + 1]
    local value = tuple_fields.read(row, column.number)
    local sign = cursor.direction.sign
    return not is_beyond(column, cursor.last_bound, value, sign) and not is_beyond(column, cursor.first_bound, value, -sign)
end

local function next_in_ranges(cursor)
    local row = cursor.current and cursor.current:next()
    if row and is_in_range(cursor, row) then
        return row
    end

    cursor.current = nil
    if cursor.opened_count == #cursor.ranges then
        return nil
    end
    open_next_range(cursor)
    return next_in_ranges(cursor)
end

-- The iterator can run past the end of the range. So that many small ranges waste little, each call at most doubles the rows of a range.
local function fill_in_ranges(cursor, block, max_count)
    local count = block.count
    cursors.fill(cursor.current, block, math.min(max_count, count + cursor.filled_count))
    -- The row that next() has just returned counts too.
    cursor.filled_count = cursor.filled_count + 1 + block.count - count
    if blocks.cut(block, count, function(row) return is_in_range(cursor, row) end) then
        cursor.current = nil
    end
end

--- True if the rows of each prefix of a path are exactly those of one EQ iterator.
---@param path Path
function ranges.are_whole(path)
    local index = path.index
    return path.ranges == paths.WHOLE_RANGE and index.is_tree and index.equal == 'EQ' and not index.has_time_hints
end

--- Opens a cursor over the rows that have a prefix, and are in the ranges of a path.
---@param scan Scan
---@param path Path
---@return Cursor
function ranges.open(scan, path, prefix)
    local direction = get_direction(scan)
    if scan.after == nil and ranges.are_whole(path) then
        return cursors.open(path.index, prefix, direction.equal, scan.meter)
    end
    return {
        next = next_in_ranges,
        fill = fill_in_ranges,
        scan = scan,
        direction = direction,
        path = path,
        prefix = prefix,
        ranges = cut_at_spans(path.index, prefix, path.ranges),
        opened_count = 0,
    }
end

--- True if a range has more than `count` rows. Probes with an offset: Tarantool skips rows much faster than Lua reads them.
---@param range Range
function ranges.has_more_than(index, prefix, range, count)
    local column = index.columns[#prefix + 1]
    for _, piece in ipairs(cut_at_spans(index, prefix, {range})) do
        local key, iterator = find_start(index, prefix, piece.low, ASCENDING)
        local row = row_versions.find_at_offset(index.handle, binary.pack(key), {iterator = iterator, offset = count})
        if row and has_prefix(index, prefix, row) then
            if piece.high == nil or not is_beyond(column, piece.high, tuple_fields.read(row, column.number), ASCENDING.sign) then
                return true
            end
        end
    end
    return false
end

return ranges
