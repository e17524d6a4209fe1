-- Makes a task for each matching entry of the change log, for the kinds that are declared with `on`. The cursor of a kind advances in
-- the transaction that adds its tasks, so each change gets exactly one task.
--
-- A full kind leaves the changes in the log: tasks/backlogs.lua. If the tasks of one row keep it full, the other rows would wait for days,
-- and then their writes would be refused. So that row gives up its oldest blocked tasks instead, and keeps the newest.
local backlogs = require('records.tasks.backlogs')
local buckets = require('records.catalog.buckets')
local history = require('records.changes.history')
local json = require('json')
local log = require('records.changes.log')
local long_lanes = require('records.tasks.long_lanes')
local losses = require('records.tasks.losses')
local queue = require('records.tasks.queue')
local recorder = require('records.changes.recorder')
local slices = require('records.storage.slices')
local storage = require('records.tasks.storage')
local trusted_clock = require('replicaset.trusted_clock')
local wire = require('records.values.wire')

local change_tasks = {}

-- Positions in an entry of the change log: changes/log.lua.
local NUMBER = 2
local AT = 3
local KIND = 4
local PREVIOUS = 5
local ROW = 6
local SUBJECT = 8
local OPERATION = 9
local DEPTH = 10

-- The cursor of a kind on a new shard.
local FROM_THE_BEGINNING = 0
-- What one transaction reads of a log.
local BATCH = {entries = 500, bytes = 2 ^ 20}
-- Far more than a real workflow has, and reached within a second by a task that triggers itself.
local MAX_DEPTH = 32
-- Leaves room in a tuple for the other fields of a task, and for its error.
local TUPLE_RESERVE_BYTES = 8192
-- A backlog of this size is about to hold up the writes to its space.
local URGENT_SHARE = 1 / 2

---@class Subscription What one kind follows on this shard.
---@field kind DeclaredKind
---@field space table The declared space.

-- Returns nil if the kind follows no space whose changes this shard records now.
---@param kind DeclaredKind
---@return Subscription?
function change_tasks.subscribe(kind, catalog)
    local space = kind.on and catalog.declared[catalog.stored_names[kind.on.space]]
    if space == nil or recorder.position(space.name) == nil then
        return nil
    elseif space.sharding_key == nil and not buckets.is_home() then
        return nil
    end
    recorder.signal_changes(space.name, storage.changed)
    return {kind = kind, space = space}
end

-- Returns the beginning of the lanes of a row, which `key` identifies as in changes/history.lua.
function change_tasks.get_lane(space_name, key)
    return space_name .. '\0' .. key
end

-- Returns the number of the last entry before a time in microseconds, or that of the last reset. Returns 0 if the log has dropped it.
local function find_position_at(space_name, time)
    for _, entry in log.index():pairs(space_name, {iterator = 'REQ'}) do
        if entry[KIND] == 'reset' or (entry[KIND] ~= 'part' and entry[AT] < time) then
            return entry[NUMBER]
        end
    end
    return 0
end

---@param subscription Subscription
local function starts_anew(subscription)
    return storage.get_extras(storage.read_kind(subscription.kind.name)).starts_anew == true
end

-- A new kind begins with the changes since its gateway has loaded it, so that it misses no write through that gateway.
---@param subscription Subscription
local function find_start(subscription, stored_cursor)
    if stored_cursor == nil or starts_anew(subscription) then
        local position = find_position_at(subscription.space.name, 1e6 * trusted_clock.now() - 1000 * subscription.kind.on.age_ms)
        return math.max(position, stored_cursor or 0)
    elseif stored_cursor == FROM_THE_BEGINNING then
        return find_position_at(subscription.space.name, 0)
    end
    return stored_cursor
end

-- For a new shard, in the open transaction: the kinds that other shards know must get all of its changes.
---@param kinds KindRow[]
function change_tasks.take_over(kinds)
    for _, kind in ipairs(kinds) do
        local cursors = setmetatable({}, {__serialize = 'map'})
        for space_name in pairs(kind.cursors) do
            cursors[space_name] = FROM_THE_BEGINNING
        end
        storage.update_kind(kind.name, {{'=', 'cursors', cursors}})
        storage.set_extra(kind.name, 'starts_anew', storage.get_extras(kind).starts_anew)
    end
end

-- Returns nil before the first batch.
---@param subscription Subscription
local function read_cursor(subscription)
    return storage.read_kind(subscription.kind.name).cursors[subscription.space.name]
