-- The field types `datetime` and `date`. values/types.lua describes the keys of a field type; these two have further functions:
--
--   at(milliseconds)      returns the stored value for a time since 1970
--   milliseconds(value)   returns the time since 1970 of a stored value, rounded down. `date` does not have it
--
-- Tarantool has no type for dates, and before 2.10 none for times. Such values are stored as strings of a fixed length, whose
-- alphabetical order is chronological.
local epoch_days = require('records.values.epoch_days')
local ffi = require('ffi')
local has_datetime, datetime = pcall(require, 'datetime')

local times = {}

local ORDERED = {equality = true, list = true, range = true}
-- A time such as 2026-01-31T12:00:00.5+01:00, as in src/records/values/date-time.ts. The gateway writes years beyond 9999 with a sign
-- and pads them to six digits. The pattern captures the positions of the month and of the zone: each captured string would be garbage.
local TIME = '^[+-]?%d%d%d%d+%-()%d%d%-%d%d[Tt]%d%d:%d%d:%d%d%.?%d*()'
local ZONE_OFFSET = '^[+-]%d%d:[0-5]%d$'
local DATE = '^%d%d%d%d%-%d%d%-%d%d$'
-- A time that is stored as a string is in UTC, and has nine digits of fraction.
local STORED_TIME = '^%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:%d%d%.%d%d%d%d%d%d%d%d%dZ$'
local FIRST_TIME = '0000-01-01T00:00:00.000000000Z'
local LAST_TIME = '9999-12-31T23:59:59.999999999Z'
local DAYS_OF_MONTH = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}
local SECONDS_PER_DAY = 86400
-- Seconds since 1970.
local START_OF_YEAR_0 = -62167219200
local START_OF_YEAR_10000 = 253402300800
-- The range of a datetime: from -5879610-06-22 to 5879611-07-11.
local FIRST_NATIVE_SECOND = -185604722870400
local LAST_NATIVE_SECOND = 185480451503999
local NATIVE_TIME = has_datetime and ffi.typeof('struct datetime')
local DIGIT_ZERO = ('0'):byte()

local function less(a, b)
    return a < b
end

local function is_valid_date(year, month, day)
    local is_leap_year = year % 4 == 0 and (year % 100 ~= 0 or year % 400 == 0)
    local last_day = DAYS_OF_MONTH[month] or 0
    if month == 2 and is_leap_year then
        last_day = 29
    end
    return day >= 1 and day <= last_day
end

-- Returns the seconds from 1970 to the start of a day in UTC, or nil if there is no such day. os.time() would use the local zone.
local function compute_midnight(year, month, day)
    if not is_valid_date(year, month, day) then
        return nil
    end
    return epoch_days.from_date(year, month, day) * SECONDS_PER_DAY
end

local function read_two_digits(text, position)
    return 10 * (text:byte(position) - DIGIT_ZERO) + (text:byte(position + 1) - DIGIT_ZERO)
end

-- Returns the seconds by which a zone, 'Z' or such as '+01:00', is ahead of UTC. Returns nil for another string.
local function parse_zone_offset(zone)
    if zone == 'Z' or zone == 'z' then
        return 0
    elseif not zone:find(ZONE_OFFSET) or read_two_digits(zone, 2) > 23 then
        return nil
    end
    local seconds = 3600 * read_two_digits(zone, 2) + 60 * read_two_digits(zone, 5)
    return zone:sub(1, 1) == '-' and -seconds or seconds
end

-- Returns the nanoseconds of a fraction such as '.5' or ''. Returns nil unless it is empty, or a point with one to nine digits.
local function parse_fraction(fraction)
    if fraction == '' then
        return 0
    elseif fraction:sub(1, 1) ~= '.' or #fraction == 1 or #fraction > #'.123456789' then
        return nil
    end
    return math.floor(1e9 * tonumber(fraction) + 0.5)
end

