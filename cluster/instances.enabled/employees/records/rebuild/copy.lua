-- Reads and writes what a rebuild stores: the copy of a space, and how far that is filled. See rebuild.lua.
local digests = require('records.values.digests')
local msgpack = require('msgpack')
local triggers = require('records.catalog.triggers')

local copy = {NAME = 'records.rebuild'}

--- Stored as `rebuild` in the first entry of the format of the copy.
---@class CopyDefinition
---@field space_name string The stored name of the source: the space that is rebuilt.
---@field source_digest string The result of digest_source() at the start.
---@field target string The result of target.describe().
---@field changes table<string, boolean> The set of the names of the ordered changes.
---@field optional_indexes string[] The unique indexes that the copy gives up if rows have duplicates.
---@field defaults [integer, string][] Positions of fields, each with the value for rows that have none, as hexadecimal MessagePack.

---@class CopyState
---@field term integer The last election term whose leader has mirrored all writes.
---@field last_key table? The primary key up to which the rows are copied.
---@field row_count integer The number of rows up to that key.
---@field is_at_end boolean? True once no row was left behind that key.
---@field missed_keys table[] The primary keys of written rows that the copy has refused.

-- Exists as long as the copy, and has one row: {STATE_KEY, CopyState}. The trigger of mirror.lua could not write to _schema.
local STATE_SPACE = 'records.rebuild_state'
local STATE_KEY = 1

--- Returns nil if there is no copy.
---@return CopyDefinition?
function copy.find()
    local space = box.space[copy.NAME]
    return space and space:format()[1].rebuild
end

--- Returns a string that changes with the format and the indexes of a space, and when it is truncated or dropped.
---@param space_name string
---@return string?
function copy.digest_source(space_name)
    local space = box.space[space_name]
    if space == nil then
        return nil
    end
    local rows = {box.space._space:get(space.id), box.space._index:select(space.id), box.space._truncate:select(space.id)}
    return string.hex(digests.sha1(msgpack.encode(rows)))
end

--- Begins a transaction that causes no event, task or history, and sees the writes that wait for their quorum.
function copy.begin()
    box.begin({is_sync = true, txn_isolation = 'read-committed'})
    triggers.skip_all()
end

---@return CopyState?
function copy.read_state()
    local space = box.space[STATE_SPACE]
    local row = space and space:get(STATE_KEY)
    return row and row[2]
end

---@param state CopyState
function copy.write_state(state)
    box.space[STATE_SPACE]:replace({STATE_KEY, state})
end

--- Records that the copy has missed a write. Needs no free memory.
function copy.clear_state()
    box.space[STATE_SPACE]:delete(STATE_KEY)
end

---@param term integer
function copy.create_state(term)
    box.schema.space.create(STATE_SPACE, {is_sync = true}):create_index('id')
    copy.write_state({term = term, row_count = 0, missed_keys = {}})
end

function copy.drop_state()
    box.space[STATE_SPACE]:drop()
end

local function fill_in(row, number, value)
    while #row < number do
        row = row:transform(#row + 1, 0, box.NULL)
    end
    return row:transform(number, 1, value)
end

--- Returns a function that stores a row of the source in the copy. An index needs the defaults that rows without a value show.
---@param definition CopyDefinition
---@return fun(row: table)
function copy.create_writer(definition)
    local defaults = {}
    for i, default in ipairs(definition.defaults) do
        defaults[i] = {number = default[1], value = msgpack.object_from_raw(string.fromhex(default[2]))}
    end
    return function(row)
        for _, default in ipairs(defaults) do
            if row[default.number] == nil then
                row = fill_in(row, default.number, default.value)
            end
        end
        box.space[copy.NAME]:replace(row)
    end
end

--- Drops the copy, if there is one. Tarantool frees its rows in the background.
function copy.drop()
    if box.space[copy.NAME] ~= nil then
        box.space[copy.NAME]:drop()
        copy.drop_state()
    end
end

return copy
