-- The options of Tarantool that a node with our roles has unless config.yaml sets them, and the grants of its users. Tarantool 3 reads
-- them through internal/config/extras.lua, and Tarantool 2.6 through tarantool2/config.lua.
-- src/config/options/default-options.ts repeats the options for the gateway, and a test compares both.
local default_options = {}

local MEBIBYTE = 2 ^ 20

local OPTIONS = {
    compat = {
        -- Writes without a quorum wait. A rollback after a timeout could undo what the next leader confirms (error 216).
        replication_synchro_timeout = 'new',
    },
    database = {
        -- Without MVCC, reads on the leader return rows that no quorum has confirmed.
        use_mvcc_engine = true,
    },
    feedback = {
        -- A node sends nothing to the makers of Tarantool.
        enabled = false,
    },
    iproto = {
        -- Requests in progress. Each write that waits for a quorum counts; at the limit, not even a returning follower can connect to
        -- confirm them. So this must exceed the writes of all gateways, 256 each, and MAX_WAITING_REQUESTS.
        net_msg_max = 16384,
        -- A gateway sends the reads of many requests in one call, which can exceed Tarantool's 16 kB.
        readahead = 131072,
    },
    memtx = {
        -- Room for some millions of small rows: docs/sizing.md.
        memory = 512 * MEBIBYTE,
    },
    replication = {
        -- Seconds. A node that restarts while another is down neither votes nor serves for this long.
        connect_timeout = 5,
        -- A leader without a majority stops writing before another node can be elected.
        election_fencing_mode = 'strict',
        -- Seconds. A split vote pauses the writes for this long.
        election_timeout = 1,
        -- A year. A node stays a read-only orphan while its replication lag exceeds this, and the lag includes clock skew: with
        -- Tarantool's 10 s, a clock that is 10 s ahead keeps the node an orphan.
        sync_lag = 31536000,
        -- No limit, because a transaction that waits for room meets bugs of Tarantool: synchronous_queue.lua.
        synchro_queue_max_size = 0,
        -- Seconds between heartbeats. Followers elect after four without a heartbeat; a leader without a quorum steps down after two.
        timeout = 0.25,
    },
    snapshot = {
        -- Logs are removed after a snapshot. Tarantool makes one per hour, and an hour of logs can fill a disk.
        by = {wal_size = 512 * MEBIBYTE},
    },
    wal = {
        -- A write is on the disks of a majority before it is acknowledged. With `write`, a power failure of several hosts can lose it.
        mode = 'fsync',
    },
}

local GATEWAY_USER = 'gateway'
-- records/operations.lua lists what each function serves. The gateway needs no other privilege.
local GATEWAY_FUNCTIONS = {
    'replicaset.status',
    'records.get',
    'records.pages',
    'records.write',
    'records.diagnosis',
    'replicaset.transfer_leadership',
}
-- For the user of replication: an early election, and a leadership transfer.
local PEER_FUNCTIONS = {
    'replicaset.is_leader_down',
    'replicaset.yield_candidacy',
    'replicaset.can_take_over',
    'replicaset.start_election',
    'replicaset.is_transferring',
}

---@param options table
---@param ... string The keys of nested maps.
---@return any
local function get(options, ...)
    local value = options
    for _, key in ipairs({...}) do
        if type(value) ~= 'table' then
            return nil
        end
        value = value[key]
    end
    return value
end

---@param list any
---@return any[]
local function as_list(list)
    return type(list) == 'table' and list or {}
end

---@param configured table
---@return boolean
local function has_elections(configured)
    return get(configured, 'replication', 'failover') == 'election'
end

---@param configured table
---@return boolean
local function has_records_role(configured)
    local roles = as_list(configured.roles)
    for _, role in ipairs(roles) do
        if role == 'roles.records' then
            return true
        end
    end
    -- Another role can load ours as its dependency.
    return #roles > 0 and has_elections(configured) and get(configured, 'roles_cfg', 'roles.records') ~= nil
end

---@param functions string[]
---@return {privileges: table[]}
local function allow_calls(functions)
    return {privileges = {{permissions = {'execute'}, functions = table.copy(functions)}}}
end

--- Names only users of config.yaml, because Tarantool would create any other user, without a password.
---@param configured table
---@return table<string, {privileges: table[]}>
local function list_grants(configured)
    local users = {}
    local peer_login = get(configured, 'iproto', 'advertise', 'peer', 'login')
    if type(peer_login) == 'string' and get(configured, 'credentials', 'users', peer_login) ~= nil then
        users[peer_login] = allow_calls(PEER_FUNCTIONS)
    end
    local gateway = get(configured, 'credentials', 'users', GATEWAY_USER)
    -- The roles of a user can withhold a function on purpose, as its `privileges` can.
    if type(gateway) == 'table' and #as_list(gateway.roles) == 0 then
        users[GATEWAY_USER] = allow_calls(GATEWAY_FUNCTIONS)
    end
    return users
end

--- Returns the defaults of a node, in the form of config.yaml. The caller lets each configured value win, also a list of privileges.
--- A node without our role gets nothing. A node without elections only serves reads for another program, and gets only the grants.
---@param configured table The options that config.yaml gives the node.
---@return table
function default_options.of(configured)
    if not has_records_role(configured) then
        return {}
    end
    local defaults = has_elections(configured) and table.deepcopy(OPTIONS) or {}
    defaults.credentials = {users = list_grants(configured)}
    return defaults
end

return default_options
