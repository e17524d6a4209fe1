-- Converts between dates and days since 1970, by arithmetic: LuaJIT does not compile os.date() and os.time().
local epoch_days = {}

local DAYS_FROM_MARCH_0000_TO_1970 = 719468
local DAYS_PER_400_YEARS = 146097
local DAYS_PER_4_YEARS = 1461

function epoch_days.from_date(year, month, day)
    -- Counts in years that begin with March, so that a leap day is the last day of its year.
    local years = month > 2 and year or year - 1
    local months_since_march = (month + 9) % 12
    local leap_days = math.floor(years / 4) - math.floor(years / 100) + math.floor(years / 400)
    -- From March on, the lengths of the months repeat as 31, 30, 31, 30, 31: 153 days in 5 months.
    local days_before_month = math.floor((153 * months_since_march + 2) / 5)
    local days = 365 * years + leap_days + days_before_month + (day - 1)
    return days - DAYS_FROM_MARCH_0000_TO_1970
end

-- Returns a day since 1970 in the form YYYYMMDD. Counts in years that begin with March, so that a
-- leap day is the last day of its year, and in quarters of days, so that centuries and years have whole lengths.
function epoch_days.to_date(days)
    local quarters = 4 * (days + DAYS_FROM_MARCH_0000_TO_1970) + 3
    local century = math.floor(quarters / DAYS_PER_400_YEARS)
    local quarters_of_century = 4 * math.floor(quarters % DAYS_PER_400_YEARS / 4) + 3
    local year = 100 * century + math.floor(quarters_of_century / DAYS_PER_4_YEARS)
    local day_of_year = math.floor(quarters_of_century % DAYS_PER_4_YEARS / 4)
    -- From March on, the lengths of the months repeat as 31, 30, 31, 30, 31: 153 days in 5 months.
    local months_since_march = math.floor((5 * day_of_year + 2) / 153)
    local day = day_of_year - math.floor((153 * months_since_march + 2) / 5) + 1
    local months_since_january = months_since_march + 2
    return 10000 * (year + math.floor(months_since_january / 12)) + 100 * (months_since_january % 12 + 1) + day
end

return epoch_days
