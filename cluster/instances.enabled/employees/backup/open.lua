-- Opens a scratch copy of one shard's backup in the working directory, for src/local/backup/scratch-copy.ts. It neither listens nor
-- replicates, and runs no role. Reads a request as JSON, and prints {rows, buckets, files}.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local json = require('json')
local new_replica_set = require('backup.new_replica_set')
local ownership = require('records.catalog.ownership')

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

local function open(request)
    local complete = request.target and new_replica_set.begin(request.target)
    box.cfg({
        memtx_memory = request.memory, memtx_max_tuple_size = MAX_TUPLE_SIZE, vinyl_max_tuple_size = MAX_TUPLE_SIZE,
        replication_synchro_quorum = 1, checkpoint_interval = 0, feedback_enabled = false, log_level = 2,
    })
    if complete then
        complete()
        box.snapshot()
    end
    return {rows = count_rows(request.shardIndex), buckets = buckets_in({'active', 'pinned'}), files = box.backup.start()}
end

local done, result = pcall(open, json.decode(io.read('*a')))
io[done and 'stdout' or 'stderr']:write(done and json.encode(result) or tostring(result))
os.exit(done and 0 or 1)
