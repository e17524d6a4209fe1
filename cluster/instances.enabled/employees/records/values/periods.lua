-- Maps a date or a time to its period, for grouping. A period is a day, month or year, written as a number: 20260131, 202601 or
-- 2026. src/records/values/periods.ts does the same in the gateway.
local epoch_days = require('records.values.epoch_days')
local hot_loops = require('records.values.hot_loops')

hot_loops.add_module()

local periods = {}

local SECONDS_PER_DAY = 86400
-- Dividing a day in the form YYYYMMDD by this number, rounded down, gives its period.
local DIVISORS = {day = 1, month = 100, year = 10000}

---@class Calendar Maps the values of one field to one kind of period, and caches what it has computed.
---@field type table The type of the field.
---@field divisor integer
---@field offsets integer[]
---@field offset_by_day table<number, integer> By the key of a day in UTC during which the offset does not change.
---@field period_by_day table<number|string, integer> By the key of a local day, or by a stored date.

-- Counts the changes of the UTC offset up to a time, by binary search. Tarantool 2.6 has no time zones, so the gateway sends the zone as
-- `offsets = {offset, transition time, offset, transition time, ..., offset}`. All values are seconds.
local function count_transitions(offsets, seconds)
    local low = 0
    local high = (#offsets - 1) / 2
    while low < high do
        local middle = math.ceil((low + high) / 2)
        local transition_time = offsets[2 * middle]
        if transition_time <= seconds then
            low = middle
        else
            high = middle - 1
        end
    end
    return low
end

local function to_day_key(seconds)
    return math.floor(seconds / SECONDS_PER_DAY) + hot_loops.KEY_OFFSET
end

local function find_utc_offset(calendar, seconds)
    local offsets = calendar.offsets
    local offset = offsets[2] == nil and offsets[1] or calendar.offset_by_day[to_day_key(seconds)]
    if offset == nil then
        offset = offsets[2 * count_transitions(offsets, seconds) + 1]
        local midnight = seconds - seconds % SECONDS_PER_DAY
        if count_transitions(offsets, midnight) == count_transitions(offsets, midnight + SECONDS_PER_DAY) then
            calendar.offset_by_day[to_day_key(seconds)] = offset
        end
    end
    return offset
end

--- Returns the period of a time in seconds since 1970.
---@param calendar Calendar
function periods.of_seconds(calendar, seconds)
    local day = to_day_key(seconds + find_utc_offset(calendar, seconds))
    local period = calendar.period_by_day[day]
    if period == nil then
        period = math.floor(epoch_days.to_date(math.floor(day)) / calendar.divisor)
        calendar.period_by_day[day] = period
    end
    return period
end

local function convert(calendar, value)
    return calendar.type.convert and calendar.type.convert(value) or value
end

--- Returns the period of a stored date or time.
---@param calendar Calendar
function periods.of_value(calendar, value)
    if calendar.type.milliseconds ~= nil then
        local milliseconds = calendar.type.milliseconds(convert(calendar, value))
        return (periods.of_seconds(calendar, math.floor(milliseconds / 1000)))
    elseif calendar.period_by_day[value] == nil then
        local yyyymmdd = convert(calendar, value):gsub('%-', '')
        calendar.period_by_day[value] = math.floor(tonumber(yyyymmdd) / calendar.divisor)
    end
    return calendar.period_by_day[value]
end

--- Returns nil if the field is neither a date nor a time, or if `period` is not 'day', 'month' or 'year'.
---@return Calendar?
function periods.new_calendar(field, period, offsets)
    -- Only the types of values/times.lua have this function.
    local is_date_or_time = field.type.at ~= nil
    if DIVISORS[period] == nil or not is_date_or_time then
        return nil
    end
    return {type = field.type, divisor = DIVISORS[period], offsets = offsets, offset_by_day = {}, period_by_day = {}}
end

return periods
