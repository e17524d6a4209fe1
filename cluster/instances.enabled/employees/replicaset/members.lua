-- The members and users of this replica set, from config.yaml.
local members = {}

local native = {}

function native.self()
    return box.info.name
end

function native.peer_names()
    local names = {}
    for name, instance in pairs(require('config'):instances()) do
        if instance.replicaset_name == box.info.replicaset.name and name ~= box.info.name then
            table.insert(names, name)
        end
    end
    table.sort(names)
    return names
end

function native.peers()
    local peers = {}
    for _, name in ipairs(native.peer_names()) do
        local uri = require('config'):instance_uri('peer', {instance = name})
        table.insert(peers, {name = name, uri = uri.uri, login = uri.login, password = uri.password})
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

-- The names of all other members, sorted. On Tarantool 3, members.peers() needs half a millisecond for each address.
function members.peer_names()
    return engine.peer_names()
end

-- All other members, by name: {name, uri, login, password}, with the login of the replicator.
function members.peers()
    return engine.peers()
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
    return math.floor((#members.peer_names() + 1) / 2) + 1
end

-- Describes the upstream of a peer that box.info.replication has none for.
function members.missing_upstream(name)
    return engine.missing_upstream(name)
end

return members
