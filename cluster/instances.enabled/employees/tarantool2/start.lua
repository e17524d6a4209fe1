#!/usr/bin/env tarantool
-- Runs one node of config.yaml on Tarantool 2.6, which is for development. Reads what Tarantool 3 would read, replaces
-- its election by election.lua, and loads the same roles.
--
--     tarantool tarantool2/start.lua --name instance001 --config config.yaml
--
-- Data is in var/lib/<name>, pid file and console socket in var/run/<name>, or where TT_WAL_DIR, TT_SNAPSHOT_DIR,
-- TT_VINYL_DIR, TT_PROCESS_PID_FILE and TT_CONSOLE_SOCKET say.
local fio = require('fio')

local application = fio.dirname(fio.dirname(fio.abspath(arg[0])))
package.path = application .. '/?.lua;' .. package.path

local console = require('console')
local fiber = require('fiber')
local log = require('log')
local socket = require('socket')
local uri = require('uri')
local bootstrap = require('replicaset.bootstrap')
local config = require('tarantool2.config')
local credentials = require('tarantool2.credentials')
local election = require('tarantool2.election')
local exposure = require('replicaset.exposure')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local leadership = require('replicaset.leadership')
local log_position = require('tarantool2.log_position')
local members = require('replicaset.members')
local memory_limit = require('replicaset.memory_limit')
local peers = require('replicaset.peers')
local restart = require('tarantool2.restart')
local safe_snapshots = require('tarantool2.safe_snapshots')
local sharding = require('tarantool2.sharding')
local term_store = require('tarantool2.term_store')
local transfer = require('replicaset.transfer')

-- Seconds.
local FIRST_START_TIMEOUT = 10
-- Bytes. After an election the followers reconnect, and for each the leader reads its last log file up to the
-- follower's position before it sends any row, also the one that makes it writable: 5 ms for a megabyte.
local LOG_FILE_SIZE = 256 * 1024

local function parse_arguments()
    local options = {}
    for i = 1, #arg, 2 do
        options[arg[i]] = arg[i + 1]
    end
    local name, path = options['--name'], options['--config']
    if #arg ~= 4 or name == nil or path == nil then
        error('Usage: tarantool start.lua --name <instance> --config <config.yaml>', 0)
    end
    return name, path
end

local function peers_of(configuration)
    local list = {}
    for _, member in ipairs(configuration.members) do
        if member.name ~= configuration.name then
            table.insert(list, {
                name = member.name,
                uri = member.uri,
                login = configuration.login,
                password = configuration.password,
            })
        end
    end
    return list
end

local function replace_tarantool_3(configuration)
    leadership.use(election.leadership)
    transfer.use(election.transfer)
    members.use({
        self = function() return configuration.name end,
        peers = function() return peers_of(configuration) end,
        users = function() return configuration.users end,
        name_of = function(replica) return configuration.names[replica.uuid] end,
        missing_upstream = election.missing_upstream,
    })
end

local function settings_of(configuration)
    return {
        listen = configuration.listen,
        instance_uuid = configuration.uuid,
        replicaset_uuid = configuration.replicaset_uuid,
        readahead = configuration.readahead,
        net_msg_max = configuration.net_msg_max,
        memtx_memory = configuration.memtx_memory,
        memtx_max_tuple_size = configuration.memtx_max_tuple_size,
        wal_mode = configuration.wal_mode,
        wal_max_size = LOG_FILE_SIZE,
        checkpoint_wal_threshold = configuration.snapshot_wal_size,
        wal_dir = configuration.wal_dir,
        memtx_dir = configuration.snapshot_dir,
        vinyl_dir = configuration.vinyl_dir,
        pid_file = configuration.pid_file,
        replication_timeout = configuration.timeout,
        replication_connect_quorum = 0,
        read_only = true,
        feedback_enabled = false,
    }
end

local function replication_uri(configuration, member)
    return ('%s:%s@%s'):format(configuration.login, configuration.password, member.uri)
end

-- Tarantool 2.6 has the member with the lowest UUID found the replica set.
local function is_founder(configuration)
    for _, member in ipairs(configuration.members) do
        if member.uuid < configuration.uuid then
            return false
        end
    end
    return true
end

-- With all members, because two replica sets can never be joined. Only the founder is writable: Tarantool 2.6 lets a
-- node found a replica set alone when all others are read-only.
local function found_together(configuration, list, settings)
    settings.replication = {}
    for _, member in ipairs(configuration.members) do
        table.insert(settings.replication, replication_uri(configuration, member))
    end
    settings.replication_connect_quorum = #configuration.members
    if is_founder(configuration) then
        -- The survey has just found the others, without data.
        settings.read_only = false
        settings.replication_connect_timeout = FIRST_START_TIMEOUT
        box.cfg(settings)
        return
    end
    settings.replication_connect_timeout = bootstrap.NO_TIMEOUT
    local stop_watching = bootstrap.watch(list, restart.now)
    box.cfg(settings)
    stop_watching()
    if log_position.last_term() > 0 then
        -- Tarantool 2.6 can copy the data of a follower, which may lack confirmed rows.
        restart.discard_data(configuration)
        restart.now('resync from the leader')
    end
end

-- Tarantool 2.6 cannot repeat a copy that the death of its source has cut short: it would wait for that node, and then panic.
local function join(configuration, leader, settings)
    settings.replication = {replication_uri(configuration, leader)}
    local address = uri.parse(leader.uri)
    local stop_watching = fibers.loop('join', function()
        local connection = socket.tcp_connect(address.host, address.service, FIRST_START_TIMEOUT)
        -- A node sends only its greeting, so this returns when the connection ends.
        local _ = connection and connection:read(2 ^ 16)
        fiber.testcancel()
        restart.now('join the next leader')
    end)
    box.cfg(settings)
    stop_watching()
