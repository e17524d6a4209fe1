-- Creates the buckets of a cluster, once, on one shard. vshard's rebalancer spreads them from there.
--
-- Each leader stores a vote, and then reads the votes of all other shards. The founder is the only shard that has rows;
-- without one, the shard that all votes name. A vote names the first shard of its config.yaml, so leaders with different
-- files cannot both found. Votes and buckets are synchronous, and are read from a majority.
local bucket_states = require('records.catalog.bucket_states')
local buckets = require('records.catalog.buckets')
local change_tasks = require('records.tasks.change_tasks')
local entries = require('records.declaration.entries')
local leadership = require('replicaset.leadership')
local log = require('log')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')
local survey = require('records.sharding.survey')
local task_pause = require('records.tasks.pause')
local task_storage = require('records.tasks.storage')
local vshard = require('records.catalog.vshard')
local write_pause = require('records.storage.write_pause')

local founding = {}

-- In `_schema`: {VOTE, name of a shard, has_rows}.
local VOTE = 'records_founder'
-- Buckets per transaction.
local BATCH = 100
-- Far more than a project declares.
local MAX_TASK_KINDS = 1000

local function commit(change)
    box.begin({is_sync = true})
    change()
    leadership.commit()
end

-- With an asynchronous `_bucket`, a new leader could serve a bucket that the last one has given away.
local function ensure_bucket_space()
    vshard.wait_for_schema()
    if leadership.has_synchronous_spaces() and not box.space._bucket.is_sync then
        write_pause.alter('_bucket', function() box.space._bucket:alter({is_sync = true}) end)
    end
end

-- `has_rows` never changes: another shard may have acted on it.
local function store_vote()
    local first, stored = entries.sorted_keys(vshard.shards())[1], box.space._schema:get(VOTE)
    local vote = {VOTE, first, stored and stored[3] or (stored == nil and (buckets.is_undivided() or ownership.has_rows()))}
    if stored == nil or stored[2] ~= first then
        commit(function() box.space._schema:replace(vote) end)
    end
    return vote
end

-- Returns nil if the node has no spaces of tasks.
local function read_task_kinds(connection)
    local kinds = connection.space[task_storage.KINDS]
    return kinds and kinds:select({}, {limit = MAX_TASK_KINDS})
end

local function read_node(connection)
    local vote, space = connection.space._schema:get(VOTE), connection.space._bucket
    return {
        vote = vote,
        has_buckets = space ~= nil and #space:select({}, {limit = 1}) > 0,
        task_kinds = read_task_kinds(connection),
        are_tasks_paused = connection.space._schema:get(task_pause.KEY) ~= nil,
    }
end

-- A new shard can receive buckets only if it has all their spaces. And it must not run the tasks of a restored copy.
local function take_over_tasks(node)
    if node.task_kinds ~= nil then
        task_storage.create()
        commit(function() change_tasks.take_over(node.task_kinds) end)
    end
    if node.are_tasks_paused then
        commit(task_pause.begin)
    end
end

-- Returns the name of a shard that has buckets; or nil, and why this shard must not create them, if so.
local function ask_others(own)
    local name, has_rows = vshard.shard_name(), own[3]
    local obstacle = not has_rows and own[2] ~= name and 'waiting for another shard to create the buckets' or nil
    for other, shard in pairs(survey.ask(read_node)) do
        local has_voted = false
        for _, node in ipairs(shard.results) do
            if node.has_buckets then
                take_over_tasks(node)
                return other
            elseif node.vote ~= nil and node.vote[3] and has_rows then
                obstacle = ('%s has rows too, so the buckets must be created with vshard.router.bootstrap()'):format(other)
            elseif node.vote ~= nil and not has_rows and (node.vote[3] or node.vote[2] ~= name) then
                obstacle = ('waiting for %s to create the buckets'):format(node.vote[3] and other or node.vote[2])
            end
            has_voted = has_voted or node.vote ~= nil
        end
        if not (has_voted and shard.has_majority) then
            obstacle = shard.error ~= nil and #shard.results == 0
                and ('cannot log in to %s as the user of iproto.advertise.sharding: %s'):format(other, shard.error)
                or ('waiting for %s to start with sharding'):format(other)
        end
    end
    return nil, obstacle
end

-- Continues after the last leader. vshard lets a new bucket begin only as `receiving`.
local function create_buckets()
    commit(function() box.space._schema:replace({buckets.FOUNDER}) end)
    for first = box.space._bucket:count() + 1, buckets.count(), BATCH do
        commit(function()
            for bucket = first, math.min(first + BATCH - 1, buckets.count()) do
                box.space._bucket:insert({bucket, 'receiving'})
                box.space._bucket:replace({bucket, 'active'})
            end
        end)
    end
    log.info('This shard has created the %d buckets of the cluster', buckets.count())
end

local function found_or_join()
    if box.space._schema:get(buckets.FOUNDER) ~= nil then
        return create_buckets()
    elseif not bucket_states.is_empty() then
        return nil
    end
    local holder, obstacle = ask_others(store_vote())
    if holder ~= nil then
        return buckets.is_undivided() and ('%s has the buckets, but this replica set has rows of its own'):format(holder) or nil
    elseif vshard.has_routers() and ownership.has_spaces(spaces.declared()) and not buckets.is_undivided() then
        -- An application that does so at the same time would create each bucket twice.
        return 'waiting for a router to call vshard.router.bootstrap()'
    end
    return obstacle or create_buckets()
end

-- The bucket count with which this shard has joined the cluster; nil until then.
function founding.stored_count()
    local mark = box.space._schema:get(buckets.FOUNDED)
    return mark and mark[2]
end

-- On the leader. Returns what it waits for; nil when the cluster has its buckets.
function founding.ensure()
    ensure_bucket_space()
    if founding.stored_count() == nil then
        local obstacle = found_or_join()
        if obstacle then
            return obstacle
        end
        commit(function() box.space._schema:replace({buckets.FOUNDED, buckets.count()}) end)
    end
    return nil
end

-- On the leader. A bootstrap by an application can bring the bucket at any time.
function founding.pin_home()
    if bucket_states.get()[buckets.HOME] == 'active' then
        commit(function() box.space._bucket:update(buckets.HOME, {{'=', 2, 'pinned'}}) end)
    end
end

return founding
