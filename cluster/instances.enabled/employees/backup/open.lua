-- Opens a scratch copy of one shard's backup in the working directory, for src/admin/backup/scratch-copy.ts. It neither listens nor
-- replicates, and runs no role. Reads a request as JSON, and prints {rows, buckets, files, declaration}.
-- With a `target` it restores: the result then also has `comparison` and `nextIds`.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local comparison = require('backup.comparison')
local declarations = require('backup.declarations')
local id_gap = require('backup.id_gap')
local json = require('json')
local new_replica_set = require('backup.new_replica_set')
local ownership = require('records.catalog.ownership')
local vshard = require('records.catalog.vshard')

-- Bytes. The nodes have already applied their own limit.
local MAX_TUPLE_SIZE = 2 ^ 30

local function is_internal(name)
    return name:startswith('records.') or name == ownership.requests_name() or name == 'election_terms' or name == '_bucket'
end

local function buckets_in(states)
    local ids = {}
    for _, state in ipairs(box.space._bucket and states or {}) do
        box.space._bucket.index.status:pairs(state):each(function(row) table.insert(ids, row[1]) end)
    end
    return ids
end

-- vshard removes the rows of a bucket some time after it has left.
local function count_garbage(index)
    local count = 0
    for _, bucket in ipairs(index and index.parts[1].type ~= 'string' and buckets_in({'sent', 'garbage'}) or {}) do
        count = count + index:count(bucket)
    end
    return count
end

-- Recovery has read all rows of memtx. Those of vinyl are read here, in every index.
local function count_rows(shard_index)
    local rows = setmetatable({}, {__serialize = 'map'})
    for _, index in box.space._index:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        local space = box.space[index.id]
        local count = space.index[index.iid]:count()
        if index.iid == 0 and not is_internal(space.name) then
            rows[space.name] = count - count_garbage(space.index[shard_index])
        end
    end
    return rows
end

local function restore(request, in_use, complete)
    local target = request.target
    if target.sharding ~= nil then
        vshard.assume(target.sharding.bucketCount, target.sharding.index)
    end
    local compared, layouts = comparison.compare(in_use, target.spaces)
    complete()
    local next_ids = id_gap.leave(declarations.bind(target.spaces), target.idGap, request.time)
    box.snapshot()
    return {comparison = compared, layouts = layouts, nextIds = next_ids}
end

local function open(request)
    local complete = request.target and new_replica_set.begin(request.target)
    box.cfg({
        memtx_memory = request.memory, memtx_max_tuple_size = MAX_TUPLE_SIZE, vinyl_max_tuple_size = MAX_TUPLE_SIZE,
        replication_synchro_quorum = 1, checkpoint_interval = 0, feedback_enabled = false, log_level = 2,
    })
    local in_use = declarations.in_use(request.likelyHashes)
    local result = complete and restore(request, in_use, complete) or {}
    result.rows = count_rows(request.shardIndex)
    result.buckets = buckets_in({'active', 'pinned'})
    result.files = box.backup.start()
    -- As a text, so that large integers stay exact.
    result.declaration = in_use[#in_use] and json.encode(in_use[#in_use])
    return result
end

json.cfg({encode_number_precision = 17})
local done, result = pcall(open, json.decode(io.read('*a')))
io[done and 'stdout' or 'stderr']:write(done and json.encode(result) or tostring(result))
os.exit(done and 0 or 1)
