-- Searches the change log of a space, from its newest entry backwards.
local garbage = require('records.storage.garbage')
local log = require('records.changes.log')
local msgpack = require('msgpack')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local history = {
    -- `before` is a number of an entry; `from` and `to` are times in milliseconds, both included.
    QUERY = validation.set({'before', 'limit', 'id', 'from', 'to', 'subject', 'operation'}),
}

-- Of one call: a few milliseconds of Tarantool's thread.
local MAX_EXAMINED, MAX_BYTES = 1000, 2 ^ 20

-- What values.key_of() returns for the row with this id; nil if no row can have it.
function history.key_of_id(space, id)
    local key, row = wire.parse_id(space, id), {}
    for i, field in ipairs(key and space.key or {}) do
        row[field.number] = box.tuple.new(key)[i]
    end
    return values.key_of(space.key, row)
end

-- The same for a result of log.joined().
function history.key_of_change(space, change)
    return values.key_of(space.key, change[change[6] ~= nil and 6 or 5])
end

local function is_wanted(entry, query)
    local at = math.floor(tonumber(entry[3]) / 1000)
    return (query.from == nil or at >= query.from) and (query.to == nil or at <= query.to) and entry[4] == 'change'
        and (query.subject == nil or entry[8] == query.subject) and (query.operation == nil or entry[9] == query.operation)
end

-- Returns the matching changes, their bytes, and `before` for the next call, or nil at `oldest`, the number where the log begins.
function history.search(space, query, oldest)
    local key = query.id ~= nil and history.key_of_id(space, query.id)
    local found, bytes, found_bytes, number = {}, 0, 0, nil
    local from = query.before ~= nil and {space.name, math.max(0, query.before - 1)} or space.name
    for _, tuple in ipairs(log.index():select(from, {iterator = 'LE', limit = MAX_EXAMINED})) do
        -- Several times faster than a look at single fields.
        local text = msgpack.encode(tuple)
        local entry, size = msgpack.decode(text), #text
        number = entry[1] == space.name and entry[2] >= oldest and entry[2] or nil
        local change = number ~= nil and is_wanted(entry, query) and entry or nil
        if change ~= nil and log.is_in_parts(change) then
            change, size = log.joined(tuple)
        end
        if change ~= nil and (query.id == nil or history.key_of_change(space, change) == key) then
            found[#found + 1], found_bytes = log.is_in_parts(entry) and change or tuple, found_bytes + size
        end
        bytes = bytes + (size or 0)
        if number == nil or #found >= query.limit or bytes >= MAX_BYTES then
            break
        end
    end
    garbage.collect_after(MAX_EXAMINED)
    return found, found_bytes, number ~= oldest and number or nil
end

return history
