-- Opens a scratch copy of one shard's backup in the working directory, for src/admin/backup/scratch-copy.ts. It neither listens nor
-- replicates, and runs no role. Reads a request as JSON, and prints {rows, buckets, files, declaration, access}. If the request has a
-- `target`, the script also converts the data for that replica set, and adds {comparison, layouts, nextIds}. For that, the
-- declarations of an earlier release must be compiled: the script prints only {sourcesToUpgrade}, unless the request has `upgrade`.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local binding = require('records.catalog.binding')
local comparison = require('backup.comparison')
local declarations = require('backup.declarations')
local id_gap = require('backup.id_gap')
local json = require('json')
local loader = require('records.catalog.declarations')
local new_replica_set = require('backup.new_replica_set')
local ownership = require('records.catalog.ownership')
local ownership_upgrade = require('records.upgrades.1_ownership')
local rebuild_copy = require('records.rebuild.copy')
local scratch = require('backup.scratch')
local storage = require('records.releases.storage')
local vshard = require('records.catalog.vshard')

-- True for a space that has bookkeeping, and no rows of users.
local function is_internal(name)
    if name == 'election_terms' or name == '_bucket' then
        return true
    end
    return name:startswith('records.') or name == ownership.requests_name()
end

-- Returns the ids of the buckets in these states of vshard. The list is empty without sharding.
local function list_buckets(states)
    local ids = {}
    if box.space._bucket == nil then
        return ids
    end
    for _, state in ipairs(states) do
        for _, bucket in box.space._bucket.index.status:pairs(state) do
            local id = bucket[1]
            table.insert(ids, id)
        end
    end
    return ids
end

-- Counts the rows of the buckets that have moved to another shard, which vshard removes only some time later.
local function count_moved_rows(bucket_index)
    -- Bucket ids are numbers. An index on strings is no bucket index, even if it has that name or id, and vshard ignores it.
    local is_sharded = bucket_index ~= nil and bucket_index.parts[1].type ~= 'string'
    if not is_sharded then
        return 0
    end

    local count = 0
    for _, bucket in ipairs(list_buckets({'sent', 'garbage'})) do
        count = count + bucket_index:count(bucket)
    end
    return count
end

-- Returns {declared name -> number of rows}. `shard_index` is the name or id of the index by bucket.
local function count_rows(declared_names, shard_index)
    local rows = setmetatable({}, {__serialize = 'map'})
    for _, index in box.space._index:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        local space = box.space[index.id]
        -- Counting every index proves that all files of vinyl are readable. Recovery has read only the rows of memtx.
        local count = space.index[index.iid]:count()
        local is_primary = index.iid == 0
        if is_primary and not is_internal(space.name) then
            local name = declared_names[space.name] or binding.newest_name(space.name)
            -- During a rename, an empty space can have the same name.
            rows[name] = (rows[name] or 0) + count - count_moved_rows(space.index[shard_index])
        end
    end
    return rows
end

-- Converts the data for the new replica set, compares it with the declaration of the target, stores that, and writes a new snapshot.
local function restore(request, complete_conversion)
    local target = request.target
    if target.sharding ~= nil then
        -- This process runs no vshard, so the catalog must be told that the data is that of a shard.
        vshard.assume(target.sharding.bucketCount, target.sharding.index)
    end
    complete_conversion()
    if request.upgrade ~= nil then
        storage.write(request.upgrade.declarations, request.upgrade.current_hash)
    end
    local declaration = target.declaration
    local loaded = loader.build(declaration.summary, declaration.spaces)
    -- The other upgrades of the stored data can wait for the first leader.
    ownership_upgrade.claim_spaces(loaded.parsed)

    local differences, layouts = comparison.compare(declarations.find_in_use(request.likelyHashes), declaration, loaded)
    storage.write({declaration}, declaration.hash)

    -- The new replica set has other election terms, so its leader could not tell whether the copy has all writes.
    rebuild_copy.drop()
    -- Skips the ids that the original cluster may have generated after the backup.
    local next_ids = id_gap.leave(declarations.bind(loaded), target.idGap, request.time)
    box.snapshot()
    return {comparison = differences, layouts = layouts, nextIds = next_ids}
end

local function open_backup(request)
    local complete_conversion
    if request.target then
        complete_conversion = new_replica_set.begin(request.target)
    end
    scratch.load(request.memory)

    local sources_to_upgrade = storage.list_sources_to_upgrade()
    if request.target and request.upgrade == nil and #sources_to_upgrade > 0 then
        return {sourcesToUpgrade = sources_to_upgrade}
    end

    local in_use = declarations.find_in_use(request.likelyHashes)
    local source = in_use[1] and storage.read_source(in_use[#in_use])
    local result = {}
    if request.target then
        result = restore(request, complete_conversion)
    end

    result.rows = count_rows(source and declarations.list_declared_names(source) or {}, request.shardIndex)
    result.buckets = list_buckets({'active', 'pinned'})
    result.files = box.backup.start()
    if source then
        -- The declaration is sent as a string, so that its large integers stay exact in JavaScript.
        result.declaration = json.encode(source.spaces)
        result.access = source.access
    end
    return result
end

-- With 17 digits, every double keeps its exact value.
json.cfg({encode_number_precision = 17})

scratch.run_script(open_backup)
