-- Reads a range of the primary index of a stored space, and reduces its rows to checksums, for comparison.lua.
local digests = require('records.values.digests')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local json = require('json')
local key_cursors = require('records.storage.key_cursors')
local key_def = require('key_def')
local msgpack = require('msgpack')
local row_counts = require('records.comparison.row_counts')
local system_rows = require('records.comparison.system_rows')
local time_hints = require('records.catalog.time_hints')

local row_ranges = {}

-- A checksum of this much takes about 1 ms, in which the node serves nothing else. It borrows its rows: the finalizers of a whole
-- space would accumulate, and block all nodes at once for 10 to 20 ms (measured).
local CHECKSUM_READ = {rows = 1000, bytes = 2 ^ 19, can_borrow = true}
-- A list is asked for the range of a checksum, which can have grown since.
local LIST_READ = {rows = 2 * CHECKSUM_READ.rows, bytes = 2 * CHECKSUM_READ.bytes, can_borrow = false}

---@class RowRange
---@field space string The stored name.
---@field after string? A key cursor. The range begins after it, or at the first row.
---@field last string? A key cursor. The range ends with it, or at the last row.

---@class RangeRows
---@field rows table[] Tuples.
---@field is_borrowed boolean True if the rows are valid only until the fiber yields: see indexes.borrowing().
---@field key_fields BoundField[]
---@field is_cut boolean True if the range has further rows.
---@field write_count integer? In vinyl: the number of committed writes to the space before the read. Memtx is read without a yield.

-- Raises the reason if the index cannot be read in ranges.
local function assert_has_ranges(space)
    local primary = space.index[0]
    for _, part in ipairs(primary.parts) do
        if part.path ~= nil then
            error('its primary key is a path within a field', 0)
        end
    end
    if space.engine == 'vinyl' and primary.parts[1].type == 'datetime' and time_hints.has_misplaced_row({handle = primary}) then
        error('its primary key has a time in the last second of 1969', 0)
    end
end

-- Returns a function that is true for the rows after the end of a range.
local function compile_end_test(primary, key_fields, last)
    if last == nil then
        return function() return false end
    end
    local definition = key_def.new(primary.parts)
    local last_key = key_cursors.decode(key_fields, last)
    return function(row) return definition:compare_with_key(row, last_key) > 0 end
end

-- A space that this node lacks is empty.
---@param range RowRange
---@param options {rows: integer, bytes: number, can_borrow: boolean}
---@return RangeRows
local function read(range, options)
    local found = {rows = {}, is_borrowed = false, key_fields = {}, is_cut = false}
    local space = box.space[range.space]
    local primary = space and space.index[0]
    if primary == nil then
        return found
    end
    local is_system = system_rows.is_compared(space)
    if not is_system and not row_counts.is_readable(space.name) then
        error('it is not declared', 0)
    end
    if space.engine == 'vinyl' then
        found.write_count = primary:stat().put.rows
    end
    assert_has_ranges(space)

    found.key_fields = key_cursors.list_fields(primary)
    local start_key = range.after and key_cursors.decode(found.key_fields, range.after)
    local is_after_end = compile_end_test(primary, found.key_fields, range.last)
    found.is_borrowed = options.can_borrow and indexes.CAN_BORROW and space.engine == 'memtx' and not is_system
    local index = {handle = primary, is_borrowing = found.is_borrowed}
    local bytes = 0
    for row in indexes.open(index, start_key or {}, {iterator = start_key and 'GT' or 'ALL'}) do
        if is_after_end(row) then
            break
        elseif #found.rows == options.rows or bytes >= options.bytes then
            found.is_cut = true
            break
        end
        if is_system then
            row = system_rows.to_compared(space, row)
        end
        if row ~= nil then
            table.insert(found.rows, row)
            bytes = bytes + box.tuple.bsize(row)
        end
    end
    if found.is_cut and primary.type ~= 'TREE' then
        error('its primary index has no order', 0)
    end
    return found
end

--- Returns the checksum of the first rows of a range. If further rows follow, `last` is the key cursor of the last row in the checksum.
---@param range RowRange
---@return {checksum: string, count: integer, last: string?}
function row_ranges.checksum(range)
    local found = read(range, CHECKSUM_READ)
    local count = #found.rows
    local result = {checksum = string.hex(digests.sha1(msgpack.encode(found.rows))), count = count}
    if found.is_cut then
        result.last = key_cursors.encode(found.key_fields, found.rows[count])
    end
    if not found.is_borrowed then
        garbage.collect_after(count)
    end
    return result
end

--- Keeps the rows of a range as they are now, for list(). Yields only in vinyl.
---@param range RowRange
---@return RangeRows
function row_ranges.capture(range)
    return read(range, LIST_READ)
end

---@param field table A result of key_cursors.list_fields().
---@return string
local function format_key_part(field, value)
    if field.type_name == 'varbinary' then
        return '0x' .. string.hex(tostring(value))
    elseif type(value) == 'string' then
        return json.encode(value)
    elseif type(value) == 'number' then
        return ('%.17g'):format(value)
    end
    return (tostring(value):gsub('U?LL$', ''))
end

---@param key_fields BoundField[]
---@return string
local function format_key(key_fields, row)
    local parts = {}
    for i, field in ipairs(key_fields) do
        parts[i] = format_key_part(field, row[field.number])
    end
    if #parts == 1 then
        return parts[1]
    end
    return ('(%s)'):format(table.concat(parts, ', '))
end

--- Returns the key and the checksum of each captured row. Yields.
---@param captured RangeRows
---@return {rows: [string, string][], is_cut: boolean, write_count: integer?}
function row_ranges.list(captured)
    local rows = setmetatable({}, {__serialize = 'seq'})
    local yield_if_due = garbage.pacer()
    for i, row in ipairs(captured.rows) do
        rows[i] = {format_key(captured.key_fields, row), digests.of_row(row)}
        yield_if_due()
    end
    return {rows = rows, is_cut = captured.is_cut, write_count = captured.write_count}
end

return row_ranges
