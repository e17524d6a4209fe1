-- The day, month or year of a date or a time, as a number: 20260131, 202601 or 2026. src/records/values/periods.ts does the same.
local periods = {}

local SECONDS_PER_DAY = 86400
local DIVISORS = {day = 1, month = 100, year = 10000}

-- Tarantool 2.6 has no time zones, so the gateway sends {offset, time, offset, time, ..., offset}, in seconds.
local function offset_at(offsets, seconds)
    local low, high = 0, (#offsets - 1) / 2
    while low < high do
        local middle = math.ceil((low + high) / 2)
        if offsets[2 * middle] <= seconds then
            low = middle
        else
            high = middle - 1
        end
    end
    return offsets[2 * low + 1]
end

-- Makes the function from a stored value of a field to its period. Nil for another type or period.
function periods.of(field, period, offsets)
    local divisor, field_type, known = DIVISORS[period], field.type, {}
    local convert = field_type.convert or function(value) return value end
    if divisor == nil or field_type.at == nil then
        return nil
    elseif field_type.milliseconds == nil then
        return function(value)
            known[value] = known[value] or math.floor(tonumber((convert(value):gsub('%-', ''))) / divisor)
            return known[value]
        end
    end
    return function(value)
        local seconds = math.floor(field_type.milliseconds(convert(value)) / 1000)
        local day = math.floor((seconds + offset_at(offsets, seconds)) / SECONDS_PER_DAY)
        if known[day] == nil then
            local date = os.date('!*t', day * SECONDS_PER_DAY)
            known[day] = math.floor((10000 * date.year + 100 * date.month + date.day) / divisor)
        end
        return known[day]
    end
end

return periods
