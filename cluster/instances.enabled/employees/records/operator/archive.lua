-- The steps of `employee-gateway archive` (src/admin/backup/archive) on a leader.
local archive_mark = require('records.storage.archive_mark')
local buckets = require('records.catalog.buckets')
local leadership = require('replicaset.leadership')
local active = require('records.releases.active')
local steps = require('records.operator.steps')
local trusted_clock = require('replicaset.trusted_clock')
local vshard = require('records.catalog.vshard')
local write_gate = require('records.storage.write_gate')

local archive = {}

local function get_replica_set_uuid()
    -- Tarantool 2 calls the replica set `cluster`.
    return (box.info.replicaset or box.info.cluster).uuid
end

-- config.yaml can give a restored replica set the UUID of the original, so the UUID alone does not identify the data.
local function get_data_id()
    local origin = box.space._schema:get(archive_mark.ORIGIN_KEY)
    if origin == nil then
        return get_replica_set_uuid()
    end
    return get_replica_set_uuid() .. '/' .. origin[2]
end

-- Returns {name of a shard -> weight} from the config.yaml of this node. Returns nil without sharding.
local function read_weights()
    if not vshard.is_on() then
        return nil
    end
    local weights = {}
    for name, shard in pairs(vshard.shards()) do
        weights[name] = shard.weight or 1
    end
    return weights
end

local function has_buckets()
    if not buckets.is_on() then
        return true
    end
    local readable = buckets.readable()
    return readable.text ~= '' or readable.counts.receiving ~= nil
end

-- Returns what an archive must know before it copies this replica set.
archive.identify = steps.on_leader(function()
    return {
        dataId = get_data_id(),
        replicaSetUuid = get_replica_set_uuid(),
        replicationTimeout = box.cfg.replication_timeout,
        isHome = buckets.is_home(),
    }
end)

-- Writes a mark. Returns its time, a position in the log of this node that includes its confirmation, and the state of the sharding.
-- Returns nil, and writes nothing, if the archive has identified other data.
---@param request {dataId: string, archivedUntil: integer?, gap: table?}
archive.mark = steps.writing_on_leader(function(request)
    if request.dataId ~= get_data_id() then
        return nil
    end
    write_gate.pass_or_raise()

    box.begin({is_sync = true})
    local at = math.floor(1e6 * trusted_clock.now())
    local previous = archive_mark.read() or {archived_until = at}
    local mark = {
        at = at,
        archived_until = request.archivedUntil or previous.archived_until,
        declaration = active.hash,
        gap = request.gap,
    }
    box.space._schema:replace({archive_mark.KEY, mark})
    leadership.commit()
    return {at = at, nodeId = box.info.id, lsn = box.info.lsn, hasBuckets = has_buckets(), weights = read_weights()}
end)

-- Removes the mark, so that the nodes report no archive any more.
archive.retire = steps.writing_on_leader(function()
    write_gate.pass_or_raise()
    box.begin({is_sync = true})
    box.space._schema:delete(archive_mark.KEY)
    box.space._schema:replace({archive_mark.RETIRED_KEY, true})
    leadership.commit()
    return true
end)

return archive
