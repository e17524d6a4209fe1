-- A scan goes through the due rows of one space in the order of their times, and removes them in batches. It passes over the rows
-- that cannot be removed.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local constraints = require('records.write.constraints')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')
local removal = require('records.expiry.removal')
local task_clock = require('records.tasks.clock')
local validation = require('records.values.validation')
local values = require('records.values.values')

local scans = {}

-- The change log gets a copy of each removed row, so large rows make smaller batches.
local MAX_BATCH_BYTES = 2 ^ 18

---@class ExpiryScan
---@field from any The stored time after which the scan begins. Nil to begin with the earliest time.
---@field last_row table? The last row that the scan has examined.
---@field removed integer
---@field postponed integer The rows that were not removed because of a concurrent write, a moving bucket or a change of the leader.
---@field refused integer The rows that cannot be removed.
---@field refused_ids string[] The first of these rows.
---@field first_reason string? Why the first of these rows cannot be removed.
---@field wasted_seconds number The time that was spent on rows that have stayed.

---@param from any See ExpiryScan.
---@return ExpiryScan
function scans.new(from)
    return {from = from, removed = 0, postponed = 0, refused = 0, refused_ids = {}, wasted_seconds = 0}
end

---@param scan ExpiryScan
local function iterate_remaining(scan, index)
    -- Null sorts first, so the rows that never expire are not visited.
    local start_key = {scan.from}
    if scan.from == nil and index.parts[1].is_nullable then
        start_key = {box.NULL}
    end

    if scan.last_row == nil then
        return index:pairs(start_key, {iterator = #start_key > 0 and 'GT' or 'GE'})
    elseif index.tuple_pos ~= nil then
        -- Continues among the rows with the same time, also in an index of another program that is not unique.
        return index:pairs({}, {iterator = 'GE', after = scan.last_row})
    end
    return index:pairs(indexes.definition_of(index):extract_key(scan.last_row), {iterator = 'GT'})
end

-- Returns the next due rows, and their size.
---@param scan ExpiryScan
---@param expiring ExpiringSpace
local function read_batch(scan, expiring)
    local field = expiring.space.expires
    local now = field.type.at(task_clock.now())
    local rows = {}
    local bytes = 0
    for _, row in iterate_remaining(scan, expiring.index) do
        if field.type.less(now, row[field.number]) then
            break
        end
        table.insert(rows, row)
        bytes = bytes + row:bsize()
        if #rows == constraints.MAX_ROWS or bytes >= MAX_BATCH_BYTES then
            break
        end
    end
    return rows, bytes
end

-- Leaves out the rows of buckets that arrive or have left, which belong to another shard.
local function select_own_rows(space, rows)
    if space.sharding_key == nil then
        return rows
    end
    local has_bucket = buckets.readable().has
    local own_rows = {}
    for _, row in ipairs(rows) do
        if has_bucket[buckets.of_row(space, row)] then
            table.insert(own_rows, row)
        end
    end
    return own_rows
end

---@param scan ExpiryScan
local function note_refusal(scan, space, row, reason)
    scan.refused = scan.refused + 1
    scan.first_reason = scan.first_reason or reason
    if #scan.refused_ids < problems.MAX_IDS then
        table.insert(scan.refused_ids, values.key_of(space.key, row) or tostring(row[space.key[1].number]))
    end
end

-- Splits a batch that has failed into smaller batches: each suspect alone, and then the other rows; or else two halves.
---@param suspects integer[]? Positions in `rows`.
local function split_batch(rows, suspects)
    if suspects == nil then
        local middle = math.floor(#rows / 2)
        return {{unpack(rows, 1, middle)}, {unpack(rows, middle + 1)}}
    end

    local is_suspect = validation.set(suspects)
    local batches = {}
    local other_rows = {}
    for position, row in ipairs(rows) do
        if is_suspect[position] then
            table.insert(batches, {row})
        else
            table.insert(other_rows, row)
        end
    end
    if #other_rows > 0 then
        table.insert(batches, other_rows)
    end
    return batches
end

-- Removes as many of the rows as possible: a batch that fails is split, until the rows that fail are alone.
---@param scan ExpiryScan
local function remove_rows(scan, space, rows, is_allowed)
    local result = removal.remove(space, rows, is_allowed)
    if result.status == 'removed' then
        scan.removed = scan.removed + #rows
    elseif #rows > 1 and is_allowed() then
        for _, batch in ipairs(split_batch(rows, result.suspects)) do
            -- A transaction that is rolled back does not yield.
            fiber.yield()
            remove_rows(scan, space, batch, is_allowed)
        end
    elseif #rows == 1 and result.status == 'refused' then
        note_refusal(scan, space, rows[1], result.reason)
    else
        scan.postponed = scan.postponed + #rows
    end
end

--- Removes the next batch of rows. Returns false if the scan has found no further due row. Yields.
---@param scan ExpiryScan
---@param expiring ExpiringSpace
---@param is_allowed fun(): boolean False when rows may no longer be removed.
---@return boolean
function scans.advance(scan, expiring, is_allowed)
    local started_at = clock.monotonic()
    local rows, bytes = read_batch(scan, expiring)
    if #rows == 0 then
        return false
    end
    scan.last_row = rows[#rows]

    local removed_before = scan.removed
    local own_rows = select_own_rows(expiring.space, rows)
    if #own_rows > 0 then
        remove_rows(scan, expiring.space, own_rows, is_allowed)
    end

    local remaining_share = 1 - (scan.removed - removed_before) / #rows
    scan.wasted_seconds = scan.wasted_seconds + remaining_share * (clock.monotonic() - started_at)
    garbage.collect_after(#rows)
    garbage.collect_removed(bytes)
    return true
end

return scans