-- Returns the seconds since 1970 and the nanoseconds, or nil if the value is not a valid time. datetime.parse() takes several times
-- as long, because it searches the file system for the zone 'Z'.
local function parse_instant(value)
    local text = tostring(value)
    local month_at, zone_at = text:match(TIME)
    if month_at == nil then
        return nil
    end
    local year = tonumber(text:sub(1, month_at - 2))
    local month = read_two_digits(text, month_at)
    local day = read_two_digits(text, month_at + #'MM-')
    local hour = read_two_digits(text, month_at + #'MM-DDT')
    local minute = read_two_digits(text, month_at + #'MM-DDThh:')
    local second = read_two_digits(text, month_at + #'MM-DDThh:mm:')
    local nanoseconds = parse_fraction(text:sub(month_at + #'MM-DDThh:mm:ss', zone_at - 1))
    local offset = parse_zone_offset(text:sub(zone_at))
    local midnight = compute_midnight(year, month, day)
    if midnight == nil or nanoseconds == nil or offset == nil then
        return nil
    elseif minute > 59 or second > 59 then
        return nil
    end

    -- ISO 8601 allows 24:00:00 for the end of a day.
    local second_of_day = 3600 * hour + 60 * minute + second
    if second_of_day + nanoseconds / 1e9 > SECONDS_PER_DAY then
        return nil
    end
    return midnight + second_of_day - offset, nanoseconds
end

local function to_utc(time)
    return datetime.new({timestamp = time.epoch, nsec = time.nsec})
end

-- Returns a datetime of Tarantool, or nil if the value is not a valid time.
local function parse_native_time(value)
    local seconds, nanoseconds = parse_instant(value)
    if not (seconds and seconds >= FIRST_NATIVE_SECOND and seconds <= LAST_NATIVE_SECOND) then
        return nil
    end
    -- The zone is dropped, so that the value has the same bytes as a time that another program makes with datetime.new(). Vinyl finds
    -- a row only by a key with the same bytes.
    return (NATIVE_TIME(seconds, nanoseconds))
end

-- Prints a datetime in UTC. A year that does not have four digits gets a sign and six digits.
local function format_native_time(value)
    local is_utc = value.tzoffset == 0 and value.tzindex == 0
    local text = tostring(is_utc and value or to_utc(value))
    local has_four_digit_year = value.epoch >= START_OF_YEAR_0 and value.epoch < START_OF_YEAR_10000
    if has_four_digit_year then
        return text
    end
    local sign, year, rest = text:match('^(%-?)(%d+)(.*)$')
    return ('%s%06d%s'):format(sign == '' and '+' or sign, year, rest)
end

-- Compares two values, each a time or null; null comes first. Reads `epoch` and `nsec` directly, because each operator on a datetime,
-- even `== nil`, calls a slow metamethod.
local function compare_native_times(a, b)
    local is_a_time = datetime.is_datetime(a)
    local is_b_time = datetime.is_datetime(b)
    if not (is_a_time and is_b_time) then
        return (is_a_time and 1 or 0) - (is_b_time and 1 or 0)
    end
    return (a.epoch - b.epoch) + (a.nsec - b.nsec) * 1e-9
end

times.datetime = {
    is_unhashable = true,
    operators = ORDERED,
    parse = parse_native_time,
    has = has_datetime and datetime.is_datetime,
    less = less,
    compare = compare_native_times,
    key = function(value) return ('%.0f.%09d'):format(value.epoch, value.nsec) end,
    text = format_native_time,
    at = function(ms) return datetime.new({timestamp = math.floor(ms / 1000), nsec = ms % 1000 * 1e6}) end,
    milliseconds = function(value) return value.epoch * 1000 + math.floor(value.nsec / 1e6) end,
    example = '2026-01-31T12:00:00+01:00',
    unavailable = not has_datetime and 'datetime in an existing space needs Tarantool 2.10 or later' or nil,
}

-- Returns a string in the format STORED_TIME, or nil if the year is not between 0 and 9999.
local function format_stored_time(seconds, nanoseconds)
    local utc = os.date('!*t', seconds)
    if utc.year < 0 or utc.year > 9999 then
        return nil
    end
    return ('%04d-%02d-%02dT%02d:%02d:%02d.%09dZ'):format(utc.year, utc.month, utc.day, utc.hour, utc.min, utc.sec, nanoseconds)
end

local function to_stored_time(value)
    local seconds, nanoseconds = parse_instant(value)
    return seconds and format_stored_time(seconds, nanoseconds)
end

-- Returns a message if the value is a valid time that cannot be stored as a string, otherwise nil.
local function explain_out_of_range(value)
    if parse_instant(value) and not to_stored_time(value) then
        return 'this database has times from the year 0 to 9999'
    end
    return nil
end

-- For a time that is out of range: returns the nearest time that can be stored, and true if that is earlier than the value.
local function find_nearest_stored_time(value)
    if parse_instant(value) > 0 then
        return LAST_TIME, true
    end
    return FIRST_TIME, false
end

-- Shortens the fraction of a stored time to 0, 3 or 6 digits if the rest is zeros, as Tarantool prints a datetime.
local function trim_fraction(value)
    if value:endswith('.000000000Z') then
        return value:sub(1, #'YYYY-MM-DDThh:mm:ss') .. 'Z'
    elseif value:endswith('000000Z') then
        return value:sub(1, #'YYYY-MM-DDThh:mm:ss.123') .. 'Z'
    elseif value:endswith('000Z') then
        return value:sub(1, #'YYYY-MM-DDThh:mm:ss.123456') .. 'Z'
    end
    return value
end

-- The variant of `datetime` that stores strings. It inherits the other keys from `datetime`; false turns an inherited key off.
times.datetime.as_text = setmetatable({
    stored_as = 'string',
    parse = to_stored_time,
    compare = false,
    lacks = explain_out_of_range,
    nearest = find_nearest_stored_time,
    has = function(value) return type(value) == 'string' and value:match(STORED_TIME) ~= nil end,
    key = tostring,
    text = trim_fraction,
    at = function(ms) return format_stored_time(math.floor(ms / 1000), ms % 1000 * 1e6) end,
    milliseconds = function(value)
        local seconds, nanoseconds = parse_instant(value)
        -- has() checks only the pattern, so a stored string can be an impossible time, such as February 30.
        if seconds == nil then
            return 0
        end
        return 1000 * seconds + math.floor(nanoseconds / 1e6)
    end,
    unavailable = false,
}, {__index = times.datetime})

times.date = {
    stored_as = 'string',
    operators = ORDERED,
    parse = function(value)
        if type(value) ~= 'string' or not value:find(DATE) then
            return nil
        end
        return is_valid_date(tonumber(value:sub(1, 4)), read_two_digits(value, 6), read_two_digits(value, 9)) and value or nil
    end,
    has = function(value) return type(value) == 'string' and value:match(DATE) ~= nil end,
    less = less,
    key = tostring,
    at = function(ms) return os.date('!%Y-%m-%d', math.floor(ms / 1000)) end,
    example = '2026-01-31',
}

return times
