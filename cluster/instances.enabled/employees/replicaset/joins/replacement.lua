-- Lets an emptied member join again without an election (Tarantool 3).
--
-- The node keeps its name, and gets a new UUID. A follower refuses that change of `_cluster`, and stops replicating, until it has
-- reconnected to the node and seen the new UUID. The leader would then lack its quorum. So the node must listen for a while before it
-- asks for its copy. box.cfg() does both in one step, and waits in between only for absent nodes: so it gets an address that is silent.
local log = require('log')
local socket = require('socket')

local replacement = {}

-- One round is enough on an idle host.
local RECONNECT_ROUNDS = 4

---@param options table the options of box.cfg()
---@return number
local function get_reconnect_seconds(options)
    if options.replication_reconnect_timeout ~= nil then
        return options.replication_reconnect_timeout
    end
    return options.replication_timeout
end

-- True if the node takes the place of a member that had another UUID.
---@param options table the options of box.cfg()
---@param members table[] the rows of the leader's `_cluster`
---@return boolean
function replacement.is_needed(options, members)
    for _, member in ipairs(members) do
        if options.instance_name ~= nil and member[3] == options.instance_name then
            return member[2] ~= options.instance_uuid
        end
    end
    return false
end

-- Runs `join`, which is the first box.cfg(), so that the node listens for a while before it gets its copy.
---@param options table the options of box.cfg()
---@param join fun(options: table)
function replacement.join(options, join)
    local silent = assert(socket('AF_INET', 'SOCK_STREAM', 'tcp'))
    assert(silent:bind('127.0.0.1', 0) and silent:listen(), silent:error())
    local silent_address = ('127.0.0.1:%d'):format(silent:name().port)

    local delayed = table.copy(options)
    delayed.replication = table.copy(options.replication)
    table.insert(delayed.replication, silent_address)
    delayed.replication_connect_timeout = RECONNECT_ROUNDS * get_reconnect_seconds(options)
    log.info('Joining: the members get %s s to notice the new UUID. Meanwhile, a connection to %s fails on purpose',
        delayed.replication_connect_timeout, silent_address)
    join(delayed)

    box.cfg({replication = options.replication})
    box.cfg({replication_connect_timeout = options.replication_connect_timeout})
    silent:close()
end

return replacement
