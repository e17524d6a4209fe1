-- Searches the change log of a space, from its newest entry backwards.
local log = require('records.changes.log')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local history = {
    -- `before` is a number of an entry; `from` and `to` are times in milliseconds, both included.
    QUERY = validation.set({'before', 'limit', 'id', 'from', 'to', 'subject', 'operation'}),
}

-- Of one call: a few milliseconds of Tarantool's thread.
local MAX_EXAMINED, MAX_BYTES = 2000, 2 ^ 20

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
    local found, examined, bytes, found_bytes = {}, 0, 0, 0
    local from = query.before ~= nil and {space.name, math.max(0, query.before - 1)} or space.name
    for _, entry in log.index():pairs(from, {iterator = 'LE'}) do
        if entry[1] ~= space.name or entry[2] < oldest then
            break
        elseif #found >= query.limit or examined >= MAX_EXAMINED or bytes >= MAX_BYTES then
            return found, found_bytes, entry[2] + 1
        end
        local change, size
        if is_wanted(entry, query) then
            change, size = log.joined(entry)
        end
        if change ~= nil and (query.id == nil or history.key_of_change(space, change) == key) then
            found[#found + 1], found_bytes = change, found_bytes + size
        end
        examined, bytes = examined + 1, bytes + (size or 0)
    end
    return found, found_bytes, nil
end

return history
