-- Changes rows of a large internal space, such as the change log, in short transactions, so that the leader keeps serving requests.
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local row_progress = require('records.storage.row_progress')
local slices = require('records.storage.slices')

local batches = {}

-- The limits of one transaction, besides a limit on its CPU time (a slice).
local MAX_EXAMINED = 500
local MAX_BYTES = 2 ^ 20

-- Calls `change` for rows until the prefix ends or a limit is reached. Returns the last visited row, or nil if no row was visited;
-- and how often `change` has returned a true value.
local function change_batch(rows, prefix, change)
    local slice = slices.start()
    local bytes = 0
    local changed_count = 0
    local last_row
    for _, row in ipairs(rows) do
        local is_past_prefix = prefix ~= nil and row[1] ~= prefix
        if is_past_prefix or bytes >= MAX_BYTES then
            break
        end
        if change(row) then
            changed_count = changed_count + 1
        end
        row_progress.add(1)
        bytes = bytes + row:bsize()
        last_row = row
        if slice:is_over() then
            break
        end
    end
    return last_row, changed_count
end

--- Calls `change` for each row, in short transactions. Runs on the leader, and yields.
---@param index table An index of Tarantool.
---@param prefix any Only rows with this value in their first field are visited. Nil visits all rows.
---@param change fun(row: table): any Makes the change itself, if the row needs one.
---@return integer count How often `change` has returned a true value.
function batches.change_rows(index, prefix, change)
    local key_definition = indexes.definition_of(index)
    local total_count = 0
    local last_row
    repeat
        -- This isolation level sees the writes that wait for their quorum, which would otherwise abort the transaction.
        box.begin({txn_isolation = 'read-committed'})
        local rows
        if last_row == nil then
            rows = index:select(prefix, {iterator = 'GE', limit = MAX_EXAMINED})
        else
            rows = index:select(key_definition:extract_key(last_row), {iterator = 'GT', limit = MAX_EXAMINED})
        end
        local changed_count
        last_row, changed_count = change_batch(rows, prefix, change)
        leadership.commit()

        total_count = total_count + changed_count
        garbage.collect_after(#rows)
        fiber.yield()
    until last_row == nil
    return total_count
end

return batches
