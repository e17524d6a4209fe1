-- A stand-in for vshard, for tests on machines without it: what Tarantool and catalog/vshard.lua use of a storage.
local fiber = require('fiber')
local log = require('log')
local buckets = require('vshard.buckets')
local consts = require('vshard.consts')
local exports = require('vshard.storage.exports')
local leadership = require('replicaset.leadership')
local moves = require('vshard.moves')

-- Seconds.
local INTERVAL = 0.1

local services = {bucket_test_send = function() end}

local settings
local has_stored_schema = false
local internal = {errinj = moves.pauses}

local function target_of(name)
    local total = 0
    for _, shard in pairs(settings.sharding) do
        total = total + shard.weight
    end
    return math.ceil(settings.bucket_count * settings.sharding[name].weight / total)
end

-- Each leader gives away what it has beyond its share.
local function rebalance(own)
    for name in pairs(settings.sharding) do
        while buckets.count() > target_of(own) and buckets.first('active') ~= nil
            and moves.call(name, 'has_room', target_of(name)) do
            assert(moves.send(buckets.first('active'), name))
        end
    end
end

-- For Tarantool 2.6. On Tarantool 3, a founder creates the role later, and with these privileges.
local function grant_functions()
    if not box.schema.role.exists('sharding') then
        return
    end
    for name in pairs(exports.log[1].funcs) do
        box.schema.role.grant('sharding', 'execute', 'function', name, {if_not_exists = true})
    end
end

local function store_schema()
    exports.deploy_funcs(exports.log[1])
    grant_functions()
    buckets.create_schema(consts.VERSION >= '0.1.41' and 4 or 3)
    has_stored_schema = true
end

local function work(own)
    if consts.VERSION >= '1.0.0' and not has_stored_schema and not box.info.ro then
        store_schema()
    end
    if buckets.has_schema() and leadership.may_write() then
        moves.recover()
        if settings.rebalancer_mode ~= 'off' and moves.is_rebalancing then
            rebalance(own)
        end
    end
end

local function work_forever(own)
    while true do
        local done, err = pcall(work, own)
        if not done then
            log.warn('Buckets were not moved: %s', err)
        end
        fiber.sleep(INTERVAL)
    end
end

-- As in vshard before 1.0.0, only a node that is writable now gets the schema.
local function cfg(options, instance)
    for name, shard in pairs(options.sharding) do
        if shard.replicas[instance] ~= nil then
            if _TARANTOOL:startswith('2.') then
                require('records.catalog.sharding_config').replace({
                    bucket_count = options.bucket_count,
                    index_name = options.shard_index or 'bucket_id',
                    shard_name = name,
                    shards = options.sharding,
                })
            end
            moves.configure(options.sharding, name)
            if settings == nil then
                fiber.new(work_forever, name)
            end
        end
    end
    settings, internal.current_cfg = options, options
    buckets.index_name = options.shard_index or 'bucket_id'
    if not box.info.ro then
        store_schema()
    end
end

-- The worker never sleeps for long.
local function wake() end

return {
    is_stand_in = true,
    consts = consts,
    storage = {
        cfg = cfg,
        _call = function(name) return services[name]() end,
        bucket_force_create = buckets.create,
        bucket_pin = function(id) return buckets.set(id, 'pinned') end,
        bucket_refrw = buckets.hold,
        bucket_unrefrw = buckets.release,
        bucket_send = moves.send,
        on_bucket_event = buckets.on_event,
        rebalancer_disable = function() moves.is_rebalancing = false end,
        rebalancer_enable = function() moves.is_rebalancing = true end,
        rebalancer_wakeup = wake,
        recovery_wakeup = wake,
        garbage_collector_wakeup = wake,
        serve = moves.serve,
        internal = internal,
    },
}
