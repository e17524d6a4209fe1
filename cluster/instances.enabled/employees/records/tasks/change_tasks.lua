-- Makes a task for each matching entry of the change log, for the kinds that are declared with `on`. The cursor of a kind advances in
-- the transaction that adds its tasks, so each change gets exactly one task.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local history = require('records.changes.history')
local log = require('records.changes.log')
local queue = require('records.tasks.queue')
local recorder = require('records.changes.recorder')
local storage = require('records.tasks.storage')

local change_tasks = {}

-- Positions in an entry of the change log: changes/log.lua.
local NUMBER = 2
local AT = 3
local KIND = 4
local PREVIOUS = 5
local ROW = 6
local DEPTH = 10

-- The cursor of a kind on a new shard.
local FROM_THE_BEGINNING = 0
-- What one transaction reads of a log.
local BATCH = {entries = 500, bytes = 2 ^ 20}
-- Far more than a real workflow has, and reached within a second by a task that triggers itself.
local MAX_DEPTH = 32
-- Leaves room in a tuple for the other fields of a task, and for its error.
local TUPLE_RESERVE_BYTES = 8192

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

-- A new kind begins with the changes since its gateway has loaded it, so that it misses no write through that gateway.
---@param subscription Subscription
local function find_start(subscription, stored_cursor)
    if stored_cursor == nil then
        return find_position_at(subscription.space.name, 1e6 * clock.time() - 1000 * subscription.kind.on.age_ms)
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
end

-- Returns the number of log entries that the kind has not looked at.
---@param subscription Subscription
function change_tasks.count_backlog(subscription)
    local cursor = read_cursor(subscription)
    if cursor == nil then
        return 1
    end
    return math.max(0, log.last(subscription.space.name)[NUMBER] - cursor)
end

-- Returns a bucket of this shard, or nil if it has none.
local function find_any_bucket()
    if storage.has_bucket(buckets.HOME) then
        return buckets.HOME
    end
    local row = box.space._bucket.index.status:min('active')
    return row and row.id
end

-- A gap is reported as a failed task, so operators see it wherever they see failures.
---@param subscription Subscription
local function report_gap(subscription, entry)
    local time = os.date('!%Y-%m-%dT%H:%M:%SZ', math.ceil(tonumber(entry[AT]) / 1e6))
    local message = ('The change log lacks changes of %s from before %s, so they have no tasks. Compare the rows by other means')
        :format(subscription.space.declared_name, time)
    local failure = {code = 'CHANGES_MISSED', message = message}
    queue.add({kind = subscription.kind.name, payload = {}, bucket = find_any_bucket(), failure = failure})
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
    local change = {space = space.name, kind = classify(entry), at = at, before = entry[PREVIOUS], after = entry[ROW]}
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
        task.bucket = leaving_bucket or find_any_bucket()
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

-- True if the kind can take more tasks.
---@param subscription Subscription
function change_tasks.has_room(subscription)
    return not queue.is_full(subscription.kind.name, subscription.kind) and find_any_bucket() ~= nil
end

-- Makes the tasks of the next batch of entries, in the open transaction. Pauses at the limits of the kind. Returns true if the cursor
-- has advanced.
---@param subscription Subscription
---@param leaving_bucket integer? The bucket that the open transaction begins to send.
function change_tasks.make_batch(subscription, leaving_bucket)
    local name = subscription.space.name
    local stored_cursor = read_cursor(subscription)
    local cursor = find_start(subscription, stored_cursor)
    local entries = log.read(name, cursor, BATCH)

    local is_after_gap = #entries > 0 and log.index():min(name)[NUMBER] > cursor + 1
    local has_reported_gap = false
    for _, entry in ipairs(entries) do
        if not change_tasks.has_room(subscription) then
            break
        end
        if (is_after_gap or is_gap(entry)) and not has_reported_gap then
            report_gap(subscription, entry)
            has_reported_gap = true
        end
        if entry[KIND] == 'change' and not is_gap(entry) and subscription.kind.on.kinds[classify(entry)] then
            add_task(subscription, entry, leaving_bucket)
        end
        cursor = entry[NUMBER]
    end

    if cursor == stored_cursor then
        return false
    end
    store_cursor(subscription, cursor)
    return true
end

return change_tasks
