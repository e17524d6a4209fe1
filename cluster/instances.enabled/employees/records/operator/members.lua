-- The steps of `employee-gateway expel` (src/admin/nodes/expel.ts).
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')
local on_leader = require('records.operator.steps').on_leader

local steps = {}

local function is_flowing(stream)
    return stream ~= nil and (stream.status == 'follow' or stream.status == 'sync')
end

-- The rows of _cluster. Tarantool 2.6 knows only the names of the config.yaml that it has loaded.
function steps.list()
    local list = {}
    for id, replica in pairs(box.info.replication) do
        local is_running = is_flowing(replica.upstream) or is_flowing(replica.downstream)
        table.insert(list, {id = id, uuid = replica.uuid, name = members.name_of(replica), is_running = is_running})
    end
    return list
end

-- By UUID, because the next node that joins gets the id.
steps.expel = on_leader(function(uuid)
    box.begin({is_sync = true})
    box.space._cluster.index.uuid:delete(uuid)
    leadership.commit()
    return true
end)

return steps
