-- The only module that calls vshard. Tarantool loads and configures vshard before the roles, if config.yaml has `sharding`.
local fiber = require('fiber')
local members = require('replicaset.members')
local net_box = require('net.box')
local validation = require('records.values.validation')

local vshard = {}

-- Seconds. vshard has no settings for these. Its own values, 5 to 300, keep a bucket locked beyond the deadline of a request
-- when a node fails during a move.
local TIMES = {
    -- A chunk has 1,000 rows. A move times out if the network needs longer for them.
    DEFAULT_BUCKET_CHUNK_TIMEOUT = 3,
    DEFAULT_BUCKET_SYNC_TIMEOUT = 1,
    GC_BACKOFF_INTERVAL = 0.5,
    MASTER_SEARCH_BACKOFF_INTERVAL = 0.25,
    MASTER_SEARCH_IDLE_INTERVAL = 1,
    MASTER_SEARCH_TIMEOUT = 1,
    REBALANCER_WORK_INTERVAL = 1,
    RECOVERY_BACKOFF_INTERVAL = 0.25,
    RECOVERY_GET_STAT_TIMEOUT = 1,
    -- Each bucket waits for one such step, 0.1 by default.
    WAIT_LSN_STEP = 0.005,
}

-- Seconds.
local CONFIRMATION_TIMEOUT, FOLLOWER_TIMEOUT = 0.25, 1

-- Earlier releases do not wait for followers before a move, and cannot tell after a failover which copy of a bucket is newer.
local MIN_VERSION = '0.1.41'
local IS_BUCKET_TYPE = validation.set({'unsigned', 'integer', 'number'})

local storage
local is_paused = false

-- Before a move, vshard asks the followers whether the bucket is read-only. They can have that row without its confirmation,
-- and their refusal would end the whole pass of the rebalancer.
local function waiting_for_confirmation(call)
    return function(name, ...)
        local deadline = fiber.clock() + CONFIRMATION_TIMEOUT
        for _, bucket in ipairs(name == 'bucket_test_send' and (...) or {}) do
            while (box.space._bucket:get(bucket) or {}).status == 'active' and fiber.clock() < deadline do
                fiber.sleep(0.001)
            end
        end
        return call(name, ...)
    end
end

-- `on_event(kind, space_name)` is called in each transaction that receives or collects rows. Does nothing on a node that is no storage.
function vshard.attach(on_event)
    local loaded = rawget(_G, 'vshard')
    local internal = loaded and loaded.storage and loaded.storage.internal
    if storage ~= nil or internal == nil or internal.current_cfg == nil then
        return
    end
    storage = loaded.storage
    storage._call = waiting_for_confirmation(storage._call)
    storage.on_bucket_event(function(event, _, data)
        on_event(event == 'bucket_data_recv_txn' and 'receive' or 'collect', data.spaces[1])
    end)
end

-- For backup/open.lua, which runs no vshard: the catalog then takes the data for that of a shard. No bucket can move.
function vshard.assume(bucket_count, shard_index)
    storage = {internal = {current_cfg = {bucket_count = bucket_count, shard_index = shard_index}}}
end

local function number_of(version)
    local major, minor, patch = version:match('(%d+)%.(%d+)%.(%d+)')
    return (major * 1000 + minor) * 1000 + patch
end

function vshard.is_older_than(version)
    return storage ~= nil and number_of(_G.vshard.consts.VERSION) < number_of(version)
end

function vshard.too_old(subject)
    return ('%s is too old: upgrade to %s or later, or no buckets are created or moved'):format(subject, MIN_VERSION)
end

function vshard.version_problem()
    return vshard.is_older_than(MIN_VERSION) and vshard.too_old('vshard ' .. _G.vshard.consts.VERSION) or nil
end

-- Whether another member has MIN_VERSION; nil if it cannot tell now. No call returns the version, but that one added this service.
function vshard.is_supported_on(name)
    local connection = net_box.connect(vshard.shards()[vshard.shard_name()].replicas[name].uri, {wait_connected = false})
    local options = {timeout = FOLLOWER_TIMEOUT}
    local done, err = pcall(connection.call, connection, 'vshard.storage._call', {'bucket_test_send', {}, options}, options)
    connection:close()
    if done or tostring(err):find('attempt to call') then
        return done
    end
    return nil
