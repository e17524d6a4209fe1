-- Finds the last removal of a row in the change log. The log has no index by row, so the leader builds one in Lua, for the spaces that
-- are asked about.
local fiber = require('fiber')
local history = require('records.changes.history')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')

local removals = {}

-- About a millisecond of work.
local BATCH = {entries = 500, bytes = 2 ^ 20}
-- Positions in an entry of the log.
local NUMBER = 2
local KIND = 4
local PREVIOUS = 5
local ROW = 6

---@class RemovalIndex
---@field term integer Another leader can give the numbers of rolled back entries to other changes.
---@field cursor integer The last entry that was read.
---@field numbers table<string, integer> By the key of a row: the number of its last removal.
---@field count integer The removals that were read.

---@type table<string, RemovalIndex>
local indexes = {}

-- Begins anew when the log has dropped most of the indexed entries, which limits the memory.
---@return RemovalIndex
local function open_index(space)
    local index = indexes[space.name]
    if index == nil or index.term ~= leadership.term() or index.count > 2 * log.index():len() then
        index = {term = leadership.term(), cursor = 0, numbers = {}, count = 0}
        indexes[space.name] = index
    end
    return index
end

-- Returns true if further entries can follow.
---@param index RemovalIndex
local function read_batch(space, index)
    local entries, bytes = log.read(space.name, index.cursor, BATCH)
    for _, entry in ipairs(entries) do
        local is_removal = entry[KIND] == 'change' and entry[ROW] == nil and entry[PREVIOUS] ~= nil
        local key = is_removal and history.encode_changed_key(space, entry)
        if key then
            index.numbers[key] = entry[NUMBER]
            index.count = index.count + 1
        end
        index.cursor = entry[NUMBER]
    end
    return #entries == BATCH.entries or (#entries > 0 and bytes >= BATCH.bytes)
end

-- Reads the new entries of a space, so that find() has little left to read. Can yield.
function removals.catch_up(space)
    while log.index() ~= nil and read_batch(space, open_index(space)) do
        fiber.yield()
    end
end

-- Returns the last removed row with a key of values.key_of(), or nil if the log has none. Does not yield.
function removals.find(space, key)
    if log.index() == nil then
        return nil
    end
    local index = indexes[space.name] or open_index(space)
    repeat
        local has_more = read_batch(space, index)
    until not has_more

    local rows = index.numbers[key] and log.exact_rows(space.name, index.numbers[key])
    return rows and rows.previous
end

return removals
