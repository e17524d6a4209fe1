-- The start of a node without data, on both engines: docs/decisions/0026.
--
-- It joins a replica set that has a leader. Only all members together can found a new one: if some have no data, the
-- data may be on a member that is down.
local errno = require('errno')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local msgpack = require('msgpack')
local socket = require('socket')
local uri = require('uri')

-- Seconds.
local BALLOT_TIMEOUT = 0.5

-- IPROTO: VOTE requests a ballot, which a node returns before it has data and users. IS_RO is `is_loading` on Tarantool
-- 2.6.
local VOTE, BALLOT = 0x44, 0x29
local IS_RO_CFG, VCLOCK, IS_RO = 0x01, 0x02, 0x04
local GREETING_SIZE, LENGTH_SIZE = 128, 5

local bootstrap = {
    -- Seconds between two reports of what is missing.
    REPORT_INTERVAL = 5,
    -- A year, for replication_connect_timeout.
    NO_TIMEOUT = 365 * 24 * 3600,
}

-- Raises an error when the reply is missing or incomplete.
local function request_ballot(connection)
    local deadline = fiber.clock() + BALLOT_TIMEOUT
    local function read(size)
        return connection:read(size, math.max(0, deadline - fiber.clock()))
    end
    read(GREETING_SIZE)
    local request = msgpack.encode(setmetatable({[0x00] = VOTE, [0x01] = 1}, {__serialize = 'map'}))
    connection:write(msgpack.encode(#request) .. request)
    local reply = read(msgpack.decode(read(LENGTH_SIZE)))
    local _, position = msgpack.decode(reply)
    return (msgpack.decode(reply, position))[BALLOT]
end

-- Returns nil and the reason if the node sends none.
local function ballot_of(address)
    local connection = socket.tcp_connect(address.host, address.service, BALLOT_TIMEOUT)
    if connection == nil then
        return nil, errno.strerror()
    end
    local done, ballot = pcall(request_ballot, connection)
    connection:close()
    return done and ballot or nil, 'No reply'
end

-- Requests the ballots of all `list` ({uri}) at once. Returns {leader, leader_vclock, holders, missing}: the leader is an entry of
-- `list` or nil, `holders` are the addresses of nodes with data, `missing` those of nodes that did not reply, with the
-- reason.
function bootstrap.survey(list)
    local found = {leader = nil, holders = {}, missing = {}}
    local workers = {}
    for i, peer in ipairs(list) do
        workers[i] = fiber.new(function()
            local address = uri.parse(peer.uri)
            local name = (address.ipv6 and '[%s]:%s' or '%s:%s'):format(address.host or 'localhost', address.service)
            local ballot, problem = ballot_of(address)
            if ballot == nil then
                table.insert(found.missing, ('%s (%s)'):format(name, problem))
            elseif next(ballot[VCLOCK]) ~= nil then
                table.insert(found.holders, name)
                if not ballot[IS_RO_CFG] and not ballot[IS_RO] then
                    found.leader = peer
                    found.leader_vclock = ballot[VCLOCK]
                end
            end
        end)
        workers[i]:set_joinable(true)
    end
    for _, worker in ipairs(workers) do
        local done, err = worker:join()
        if not done then
            error(err, 0)
        end
    end
    table.sort(found.holders)
    table.sort(found.missing)
    return found
end

-- Logs what a node without data waits for.
function bootstrap.report(found)
    local missing = #found.missing > 0 and table.concat(found.missing, ', ') or 'none'
    if #found.holders > 0 then
        log.warn('No data here: waiting for a leader to join. Nodes with data: %s. Missing nodes: %s',
            table.concat(found.holders, ', '), missing)
    else
        log.warn('No data here: a new replica set needs all of its nodes. Missing nodes: %s', missing)
    end
end

-- While box.cfg() waits for all of `list`: reports what is missing, and calls `restart(purpose)` when a leader can be
-- joined without the missing nodes. Returns a function that ends this.
function bootstrap.watch(list, restart)
    return fibers.loop('bootstrap', function()
        fiber.sleep(bootstrap.REPORT_INTERVAL)
        local found = bootstrap.survey(list)
        if found.leader == nil then
            bootstrap.report(found)
        elseif #found.missing > 0 then
            restart('join the leader')
        end
    end)
end

return bootstrap
