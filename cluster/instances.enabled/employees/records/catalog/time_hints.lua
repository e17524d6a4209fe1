-- A tree index compares a hint of its first part before the values. Tarantool's hint of a time overflows in 1970, so
-- the times from 1969-12-31T23:59:59.000000256Z to the end of that second are misplaced: they come last. Vinyl always
-- has hints, and the indexes of other programs are not ours to change. So such an index (catalog/indexes.lua) is read
-- in spans, each of which is in order. src/select-only/time-hints.ts does the same.
local validation = require('records.values.validation')
local has_datetime, datetime = pcall(require, 'datetime')

local time_hints = {}

local LAST_NANOSECOND = 999999999
-- Of the year 5,879,611.
local LAST_SECOND = 185480451417600

local function at(seconds, nanoseconds)
    return {value = has_datetime and datetime.new({timestamp = seconds, nsec = nanoseconds})}
end

local EARLIER = {high = at(-1, 255)}
local MISPLACED = {low = at(-1, 256), high = at(-1, LAST_NANOSECOND)}
local LATER = {low = at(0, 0), high = at(LAST_SECOND, LAST_NANOSECOND)}

-- From 3.7 on, vinyl searches its pages without hints. It misses misplaced rows, and GE or GT with such a key crashes
-- the node.
local major, minor = require('tarantool').version:match('^(%d+)%.(%d+)')
local CAN_VINYL_FIND = tonumber(major) * 100 + tonumber(minor) < 307
local UNSEARCHABLE = 'Tarantool 3.7 and later cannot search a vinyl index with a time in the last second of 1969'

local function is_misplaced(value)
    return datetime.is_datetime(value) and value >= MISPLACED.low.value and value <= MISPLACED.high.value
end

-- True if an index of Tarantool has such hints. `field` is that of its first part.
function time_hints.are_in(handle, field)
    return handle.type == 'TREE' and handle.hint ~= false and field ~= nil and field.type_name == 'datetime' and not field.type.stored_as
end

function time_hints.has_misplaced_row(index)
    local last = index.handle:select({}, {iterator = 'LE', limit = 1})[1]
    return last ~= nil and is_misplaced(last[index.handle.parts[1].fieldno])
end

-- Vinyl gets a misplaced key only if it has such rows.
local function can_seek_misplaced(index)
    return not index.is_vinyl or (CAN_VINYL_FIND and time_hints.has_misplaced_row(index))
end

-- The spans of an index with hints, as ranges (read/iterators.lua).
function time_hints.spans_of(index)
    return can_seek_misplaced(index) and {EARLIER, MISPLACED, LATER} or {EARLIER, LATER}
end

-- False if an index with hints must not be searched for this time.
function time_hints.can_seek(index, time)
    return not is_misplaced(time) or can_seek_misplaced(index)
end

-- Iterates over the indexes of a space that misplaced rows break, and their first fields.
local function fragile_indexes(space)
    local fields = {}
    for _, index in ipairs(space.is_vinyl and not CAN_VINYL_FIND and space.indexes or {}) do
        fields[index] = index.has_time_hints and space.fields[index.handle.parts[1].fieldno] or nil
    end
    return pairs(fields)
end

-- Refuses a scan that could miss rows.
function time_hints.check_scan(space, order, compiled)
    for index, field in fragile_indexes(space) do
        local is_used = order.slots[field.number] or compiled.by_number[field.number] or compiled.clauses
        if is_used and time_hints.has_misplaced_row(index) then
            validation.lack(('%s: change it in %s.%s'):format(UNSEARCHABLE, space.name, field.name))
        end
    end
end

-- Why a row must not be written, or nil.
function time_hints.obstacle(space, row)
    if not space.is_vinyl then
        return nil
    end
    for _, field in fragile_indexes(space) do
        if is_misplaced(row[field.number]) then
            return ('%s: use another %s'):format(UNSEARCHABLE, field.name)
        end
    end
    return nil
end

return time_hints
