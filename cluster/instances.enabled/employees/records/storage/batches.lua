-- Goes through an internal space on the leader, to change some of its rows.
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local slices = require('records.storage.slices')

local batches = {}

-- Limits of one transaction.
local MAX_EXAMINED = 500
local MAX_BYTES = 2 ^ 20

--- Calls `change` for each row, in short transactions.
---@param index table An index of Tarantool.
---@param prefix any The first field of the rows; nil for all rows.
---@param change fun(row: table): any
---@return integer count How often `change` has returned a true value.
function batches.change_rows(index, prefix, change)
    local key = indexes.definition_of(index)
    local count = 0
    local last
    repeat
        -- Sees the writes that wait for their quorum, which would otherwise abort it.
        box.begin({txn_isolation = 'read-committed'})
        local rows
        if last == nil then
            rows = index:select(prefix, {iterator = 'GE', limit = MAX_EXAMINED})
        else
            rows = index:select(key:extract_key(last), {iterator = 'GT', limit = MAX_EXAMINED})
        end
        local slice = slices.start()
        local bytes = 0
        last = nil
        for _, row in ipairs(rows) do
            if bytes >= MAX_BYTES or (prefix ~= nil and row[1] ~= prefix) then
                break
            end
            if change(row) then
                count = count + 1
            end
            bytes = bytes + row:bsize()
            last = row
            if slice:is_over() then
                break
            end
        end
        leadership.commit()
        garbage.collect_after(#rows)
        fiber.yield()
    until last == nil
    return count
end

return batches
