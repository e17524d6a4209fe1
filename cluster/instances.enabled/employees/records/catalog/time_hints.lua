-- Works around a bug in Tarantool's indexes on datetime fields, as src/select-only/time-hints.ts does in the gateway.
--
-- A tree index compares a hint, a number that is derived from its first part, before it compares the values. The hint overflows for
-- the times from 1969-12-31T23:59:59.000000256Z to the end of that second. These times are "misplaced": they sort after all others.
-- Hints cannot be turned off in vinyl, or in the indexes of other programs. So such an index is read in spans of time, each of
-- which is in order. An `index` is a description from catalog/indexes.lua, and its `handle` is the Tarantool index.
local validation = require('records.values.validation')
local has_datetime, datetime = pcall(require, 'datetime')

local time_hints = {}

local LAST_NANOSECOND = 999999999
-- The Unix time of the latest datetime, in the year 5,879,611.
local LAST_SECOND = 185480451417600

-- Returns the bound of a range at a Unix time. Tarantool 2.6 has no datetime, and never uses the bounds.
local function make_bound(seconds, nanoseconds)
    return {value = has_datetime and datetime.new({timestamp = seconds, nsec = nanoseconds})}
end

local EARLIER = {high = make_bound(-1, 255)}
local MISPLACED = {low = make_bound(-1, 256), high = make_bound(-1, LAST_NANOSECOND)}
local LATER = {low = make_bound(0, 0), high = make_bound(LAST_SECOND, LAST_NANOSECOND)}

-- Vinyl searches its pages without hints. It misses misplaced rows, and GE or GT with such a key crashes the node.
local UNSEARCHABLE = 'Tarantool cannot search a vinyl index with a time in the last second of 1969'

local function is_misplaced(value)
    return datetime.is_datetime(value) and value >= MISPLACED.low.value and value <= MISPLACED.high.value
end

-- True if the hints of a Tarantool index are derived from times. `first_field` is the field of the first part of the index, or nil if
-- that field is not declared.
function time_hints.are_in(handle, first_field)
    local has_hints = handle.type == 'TREE' and handle.hint ~= false
    if not has_hints or first_field == nil then
        return false
    end
    -- `stored_as` is set if the times are stored as another type, such as strings.
    return first_field.type_name == 'datetime' and not first_field.type.stored_as
end

-- True if an index with hints has a misplaced time. Misplaced times sort last, so the last row tells.
function time_hints.has_misplaced_row(index)
    local last = index.handle:select({}, {iterator = 'LE', limit = 1})[1]
    return last ~= nil and is_misplaced(last[index.handle.parts[1].fieldno])
end

-- Returns the spans in which an index with hints must be read, as ascending ranges (read/paths.lua).
function time_hints.spans_of(index)
    return index.is_vinyl and {EARLIER, LATER} or {EARLIER, MISPLACED, LATER}
end

-- False if an index with hints must not be searched for this time.
function time_hints.can_seek(index, time)
    return not is_misplaced(time) or not index.is_vinyl
end

-- False if check_scan() accepts every scan of a space.
function time_hints.can_refuse_scans(space)
    return space.is_vinyl
end

-- Returns {index -> its first field} for the indexes of a space that cannot be searched once they have a misplaced time.
local function find_fragile_indexes(space)
    local first_fields = {}
    if not time_hints.can_refuse_scans(space) then
        return first_fields
    end
    for _, index in ipairs(space.indexes or {}) do
        if index.has_time_hints then
            first_fields[index] = space.fields[index.handle.parts[1].fieldno]
        end
    end
    return first_fields
end

-- Raises the reply NOT_AVAILABLE if a scan with this order and this compiled filter could miss rows.
function time_hints.check_scan(space, order, filter)
    for index, field in pairs(find_fragile_indexes(space)) do
        local is_in_order = order.slots[field.number]
        -- Nested clauses, such as `$or`, can test any field.
        local may_be_in_filter = filter.by_number[field.number] or filter.clauses
        local is_used = is_in_order or may_be_in_filter
        if is_used and time_hints.has_misplaced_row(index) then
            validation.lack(('%s: change it in %s.%s'):format(UNSEARCHABLE, space.name, field.name),
                UNSEARCHABLE .. ': filter and sort by other fields')
        end
    end
end

-- Returns a message if writing the row would make an index unsearchable, or nil.
function time_hints.obstacle(space, row)
    if not space.is_vinyl then
        return nil
    end
    for _, field in pairs(find_fragile_indexes(space)) do
        if is_misplaced(row[field.number]) then
            return ('%s: use another %s'):format(UNSEARCHABLE, field.name)
        end
    end
    return nil
end

return time_hints
