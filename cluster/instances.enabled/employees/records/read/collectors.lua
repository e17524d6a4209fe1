-- A collector builds the result of a read from the rows that match. This file has the collectors for a page and for a count;
-- read/groups.lua has the one for groups. read/executor.lua calls each of them in the same way:
--
--   new(query, meter)          returns an empty collection
--   add(collection, row, query)  adds a row, and returns true if the reply is full. Only a page gets its rows in order
--   add_block(collection, block, query, meter)
--                              adds the selected rows of a block. If the reply is full, returns the position up to which it has taken them
--   finish(collection, query, meter, last_row)
--                              returns the Outcome. `last_row` is where the read has stopped, or nil if no rows remain
--
-- A meter (read/meters.lua) limits the work of a read. A read that `can_borrow` never yields, and uses its rows without a reference.
-- A read that `is_whole` must be complete in one call.
local cursors = require('records.read.cursors')
local hot_loops = require('records.values.hot_loops')
local selections = require('records.read.selections')

hot_loops.add_module()

local page = {}
local count = {}

---@class Outcome The result of a read, or the part of the result that one call has produced.
---@field result any Rows, a number, or groups, as the gateway gets them.
---@field last_row cdata? The row after which the list can be continued. It can be borrowed, and is then invalid after the read.
---@field bytes integer? The size of the rows.
---@field has_skipped boolean? True if the rows of a page's offset were skipped. If false, the gateway must skip them.

-- Converting this many rows takes about a millisecond.
local ROWS_PER_REPLY = 500

function page.new(query, meter)
    local max_rows = meter.is_whole and query.limit or math.min(query.limit, ROWS_PER_REPLY)
    return {rows = {}, max_rows = max_rows}
end

function page.add(collection, row)
    local length = #collection.rows + 1
    collection.rows[length] = row
    return length >= collection.max_rows
end

function page.add_block(collection, block, _, meter)
    local selection = block.selection
    for i = 1, selection.count do
        local position = selection.positions[i]
        if page.add(collection, cursors.keep(block, position, meter)) then
            return position
        end
    end
    return nil
end

-- Converts the first rows, until they have `query.max_bytes`.
local function encode_rows(rows, query, meter)
    local encoded = table.new(#rows, 0)
    local bytes = 0
    for i = 1, #rows do
        local row_bytes
        encoded[i], row_bytes = selections.encode(query, rows[i], meter)
        bytes = bytes + row_bytes
        if bytes >= query.max_bytes then
            break
        elseif i > ROWS_PER_REPLY then
            meter:pause()
        end
    end
    return encoded, bytes
end

local function finish_with_derived(collection, query, meter, last_row)
    local result = {}
    local values_by_row = {}
    local bytes = 0
    for i, row in ipairs(collection.rows) do
        if i > 1 and bytes >= query.max_bytes then
            last_row = collection.rows[i - 1]
            break
        end
        values_by_row[row] = selections.compute(query, row, collection.keys and collection.keys[i])
        local encoded, row_bytes = selections.encode(query, row, meter, values_by_row[row])
        result[i] = encoded
        bytes = bytes + row_bytes
    end
    return {result = result, bytes = bytes, last_row = query.order.has_derived and values_by_row[last_row] or last_row}
end

function page.finish(collection, query, meter, last_row)
    if query.derived ~= nil then
        return finish_with_derived(collection, query, meter, last_row)
    end
    local rows = collection.rows
    local encoded, bytes = encode_rows(rows, query, meter)
    if #encoded < #rows then
        last_row = rows[#encoded]
    end
    return {result = encoded, bytes = bytes, last_row = last_row}
end

function count.new()
    return {count = 0}
end

function count.add(collection)
    collection.count = collection.count + 1
    return false
end

function count.add_block(collection, block)
    collection.count = collection.count + block.selection.count
    return nil
end

function count.finish(collection, _, _, last_row)
    return {result = collection.count, last_row = last_row}
end

return {page = page, count = count}
