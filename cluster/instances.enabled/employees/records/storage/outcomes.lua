-- Stores the outcome of each write in the space `requests`, for as long as the write can be retried. The outcome of a write
-- with a bucket is in a second space, whose rows move with their buckets (storage/internal_spaces.lua).
--
-- Expiry does not depend on the wall clock. `applied_at` resembles a timestamp, but only orders writes: it increases with
-- each write, across leaders. The leader stores the ages (storage/outcome_ages.lua) among the outcomes, so a restart keeps them.
local ages = require('records.storage.outcome_ages')
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local ownership = require('records.catalog.ownership')
local internal_spaces = require('records.storage.internal_spaces')
local sweeper = require('records.storage.sweeper')
local trusted_clock = require('replicaset.trusted_clock')

local outcomes = {
    -- The length of an idempotency key.
    MAX_KEY_BYTES = 128,
    -- Limits the rows that a write returns. The WAL has them twice, as rows and as the outcome, and followers
    -- acknowledge nothing else while they receive them: with 4 MB of rows, a busy machine elected another leader.
    MAX_BYTES = 2 * 2 ^ 20,
    NO_ROOM = 'There is no room for the outcome of another write',
    -- The code of an outcome that only names the bucket of the real one: write/placement.lua.
    FORWARDED = 'FORWARDED',
    -- Seconds between two batches of storage/sweeper.lua: 20,000 rows per second.
    busy_pause = 0.005,
}

-- Makes the id of a part longer than any request id (write/write.lua), so that they cannot collide.
local PART_SEPARATOR = ('\0'):rep(outcomes.MAX_KEY_BYTES)

-- Seconds. Ten minutes: the maximum of a gateway's REQUEST_TIMEOUT_MS, and sixty times its default.
local LONGEST_DEADLINE = 600
local DEFAULT_TTL = LONGEST_DEADLINE
-- About 150 MB. Above this limit, the oldest outcomes are removed before `idempotency_ttl`.
local DEFAULT_MAX_RECORDS = 500000
-- Seconds after a request's deadline during which no size limit removes its outcome: the client can still retry.
local GRACE = 60
-- Limits of the size of all outcomes, as fractions of memtx.memory; indexes and allocation add 25 to 50 %. Above the
-- soft limit, the oldest are removed early. If they are too recent for that, new writes are refused at the hard limit.
local SOFT_LIMIT, HARD_LIMIT = 1 / 4, 1 / 2
-- Large outcomes are refused earlier, so that they leave room for all other writes. This limit must exceed the soft limit, at
-- which the outcomes of a busy cluster stay.
local LARGE_LIMIT = 3 / 8

local NEXT_ROW = {iterator = 'GT', limit = 1}

-- {ttl, max_records}; `ttl` is in seconds.
local settings

function outcomes.configure(given)
    settings = {
        ttl = given.idempotency_ttl or DEFAULT_TTL,
        max_records = given.idempotency_max_records or DEFAULT_MAX_RECORDS,
    }
end

local last_applied_at = 0
-- The highest `applied_at` of a removed outcome: the newest one can leave with its bucket.
local last_removed = 0
-- The fiber.clock() of the last search for the outcomes of other leaders.
local searched_at

-- Nil in a cluster without sharding.
local function of_buckets()
    return internal_spaces.find(internal_spaces.OUTCOMES)
end

local function space_for(bucket)
    return bucket and of_buckets() or ownership.requests()
end

local function key_of(id, bucket)
    return bucket and {id, bucket} or id
end

local function newest_in(requests)
    local row = requests and requests.index.applied_at:max()
    return row and tonumber(row.applied_at) or 0
end

local function newest_applied_at()
    return math.max(newest_in(ownership.requests()), newest_in(of_buckets()), last_removed)
end

local function has_outcome_after(requests, applied_at)
    return requests ~= nil and #indexes.select(requests.index.applied_at, applied_at, NEXT_ROW) > 0
end

-- Raises `last_applied_at` to the outcomes of other leaders. Once in each iteration of the event loop is enough: none of them arrives
-- between two writes of this node in one iteration.
local function follow_other_leaders()
    local loop_time = fiber.clock()
    if loop_time == searched_at then
        return
    end
    -- `last_applied_at` covers the outcomes of this node. A search among them would pass each one that waits for its quorum.
    if has_outcome_after(ownership.requests(), last_applied_at) or has_outcome_after(of_buckets(), last_applied_at) then
        last_applied_at = newest_applied_at()
    end
    searched_at = loop_time
