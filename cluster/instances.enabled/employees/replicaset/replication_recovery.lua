-- Recovers replication that has stopped. Tarantool reconnects after a lost connection, but not after an error of its
-- own: a single row that did not fit on a full disk ends replication from that peer until it is configured again.
--
-- Reconnecting does not help after a split brain (Tarantool 3): this node's rows contradict the leader's, and an
-- operator must decide. But a deposed leader can report a split brain that its data does not have. By reading 3.3.0
-- (txn_limbo.c, txn_limbo_worker_bump_confirmed_lsn): a leader writes a CONFIRM for rows that a quorum has
-- acknowledged, which yields. If it is frozen there, the next leader's PROMOTE can be applied before it resumes. It
-- then records the CONFIRM's LSN, which counts its own rows, as the new leader's, and refuses every CONFIRM of the new
-- leader with a smaller one: "got a request with lsn from an already processed range" (1 of about 30 freezes under
-- load, measured). Only the memory is wrong: the log has both records in order, so a restart recovers.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local log = require('log')
local members = require('replicaset.members')
local process = require('replicaset.process')

-- Seconds.
local CHECK_INTERVAL = 0.1
local DISK_CHECK_INTERVAL = 0.5
local FIRST_BACKOFF, LONGEST_BACKOFF = 0.1, 30
-- Replication that worked for this long after a reconnect has stopped for a new reason.
local RECOVERED_AFTER = 1
-- While it waits for an unreachable peer, Tarantool accepts no new follower and no other setting.
local CONNECT_TIMEOUT = 0.5
-- Environment variable: the term in which this process was restarted.
local RESTART_TERM = 'REPLICASET_RESTARTED_IN_TERM'

local recovery = {}

-- Returns why replication from a peer has stopped: an error that reconnecting can fix, and one that a restart can fix;
-- nil for none.
local function find_errors()
    local for_reconnect, for_restart
    for id, replica in pairs(box.info.replication) do
        local upstream = replica.upstream
        if upstream ~= nil and upstream.status == 'stopped' then
            local message = upstream.message or 'unknown'
            local description = ('%s: %s'):format(members.name_of(replica) or replica.uuid, message)
            if not message:find('Split-Brain', 1, true) then
                for_reconnect = description
            elseif message:find('already processed range', 1, true) and id == box.info.election.leader then
                for_restart = description
            end
        end
    end
    return for_reconnect, for_restart
end

-- Restarts this process. Returns only when that was tried in this term: then the data is wrong as well.
function recovery.restart(reason)
    local term = tostring(box.info.election.term)
    if os.getenv(RESTART_TERM) ~= term then
        os.setenv(RESTART_TERM, term)
        process.restart('recover the synchronous queue: ' .. reason)
    end
end

-- Reconnects on Tarantool 3. It does so only when the list of peers changes, for which another order is enough, and
-- keeps the connections that work.
function recovery.reconnect()
    local uris = {unpack(box.cfg.replication, 2)}
    table.insert(uris, box.cfg.replication[1])
    local timeout = box.cfg.replication_connect_timeout
    local done, err = pcall(box.cfg, {replication = uris, replication_connect_timeout = CONNECT_TIMEOUT})
    box.cfg({replication_connect_timeout = timeout})
    if not done then
        error(err, 0)
    end
end

-- Calls `reconnect` when replication has stopped and can continue. Returns a function that ends this.
function recovery.watch(reconnect)
    local backoff, reconnected_at = 0, -math.huge
    return fibers.loop('replication_recovery', function()
        fiber.sleep(CHECK_INTERVAL)
        local reason, restart_reason = find_errors()
        if restart_reason ~= nil then
            recovery.restart(restart_reason)
        end
        if reason == nil then
            return
        end
        local is_new = fiber.clock() - reconnected_at > RECOVERED_AFTER
        backoff = is_new and FIRST_BACKOFF or math.min(2 * backoff, LONGEST_BACKOFF)
        log.warn('Replication has stopped; reconnecting in %.1f s, or when the disk has room: %s', backoff, reason)
        fiber.sleep(backoff)
        while not files.can_write_log() do
            fiber.sleep(DISK_CHECK_INTERVAL)
        end
        reconnected_at = fiber.clock()
        local done, err = pcall(reconnect)
        if not done then
            fiber.testcancel()
            log.warn('Replication could not reconnect: %s', err)
        end
    end)
end

return recovery
