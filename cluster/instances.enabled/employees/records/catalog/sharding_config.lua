-- What config.yaml says about the shards.
local sharding_config = {}

---@class Shard
---@field weight number
---@field replicas table<string, {uri: string|table, login: string?, password: string?}> By the name of the node, with vshard's user.

---@class ShardingConfig
---@field bucket_count integer
---@field index_name string
---@field shard_name string? The replica set of this node.
---@field shards table<string, Shard> By the name of the replica set.

---@type ShardingConfig?
local current
local is_replaced = false
local config_watcher

local function has_role(config, instance_name, wanted)
    for _, role in ipairs(config:get('sharding.roles', {instance = instance_name}) or {}) do
        if role == wanted then
            return true
        end
    end
    return false
end

local function read_replica(config, name)
    local address = config:instance_uri('sharding', {instance = name})
    local uri = address.params and {uri = address.uri, params = address.params} or address.uri
    return {uri = uri, login = address.login, password = address.password}
end

---@return table<string, Shard>
local function read_shards(config)
    local shards = {}
    for name, instance in pairs(config:instances()) do
        if has_role(config, name, 'storage') then
            local shard = shards[instance.replicaset_name] or {weight = config:get('sharding.weight', {instance = name}), replicas = {}}
            shard.replicas[name] = read_replica(config, name)
            shards[instance.replicaset_name] = shard
        end
    end
    return shards
end

-- Returns nil on Tarantool 2.6.
local function find_config()
    local config = package.loaded.config
    return config ~= nil and config.instances ~= nil and config or nil
end

--- Reads the configuration that Tarantool has applied. A node that was a storage once stays one, as it does for vshard.
function sharding_config.refresh()
    local config = not is_replaced and find_config()
    if not config or not has_role(config, nil, 'storage') then
        return
    end
    current = {
        bucket_count = config:get('sharding.bucket_count'),
        index_name = config:get('sharding.shard_index'),
        -- box.info has that name only some time after an upgrade from Tarantool 2.
        shard_name = config:info('v2').hierarchy.replicaset,
        shards = read_shards(config),
    }
    -- A reload configures vshard also if a role then refuses its settings.
    config_watcher = config_watcher or box.watch('config.info', function(_, info)
        if not info.status:endswith('_in_progress') then
            sharding_config.refresh()
        end
    end)
end

--- For a process without the configuration of Tarantool 3.
---@param given ShardingConfig
function sharding_config.replace(given)
    current = given
    is_replaced = true
end

--- Returns nil on a node that is no storage.
---@return ShardingConfig?
function sharding_config.get()
    return current
end

--- True if config.yaml has an instance with the sharding role `router`.
function sharding_config.has_routers()
    local config = find_config()
    for name in pairs(config and config:instances() or {}) do
        if has_role(config, name, 'router') then
            return true
        end
    end
    return false
end

return sharding_config