end

-- Returns `applied_at` for the next write: the wall clock in milliseconds, but above all earlier values. The caller
-- must not yield before the commit, so that the WAL has the writes in this order.
function outcomes.next_applied_at()
    local now = math.floor(trusted_clock.now() * 1000)
    follow_other_leaders()
    last_applied_at = math.max(now, last_applied_at + 1, last_removed + 1)
    return last_applied_at
end

-- Returns the row of an outcome from another shard as the newest of this one. The reply keeps its values, for the bookmark.
function outcomes.restamp(row)
    local applied_at = outcomes.next_applied_at()
    return row:update({{'=', 4, applied_at}, {'=', 5, applied_at + row[5] - row[4]}})
end

local function before_replace(old, row)
    if row == nil then
        last_removed = math.max(last_removed, old and tonumber(old.applied_at) or 0)
        return nil
    end
    return buckets.moving() == 'receive' and outcomes.restamp(row) or row
end

-- Must be called before a bucket arrives: with the `applied_at` of another shard, its outcomes could expire at once.
local function watch_moves()
    if of_buckets() ~= nil and #of_buckets():before_replace() == 0 then
        of_buckets():before_replace(before_replace)
    end
end

-- Creates the spaces, on the leader. Idempotent.
function outcomes.ensure()
    internal_spaces.ensure_requests()
    if buckets.is_on() then
        internal_spaces.ensure(internal_spaces.IDS)
        internal_spaces.ensure(internal_spaces.OUTCOMES)
        watch_moves()
    end
end

-- Returns the row of an outcome, or nil. A node without `sharding` has no bucket for a write, but can lead after one with it.
function outcomes.find(id, bucket)
    local found, sharded = indexes.lookup(ownership.requests().index[0], id), of_buckets()
    if sharded == nil then
        return found
    end
    for _, row in ipairs(sharded:select({id})) do
        if row.bucket_id == bucket then
            return row
        elseif row.reply.code ~= outcomes.FORWARDED and (not buckets.is_on() or buckets.readable().has[row.bucket_id]) then
            found = found or row
        end
    end
    return found
end

-- True if this node has applied the write. Outcomes are added and removed in the order of `applied_at`, so a write that
-- is older than all remaining outcomes was applied too. Those of buckets also leave out of order, so the newest one decides.
function outcomes.has(id, applied_at)
    local requests = ownership.requests()
    if requests == nil then
        return false
    elseif of_buckets() ~= nil then
        return applied_at <= newest_applied_at()
    end
    local oldest = requests.index.applied_at:min()
    return requests:get(id) ~= nil or (oldest ~= nil and applied_at < oldest.applied_at)
end

local function memory_share()
    local requests, sharded = ownership.requests(), of_buckets()
    return tonumber((requests and requests:bsize() or 0) + (sharded and sharded:bsize() or 0)) / box.cfg.memtx_memory
end

local function exceeds(fraction)
    return memory_share() > fraction
end

-- New writes are refused above 1.
function outcomes.used_ratio()
    return memory_share() / HARD_LIMIT
end

-- True if there is no room for another outcome.
function outcomes.is_full()
    return exceeds(HARD_LIMIT)
end

-- Sorts after the request id, so that an outcome is removed before its parts.
local function part_id(request_id, number)
    return request_id .. PART_SEPARATOR .. number
end

--- True if an attempt at a write has stored its outcome. The open transaction must be `read-committed`, to see an unconfirmed one.
---@param write {id: string, bucket: integer?}
function outcomes.is_taken(write)
    return indexes.lookup(space_for(write.bucket).index[0], key_of(write.id, write.bucket)) and true or false
end

--- True if the outcome of a write makes its transaction wait for a quorum.
---@param write {bucket: integer?}
function outcomes.is_synchronous(write)
    return space_for(write.bucket).is_sync == true
end

--- Which space each row of a reply is from, by stored names. One name: `rows` has rows of that space. With `rows`: a name for each
--- row. With `lists`: the reply has a list for each step, and this has the same for each list.
---@alias RowSpaces string|{rows: string[]}|{lists: RowSpaces[]}

