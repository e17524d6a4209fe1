-- The only module that calls vshard. Tarantool loads and configures vshard before the roles, if config.yaml has `sharding`.
local fiber = require('fiber')
local members = require('replicaset.members')
local sharding_config = require('records.catalog.sharding_config')
local validation = require('records.values.validation')
local vshard_version = require('records.catalog.vshard_version')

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

-- Seconds that a new leader gives vshard for its schema, before it tries again.
local SCHEMA_TIMEOUT = 10

local IS_BUCKET_TYPE = validation.set({'unsigned', 'integer', 'number'})

local storage
local is_paused = false

-- Before a move, vshard asks each follower whether the bucket is read-only, and a refusal ends the whole pass of the rebalancer. So the
-- follower replies only when it has that state, for as long as the leader waits. vshard's own wait for the followers is not enough: it
-- does not wait for the confirmation of the row, and in releases up to 1.0.0 it stops at the first unused replica id.
local function waiting_for_replication(call)
    return function(name, ...)
        local deadline = fiber.clock() + TIMES.DEFAULT_BUCKET_SYNC_TIMEOUT
        for _, bucket in ipairs(name == 'bucket_test_send' and (...) or {}) do
            while (box.space._bucket:get(bucket) or {}).status ~= 'readonly' and fiber.clock() < deadline do
                fiber.sleep(0.001)
            end
        end
        return call(name, ...)
    end
end

-- Called with each configuration. `on_event(kind, space_name)` is called in each transaction that receives or collects rows.
-- Does nothing on a node that is no storage.
function vshard.attach(on_event)
    if storage == nil and rawget(_G, 'vshard') == nil then
        return
    end
    sharding_config.refresh()
    if storage ~= nil or sharding_config.get() == nil then
        return
    end
    -- A reload can have added `sharding` to a running node.
    vshard_version.assert_supported({'storage'})
    storage = _G.vshard.storage
    storage._call = waiting_for_replication(storage._call)
    storage.on_bucket_event(function(event, _, data)
        on_event(event == 'bucket_data_recv_txn' and 'receive' or 'collect', data.spaces[1])
    end)
end

-- For backup/open.lua, which runs no vshard: the catalog then takes the data for that of a shard. No bucket can move.
function vshard.assume(bucket_count, shard_index)
    sharding_config.replace({bucket_count = bucket_count, index_name = shard_index or 'bucket_id', shards = {}})
    storage = {}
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
    return sharding_config.get().bucket_count
end

function vshard.index_name()
    return storage and sharding_config.get().index_name or 'bucket_id'
end

-- The index by which vshard moves the rows of a space, or nil.
function vshard.index_of(space)
    local index = space.index[vshard.index_name()]
    return index and IS_BUCKET_TYPE[index.parts[1].type] and index
end

function vshard.shard_name()
    return sharding_config.get().shard_name
end

---@return table<string, Shard>
function vshard.shards()
    return sharding_config.get().shards
end

vshard.has_routers = sharding_config.has_routers

function vshard.hold(bucket)
    return storage.bucket_refrw(bucket) == true
end

function vshard.release(bucket)
    storage.bucket_unrefrw(bucket)
end

-- Data that an older vshard has written lacks the field `opts` of `_bucket`. Without it, vshard can remove a bucket from both sides of
-- a move.
function vshard.has_current_schema()
    local field = box.space._bucket ~= nil and box.space._bucket:format()[4]
    return field and field.name == 'opts' or false
end

-- On a new leader: returns when vshard has created or upgraded its schema, which it does as soon as the node is writable.
function vshard.wait_for_schema()
    if vshard_version.is_older_than('1.0.0') and not vshard.has_current_schema() then
        -- These releases do so only while they are configured. With elections, no node may be writable at that time.
        storage.cfg(storage.internal.current_cfg, members.self())
    end
    local deadline = fiber.clock() + SCHEMA_TIMEOUT
    while not vshard.has_current_schema() do
        if box.info.ro then
            box.error(box.error.READONLY)
        elseif fiber.clock() > deadline then
            error(('vshard has not stored its schema within %d s; its lines in this log say why'):format(SCHEMA_TIMEOUT), 0)
        end
        fiber.sleep(0.001)
    end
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
