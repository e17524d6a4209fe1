-- The members and users of this replica set, from config.yaml.
local members = {}

local native = {}

function native.self()
    return box.info.name
end

local function read_peers()
    local config = require('config')
    local peers = {}
    for name, instance in pairs(config:instances()) do
        if instance.replicaset_name == box.info.replicaset.name and name ~= box.info.name then
            local uri = config:instance_uri('peer', {instance = name}) or {}
            table.insert(peers, {name = name, uri = uri.uri, login = uri.login, password = uri.password})
        end
    end
    table.sort(peers, function(a, b) return a.name < b.name end)
    return peers
end

-- Reading the peers takes half a millisecond for each address, which a failover would spend several times.
---@type table[]?
local kept_peers
local config_watcher
-- False while Tarantool reads config.yaml. A reload yields when it opens the file, so the watcher has run before any peer changes.
local is_config_settled = false

local function forget_peers(_, config_info)
    kept_peers = nil
    is_config_settled = not config_info.status:endswith('_in_progress')
end

function native.peers()
    if kept_peers ~= nil then
        return kept_peers
    end
    config_watcher = config_watcher or box.watch('config.info', forget_peers)

    local peers = read_peers()
    -- A node of Tarantool 2 gets its names only some time after its upgrade.
    local has_names = box.info.name ~= nil and box.info.replicaset.name ~= nil
    if is_config_settled and has_names then
        kept_peers = peers
    end
    return peers
end

function native.users()
    return require('config'):get('credentials.users') or {}
end

function native.name_of(replica)
    return replica.name
end

function native.missing_upstream()
    return nil
end

local engine = native

-- Replaces Tarantool's own configuration.
function members.use(other)
    engine = other
end

-- The name of this node.
function members.self()
    return engine.self()
end

-- All other members, by name: {name, uri, login, password}, with the login of the replicator. The caller must not change the list.
function members.peers()
    return engine.peers()
end

-- The names of all other members, sorted.
function members.peer_names()
    local names = {}
    for i, peer in ipairs(members.peers()) do
        names[i] = peer.name
    end
    return names
end

-- {name -> {password, roles, privileges}}
function members.users()
    return engine.users()
end

-- The name of an entry of box.info.replication, or nil.
function members.name_of(replica)
    return engine.name_of(replica)
end

-- The entry of box.info.replication for a member, or nil.
function members.replica_of(name)
    for _, replica in pairs(box.info.replication) do
        if engine.name_of(replica) == name then
            return replica
        end
    end
    return nil
end

-- The smallest majority of the members.
function members.quorum()
    return math.floor((#members.peers() + 1) / 2) + 1
end

-- Describes the upstream of a peer that box.info.replication has none for.
function members.missing_upstream(name)
    return engine.missing_upstream(name)
end

return members