end

-- A node without data joins the leader. If no member has data, they found the replica set together.
local function start_empty(configuration, list, settings, has_been_member)
    local report_at = fiber.clock() + bootstrap.REPORT_INTERVAL
    while true do
        local found = bootstrap.survey(list)
        if found.leader ~= nil then
            return join(configuration, found.leader, settings)
        end
        -- The founder waits until all others listen, to know that none has data.
        local can_found = #found.holders == 0 and (#found.missing == 0 or not is_founder(configuration))
        if can_found and not has_been_member then
            found_together(configuration, list, settings)
            return
        end
        if fiber.clock() >= report_at then
            bootstrap.report(found)
            report_at = fiber.clock() + bootstrap.REPORT_INTERVAL
        end
        fiber.sleep(0.02)
    end
end

-- Creates what elections need, on the founder.
local function create_election_schema(configuration)
    local known = {}
    local last_id = 0
    for _, row in box.space._cluster:pairs() do
        known[row.uuid] = true
        last_id = math.max(last_id, row.id)
    end
    for _, member in ipairs(configuration.members) do
        if not known[member.uuid] then
            last_id = last_id + 1
            box.space._cluster:insert({last_id, member.uuid})
        end
    end
    local terms = box.schema.space.create('election_terms', {if_not_exists = true})
    terms:format({
        {name = 'term', type = 'unsigned'},
        {name = 'leader', type = 'unsigned'},
        {name = 'vclock', type = 'array'},
    })
    terms:create_index('term', {parts = {'term'}, if_not_exists = true})
    credentials.ensure(configuration.users)
    credentials.ensure_peer_functions(configuration.login, election.function_names())
end

-- The founder begins no election before every other node has joined and started: one that is still starting when there is a term
-- cannot tell that it joined the founder, and not a follower.
local function wait_for_starts(list)
    local by_name, stop = peers.connect(list, function() end)
    local deadline = fiber.clock() + FIRST_START_TIMEOUT
    local started
    repeat
        fiber.sleep(0.005)
        started = 0
        for _, answer in pairs(peers.ask_all(by_name, 'election.state', {}, 0.5, function() return false end)) do
            started = started + (answer.has_started and 1 or 0)
        end
    until started == #list or fiber.clock() >= deadline
    stop()
end

local function apply_roles(configuration)
    sharding.apply(configuration)
    for _, name in ipairs(configuration.roles) do
        local role = require(name)
        role.validate(configuration.roles_cfg[name])
        role.apply(configuration.roles_cfg[name])
    end
end

-- Defines require('config'):reload(), as on Tarantool 3. It updates members, shards, users, memory and settings of roles; everything
-- else needs a restart. Members are added or removed one at a time, and the next one only when every node has read the
-- file: then any two majorities, by either file, have a node in common (Ongaro's dissertation, 4.1).
local function define_reload(path, configuration)
    package.loaded.config = {
        reload = function()
            local next = config.load(path, configuration.name)
            for _, key in ipairs({'members', 'names', 'quorum', 'sharding', 'users', 'roles_cfg'}) do
                configuration[key] = next[key]
            end
            if next.memtx_memory > memory_limit.get() then
                box.cfg({memtx_memory = next.memtx_memory})
            end
            election.set_peers(peers_of(configuration))
            if leadership.info().writable then
                credentials.ensure(configuration.users)
            end
            apply_roles(configuration)
            log.info('Configuration reloaded: the quorum is %d of %d', next.quorum, #next.members)
        end,
    }
end

local function start(name, path)
    local configuration = config.load(path, name)
    for _, directory in ipairs({
        configuration.wal_dir, configuration.snapshot_dir, configuration.vinyl_dir,
        fio.dirname(configuration.pid_file), fio.dirname(configuration.console_socket),
    }) do
        fio.mktree(directory)
    end
    local list = peers_of(configuration)
    replace_tarantool_3(configuration)
    election.publish()
    local settings = settings_of(configuration)
    local has_data = #files.find(configuration.snapshot_dir, '*.snap') > 0
    if has_data then
        memory_limit.load_data(settings, configuration.snapshot_dir)
    else
        local saved = term_store.load(fio.pathjoin(configuration.wal_dir, 'election.json'))
        -- A member whose rows have diverged restarts without them, and must come back.
        local has_been_member = saved.term > 0
        if not has_been_member then
            exposure.assert_private({{uri = configuration.listen}}, configuration.users)
        end
        start_empty(configuration, list, settings, has_been_member)
        if box.info.id == 1 and box.space.election_terms == nil then
            box.cfg({read_only = false})
            create_election_schema(configuration)
            wait_for_starts(list)
        end
    end
    box.cfg({read_only = true, replication_connect_quorum = 0})
    memory_limit.watch()
    safe_snapshots.start()
    election.start(configuration, list)
    fio.unlink(configuration.console_socket)
    console.listen('unix/:' .. configuration.console_socket)
    leadership.on_writable(function()
        credentials.ensure(configuration.users)
        return true
    end)
    apply_roles(configuration)
    define_reload(path, configuration)
end

local done, err = pcall(function() start(parse_arguments()) end)
if not done then
    io.stderr:write(('%s\n'):format(err))
    os.exit(1)
end
