-- Changes rows of a large space in short transactions, so that the leader keeps serving requests.
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local row_progress = require('records.storage.row_progress')
local slices = require('records.storage.slices')
local triggers = require('records.catalog.triggers')
local write_gate = require('records.storage.write_gate')

local batches = {}

-- The limits of one transaction, besides a limit on its CPU time (a slice). The slice does not cover the commit, whose time grows with
-- the bytes.
local DEFAULT_MAX_ROWS = 500
local MAX_BYTES = 2 ^ 20

---@class BatchOptions
---@field max_rows integer? The limit of one transaction.
---@field is_hidden boolean? True if subscribers are not told of the changes.
---@field select_rows (fun(): table[])? Replaces the scan of the index. Returns up to `max_rows` rows that still need the change.

-- Calls `change` for rows until the prefix ends or a limit is reached. Returns the row after which the work continues, or nil if it is
-- complete; and how often `change` has returned a true value.
local function change_batch(rows, prefix, change, max_rows)
    local slice = slices.start()
    local bytes = 0
    local changed_count = 0
    for _, row in ipairs(rows) do
        if prefix ~= nil and row[1] ~= prefix then
            return nil, changed_count
        end
        if change(row) then
            changed_count = changed_count + 1
        end
        row_progress.add(1)
        bytes = bytes + row:bsize()
        if bytes >= MAX_BYTES or slice:is_over() then
            return row, changed_count
        end
    end
    -- The row is nil unless the batch was full, in which case more rows can follow.
    return rows[max_rows], changed_count
end

--- Calls `change` for each row, in short transactions. Yields. Raises an error if this node no longer leads.
---@param index table An index of Tarantool.
---@param prefix any Only rows with this value in their first field are visited. Nil visits all rows.
---@param change fun(row: table): any Makes the change itself, if the row needs one.
---@param options BatchOptions?
---@return integer count How often `change` has returned a true value.
function batches.change_rows(index, prefix, change, options)
    options = options or {}
    local max_rows = options.max_rows or DEFAULT_MAX_ROWS
    local key_definition = indexes.definition_of(index)
    local last_row
    local function scan_rows()
        if last_row == nil and prefix ~= nil then
            return index:select(prefix, {iterator = 'GE', limit = max_rows})
        end
        return index:select(last_row and key_definition:extract_key(last_row), {iterator = 'GT', limit = max_rows})
    end
    local select_rows = options.select_rows or scan_rows

    local total_count = 0
    repeat
        write_gate.pass_or_raise({is_bulk = true})
        -- This isolation level sees the writes that wait for their quorum, which would otherwise abort the transaction.
        box.begin({txn_isolation = 'read-committed'})
        if options.is_hidden then
            triggers.skip_transaction()
        end
        local rows = select_rows()
        local changed_count
        last_row, changed_count = change_batch(rows, prefix, change, max_rows)
        leadership.commit()

        total_count = total_count + changed_count
        garbage.collect_after(#rows)
        if last_row ~= nil then
            fiber.yield()
        end
    until last_row == nil
    return total_count
end

return batches