end

---@param subscription Subscription
local function store_cursor(subscription, number)
    local cursors = storage.read_kind(subscription.kind.name).cursors
    cursors[subscription.space.name] = number
    storage.update_kind(subscription.kind.name, {{'=', 'cursors', cursors}})
    storage.set_extra(subscription.kind.name, 'starts_anew', nil)
end

-- Returns the number of log entries that the kind has not looked at.
---@param subscription Subscription
function change_tasks.count_backlog(subscription)
    local cursor = read_cursor(subscription)
    if cursor == nil or starts_anew(subscription) then
        return 1
    end
    return math.max(0, log.last(subscription.space.name)[NUMBER] - cursor)
end

-- Rounds up to a second.
local function format_time(milliseconds)
    return os.date('!%Y-%m-%dT%H:%M:%SZ', math.ceil(milliseconds / 1000))
end

---@param subscription Subscription
local function report_gap(subscription, entry)
    local message = ('The change log lacks changes of %s from before %s, so they have no tasks. Compare the rows by other means')
        :format(subscription.space.declared_name, format_time(tonumber(entry[AT]) / 1000))
    losses.report(subscription.kind.name, 'gap', {code = 'CHANGES_MISSED', message = message})
end

local function classify(entry)
    if entry[PREVIOUS] == nil then
        return 'ADDED'
    elseif entry[ROW] == nil then
        return 'REMOVED'
    end
    return 'UPDATED'
end

-- `leaving_bucket` counts as a bucket of this shard, although it is being sent.
---@param subscription Subscription
local function add_task(subscription, entry, leaving_bucket)
    local space = subscription.space
    local at = math.floor(tonumber(entry[AT]) / 1000)
    local change = {
        space = space.name, kind = classify(entry), at = at, before = entry[PREVIOUS], after = entry[ROW],
        subject = entry[SUBJECT], operation = entry[OPERATION],
    }
    local task = {
        kind = subscription.kind.name,
        payload = {change = change},
        depth = (entry[DEPTH] or 0) + 1,
        bucket = buckets.HOME,
    }
    -- Another program can have stored a key that does not fit its field. Such a row has neither a lane nor a bucket of its own.
    local key = history.encode_changed_key(space, entry)
    if key then
        task.lane = change_tasks.get_lane(space.name, key)
    end
    if key and buckets.is_on() then
        task.bucket = buckets.of_values(space, change.after ~= nil and change.after or change.before)
    end
    if task.bucket == nil or (task.bucket ~= leaving_bucket and not storage.has_bucket(task.bucket)) then
        -- The row has left while no gateway had this kind. Its task is made all the same, but is not ordered with the newer ones.
        task.bucket = leaving_bucket or storage.find_any_bucket()
    end

    if queue.measure(task.payload) + TUPLE_RESERVE_BYTES > box.cfg.memtx_max_tuple_size then
        task.payload = {}
        local message = ('A changed row of %s is too large for a task: raise memtx.max_tuple_size'):format(space.declared_name)
        task.failure = {code = 'ROW_TOO_LARGE', message = message}
    elseif task.depth > MAX_DEPTH then
        local message = ('%d tasks have triggered each other in a row. Break the loop, or retry this task to go on'):format(MAX_DEPTH)
        task.failure = {code = 'CHAIN_TOO_LONG', message = message}
    end
    queue.add(task)
end

-- True if the rows of an entry are unknown, or if it stands for changes that were not recorded.
local function is_gap(entry)
    if entry[KIND] == 'change' then
        return log.is_in_parts(entry)
    end
    return entry[KIND] == 'reset' or entry[KIND] == 'erased'
end

---@param subscription Subscription
local function needs_task(subscription, entry)
    local is_known_change = entry[KIND] == 'change' and not is_gap(entry)
    return is_known_change and entry[DEPTH] ~= queue.SKIPPED_DEPTH and subscription.kind.on.kinds[classify(entry)] == true
end

-- Returns the number of the last entry that the log has dropped.
local function find_last_dropped(space_name)
    return log.index():min(space_name)[NUMBER] - 1
end

-- True if all entries after a cursor are known to need no task outside one lane.
---@param subscription Subscription
local function is_only_lane_waiting(subscription, cursor, lane)
    local space = subscription.space
    for _, entry in ipairs((log.read(space.name, cursor, BATCH))) do
        local key = needs_task(subscription, entry) and (history.encode_changed_key(space, entry) or '')
        if key and change_tasks.get_lane(space.name, key) ~= lane then
            return false
        end
        cursor = entry[NUMBER]
    end
    return cursor == log.last(space.name)[NUMBER]
