-- The types `datetime` and `date`, as entries of values/types.lua. They have two more functions, for values/stamps.lua:
--
--   at(milliseconds)      the value for a time since 1970
--   milliseconds(value)   its inverse, rounded down; not for a date
--
-- Tarantool has no type for dates, and before 2.10 none for times. These are stored as texts of one length, which sort as they should.
local has_datetime, datetime = pcall(require, 'datetime')

local times = {}

local ORDERED = {equality = true, list = true, range = true}
-- The format of src/records/values/date-time.ts. Years beyond 9999 have a sign and six digits there, which datetime.parse() rejects.
local TIME = '^([+-]?)0*(%d%d%d%d+)(%-%d%d%-%d%dT%d%d:%d%d:%d%d%.?%d*)([Z+-][%d:]*)$'
local DAY = '^(%d%d%d%d)%-(%d%d)%-(%d%d)$'
local STORED_TIME = '^%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d:%d%d%.%d%d%d%d%d%d%d%d%dZ$'
local FIRST_TIME, LAST_TIME = '0000-01-01T00:00:00.000000000Z', '9999-12-31T23:59:59.999999999Z'
local DAYS_OF_MONTH = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}
local SECONDS_PER_DAY = 86400

local function less(a, b)
    return a < b
end

-- Returns the year, the text from the month to the fraction, and the zone; or nil.
local function split(value)
    local sign, year, rest, zone = tostring(value):upper():match(TIME)
    local is_zone = zone == 'Z' or (zone ~= nil and zone:match('^[+-]%d%d:%d%d$'))
    if is_zone and not rest:match('%.%d%d%d%d%d%d%d%d%d%d') then
        return (sign == '-' and sign or '') .. year, rest, zone
    end
end

local native = {
    scalars = {'DateTime'},
    is_unhashable = true,
    operators = ORDERED,
    parse = function(value)
        local year, rest, zone = split(value)
        local done, time = pcall(datetime.parse, year and year .. rest .. zone)
        -- Without a zone, as datetime.new() makes it: other programs find a row in vinyl only by the same bytes.
        return year and done and datetime.new({timestamp = time.epoch, nsec = time.nsec}) or nil
    end,
    has = has_datetime and datetime.is_datetime,
    less = less,
    key = function(value) return ('%.0f.%09d'):format(value.epoch, value.nsec) end,
    -- Always in UTC.
    text = function(value)
        local text = datetime.new({timestamp = value.epoch, nsec = value.nsec}):format()
        if text:match('^%d%d%d%d%-') then
            return text
        end
        local sign, year, rest = text:match('^(%-?)(%d+)(.*)$')
        return ('%s%06d%s'):format(sign == '' and '+' or sign, year, rest)
    end,
    at = function(ms) return datetime.new({timestamp = math.floor(ms / 1000), nsec = ms % 1000 * 1e6}) end,
    milliseconds = function(value) return value.epoch * 1000 + math.floor(value.nsec / 1e6) end,
    example = '2026-01-31T12:00:00+01:00',
    unavailable = not has_datetime and 'datetime in an existing space needs Tarantool 2.10 or later' or nil,
}

-- The seconds from 1970 to the beginning of a day in UTC; nil if there is no such day. os.time() would use the local zone.
local function midnight(year, month, day)
    -- In years that begin with March, the leap day is the last.
    local years, months = month > 2 and year or year - 1, (month + 9) % 12
    local leap_days = math.floor(years / 4) - math.floor(years / 100) + math.floor(years / 400)
    local seconds = (365 * years + leap_days + math.floor((153 * months + 2) / 5) + day - 719469) * SECONDS_PER_DAY
    local is_leap = year % 4 == 0 and (year % 100 ~= 0 or year % 400 == 0)
    return day >= 1 and day <= (month == 2 and is_leap and 29 or DAYS_OF_MONTH[month] or 0) and seconds or nil
end

-- Returns the seconds since 1970, and the nine digits behind them; or nil.
local function instant_of(value)
    local year, rest, zone = split(value)
    local month, day, hour, minute, second, digits = (rest or ''):match('^%-(%d+)%-(%d+)T([012]%d):([0-5]%d):([0-5]%d)%.?(%d*)$')
    local start = month and tonumber(hour) < 24 and midnight(tonumber(year), tonumber(month), tonumber(day))
    if start then
        local offset = zone == 'Z' and 0 or (zone:sub(1, 1) .. '60') * (60 * zone:sub(2, 3) + zone:sub(5, 6))
        return start + 3600 * hour + 60 * minute + second - offset, digits .. ('0'):rep(9 - #digits)
    end
end

-- Nil for a year without four digits.
local function text_of(seconds, digits)
    local at = os.date('!*t', seconds)
    local text = ('%04d-%02d-%02dT%02d:%02d:%02d.%sZ'):format(at.year, at.month, at.day, at.hour, at.min, at.sec, digits)
    return at.year >= 0 and at.year <= 9999 and text or nil
end

local function parse_as_text(value)
    local seconds, digits = instant_of(value)
    return seconds and text_of(seconds, digits)
end

native.as_text = setmetatable({
    stored_as = 'string',
    parse = parse_as_text,
    lacks = function(value)
        return instant_of(value) and not parse_as_text(value) and 'this database has times from the year 0 to 9999' or nil
    end,
    nearest = function(value)
        local is_late = instant_of(value) > 0
        return is_late and LAST_TIME or FIRST_TIME, is_late
    end,
    has = function(value) return type(value) == 'string' and value:match(STORED_TIME) ~= nil end,
    key = tostring,
    -- As Tarantool prints it.
    text = function(value)
        local last = value:endswith('.000000000Z') and 19 or value:endswith('000000Z') and 23 or value:endswith('000Z') and 26
        return last and value:sub(1, last) .. 'Z' or value
    end,
    at = function(ms) return text_of(math.floor(ms / 1000), ('%03d000000'):format(ms % 1000)) end,
    milliseconds = function(value)
        local seconds, digits = instant_of(value)
        return seconds and 1000 * seconds + digits:sub(1, 3) or 0
    end,
    unavailable = false,
}, {__index = native})

times.datetime = native

times.date = {
    scalars = {'Date'},
    stored_as = 'string',
    operators = ORDERED,
    parse = function(value)
        local year, month, day = tostring(value):match(DAY)
        return year and midnight(tonumber(year), tonumber(month), tonumber(day)) and value or nil
    end,
    has = function(value) return type(value) == 'string' and value:match(DAY) ~= nil end,
    less = less,
    key = tostring,
    at = function(ms) return os.date('!%Y-%m-%d', math.floor(ms / 1000)) end,
    example = '2026-01-31',
}

return times
