-- This replica set as a shard: decides when buckets may move, and reports them in the status.
local announcements = require('records.write.announcements')
local backfill = require('records.storage.backfill')
local bucket_field = require('records.catalog.bucket_field')
local bucket_states = require('records.catalog.bucket_states')
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local entries = require('records.declaration.entries')
local followers = require('records.sharding.followers')
local formats = require('records.catalog.formats')
local founding = require('records.sharding.founding')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local log = require('log')
local readiness = require('replicaset.readiness')
local samples = require('records.catalog.samples')
local shard_index = require('records.sharding.shard_index')
local spaces = require('records.catalog.spaces')
local sweeper = require('records.storage.sweeper')
local task_departure = require('records.tasks.departure')
local vshard = require('records.catalog.vshard')

local shard = {}

-- Seconds.
local INTERVAL = 0.1
local MAX_INTERVAL = 2
-- Each change of the schema needs a new catalog, which takes tens of milliseconds with hundreds of spaces. The next tend() waits this
-- many times as long.
local INTERVAL_FACTOR = 20

-- The last result of founding.ensure().
local awaited
-- {is_ensured, can_differ, ensure_again} of the schema, and the function that ends tend(), while the role runs.
local schema, stop_tending
local cached = {}
-- The set of the buckets that have arrived since the last tend().
local arrived = {}
local is_held = false
---@type SweeperJob
local job

local function find_unprepared_space()
    for _, name in ipairs(entries.sorted_keys(spaces.declared())) do
        if spaces.declared()[name].sharding_key ~= nil and not (box.space[name] and vshard.index_of(box.space[name])) then
            return ('%s has no index of its buckets yet'):format(name)
        end
    end
    for _, row in box.space._space:pairs() do
        if bucket_field.find_in(formats.read_shared(row.name)) and (spaces.declared()[row.name] or {}).sharding_key == nil then
            return ('%s is sharded: declare it with its sharding_key, or list it in removed_spaces'):format(row.name)
        end
    end
    return nil
end

-- The names of the stored key if it is another one; else the declared names, and the former ones.
local function names_of_key(space, rule)
    if rule.key ~= bucket_field.entry_for(space).sharding.key then
        return {rule.key}
    end
    local names, former = indexes.names_of(space.sharding_key, ', '), {}
    for i, field in ipairs(space.sharding_key) do
        former[i] = field.renamed_from or field.name
    end
    return {names, table.concat(former, ', ') ~= names and table.concat(former, ', ') or nil}
end

-- A list of {space, text}, with the same texts as in src/records/store/sharded/sharding-conflict.ts.
local function describe_keys()
    local list = {}
    for _, name in ipairs(entries.sorted_keys(spaces.declared())) do
        local space = spaces.declared()[name]
        local rule = space.sharding_key and (space.bucket_rule or bucket_field.entry_for(space).sharding)
        for _, names in ipairs(rule and names_of_key(space, rule) or {}) do
            local text = ('sharding_key [%s]%s'):format(names, rule.is_by_id and ' (a generated id)' or '')
            table.insert(list, {space = space.declared_name, text = text})
        end
    end
    return list
end

-- Returns {conflicts, first_conflict, unprepared, keys}.
local function inspect_spaces()
    -- That list is replaced whenever a space or its declaration changes.
    if cached.problems ~= spaces.problems() then
        local conflicts = shard_index.conflicts()
        cached = {
            problems = spaces.problems(), unprepared = find_unprepared_space(), keys = describe_keys(),
            conflicts = conflicts, first_conflict = conflicts[entries.sorted_keys(conflicts)[1]],
        }
    end
    return cached
end

-- Why no bucket may leave or arrive, or nil.
local function preparing()
    local count = founding.stored_count()
    if readiness.problem() then
        -- The role only reads, and leaves the buckets to the application.
        return nil
    elseif count == nil then
        return awaited or 'waiting for the buckets to be created'
    elseif count ~= buckets.count() then
        return ('sharding.bucket_count must stay %d'):format(count)
    end
    local is_updating = leadership.may_write() and not (schema.is_ensured() and vshard.has_current_schema())
    local problem = inspect_spaces().first_conflict or inspect_spaces().unprepared
    if problem then
        return problem
    elseif is_updating then
        return 'updating the schema'
    elseif leadership.may_write() and schema.can_differ() then
        return 'completing a release: run `employee-gateway release` again if it was interrupted'
    end
    return nil
end

-- Pausing the rebalancer stops neither a plan that is in progress, nor a move by hand.
local function guard(old, new)
    if stop_tending == nil or new == nil then
        return
    end
    local is_leaving = old ~= nil and old[2] == 'active' and (new[2] == 'readonly' or new[2] == 'sending')
    local is_arriving = old == nil and new[3] ~= nil
    local obstacle = (is_leaving or is_arriving) and preparing()
        or is_leaving and is_held and 'a backup is running'
        or is_leaving and followers.departure_obstacle()
    if not obstacle and new[2] == 'sending' then
        obstacle = task_departure.prepare(new[1])
    end
    if obstacle then
        error(('Bucket %d cannot move now: %s'):format(new[1], obstacle), 0)
    elseif old ~= nil and old[2] == 'receiving' and old[3] ~= nil and new[2] == 'active' then
        arrived[new[1]] = true
        announcements.note_arrival(new[1])
    end