end

-- For a full kind: returns the lane that must make room for the entries after a cursor. Returns nil if these can wait.
---@param subscription Subscription
local function find_lane_to_shorten(subscription, cursor)
    local lane = long_lanes.find_oversized(subscription.kind)
    if lane == nil then
        return nil
    end
    local holds_up_others = lane.is_failing and not is_only_lane_waiting(subscription, cursor, lane.name)
    if holds_up_others or backlogs.get_share(subscription.kind.name, subscription.space.name) >= URGENT_SHARE then
        return lane.name
    end
    return nil
end

---@param subscription Subscription
---@param task Task
local function report_dropped_task(subscription, task)
    local change = task.payload.change
    -- The kind can have followed another space before.
    local space = subscription.space
    local row_name = 'A row of ' .. change.space
    if change.space == space.name then
        local row = change.after ~= nil and change.after or change.before
        row_name = ('%s %s'):format(space.declared_name, json.encode(wire.id(space.key, row)))
    end
    local message = ('%s has filled the queue, so tasks of its changes before %s were dropped. Its newest change keeps its task')
        :format(row_name, format_time(change.at))
    losses.report(task.kind, task.lane, {code = 'CHANGES_MISSED', message = message})
end

-- Removes superseded tasks of a lane until the kind has room, or the slice is over.
---@param subscription Subscription
---@param slice Slice
local function shorten_lane(subscription, lane, slice)
    local kind = subscription.kind
    local last_removed
    repeat
        local task = queue.is_full(kind.name, kind) and long_lanes.find_superseded(kind.name, lane)
        if task then
            queue.remove(task)
            last_removed = task
        end
    until not task or slice:is_over()
    if last_removed ~= nil then
        report_dropped_task(subscription, last_removed)
    end
end

-- True if make_batch() would change something.
---@param subscription Subscription
function change_tasks.has_work(subscription)
    if change_tasks.count_backlog(subscription) == 0 or storage.find_any_bucket() == nil then
        return false
    end
    local cursor = read_cursor(subscription)
    if cursor == nil or starts_anew(subscription) or not queue.is_full(subscription.kind.name, subscription.kind) then
        return true
    end
    return cursor < find_last_dropped(subscription.space.name) or find_lane_to_shorten(subscription, cursor) ~= nil
end

-- Makes the tasks of the entries after a cursor, while the kind has room. Returns the new cursor.
---@param subscription Subscription
local function add_tasks(subscription, cursor, leaving_bucket)
    local kind = subscription.kind
    local long_lane
    local entries = log.read(subscription.space.name, cursor, BATCH)
    local slice = slices.start()
    for _, entry in ipairs(entries) do
        if is_gap(entry) then
            report_gap(subscription, entry)
        elseif needs_task(subscription, entry) then
            if long_lane == nil and queue.is_full(kind.name, kind) then
                long_lane = find_lane_to_shorten(subscription, cursor)
            end
            if long_lane ~= nil then
                shorten_lane(subscription, long_lane, slice)
            end
            if queue.is_full(kind.name, kind) then
                break
            end
            add_task(subscription, entry, leaving_bucket)
        end
        cursor = entry[NUMBER]
        -- Under MVCC, each search in a lane visits all tasks that this transaction has removed from it.
        if long_lane ~= nil and slice:is_over() then
            break
        end
    end
    return cursor
end

-- Makes the tasks of the next batch of entries, in the open transaction. Returns true if the cursor has advanced.
---@param subscription Subscription
---@param leaving_bucket integer? The bucket that the open transaction begins to send.
function change_tasks.make_batch(subscription, leaving_bucket)
    local name = subscription.space.name
    local stored_cursor = read_cursor(subscription)
    local cursor = find_start(subscription, stored_cursor)
    if storage.find_any_bucket() ~= nil then
        if cursor < find_last_dropped(name) then
            report_gap(subscription, log.index():min(name))
            cursor = find_last_dropped(name)
        end
        cursor = add_tasks(subscription, cursor, leaving_bucket)
    end

    if cursor == stored_cursor and not starts_anew(subscription) then
        return false
    end
    store_cursor(subscription, cursor)
    return true
end

return change_tasks
