-- Automatic timestamps, for the fields that are declared with `default: now` or `on_update: now`. They have whole milliseconds, so
-- that clients can send them back unchanged for optimistic locking. `field.type.at(ms)` makes the stored value for a time.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local trusted_clock = require('replicaset.trusted_clock')

local stamps = {}

-- The times of stamps.with_time(), by the id of their fiber.
local fixed_times = {}
local offset_ms = 0

-- Returns the milliseconds since 1970. The time advances only at a yield, so all rows of a memtx transaction get one time.
function stamps.now_ms()
    return fixed_times[fiber.id()] or math.floor(1000 * trusted_clock.now_for_rows()) + offset_ms
end

-- For the tests of a project: makes the timestamps of this process run ahead of the real time, as tasks/clock.lua does.
function stamps.set_offset(milliseconds)
    offset_ms = milliseconds
end

-- Returns the result of fn(...), whose timestamps all have one time: `time_ms`, or the current time if that is nil.
function stamps.with_time(time_ms, fn, ...)
    local id = fiber.id()
    fixed_times[id] = time_ms or stamps.now_ms()
    return fibers.finally(function() fixed_times[id] = nil end, fn, ...)
end

-- Returns the value to store in an existing row that lacks the field. `field.implied` comes first: it is the default that clients
-- have seen for such rows so far, even if another default is declared now.
function stamps.choose_default(field)
    if field.implied ~= nil then
        return field.implied
    elseif field.defaults_to_now then
        return field.type.at(stamps.now_ms())
    end
    return field.default
end

-- True if the value of a nullable field in a new row asks for the current time. Null cannot do that: it is stored as null.
function stamps.is_now(field, value)
    return field.accepts_now and rawequal(value, 'now')
end

-- Sets each omitted field with `default: now` in a new row to the current time. Changes `row`, and returns it.
function stamps.complete(row, fields)
    for _, field in ipairs(fields) do
        local value = row[field.number]
        if (field.defaults_to_now and value == nil) or stamps.is_now(field, value) then
            -- A row must have no holes before the field.
            for number = #row + 1, field.number - 1 do
                row[number] = box.NULL
            end
            row[field.number] = field.type.at(stamps.now_ms())
        end
    end
    return row
end

-- Returns the changes of an update, {field number -> value}, with a new time for each field with `on_update: now`. The new time
-- is later than the stored one, even if the clock has gone back. Does not modify `changes`.
function stamps.advance(space, row, changes)
    for _, field in ipairs(space.timed_fields) do
        if field.is_update_time then
            local stored = row[field.number]
            local earliest_ms = 0
            if field.type.has(stored) then
                earliest_ms = field.type.milliseconds(stored) + 1
            end
            changes = table.copy(changes)
            changes[field.number] = field.type.at(math.max(stamps.now_ms(), earliest_ms))
        end
    end
    return changes
end

return stamps