-- The RowSpaces of an outcome. Nil if it is stored without them, as that of a transaction or of vinyl can be.
function outcomes.row_spaces(row)
    if row[7] ~= nil then
        return row[7]
    end
    return row[8]
end

--- Appends to `found` the rows of a reply that are from one space, and returns `found`.
---@param rows table[] `rows` of the reply, or one of its nested lists.
---@param row_spaces RowSpaces Where the rows are from: one space name for all, {rows} with a name for each row, or {lists} with a
--- RowSpaces for each nested list.
---@param name string The stored name of the space.
---@param found table[]
function outcomes.collect_rows(rows, row_spaces, name, found)
    for i, item in ipairs(rows) do
        if type(row_spaces) == 'string' then
            if row_spaces == name then
                table.insert(found, item)
            end
        elseif row_spaces.lists ~= nil then
            outcomes.collect_rows(item, row_spaces.lists[i], name, found)
        elseif row_spaces.rows[i] == name then
            table.insert(found, item)
        end
    end
    return found
end

--- Inserts the outcome of a write in the open transaction. A large reply is split into parts, because tuples have a maximum size.
--- Returns false, and inserts nothing, if its rows exceed MAX_BYTES. Raises an error for a large reply above LARGE_LIMIT.
---@param write {id: string, fingerprint: string, bucket: integer?, space: string?}
---@param reply table Has `applied_at`. Loses its `row_spaces`, and gets the `shard` of a bucket.
---@param time_left number Seconds until the deadline of the write.
function outcomes.store(write, reply, time_left)
    local requests = space_for(write.bucket)
    local applied_at = reply.applied_at
    local deadline = applied_at + math.floor(1000 * time_left)
    local row = {write.id, write.fingerprint, reply, applied_at, deadline, write.bucket or box.NULL, write.space}
    if reply.row_spaces ~= nil and write.space == nil and next(reply.rows) ~= nil then
        row[7], row[8] = box.NULL, reply.row_spaces
    end
    reply.row_spaces = nil
    if write.bucket ~= nil then
        reply.shard = buckets.shard_name()
    end

    local content_key = reply.result ~= nil and 'result' or 'rows'
    local rows = reply[content_key] ~= nil and msgpack.encode(reply[content_key]) or ''
    local size = math.floor(box.cfg.memtx_max_tuple_size / 2)
    if #rows <= size then
        requests:insert(row)
        return true
    elseif #rows > outcomes.MAX_BYTES then
        return false
    elseif exceeds(LARGE_LIMIT) then
        error(outcomes.NO_ROOM, 0)
    end
    local head = table.copy(reply)
    head[content_key], head.parts = nil, math.ceil(#rows / size)
    row[3] = head
    requests:insert(row)
    for i = 1, head.parts do
        local part = rows:sub((i - 1) * size + 1, i * size)
        requests:insert({part_id(write.id, i), '', part, applied_at, deadline, write.bucket})
    end
    return true
end

-- Returns a stored reply, reassembled from its parts.
function outcomes.reply_of(row)
    local reply = row.reply
    if reply.parts == nil then
        return reply
    end
    local parts = {}
    for i = 1, reply.parts do
        parts[i] = space_for(row.bucket_id):get(key_of(part_id(row.id, i), row.bucket_id)).reply
    end
    -- The `rows` beside a `result` are empty, and stay in the reply.
    local content_key = reply.rows ~= nil and 'result' or 'rows'
    reply.parts, reply[content_key] = nil, msgpack.decode(table.concat(parts))
    return reply
end

function outcomes.spaces()
    return {ownership.requests(), of_buckets()}
end

-- The reply of a row, if it can be about this space. Only a write to one space in memtx has stored its name.
function outcomes.reply_about(row, space)
    return row.fingerprint ~= '' and (row[7] == nil or row[7] == space) and outcomes.reply_of(row) or nil
end

-- In the open transaction. The reply has no rows. The outcome keeps its sender (write/senders.lua).
function outcomes.replace_reply(row, reply)
    local issuer = row.reply.presets and row.reply.presets['$issuer']
    reply.sender = row.reply.sender
    reply.presets = reply.presets or issuer and {['$issuer'] = issuer}
    local requests = space_for(row.bucket_id)
    for i = 1, row.reply.parts or 0 do
        requests:delete(key_of(part_id(row.id, i), row.bucket_id))
    end
    return requests:update(key_of(row.id, row.bucket_id), {{'=', 'reply', reply}})
end

-- In the open transaction. The new rows of the reply must not be larger than the stored ones.
function outcomes.replace_rows(row, rows)
    local requests = space_for(row.bucket_id)
    local reply = row.reply
    if reply.parts == nil then
        reply.rows = rows
        requests:update(key_of(row.id, row.bucket_id), {{'=', 'reply', reply}})
        return
    end
    local text = msgpack.encode(rows)
    local size = math.ceil(#text / reply.parts)
    for i = 1, reply.parts do
        local part = text:sub((i - 1) * size + 1, i * size)
        requests:update(key_of(part_id(row.id, i), row.bucket_id), {{'=', 'reply', part}})
    end
end

-- Of the row with the ages, when this node last saw it change: its `applied_at`, and the monotonic time.
local shared = {seen_at = clock.monotonic()}

local function store_ages(id)
    local applied_at = outcomes.next_applied_at()
    box.begin()
    ownership.requests():replace({id, '', ages.export(), applied_at, applied_at})
    leadership.commit()
end

local function count_outcomes()
    return ownership.requests():len() + (of_buckets() and of_buckets():len() or 0)
end

-- Seconds between two renewals of the stored ages. A restart forgets the time since the last renewal, so nodes that restart more
-- often never see an outcome age. Near the size limits, that would soon refuse writes.
local function renewal_interval()
    local is_near_limit = count_outcomes() > settings.max_records / 2 or exceeds(SOFT_LIMIT / 2)
    if is_near_limit then
        return math.min(settings.ttl, GRACE) / 10
    end
    return settings.ttl / 10
end

-- Takes over the stored ages; the leader renews them while there are outcomes. Their row is then the newest, so the last
-- outcome expires too.
local function share_ages()
    -- Another shard can copy the row (sharding/earlier_outcomes.lua), and must ignore it.
    local id = PART_SEPARATOR .. (box.info.replicaset or box.info.cluster).uuid
    local row, now = ownership.requests():get(id), clock.monotonic()
    if row ~= nil and row.applied_at ~= shared.applied_at then
        ages.merge(row.reply)
        shared.applied_at, shared.seen_at = row.applied_at, now
    elseif count_outcomes() <= (row and 1 or 0) then
        shared.seen_at = now
    elseif now - shared.seen_at >= renewal_interval() and leadership.may_write() and not pcall(store_ages, id) then
        -- Without memory or a quorum. The writes of clients report that.
        box.rollback()
        shared.seen_at = now
    end
end

-- Returns the keys of a batch of expired outcomes, oldest first. The newest row stays: next_applied_at() needs it.
local function expired(requests)
    local age_of, newest = ages.reader(), math.max(newest_in(ownership.requests()), newest_in(requests))
    local is_over_limit = requests:len() > settings.max_records or exceeds(SOFT_LIMIT)
    local keys = {}
    for _, row in requests.index.applied_at:pairs() do
        local age = age_of(row.applied_at)
        if age == nil or row.applied_at >= newest or #keys >= sweeper.BATCH then
            break
        end
        -- Seconds from the write to its deadline. Clamped, because the two stored times can be from different clocks.
        local time_left = (tonumber(row.deadline) - tonumber(row.applied_at)) / 1000
        time_left = math.max(0, math.min(time_left, LONGEST_DEADLINE))
        if age < math.max(settings.ttl, time_left) and not (is_over_limit and age >= time_left + GRACE) then
            break
        end
        table.insert(keys, key_of(row.id, row.bucket_id))
    end
    return keys
end

-- Takes a sample on every node, because any node can lead next. On the leader, also removes expired outcomes. Returns
-- true if more may have expired.
local function sweep(requests)
    if requests == nil then
        return false
    end
    -- The interval keeps the list at a few hundred samples with any TTL.
    ages.sample(newest_applied_at(), math.max(1, settings.ttl / 100), math.max(settings.ttl, LONGEST_DEADLINE + GRACE))
    local keys = leadership.may_write() and expired(requests) or {}
    sweeper.remove(requests, keys)
    return #keys == sweeper.BATCH
end

function outcomes.sweep()
    -- On every node: a new leader can receive the rest of a bucket.
    watch_moves()
    if ownership.requests() ~= nil then
        share_ages()
    end
    local has_more = sweep(ownership.requests())
    return sweep(of_buckets()) or has_more
end

return outcomes