end

function vshard.shorten_waits()
    for name, seconds in pairs(TIMES) do
        _G.vshard.consts[name] = seconds
    end
end

function vshard.is_on()
    return storage ~= nil
end

function vshard.bucket_count()
    return storage.internal.current_cfg.bucket_count
end

function vshard.index_name()
    return storage and storage.internal.current_cfg.shard_index or 'bucket_id'
end

-- The index by which vshard moves the rows of a space, or nil.
function vshard.index_of(space)
    local index = space.index[vshard.index_name()]
    return index and IS_BUCKET_TYPE[index.parts[1].type] and index
end

function vshard.shard_name()
    return storage.internal.this_replicaset.id
end

-- {name -> {weight, replicas = {name -> {uri}}}}
function vshard.shards()
    return storage.internal.current_cfg.sharding
end

-- True if config.yaml has an instance with the sharding role `router`. Tarantool 2.6 runs none.
function vshard.has_routers()
    local config = package.loaded.config
    for name in pairs(config and config.instances and config:instances() or {}) do
        if validation.set(config:get('sharding.roles', {instance = name}) or {}).router then
            return true
        end
    end
    return false
end

function vshard.hold(bucket)
    return storage.bucket_refrw(bucket) == true
end

function vshard.release(bucket)
    storage.bucket_unrefrw(bucket)
end

-- Without the fields that its release adds to `_bucket`, vshard can remove a bucket from both sides of a move.
function vshard.has_current_schema()
    local schema = package.loaded['vshard-ee.storage.schema'] or package.loaded['vshard.storage.schema']
    return box.space._bucket ~= nil and schema.current_version() >= schema.latest_version
end

-- vshard creates and upgrades its schema only on a node that is writable while it is configured. With elections, none may ever be.
function vshard.update_schema()
    storage.cfg(storage.internal.current_cfg, members.self())
end

-- A new leader recovers no bucket until every member has answered, the failed one too, because it could lack changes of an
-- asynchronous `_bucket`. Call this only if `_bucket` is synchronous: the election has then ruled that out.
function vshard.skip_wait_for_members()
    local internal = storage.internal
    if internal.master_sync_fiber ~= nil then
        internal.master_sync_fiber:cancel()
        internal.master_sync_fiber, internal.is_bucket_in_sync = nil, true
    end
end

-- vshard keeps calling the last leader of a shard while its connection is open, as after a freeze or a power failure.
function vshard.locate_leader(name)
    local other = (storage.internal.replicasets or {})[name]
    if other ~= nil then
        other:locate_master()
    end
end

-- While one leader is paused, the rebalancer plans no move in the whole cluster. One that an operator has disabled stays so.
function vshard.pause_rebalancer()
    if not is_paused and storage.internal.is_rebalancer_active ~= false then
        storage.rebalancer_disable()
        is_paused = true
    end
end

function vshard.resume_rebalancer()
    if is_paused then
        storage.rebalancer_enable()
        storage.rebalancer_wakeup()
        is_paused = false
    end
end

local are_collections_skipped = false

--- vshard ends each reload of config.yaml with a full garbage collection, to close unused connections a little sooner. With hundreds
--- of spaces, that holds the node long enough for an election. Idempotent.
function vshard.skip_full_collections()
    if are_collections_skipped then
        return
    end
    are_collections_skipped = true

    local storage = rawget(_G, 'vshard').storage
    local configure = storage.cfg
    storage.cfg = function(...)
        local collect = collectgarbage
        rawset(_G, 'collectgarbage', function(option, ...)
            return option ~= nil and collect(option, ...)
        end)
        local is_done, result = pcall(configure, ...)
        rawset(_G, 'collectgarbage', collect)
        if not is_done then
            error(result, 0)
        end
        return result
    end
end

return vshard