end

-- The index can be younger than the move: vshard removes the rows of a bucket some time after it has left.
local function guard_rows(kind, space_name)
    local conflict = stop_tending ~= nil and inspect_spaces().conflicts[space_name]
    if conflict then
        error(conflict, 0)
    end
    buckets.mark_transaction(kind)
end

-- A move that is cut off ends only when both leaders can ask each other.
local function locate_partners()
    local names = {}
    for _, state in ipairs({'sending', 'receiving'}) do
        for _, row in box.space._bucket.index.status:pairs(state) do
            names[row[3] or ''] = true
        end
    end
    for name in pairs(names) do
        vshard.locate_leader(name)
    end
end

local function tend()
    local started_at = clock.thread()
    local declared = spaces.declared()
    local interval = INTERVAL_FACTOR * (clock.thread() - started_at)
    job.idle_pause = math.min(math.max(INTERVAL, interval), MAX_INTERVAL)
    if samples.take(declared) then
        spaces.invalidate()
    end
    -- On every node, so that the trigger on `_bucket` is set before a move.
    local is_empty = bucket_states.is_empty()
    if not leadership.info().writable or box.space._bucket == nil then
        return
    elseif box.space._bucket.is_sync then
        vshard.skip_wait_for_members()
        founding.pin_home()
        locate_partners()
    end
    for bucket in pairs(table.copy(arrived)) do
        backfill.defaults_in(bucket)
        arrived[bucket] = nil
    end
    if preparing() == nil then
        return (is_held and vshard.pause_rebalancer or vshard.resume_rebalancer)()
    end
    vshard.pause_rebalancer()
    if is_empty and not buckets.is_undivided() then
        -- A new shard waits for others, and has no rows that would make this slow.
        schema.ensure_again()
    end
end

-- Called with each configuration, before the spaces are compared with it.
function shard.configure(given)
    schema = given
    vshard.attach(guard_rows)
    if buckets.is_on() and stop_tending == nil and not readiness.problem() then
        vshard.shorten_waits()
        vshard.skip_full_collections()
        bucket_states.guard_with(guard)
        job = {sweep = tend, idle_pause = INTERVAL}
        stop_tending = sweeper.start('shard', job)
    end
end

function shard.stop()
    if stop_tending ~= nil then
        stop_tending()
        stop_tending = nil
        vshard.resume_rebalancer()
    end
end

-- On the leader. Returns true without `sharding`, and when the cluster has its buckets.
function shard.join()
    if not buckets.is_on() then
        return true
    end
    local obstacle = founding.ensure()
    if obstacle ~= nil and obstacle ~= awaited then
        log.warn('This shard has no buckets: %s', obstacle)
    end
    awaited = obstacle
    founding.pin_home()
    return obstacle == nil
end

-- For a backup: no bucket begins to leave this node until release_buckets(). Moves in progress are completed.
function shard.hold_buckets()
    is_held = true
end

function shard.release_buckets()
    is_held = false
    -- tend() does so only on a leader.
    vshard.resume_rebalancer()
end

function shard.is_prepared()
    return not buckets.is_on() or preparing() == nil
end

-- Why vshard would lose rows, or nil.
function shard.conflict()
    return stop_tending and inspect_spaces().first_conflict
end

-- The share of this shard by weight. vshard stops within `rebalancer_disbalance_threshold` of it.
-- With a raised threshold, the alert BucketMoveStuck can therefore fire although no move is due.
local function target(pinned)
    local all, total = vshard.shards(), 0
    for _, other in pairs(all) do
        total = total + (other.weight or 1)
    end
    local share = total > 0 and (all[buckets.shard_name()].weight or 1) / total or 0
    return math.max(pinned, math.floor(buckets.count() * share + 0.5))
end

--- Returns the part of the status that needs the catalog. Nil without `sharding`.
---@return {preparing: string?, keys: table[]}?
function shard.describe_spaces()
    if not buckets.is_on() then
        return nil
    end
    return {preparing = preparing(), keys = inspect_spaces().keys}
end

-- Can take a recent result of describe_spaces(). Nil without `sharding`.
function shard.status(described)
    if not buckets.is_on() then
        return nil
    end
    described = described or shard.describe_spaces()
    local readable = buckets.readable()
    local function count(state)
        return readable.counts[state] or 0
    end
    return {
        readable = readable.text,
        count = buckets.count(),
        active = count('active') + count('pinned'),
        sending = count('readonly') + count('sending'),
        receiving = count('receiving'),
        garbage = count('sent') + count('garbage'),
        target = target(count('pinned')),
        preparing = described.preparing or box.NULL,
        keys = described.keys,
    }
end

return shard
