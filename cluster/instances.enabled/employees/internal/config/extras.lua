-- Runs before the first box.cfg() of Tarantool 3, which loads this module, if it exists, before it reads config.yaml.
-- It supplies the default options, and decides how a node without data starts. By default Tarantool founds a new replica set when
-- more than half of the nodes are present (replication.bootstrap_strategy: auto). That can leave the data behind on an absent node:
-- docs/decisions/0026.
local extras = {}

-- The time that a leader gets to begin the copy for a new node, beyond Tarantool's own timeouts.
local COPY_MARGIN_SECONDS = 2

-- The options that config.yaml gives this node, with its {{ variables }} as they are written. config:get() works only after box.cfg().
local configured_options

-- Returns an absolute path, because box.cfg() changes the working directory.
local function resolve_directory(options, directory)
    local fio = require('fio')
    if options.work_dir ~= nil and not directory:startswith('/') then
        return fio.abspath(fio.pathjoin(options.work_dir, directory))
    end
    return fio.abspath(directory)
end

-- Includes this node, unless it is the only one.
local function list_nodes(options)
    local nodes = {}
    for _, node in ipairs(options.replication ~= nil and options.replication or {}) do
        table.insert(nodes, type(node) == 'table' and node or {uri = node})
    end
    return nodes
end

-- Tarantool would configure vshard after it has created the users, and so while the other nodes join. vshard creates its schema in many
-- transactions, and ends the process if one of them fails, as when a node that has just joined is slow to confirm it.
local function configure_vshard_before_joins()
    local configure_vshard = require('replicaset.private_interfaces').get('internal.config.applier.sharding')
    if configure_vshard ~= nil and not box.info.ro then
        configure_vshard(require('config'))
    end
end

local function join(options)
    -- A read-only node joins a replica set and never founds one: if the leader has failed meanwhile, this process exits.
    options.read_only = true
    box.cfg(options)
    -- Tarantool refuses to make an anonymous replica writable.
    box.cfg({read_only = options.replication_anon == true})
end

local function found(options, nodes)
    local bootstrap = require('replicaset.bootstrap')
    require('replicaset.health.synchronous_schema').begin_founding(#nodes)
    local timeout = options.replication_connect_timeout
    options.replication_connect_timeout = bootstrap.NO_TIMEOUT
    local stop_watching = bootstrap.watch(nodes, require('replicaset.process').restart)
    box.cfg(options)
    stop_watching()
    box.cfg({replication_connect_timeout = timeout})
    configure_vshard_before_joins()
end

local function restart_unless_copy_begins(options)
    local unanswered_copy = require('replicaset.joins.unanswered_copy')
    local seconds = options.replication_connect_timeout + options.replication_synchro_timeout + COPY_MARGIN_SECONDS
    unanswered_copy.watch(seconds, function()
        require('replicaset.process').restart('join again: ' .. unanswered_copy.CAUSE)
    end)
end

---@param node_start NodeStart
local function start_empty(node_start)
    local learner = require('replicaset.joins.learner')
    local replacement = require('replicaset.joins.replacement')
    local options = node_start.options
    local nodes = node_start.nodes
    local leader = require('replicaset.founding_permit').wait(nodes)
    if options.replication == nil then
        return box.cfg(options)
    end
    local membership
    if leader ~= nil then
        membership = learner.read_membership(leader)
        restart_unless_copy_begins(options)
    end
    if membership ~= nil and learner.is_needed(node_start, membership) then
        return learner.join(node_start, leader)
    end
    local stop_watching = require('replicaset.joins.stuck_join').watch()
    if leader == nil then
        found(options, nodes)
    elseif membership ~= nil and replacement.is_needed(options, membership.members) then
        replacement.join(options, join)
    else
        join(options)
    end
    stop_watching()
end

-- Only Tarantool's own copy of the options has the passwords that variables supply.
local function list_users()
    local configuration = require('replicaset.private_interfaces').get('config._configdata')
    if configuration ~= nil then
        return configuration:get('credentials.users') or {}
    end
    return (configured_options.credentials or {}).users or {}
end

-- Replaces the first box.cfg().
local function start(options)
    require('records.catalog.vshard_version').assert_supported((configured_options.sharding or {}).roles)
    local founding_permit = require('replicaset.founding_permit')
    local memory_limit = require('replicaset.memory_limit')
    -- The leader must know the limit of a starting node, too: records/rebuild/obstacles.lua.
    box.broadcast(memory_limit.KEY, options.memtx_memory)
    local directory = resolve_directory(options, options.memtx_dir)
    local node_start = {
        options = options,
        nodes = list_nodes(options),
        roles = configured_options.roles or {},
        directories = {snapshots = directory, logs = resolve_directory(options, options.wal_dir)},
    }
    if #require('replicaset.files').find(directory, '*.snap') == 0 then
        require('replicaset.exposure').assert_private(options.listen ~= nil and options.listen or {}, list_users())
        start_empty(node_start)
    elseif require('replicaset.joins.unfinished_join').is_marked(directory, options.instance_name) then
        require('replicaset.joins.learner').resume(node_start)
    else
        memory_limit.load_data(options, directory)
    end
    founding_permit.revoke()
    memory_limit.watch()
    -- Other programs can write before the roles are loaded.
    require('replicaset.health.local_writes').guard()
end

-- A source of options, like config.yaml. Tarantool asks it at each start and reload, and prefers what earlier sources have set.
local function create_default_source()
    local default_options = require('replicaset.default_options')
    local defaults = {}
    return {
        name = 'defaults of roles.records',
        type = 'instance',
        sync = function(_, _, configured)
            configured_options = configured
            defaults = default_options.of(configured)
        end,
        get = function()
            return defaults
        end,
    }
end

function extras.initialize(config)
    require('replicaset.private_interfaces').check()
    config:_register_source(create_default_source())
    -- Notes the working directory before process.work_dir changes it.
    require('replicaset.process')
    require('records.releases.withheld_spaces').install()
    -- Tarantool stores the users, and vshard its schema, before the roles are loaded.
    require('replicaset.health.synchronous_schema').start()
    require('replicaset.head_start').install()
    require('replicaset.joins.unfinished_join').accept_snapshot()
    -- A node can be elected, and take writes of other programs, before the roles are loaded.
    require('records.rebuild.mirror').start()
    local cfg = box.cfg
    box.cfg = function(options)
        box.cfg = cfg
        local stop_broadcasting = require('replicaset.load_progress').broadcast()
        start(options)
        stop_broadcasting()
    end
    require('replicaset.process').has_start_hook = true
end

function extras.post_apply() end

return extras
