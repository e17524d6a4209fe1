-- Exactly-once writes to vinyl spaces. No transaction spans two engines, so the first one stores the outcome with the rows, in a
-- journal in vinyl, and a second one copies it to the other outcomes (storage/outcomes.lua). If the leader fails in between,
-- a retry or the sweeper of the next one finds the entry. An entry is {request id, fingerprint, reply, seconds to the deadline}.
-- Writes with a bucket have a journal of their own, whose entries end in the bucket and move with it.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local outcomes = require('records.storage.outcomes')
local internal_spaces = require('records.storage.internal_spaces')
local senders = require('records.write.senders')
local sweeper = require('records.storage.sweeper')
local write_gate = require('records.storage.write_gate')

local vinyl_writes = {}

local JOURNAL = 'records.vinyl_requests'

-- The ids of the requests in progress. Vinyl yields, so a second attempt could pass the checks of the first.
local is_running = {}

-- Creates the journal if a declared space needs it. Idempotent.
function vinyl_writes.ensure(declared)
    for name, space in pairs(declared) do
        if box.space[name] ~= nil and box.space[name].engine == 'vinyl' and not space.is_read_only then
            internal_spaces.create(JOURNAL, {engine = 'vinyl'}):create_index('id', {parts = {{1, 'string'}}, if_not_exists = true})
            if buckets.is_on() then
                internal_spaces.ensure(internal_spaces.JOURNAL)
            end
            return
        end
    end
end

local function key_of(id, bucket)
    return bucket and {bucket, id} or id
end

-- Returns when a majority has the outcome of an entry.
local function copy(entry, timeout)
    local write, reply, time_left = {id = entry[1], fingerprint = entry[2], bucket = entry[5]}, entry[3], entry[4]
    if outcomes.find(write.id, write.bucket) == nil then
        reply.applied_at = outcomes.next_applied_at()
        box.begin()
        outcomes.store(write, reply, time_left)
        leadership.commit(timeout)
    end
end

-- Returns false if the entry exceeds `vinyl.max_tuple_size`.
local function insert_entry(journal, entry)
    local is_inserted, err = pcall(journal.insert, journal, entry)
    if not is_inserted and (type(err) ~= 'cdata' or err.code ~= box.error.VINYL_MAX_TUPLE_SIZE) then
        error(err, 0)
    end
    return is_inserted
end

-- Returns the entry. That of a rejection needs no journal, because no row has changed.
local function commit_rows(journal, write)
    box.begin()
    local reply = write.apply()
    if reply.status == 'ok' and #msgpack.encode(reply.result or reply.rows) > outcomes.MAX_BYTES then
        reply = {status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES}
    end
    local entry = {write.id, write.fingerprint, senders.to_outcome(write, reply), write.time_left, write.bucket}
    if reply.status ~= 'ok' then
        box.rollback()
        return entry
    end
    if not insert_entry(journal, entry) then
        box.rollback()
        entry[3] = senders.to_outcome(write, {status = 'rejected', code = 'REPLY_TOO_LARGE', max = box.cfg.vinyl_max_tuple_size})
        return entry
    end
    write.stage = 'commit'
    leadership.commit(write.time_left)
    return entry
end

local function run(write)
    -- Retryable: the leader is about to create it.
    local journal = internal_spaces.find(write.bucket and internal_spaces.JOURNAL or JOURNAL) or box.error(box.error.TRANSACTION_CONFLICT)
    -- In this order, because the sweeper moves entries from the journal to the outcomes.
    local entry = journal:get(key_of(write.id, write.bucket)) or write.bucket and box.space[JOURNAL]:get(write.id)
    if outcomes.find(write.id, write.bucket) ~= nil then
        return
    elseif entry == nil and outcomes.is_full() then
        error(outcomes.NO_ROOM, 0)
    end
    entry = entry or commit_rows(journal, write)
    write.stage = 'outcome'
    copy(entry, write.time_left)
end

-- Applies a write unless an earlier attempt has. Returns nil when its outcome is stored; else the stage that has failed
-- ('request', 'row', 'commit' or 'outcome') and the error.
function vinyl_writes.apply(write)
    local id = write.id
    if is_running[id] then
        return 'request', 'An earlier attempt at this request is not confirmed yet'
    end
    write.time_left, write.stage = math.max(0, write.expires_at - clock.monotonic()), 'row'
    is_running[id] = true
    local done, err = pcall(run, write)
    is_running[id] = nil
    if not done then
        box.rollback()
        return write.stage, err
    end
    return nil
end

-- Returns false if another copy of the outcome waits for its quorum, which MVCC hides: that of a request that has timed out, or of
-- the sweep of an erasure. That copy can still be rolled back, so the entry must stay.
local function copy_unless_pending(entry)
    local done, err = pcall(copy, entry)
    if done then
        return true
    end
    box.rollback()
    if type(err) == 'cdata' and err.code == box.error.TUPLE_FOUND then
        return false
    end
    error(err, 0)
end

-- Returns true if the journal may have more entries. Adds the buckets that it holds to the list `held`: a bucket that moved
-- meanwhile could arrive with neither the entry nor the outcome.
local function sweep(name, held)
    local journal, keys = internal_spaces.find(name), {}
    for _, entry in ipairs(journal and leadership.may_write() and journal:select({}, {limit = sweeper.BATCH}) or {}) do
        write_gate.pass_or_raise()
        local id, bucket = entry[1], entry[5]
        if not is_running[id] and (bucket == nil or buckets.hold(bucket)) then
            held[#held + 1] = bucket
            if copy_unless_pending(entry) then
                table.insert(keys, key_of(id, bucket))
            end
        end
    end
    sweeper.remove(journal, keys)
    return #keys > sweeper.BATCH / 2
end

local function sweep_all(held)
    local has_more = sweep(JOURNAL, held)
    return buckets.is_on() and sweep(internal_spaces.JOURNAL, held) or has_more
end

function vinyl_writes.sweep()
    local held = {}
    local done, has_more = fibers.attempt(sweep_all, held)
    for _, bucket in ipairs(held) do
        buckets.release(bucket)
    end
    return done and has_more
end

return vinyl_writes
