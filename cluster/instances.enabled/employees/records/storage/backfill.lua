-- Sets one field in many rows of a space, in short transactions on the leader. The usual case is to store the default of a new field
-- in the rows that are older than the field. Each exported function is idempotent, and yields.
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local row_progress = require('records.storage.row_progress')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local triggers = require('records.catalog.triggers')

local backfill = {}

-- The limits of one transaction, besides a limit on its CPU time (a slice). The slice does not cover the commit, whose time grows with
-- the bytes.
local MAX_ROWS = 100
local MAX_BYTES = 2 ^ 20

---@class BackfillJob
---@field number integer The position of the field.
---@field compute_value fun(row: table): any Returns the new value for a row.
---@field should_write fun(stored: any, new: any): boolean True if the new value replaces the stored value.
---@field next_batch (fun(): table[])? Returns up to MAX_ROWS rows that still need the change. Without it, all rows are read.
---@field is_hidden boolean? True if subscribers are not told of the changes.

local function is_missing(stored)
    return stored == nil
end

-- Changes rows until a limit of the transaction is reached. Returns the row after which the job continues, or nil if it is complete.
local function change_batch(stored_space, rows, job)
    local slice = slices.start()
    local bytes = 0
    for _, row in ipairs(rows) do
        local value = job.compute_value(row)
        if job.should_write(row[job.number], value) then
            stored_space:replace(spaces.change(row, {[job.number] = value}))
        end
        row_progress.add(1)
        bytes = bytes + row:bsize()
        if bytes >= MAX_BYTES or slice:is_over() then
            return row
        end
    end
    -- Nil unless the batch was full, in which case more rows can follow.
    return rows[MAX_ROWS]
end

---@param job BackfillJob
local function run_job(space, job)
    local stored_space = box.space[space.name]
    local key_definition = indexes.definition_of(stored_space.index[0])
    local last_row
    local function scan_next_batch()
        local last_key = last_row and key_definition:extract_key(last_row)
        return stored_space:select(last_key, {iterator = 'GT', limit = MAX_ROWS})
    end
    local next_batch = job.next_batch or scan_next_batch

    repeat
        -- This isolation level sees the writes that wait for their quorum, which would otherwise abort the transaction.
        box.begin({txn_isolation = 'read-committed'})
        if job.is_hidden then
            triggers.skip_transaction()
        end
        last_row = change_batch(stored_space, next_batch(), job)
        leadership.commit()

        if last_row ~= nil then
            garbage.collect_after(MAX_ROWS)
            fiber.yield()
        end
    until last_row == nil
end

-- Stores the default of a field in the rows without a value. Clients see no change, so the log gets none. `next_batch` is optional.
local function store_default(space, field, next_batch)
    run_job(space, {
        number = field.number,
        compute_value = function() return stamps.choose_default(field) end,
        should_write = is_missing,
        next_batch = next_batch,
        is_hidden = true,
    })
end

-- Stores the default of a field, if it has one, in the rows without a value. An index needs the stored value to sort these rows
-- correctly, and a default of "now" must be stored to become a fixed time. The optional `index` begins with the field; with it, only
-- the rows without a value are read.
function backfill.default(space, field, index)
    if not field.has_default then
        return
    end
    local next_batch
    if index then
        next_batch = function() return index:select({box.NULL}, {limit = MAX_ROWS}) end
    end
    store_default(space, field, next_batch)
end

-- Stores the default that the rows without a value have shown so far, so that they keep it when the declared default changes.
function backfill.store_implied_default(space, field)
    store_default(space, field)
end

-- Replaces each value at a position with change(value). A result of nil keeps the value, and box.NULL clears it.
-- Subscribers are told of the changes only with the optional `options.is_recorded`.
function backfill.rewrite(space, number, change, options)
    local function compute_value(row)
        if row[number] == nil then
            return nil
        end
        return change(row[number]) or nil
    end
    local function is_changed(stored, new)
        -- Only type() tells nil from box.NULL.
        return type(new) ~= 'nil' and new ~= stored
    end
    local is_hidden = options == nil or not options.is_recorded
    run_job(space, {number = number, compute_value = compute_value, should_write = is_changed, is_hidden = is_hidden})
end

-- Stores the bucket id in each row of a space that becomes sharded. Raises an error if a row has another value at that position.
function backfill.buckets(space)
    local function compute_bucket(row)
        local bucket = buckets.of_row(space, row)
        local stored = row[space.bucket_number]
        if stored ~= nil and stored ~= bucket then
            error(('a row has a value of its own in field %d, which bucket_id needs'):format(space.bucket_number), 0)
        end
        return bucket
    end
    run_job(space, {number = space.bucket_number, compute_value = compute_bucket, should_write = is_missing, is_hidden = true})
end

-- Returns the primary keys of the rows of a bucket that have no value in a field. A bucket can have any number of rows, so this
-- yields, and must run outside of a transaction.
local function find_keys_without_value(space, field, bucket)
    local keys = {}
    local yield_if_due = garbage.pacer()
    for _, row in space.bucket_index:pairs(bucket) do
        if row[field.number] == nil then
            table.insert(keys, space.key_definition:extract_key(row))
        end
        yield_if_due()
    end
    return keys
end

local function store_default_in_bucket(space, field, bucket)
    if not field.has_default then
        return
    end
    local keys = find_keys_without_value(space, field, bucket)
    for first = 1, #keys, MAX_ROWS do
        local last = math.min(#keys, first + MAX_ROWS - 1)
        -- Reads the rows again, because they can have been changed or removed since their keys were found.
        local function next_batch()
            local rows = {}
            for i = first, last do
                local row = indexes.get(space.name, keys[i])
                if row ~= nil and row[field.number] == nil then
                    table.insert(rows, row)
                end
            end
            return rows
        end
        store_default(space, field, next_batch)
    end
end

-- Stores the missing defaults in the rows of a bucket, which can have arrived from a shard with an older declaration.
function backfill.defaults_in(bucket)
    for _, space in pairs(spaces.catalog().served) do
        if space.bucket_index then
            -- `is_filled` is the set of the fields whose default must be stored in every row, such as for an index.
            for field in pairs(space.is_filled) do
                store_default_in_bucket(space, field, bucket)
            end
        end
    end
end

return backfill
