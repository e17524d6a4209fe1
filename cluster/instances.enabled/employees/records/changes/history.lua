-- Searches the change log (changes/log.lua) of a space, from its newest entry backwards. The entries of a space have ascending
-- numbers. A change that exceeds the size of a tuple is stored in parts, which log.joined() puts together.
local garbage = require('records.storage.garbage')
local log = require('records.changes.log')
local tuple_fields = require('records.values.tuple_fields')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local history = {
    -- The keys that a query can have. `before` is the number of an entry. `from` and `to` are times in milliseconds, both included.
    QUERY = validation.set({'before', 'limit', 'id', 'from', 'to', 'subject', 'operation'}),
}

local read = tuple_fields.read

-- These limits keep one call within a few milliseconds of Tarantool's thread.
local MAX_EXAMINED = 1000
local MAX_BYTES = 2 ^ 20

-- Positions in an entry of the log.
local SPACE = 1
local NUMBER = 2
local AT_MICROSECONDS = 3
local KIND = 4
local PREVIOUS_ROW = 5
local NEW_ROW = 6
local SUBJECT = 8
local OPERATION = 9

-- The key in _schema of the number at which the history of a space begins.
local START_PREFIX = 'records_history_of_'

-- Lua prints an integer below this limit with all its digits.
local MAX_PRINTED_INTEGER = 1e14

local function is_small_integer(field, part)
    if field.type.number_kind ~= 'integer' or type(part) ~= 'number' then
        return false
    end
    local is_whole = part % 1 == 0
    return is_whole and part >= 1 and part < MAX_PRINTED_INTEGER
end

-- True if all parts of an id are small integers, as those of most ids are.
local function has_only_small_integers(space, id)
    if #space.key == 1 then
        return is_small_integer(space.key[1], id)
    elseif type(id) ~= 'table' or #id ~= #space.key then
        return false
    end
    for i, field in ipairs(space.key) do
        if not is_small_integer(field, id[i]) then
            return false
        end
    end
    return true
end

-- Takes an id from a request, and returns its primary key as a comparable string. Returns nil if no row can have the id.
function history.encode_id(space, id)
    if has_only_small_integers(space, id) then
        return type(id) == 'table' and table.concat(id, ':') or tostring(id)
    end
    local key = wire.parse_id(space, id)
    -- values.key_of() takes a row, so this builds a row of only the key fields. An invalid id leaves the row empty, which gives nil.
    local row = {}
    if key then
        -- The tuple gives the values the Lua types that they have in a stored row.
        local key_tuple = box.tuple.new(key)
        for i, field in ipairs(space.key) do
            row[field.number] = key_tuple[i]
        end
    end
    return values.key_of(space.key, row)
end

-- Returns the primary key of the changed row, as a comparable string. The parts of `change` must be joined.
function history.encode_changed_key(space, change)
    local row = change[NEW_ROW]
    if row == nil then
        row = change[PREVIOUS_ROW]
    end
    return values.key_of(space.key, row)
end

-- True if an entry is a change with the time, the subject and the operation that the query asks for.
local function matches_metadata(entry, query)
    local at_ms = math.floor(tonumber(read(entry, AT_MICROSECONDS)) / 1000)
    local is_in_period = (query.from == nil or at_ms >= query.from) and (query.to == nil or at_ms <= query.to)
    if not is_in_period or read(entry, KIND) ~= 'change' then
        return false
    end
    local matches_subject = query.subject == nil or read(entry, SUBJECT) == query.subject
    local matches_operation = query.operation == nil or read(entry, OPERATION) == query.operation
    return matches_subject and matches_operation
end

local function has_row(entry, position)
    local bytes = tuple_fields.locate(entry, position)
    return bytes ~= nil and not tuple_fields.is_null(bytes)
end

-- Returns a function that returns the primary key of the row at a position of an entry, as a comparable string. It decodes only the key,
-- because decoding whole rows would take most of the time of a search.
local function build_key_reader(space, position)
    local field_paths = {}
    for _, field in ipairs(space.key) do
        field_paths[field.number] = ('[%d][%d]'):format(position, field.number)
    end
    local row = {}
    return function(entry)
        for _, field in ipairs(space.key) do
            row[field.number] = entry[field_paths[field.number]]
        end
        return values.key_of(space.key, row)
    end
end

-- Returns the entries before a number, newest first, or the newest entries if `before` is nil. Entries of other spaces can follow.
local function select_entries(space, before)
    local start_key = space.name
    if before ~= nil then
        start_key = {space.name, math.max(0, before - 1)}
    end
    return log.index():select(start_key, {iterator = 'LE', limit = MAX_EXAMINED})
end

-- Returns a function that tests an entry of the log against the query. Its first result is the change for the reply, or nil if the entry
-- does not match. Its second result is the number of bytes that it has examined.
local function build_matcher(space, query)
    local wanted_key = query.id ~= nil and history.encode_id(space, query.id)
    local read_new_key = build_key_reader(space, NEW_ROW)
    local read_previous_key = build_key_reader(space, PREVIOUS_ROW)

    return function(entry)
        local bytes = tuple_fields.measure(entry)
        if not matches_metadata(entry, query) then
            return nil, bytes
        end
        local read_key = has_row(entry, NEW_ROW) and read_new_key or has_row(entry, PREVIOUS_ROW) and read_previous_key
        if read_key then
            return (query.id == nil or read_key(entry) == wanted_key) and entry or nil, bytes
        end

        local joined, joined_bytes = log.joined(entry)
        if joined == nil then
            -- The log has already lost some of the parts.
            return nil, 0
        end
        return (query.id == nil or history.encode_changed_key(space, joined) == wanted_key) and joined or nil, joined_bytes
    end
end

--- For the tests of a project: hides the present entries of a space from searches, in the open transaction. The log keeps them, so
--- that subscriptions go on.
function history.clear(space_name)
    box.space._schema:replace({START_PREFIX .. space_name, log.last(space_name)[NUMBER] + 1})
end

--- Searches until it has `query.limit` changes, or has reached the limits of one call.
---@param oldest integer The number at which the log of the space begins.
---@return table[] changes The matching changes, newest first.
---@return integer bytes The size of the changes.
---@return integer? before The value of `query.before` for the next call. Nil if no older entry is left.
function history.search(space, query, oldest)
    local cleared = box.space._schema:get(START_PREFIX .. space.name)
    oldest = math.max(oldest, cleared and cleared[2] or 0)
    local match = build_matcher(space, query)
    local changes = {}
    local changes_bytes = 0
    local examined_bytes = 0
    local next_before

    for _, entry in ipairs(select_entries(space, query.before)) do
        local number = read(entry, NUMBER)
        if read(entry, SPACE) ~= space.name or number < oldest then
            next_before = nil
            break
        end
        next_before = number

        local change, bytes = match(entry)
        if change ~= nil then
            table.insert(changes, change)
            changes_bytes = changes_bytes + bytes
        end
        examined_bytes = examined_bytes + bytes
        if #changes >= query.limit or examined_bytes >= MAX_BYTES then
            break
        end
    end
    garbage.collect_after(MAX_EXAMINED)

    if next_before == oldest then
        next_before = nil
    end
    return changes, changes_bytes, next_before
end

return history
