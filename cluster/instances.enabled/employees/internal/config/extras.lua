-- Runs before the first box.cfg() of Tarantool 3, which loads this module, if it exists, before it reads config.yaml.
-- By default Tarantool founds a new replica set when more than half of the nodes are present
-- (replication.bootstrap_strategy: auto). That can leave the data behind on an absent node: docs/decisions/0026.
local extras = {}

local function has_data(options)
    local fio = require('fio')
    local files = require('replicaset.files')
    local directory = options.memtx_dir
    if options.work_dir ~= nil and not directory:startswith('/') then
        directory = fio.pathjoin(options.work_dir, directory)
    end
    return #files.find(directory, '*.snap') > 0
end

local function join_or_found(options)
    local bootstrap = require('replicaset.bootstrap')
    -- Includes this node.
    local nodes = {}
    for _, node in ipairs(options.replication) do
        table.insert(nodes, type(node) == 'table' and node or {uri = node})
    end
    if bootstrap.survey(nodes).leader ~= nil then
        -- A read-only node joins a replica set and never founds one: if the leader has failed meanwhile, this process
        -- exits.
        options.read_only = true
        box.cfg(options)
        -- Tarantool refuses to make an anonymous replica writable.
        box.cfg({read_only = options.replication_anon == true})
        return
    end
    require('replicaset.health.synchronous_schema').begin_founding(#nodes)
    local timeout = options.replication_connect_timeout
    options.replication_connect_timeout = bootstrap.NO_TIMEOUT
    local stop_watching = bootstrap.watch(nodes, require('replicaset.process').restart)
    box.cfg(options)
    stop_watching()
    box.cfg({replication_connect_timeout = timeout})
end

-- Replaces the first box.cfg().
local function start(options)
    if options.replication == nil or has_data(options) then
        return box.cfg(options)
    end
    local stop_watching = require('replicaset.joins.stuck_join').watch()
    join_or_found(options)
    stop_watching()
end

function extras.initialize()
    -- Notes the working directory before process.work_dir changes it.
    require('replicaset.process')
    -- Tarantool stores the users, and vshard its schema, before the roles are loaded.
    require('replicaset.health.synchronous_schema').start()
    local cfg = box.cfg
    box.cfg = function(options)
        box.cfg = cfg
        start(options)
    end
end

function extras.post_apply() end

return extras
