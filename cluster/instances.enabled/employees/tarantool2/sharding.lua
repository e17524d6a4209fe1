-- Applies `sharding` of config.yaml, as Tarantool 3 does. For tests only: vshard does not wait for the majority of
-- commitment.lua, so a failover would lose the rows that it moves.
local fun = require('fun')

local sharding = {}

local function is_storage(config, instance)
    return fun.index('storage', config:get('sharding.roles', {instance = instance}) or {}) ~= nil
end

local function shards_of(config)
    local shards = {}
    for name, instance in pairs(config:instances()) do
        if is_storage(config, name) then
            local shard = shards[instance.replicaset_name]
                or {replicas = {}, weight = config:get('sharding.weight', {instance = name})}
            local peer = config:instance_uri('sharding', {instance = name})
            shard.replicas[name] = {uri = ('%s:%s@%s'):format(peer.login, peer.password, peer.uri)}
            shards[instance.replicaset_name] = shard
        end
    end
    return shards
end

local function grant_functions()
    local exports = require('vshard.storage.exports')
    local version = exports.compile(exports.log[#exports.log])
    exports.deploy_funcs(version)
    for name in pairs(version.funcs) do
        box.schema.role.grant('sharding', 'execute', 'function', name, {if_not_exists = true})
    end
end

function sharding.apply(config, name)
    if not is_storage(config, name) then
        return
    end
    local is_found, vshard = pcall(require, 'vshard')
    if not is_found or not vshard.is_stand_in then
        error('sharding needs Tarantool 3 and vshard: docs/sharding.md', 0)
    end
    rawset(_G, 'vshard', vshard)
    if not box.info.ro then
        grant_functions()
    end
    vshard.storage.cfg({
        sharding = shards_of(config),
        bucket_count = config:get('sharding.bucket_count'),
        rebalancer_mode = config:get('sharding.rebalancer_mode'),
    }, name)
end

return sharding
