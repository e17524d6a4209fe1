-- Changes a running replica set of Tarantool 3.3 from `failover: manual` to `election`: docs/existing-data.md. It is loaded with
-- dofile() on the console of the master, which has no role of this application yet.
--
-- Replicas that are restarted with `election` elect one of themselves while the master still accepts writes, and then reject
-- these writes as a split brain. So the master is elected first, and resigns only when every replica has all of its writes.
local fiber = require('fiber')
local trigger = require('trigger')
local uri = require('uri')

-- Seconds for each wait. Healthy nodes need milliseconds.
local TIMEOUT = 2
local WRITES = {'insert', 'replace', 'update', 'upsert', 'delete', 'call', 'call_16', 'eval', 'execute', 'commit'}

local function wait_until(condition, problem)
    local deadline = fiber.clock() + TIMEOUT
    while not condition() do
        if fiber.clock() > deadline then
            error(problem, 0)
        end
        fiber.sleep(0.001)
    end
end

local function wait_for_replicas()
    local own, lsn = box.info.id, box.info.lsn
    for id, replica in pairs(box.info.replication) do
        wait_until(function()
            local stream = box.info.replication[id].downstream or {}
            return id == own or (stream.status == 'follow' and (stream.vclock[own] or 0) >= lsn)
        end, ('%s does not follow this node, or is behind: try again when it has caught up'):format(replica.name or replica.uuid))
    end
end

-- Requests that can write wait while `step` runs. They would fail otherwise: no node is writable during an election.
local function with_writes_held(step)
    if box.info.ro then
        error('This node is read-only: use the console of the master', 0)
    end
    wait_for_replicas()
    local released = fiber.channel()
    for _, request in ipairs(WRITES) do
        trigger.set('box.iproto.override.' .. request, 'switch_to_election', function()
            released:get(5 * TIMEOUT)
            return false
        end)
    end
    local done, problem = pcall(step)
    for _, request in ipairs(WRITES) do
        trigger.del('box.iproto.override.' .. request, 'switch_to_election')
    end
    released:close()
    if not done then
        error(problem, 0)
    end
    return box.info.replication[box.info.synchro.queue.owner].name .. ' is the leader'
end

-- The replicas do not vote yet, so the vote of the master is the quorum.
local function lead()
    if box.cfg.election_mode ~= 'off' then
        return
    end
    wait_for_replicas()
    local quorum = box.cfg.replication_synchro_quorum
    box.cfg({replication_synchro_quorum = 1, election_mode = 'candidate'})
    local done, problem = pcall(function()
        box.ctl.promote()
        box.ctl.wait_rw(TIMEOUT)
    end)
    box.cfg({replication_synchro_quorum = quorum, election_mode = done and 'candidate' or 'off'})
    assert(done, problem)
end

-- True if the replica has been restarted with `election`: its ballot, which needs no login, says that it can lead.
local function is_candidate(peer)
    local address = uri.parse(peer)
    address.login = nil
    -- As one URI: from a host and a port, net.box makes one without the brackets of IPv6.
    local connection = require('net.box').connect(uri.format(address), {connect_timeout = TIMEOUT, fetch_schema = false})
    local done, ballot = pcall(connection.watch_once, connection, 'internal.ballot', {timeout = TIMEOUT})
    connection:close()
    return done and ballot[box.iproto.key.BALLOT][box.iproto.ballot_key.CAN_LEAD]
end

-- A replica that has just restarted is no candidate until it has caught up.
local function wait_for_candidates()
    for id, replica in pairs(box.info.replication) do
        wait_until(function()
            return id == box.info.id or (replica.upstream and is_candidate(replica.upstream.peer))
        end, ('%s cannot lead: restart it with failover: election first'):format(replica.name or replica.uuid))
    end
end

-- By the owner of the synchronous queue: this node can learn that before, or without, the leader of the current term.
local function has_successor()
    local owner = box.info.synchro.queue.owner
    return owner ~= 0 and owner ~= box.info.id
end

local function resign()
    -- Fibers of the application are not held.
    box.cfg({read_only = true})
    local done, problem = pcall(function()
        box.ctl.wal_sync()
        wait_until(function() return box.info.synchro.queue.len == 0 end, 'Writes still wait for a quorum')
        wait_for_replicas()
        box.cfg({election_mode = 'voter'})
        wait_until(has_successor, 'No other node was elected')
    end)
    box.cfg({read_only = false, election_mode = done and 'voter' or 'candidate'})
    assert(done, problem)
end

return {
    lead = function()
        return with_writes_held(lead)
    end,
    resign = function()
        wait_for_candidates()
        return with_writes_held(resign)
    end,
}
