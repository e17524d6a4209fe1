-- Counts the entries and the bytes of each space in the change log, on the leader, for changes/retention.lua. Tarantool knows only their
-- sums, and the numbers of the entries have gaps. Each entry is read once, when the log is full, so that a write pays nothing for this.
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local slices = require('records.storage.slices')
local tuple_fields = require('records.values.tuple_fields')

local log_sizes = {}

---@class LogSize
---@field rows integer
---@field bytes integer
---@field last integer The number of the newest entry that is counted.

local NUMBER = 2

---@type table<string, LogSize> By the name of the space.
local sizes = {}
local counted_term

--- Makes the next update() count all entries again.
function log_sizes.forget()
    sizes = {}
end

---@return LogSize
function log_sizes.get(name)
    sizes[name] = sizes[name] or {rows = 0, bytes = 0, last = 0}
    return sizes[name]
end

-- True after an erasure, or the drop of a space.
local function exceeds_log()
    local rows, bytes = 0, 0
    for _, size in pairs(sizes) do
        rows, bytes = rows + size.rows, bytes + size.bytes
    end
    local space = box.space[log.NAME]
    return rows > space:len() or bytes > space:bsize()
end

local function count_new_entries(name, pause)
    local size = log_sizes.get(name)
    local counted_last = size.last
    for entry in indexes.open({handle = log.index(), is_borrowing = indexes.CAN_BORROW}, {name}, {iterator = 'REQ'}) do
        local number = tuple_fields.read(entry, NUMBER) --[[@as integer]]
        if number <= counted_last then
            return
        end
        size.rows, size.bytes, size.last = size.rows + 1, size.bytes + tuple_fields.measure(entry), math.max(size.last, number)
        pause()
    end
end

--- Counts the new entries. Yields.
function log_sizes.update()
    if counted_term ~= leadership.term() or exceeds_log() then
        log_sizes.forget()
        counted_term = leadership.term()
    end
    local pause = slices.new_pause()
    for name in log.names() do
        count_new_entries(name, pause)
    end
end

--- Records that the entry with a number is removed or has grown.
function log_sizes.adjust(name, number, added_rows, added_bytes)
    local size = log_sizes.get(name)
    if number <= size.last then
        size.rows, size.bytes = size.rows + added_rows, size.bytes + added_bytes
    end
end

return log_sizes
