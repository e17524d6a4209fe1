-- Sets one field in many rows of a space, in short transactions on the leader. The usual case is to store the default of a new field
-- in the rows that are older than the field. Each exported function is idempotent, and yields.
local batches = require('records.storage.batches')
local buckets = require('records.catalog.buckets')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local log = require('log')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local write_pause = require('records.storage.write_pause')

local backfill = {}

-- The limit of one transaction.
local MAX_ROWS = 100

-- Stores compute_value(row) at a position of each row. A result of nil keeps the row as it is.
---@param options BatchOptions
local function set_field(space, number, compute_value, options)
    local stored_space = box.space[space.name]
    local function change(row)
        local value = compute_value(row)
        -- Only type() tells nil from box.NULL.
        if type(value) ~= 'nil' and (row[number] == nil or value ~= row[number]) then
            stored_space:replace(spaces.change(row, {[number] = value}))
        end
    end
    batches.change_rows(stored_space.index[0], nil, change, options)
end

-- Returns the index of a unique key of this project that has raised an error, or nil.
local function find_violated_index(stored_space, err)
    if type(err) ~= 'cdata' or err.code ~= box.error.TUPLE_FOUND then
        return nil
    end
    -- On Tarantool 2.6, only the message has the name.
    local index = stored_space.index[err.index or err.message:match("unique index '(.-)'")]
    return index ~= nil and layout.unique_fields_of(index, stored_space:format()) ~= nil and index or nil
end

-- Stores the default that the rows without a value have shown so far. Clients see no change, so the log gets none. `select_rows` is
-- optional.
--
-- A unique index ignores null, so it can have admitted rows that clients see as duplicates. They stay, and the index goes: writes then
-- check the key by its sort index, and schema/space_schema.lua reports the rows until it can build the unique index again.
function backfill.store_default(space, field, select_rows)
    local function compute_default(row)
        if row[field.number] ~= nil then
            return nil
        end
        return stamps.choose_default(field)
    end
    local options = {max_rows = MAX_ROWS, is_hidden = true, select_rows = select_rows}
    while true do
        local is_done, err = pcall(set_field, space, field.number, compute_default, options)
        if is_done then
            return
        end
        box.rollback()
        local index = find_violated_index(box.space[space.name], err)
        if index == nil then
            error(err, 0)
        end
        log.warn('Dropping the index %s of %s: with the default of %s, rows have equal values', index.name, space.name, field.name)
        write_pause.alter(space.name, function() index:drop() end)
    end
end

-- Stores the default of a field, if it has one, in the rows without a value. An index needs the stored value to sort these rows
-- correctly, and a default of "now" must be stored to become a fixed time. The optional `index` begins with the field; with it, only
-- the rows without a value are read.
function backfill.default(space, field, index)
    if not field.has_default then
        return
    end
    local select_rows
    if index then
        select_rows = function() return index:select({box.NULL}, {limit = MAX_ROWS}) end
    end
    backfill.store_default(space, field, select_rows)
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
    local is_hidden = options == nil or not options.is_recorded
    set_field(space, number, compute_value, {max_rows = MAX_ROWS, is_hidden = is_hidden})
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
    set_field(space, space.bucket_number, compute_bucket, {max_rows = MAX_ROWS, is_hidden = true})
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
        local function select_rows()
            local rows = {}
            for i = first, last do
                local row = indexes.get(space.name, keys[i])
                if row ~= nil and row[field.number] == nil then
                    table.insert(rows, row)
                end
            end
            return rows
        end
        backfill.store_default(space, field, select_rows)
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
