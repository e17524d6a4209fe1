-- Versions before 0.4 record no changes, and such a node can lead during a rolling upgrade. The vclock reveals it: only a
-- leader writes, so the LSN of a node grows only while it leads. The database has the LSN of each node that is older than
-- the log, until that node has led with this version.
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')

local older_leaders = {}

-- Of a row in _schema: {KEY, list of {replica id, lsn}}.
local KEY = 'records_older_leaders'

local lsn_at_start

-- Must be called before this node writes.
function older_leaders.start()
    lsn_at_start = lsn_at_start or box.info.lsn
end

local function stored()
    local row = box.space._schema:get(KEY)
    return row and row[2] or {}
end

-- Stores the current LSNs of these nodes, except this one. Each is a list that begins with its replica id.
local function store(nodes)
    local others = {}
    for _, node in ipairs(nodes) do
        if node[1] ~= box.info.id then
            table.insert(others, {node[1], box.info.vclock[node[1]] or 0})
        end
    end
    box.space._schema:replace({KEY, others})
end

-- Must be called before the log is created. Every older version has created `requests`.
function older_leaders.remember()
    if ownership.requests() ~= nil then
        box.begin()
        store(box.space._cluster:select())
        leadership.commit()
    end
end

-- True if a node has led that may not have recorded its writes.
function older_leaders.have_written()
    for _, node in ipairs(stored()) do
        local id, lsn = unpack(node)
        if (id == box.info.id and lsn_at_start or box.info.vclock[id] or 0) > lsn then
            return true
        end
    end
    return false
end

-- True if forget_writes() has nothing to do on this node.
function older_leaders.is_current()
    for _, node in ipairs(stored()) do
        if node[1] == box.info.id then
            return false
        end
    end
    return not older_leaders.have_written()
end

-- On the leader, in the transaction that resets the log if have_written().
function older_leaders.forget_writes()
    if not older_leaders.is_current() then
        store(stored())
    end
end

return older_leaders
