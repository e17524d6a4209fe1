-- `default: now` and `on_update: now`. Times have whole milliseconds, so that clients can send them back in `expected`.
local fiber = require('fiber')

local stamps = {}

-- The same throughout a transaction in memtx.
local function now()
    return math.floor(1000 * fiber.time())
end

-- The value that an older row gets if it has none: the one that it has shown so far.
function stamps.default_of(field)
    if field.implied ~= nil then
        return field.implied
    elseif field.defaults_to_now then
        return field.type.at(now())
    end
    return field.default
end

-- Completes a new row with those of `fields` that have `default: now`.
function stamps.complete(row, fields)
    for _, field in ipairs(fields) do
        if field.defaults_to_now and row[field.number] == nil then
            for number = #row + 1, field.number - 1 do
                row[number] = box.NULL
            end
            row[field.number] = field.type.at(now())
        end
    end
    return row
end

-- Returns the changes of an update, with its times. Each is later than the stored one, whatever the clock says.
function stamps.advance(space, row, changes)
    for _, field in ipairs(space.timed_fields) do
        if field.is_update_time then
            local stored = row[field.number]
            changes = table.copy(changes)
            changes[field.number] = field.type.at(math.max(now(), field.type.has(stored) and field.type.milliseconds(stored) + 1 or 0))
        end
    end
    return changes
end

return stamps
