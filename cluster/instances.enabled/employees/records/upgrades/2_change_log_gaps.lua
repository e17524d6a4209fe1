-- Releases before 0.4.0 record no changes. If such a node was the last to lead during a rolling upgrade, the change log has a gap that
-- no reset marks yet. The vclock reveals it: the LSN of a node grows only while it leads, and `_schema` has the LSN of each node that is
-- older than the log.
local change_log = require('records.changes.log')
local leadership = require('replicaset.leadership')

local upgrade = {name = 'mark the gaps of the change log'}

-- Of a row in `_schema`: {KEY, list of {replica id, lsn}}.
local KEY = 'records_older_leaders'

local lsn_at_start

local function has_gap()
    local row = box.space._schema:get(KEY)
    for _, node in ipairs(row and row[2] or {}) do
        local id, stored_lsn = unpack(node)
        local lsn = id == box.info.id and lsn_at_start or box.info.vclock[id] or 0
        if lsn > stored_lsn then
            return true
        end
    end
    return false
end

function upgrade.start()
    lsn_at_start = lsn_at_start or box.info.lsn
end

-- recorder.ensure() then resets the log of each invalid space.
function upgrade.run()
    box.begin({is_sync = true})
    if has_gap() and change_log.index() ~= nil then
        for name in change_log.names() do
            change_log.invalidate(name)
        end
    end
    box.space._schema:delete(KEY)
    leadership.commit()
end

upgrade.is_urgent = has_gap

return upgrade
