-- Maps a date or a time to the number of its period, for grouping. src/records/values/periods.ts describes these numbers, and
-- computes them in the gateway.
local epoch_days = require('records.values.epoch_days')
local hot_loops = require('records.values.hot_loops')

hot_loops.add_module()

local periods = {}

local SECONDS_PER_HOUR = 3600
local SECONDS_PER_DAY = 86400

-- For each period of whole days, the function that maps a day since 1970 to the number of its period.
local number_day = {day = epoch_days.to_date}

function number_day.month(day)
    return math.floor(epoch_days.to_date(day) / 100)
end

function number_day.year(day)
    return math.floor(epoch_days.to_date(day) / 10000)
end

function number_day.quarter(day)
    return 100 * number_day.year(day) + math.ceil(number_day.month(day) % 100 / 3)
end

-- An ISO week begins on Monday, and belongs to the year of its Thursday. The day 0 was a Thursday.
function number_day.week(day)
    local thursday = 7 * math.floor((day + 3) / 7)
    local year = number_day.year(thursday)
    return 100 * year + math.floor((thursday - epoch_days.from_date(year, 1, 1)) / 7) + 1
end

---@class Calendar Maps the values of one field to one kind of period, and caches what it has computed.
---@field type table The type of the field.
---@field number_day (fun(day: integer): integer)? Nil for hours.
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

local function find_start_of_hour(calendar, seconds)
    local offset = find_utc_offset(calendar, seconds)
    local start = seconds - (seconds + offset) % SECONDS_PER_HOUR
    if find_utc_offset(calendar, start) ~= offset then
        start = calendar.offsets[2 * count_transitions(calendar.offsets, seconds)]
    end
    return start
end

--- Returns the period of a time in seconds since 1970.
---@param calendar Calendar
function periods.of_seconds(calendar, seconds)
    if calendar.number_day == nil then
        return (find_start_of_hour(calendar, math.floor(seconds)))
    end
    local day = to_day_key(seconds + find_utc_offset(calendar, seconds))
    local period = calendar.period_by_day[day]
    if period == nil then
        period = calendar.number_day(math.floor(day))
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
        local year, month, day = convert(calendar, value):match('(%d+)%-(%d+)%-(%d+)')
        calendar.period_by_day[value] = calendar.number_day(epoch_days.from_date(tonumber(year), tonumber(month), tonumber(day)))
    end
    return calendar.period_by_day[value]
end

--- Returns nil if the field is neither a date nor a time, or has no such period.
---@return Calendar?
function periods.new_calendar(field, period, offsets)
    -- Only the types of values/times.lua have this function.
    local is_date_or_time = field.type.at ~= nil
    local is_known = number_day[period] ~= nil or (period == 'hour' and field.type.milliseconds ~= nil)
    if not is_known or not is_date_or_time then
        return nil
    end
    return {type = field.type, number_day = number_day[period], offsets = offsets, offset_by_day = {}, period_by_day = {}}
end

return periods
