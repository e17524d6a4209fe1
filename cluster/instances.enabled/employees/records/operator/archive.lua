-- The steps of `employee-gateway archive` (src/admin/backup/archive) on a leader.
local admission = require('replicaset.joins.admission')
local archive_mark = require('records.storage.archive_mark')
local clock = require('clock')
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')
local steps = require('records.operator.steps')

local archive = {}

local function get_replica_set_uuid()
    -- Tarantool 2 calls the replica set `cluster`.
    return (box.info.replicaset or box.info.cluster).uuid
end

-- Returns what an archive must know before it copies this replica set.
archive.identify = steps.on_leader(function()
    return {replicaSetUuid = get_replica_set_uuid(), replicationTimeout = box.cfg.replication_timeout}
end)

-- Writes a mark. Returns its time, and a position in the log of this node that includes its confirmation. Returns nil, and writes
-- nothing, if the archive is that of another replica set.
---@param request {replicaSetUuid: string, archivedUntil: integer?}
archive.mark = steps.writing_on_leader(function(request)
    if request.replicaSetUuid ~= get_replica_set_uuid() then
        return nil
    end
    admission.wait()

    box.begin({is_sync = true})
    local at = math.floor(1e6 * clock.time())
    local previous = archive_mark.read() or {archived_until = at}
    local mark = {at = at, archived_until = request.archivedUntil or previous.archived_until, declaration = own_file.hash}
    box.space._schema:replace({archive_mark.KEY, mark})
    leadership.commit()
    return {at = at, nodeId = box.info.id, lsn = box.info.lsn}
end)

-- Removes the mark, so that the nodes report no archive any more.
archive.retire = steps.writing_on_leader(function()
    admission.wait()
    box.begin({is_sync = true})
    box.space._schema:delete(archive_mark.KEY)
    leadership.commit()
    return true
end)

return archive
