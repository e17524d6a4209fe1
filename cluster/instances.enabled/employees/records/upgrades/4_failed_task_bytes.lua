-- Release 0.6.0 does not count the bytes of the failed tasks of a kind, and later releases up to 0.10.0 go on from an estimate.
local leadership = require('replicaset.leadership')
local storage = require('records.tasks.storage')

local upgrade = {name = 'count the bytes of the failed tasks'}

-- Does not yield before its commit, so no task changes meanwhile. `maxQueued` limits the failed tasks of a kind.
local function count_failed_bytes(kind_name)
    box.begin({is_sync = true, txn_isolation = 'read-committed'})
    local bytes = 0
    for _, task in storage.tasks().index.queue:pairs({kind_name, 'failed'}) do
        bytes = bytes + task.size
    end
    storage.set_extra(kind_name, 'failed_bytes', bytes)
    leadership.commit()
end

function upgrade.run()
    if storage.tasks() == nil then
        return
    end
    for _, kind in ipairs(box.space[storage.KINDS]:select()) do
        count_failed_bytes(kind.name)
    end
end

return upgrade
