-- Makes a space of this project movable, on the leader: adds the field of catalog/bucket_field.lua, fills it in the older
-- rows, and builds the index by which vshard finds them. Each step is idempotent.
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local spaces = require('records.catalog.spaces')
local survey = require('records.sharding.survey')
local triggers = require('records.catalog.triggers')
local vshard = require('records.catalog.vshard')
local write_pause = require('records.storage.write_pause')

local backfill = {}

-- Seconds.
local COMMIT_TIMEOUT = 5
-- Rows per transaction.
local BATCH = 200

-- vshard moves rows as they are stored, so the home shard decides where the field is. Returns the format up to that
-- field, from any shard that has completed the space; or nil.
function backfill.format_elsewhere(name)
    local by_shard = survey.ask(function(connection)
        return connection.space[name].index[vshard.index_name()] and connection.space._space.index.name:get(name)[7]
    end)
    for _, shard in pairs(by_shard) do
        local number = bucket_field.find_in(shard.results[1] or {})
        if number ~= nil then
            return {unpack(shard.results[1], 1, number)}
        end
    end
    return nil
end

-- No change for subscribers. It sees the writes that wait for their quorum, which would otherwise abort it.
local function begin()
    box.begin({txn_isolation = 'read-committed'})
    triggers.skip_transaction()
end

local function fill(space, existing)
    local key, last = indexes.definition_of(existing.index[0]), nil
    repeat
        begin()
        local rows = existing:select(last and key:extract_key(last), {iterator = 'GT', limit = BATCH})
        for _, row in ipairs(rows) do
            local bucket, stored = buckets.of_row(space, row), row[space.bucket_number]
            if stored == nil then
                existing:replace(spaces.change(row, {[space.bucket_number] = bucket}))
            elseif stored ~= bucket then
                error(('a row has a value of its own in field %d, which bucket_id needs'):format(space.bucket_number), 0)
            end
        end
        leadership.commit(COMMIT_TIMEOUT)
        last = rows[BATCH]
        garbage.collect_after(BATCH)
        fiber.yield()
    until last == nil
end

function backfill.ensure(declared)
    local existing = box.space[declared.name]
    if bucket_field.find(declared.name) == nil then
        local format = existing:format()
        table.insert(format, bucket_field.entry_for(declared))
        write_pause.alter(declared.name, function() existing:format(format) end)
    end
    if existing.index[vshard.index_name()] == nil then
        local space = bucket_field.placed(declared)
        fill(space, existing)
        local parts = {{field = space.bucket_number, type = 'unsigned', is_nullable = false}}
        write_pause.alter(space.name, function() existing:create_index(vshard.index_name(), {unique = false, parts = parts}) end)
    end
end

local function fill_default(space, field, bucket)
    local function lacks_value(row)
        return row[field.number] == nil
    end
    while space.bucket_index:pairs(bucket):any(lacks_value) do
        begin()
        for _, row in ipairs(space.bucket_index:pairs(bucket):filter(lacks_value):take(BATCH):totable()) do
            box.space[space.name]:replace(spaces.change(row, {[field.number] = field.default}))
        end
        leadership.commit(COMMIT_TIMEOUT)
    end
end

-- A bucket can come from a shard with an older declaration. Indexes sort its rows correctly only with their defaults.
function backfill.fill_defaults(bucket)
    for name in pairs(spaces.declared) do
        local space = bucket_field.index_of(name) and spaces.differences()[name] == nil and spaces.find(name)
        for field in pairs(space and space.bucket_index and space.is_filled or {}) do
            if field.default ~= nil then
                fill_default(space, field, bucket)
            end
        end
    end
end

return backfill
