-- Maps a date or a time to its period, for grouping. A period is a day, month or year, written as a number: 20260131, 202601 or
-- 2026. src/records/values/periods.ts does the same in the gateway.
local periods = {}

local SECONDS_PER_DAY = 86400
-- Dividing a day in the form YYYYMMDD by this number, rounded down, gives its period.
local DIVISORS = {day = 1, month = 100, year = 10000}

-- Returns the UTC offset at a time, by binary search. Tarantool 2.6 has no time zones, so the gateway sends the zone as
-- `offsets = {offset, transition time, offset, transition time, ..., offset}`. All values are seconds.
local function find_utc_offset(offsets, seconds)
    -- Bounds for the number of transitions up to `seconds`.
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
    return offsets[2 * low + 1]
end

local function keep_value(value)
    return value
end

local function new_date_mapper(field_type, divisor)
    local convert = field_type.convert or keep_value
    local period_by_date = {}
    return function(value)
        if period_by_date[value] == nil then
            local yyyymmdd = convert(value):gsub('%-', '')
            period_by_date[value] = math.floor(tonumber(yyyymmdd) / divisor)
        end
        return period_by_date[value]
    end
end

local function new_time_mapper(field_type, divisor, offsets)
    local convert = field_type.convert or keep_value
    local period_by_day = {}
    return function(value)
        local utc_seconds = math.floor(field_type.milliseconds(convert(value)) / 1000)
        local local_seconds = utc_seconds + find_utc_offset(offsets, utc_seconds)
        local day = math.floor(local_seconds / SECONDS_PER_DAY)
        if period_by_day[day] == nil then
            local date = os.date('!*t', day * SECONDS_PER_DAY)
            local yyyymmdd = 10000 * date.year + 100 * date.month + date.day
            period_by_day[day] = math.floor(yyyymmdd / divisor)
        end
        return period_by_day[day]
    end
end

-- Returns a function that maps a stored value of the field to its period.
-- Returns nil if the field is neither a date nor a time, or if `period` is not 'day', 'month' or 'year'.
function periods.new_mapper(field, period, offsets)
    local divisor = DIVISORS[period]
    -- Only the types of values/times.lua have these functions.
    local is_date_or_time = field.type.at ~= nil
    local is_time = field.type.milliseconds ~= nil
    if divisor == nil or not is_date_or_time then
        return nil
    elseif is_time then
        return new_time_mapper(field.type, divisor, offsets)
    end
    return new_date_mapper(field.type, divisor)
end

return periods
