-- Changes one field in all rows, on the leader: mostly in those that are older than the field. Each function is idempotent.
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local triggers = require('records.catalog.triggers')

local backfill = {}

-- The most rows of a transaction.
local BATCH = 100
-- The slice does not cover the commit, whose time grows with the bytes.
local MAX_BYTES = 2 ^ 20

-- The job is {number, value_of(row), is_due(stored, new), next_batch(), is_hidden}. By default a row is due if it has no value.
-- `next_batch` returns such rows; without it, all rows are read. Subscribers see no change of a hidden job.
local function fill(space, job)
    local existing, last = box.space[space.name], nil
    local key = indexes.definition_of(existing.index[0])
    repeat
        -- Sees the writes that wait for their quorum, which would otherwise abort it.
        box.begin({txn_isolation = 'read-committed'})
        if job.is_hidden then
            triggers.skip_transaction()
        end
        local rows = job.next_batch and job.next_batch()
            or existing:select(last and key:extract_key(last), {iterator = 'GT', limit = BATCH})
        local slice = slices.start()
        local bytes = 0
        last = rows[BATCH]
        for _, row in ipairs(rows) do
            local value = job.value_of(row)
            if job.is_due and job.is_due(row[job.number], value) or not job.is_due and row[job.number] == nil then
                existing:replace(spaces.change(row, {[job.number] = value}))
            end
            bytes = bytes + row:bsize()
            if bytes >= MAX_BYTES or slice:is_over() then
                last = row
                break
            end
        end
        leadership.commit()
        if last ~= nil then
            garbage.collect_after(BATCH)
            fiber.yield()
        end
    until last == nil
end

local function job_for_default(field, next_batch, is_hidden)
    local function value_of()
        return stamps.default_of(field)
    end
    return {number = field.number, value_of = value_of, next_batch = next_batch, is_hidden = is_hidden}
end

-- Lets indexes sort older rows correctly, and gives them their time. With an `index` that begins with the field, it reads only
-- the rows without a value.
function backfill.default(space, field, index)
    if field.has_default then
        local next_batch = index and function() return index:select({box.NULL}, {limit = BATCH}) end
        fill(space, job_for_default(field, next_batch, field.defaults_to_now))
    end
end

-- Stores the default that the rows without a value have shown, before it changes.
function backfill.implied(space, field)
    fill(space, job_for_default(field, nil, true))
end

-- Replaces each value with change(value): nil to keep it, or null.
function backfill.rewrite(space, number, change)
    fill(space, {
        number = number, is_hidden = true,
        value_of = function(row) return row[number] ~= nil and change(row[number]) or nil end,
        is_due = function(stored, new) return type(new) ~= 'nil' and new ~= stored end,
    })
end

-- Fills the field of catalog/bucket_field.lua.
function backfill.buckets(space)
    fill(space, {number = space.bucket_number, is_hidden = true, value_of = function(row)
        local bucket, stored = buckets.of_row(space, row), row[space.bucket_number]
        if stored ~= nil and stored ~= bucket then
            error(('a row has a value of its own in field %d, which bucket_id needs'):format(space.bucket_number), 0)
        end
        return bucket
    end})
end

-- A bucket can have any number of rows, so the search for those without a value yields, outside of a transaction.
local function fill_bucket(space, field, bucket)
    if not field.has_default then
        return
    end
    local keys = {}
    local pace = garbage.pacer()
    for _, row in space.bucket_index:pairs(bucket) do
        if row[field.number] == nil then
            table.insert(keys, space.key_definition:extract_key(row))
        end
        pace()
    end
    for first = 1, #keys, BATCH do
        local function next_batch()
            local rows = {}
            for place = first, math.min(#keys, first + BATCH - 1) do
                local row = indexes.get(space.name, keys[place])
                if row ~= nil and row[field.number] == nil then
                    table.insert(rows, row)
                end
            end
            return rows
        end
        fill(space, job_for_default(field, next_batch, true))
    end
end

-- A bucket can come from a shard with an older declaration. Indexes sort its rows correctly only with their defaults.
function backfill.defaults_in(bucket)
    for _, space in pairs(spaces.catalog().served) do
        for field in pairs(space.bucket_index and space.is_filled or {}) do
            fill_bucket(space, field, bucket)
        end
    end
end

return backfill
