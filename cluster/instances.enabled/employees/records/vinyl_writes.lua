-- Exactly-once writes to vinyl spaces. No transaction spans two engines, so the first one stores the outcome with the rows, in a
-- journal in vinyl, and a second one copies it to the other outcomes (records/outcomes.lua). If the leader fails in between,
-- a retry or the sweeper of the next one finds the entry. An entry is {request id, fingerprint, reply, seconds to the deadline}.
local clock = require('clock')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local outcomes = require('records.outcomes')
local ownership = require('records.ownership')
local space_schema = require('records.space_schema')

local vinyl_writes = {}

local JOURNAL = 'records.vinyl_requests'
local SWEEP_ROWS = 100
-- Seconds.
local IDLE_PAUSE, COMMIT_TIMEOUT = 1, 1

-- The ids of the requests in progress. Vinyl yields, so a second attempt could pass the checks of the first.
local is_running = {}

-- Creates the journal if a declared space needs it. Idempotent.
function vinyl_writes.ensure(declared)
    for name, space in pairs(declared) do
        if box.space[name] ~= nil and box.space[name].engine == 'vinyl' and not space.is_read_only then
            space_schema.create(JOURNAL, {engine = 'vinyl'}):create_index('id', {parts = {{1, 'string'}}, if_not_exists = true})
            return
        end
    end
end

local function find_journal()
    local journal = box.space[JOURNAL]
    return journal and journal.index[0] and journal
end

-- Returns when a majority has the outcome of an entry.
local function copy(entry, timeout)
    local id, fingerprint, reply, time_left = entry[1], entry[2], entry[3], entry[4]
    if ownership.requests():get(id) == nil then
        reply.applied_at = outcomes.next_applied_at()
        box.begin()
        ownership.requests():insert({id, fingerprint, {}, reply.applied_at, reply.applied_at + math.floor(1000 * time_left)})
        outcomes.store(id, reply)
        leadership.commit(timeout)
    end
end

-- Returns the entry. That of a rejection needs no journal, because no row has changed.
local function commit_rows(journal, write)
    box.begin()
    local reply = write.apply()
    if reply.status == 'ok' and #msgpack.encode(reply.rows) > outcomes.MAX_BYTES then
        reply = {status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES}
    end
    local entry = {write.id, write.fingerprint, reply, write.time_left}
    if reply.status ~= 'ok' then
        box.rollback()
        return entry
    end
    journal:insert(entry)
    write.stage = 'commit'
    leadership.commit(write.time_left)
    return entry
end

local function run(write)
    -- Retryable: the leader is about to create it.
    local journal = find_journal() or box.error(box.error.TRANSACTION_CONFLICT)
    -- In this order, because the sweeper moves entries from the journal to the outcomes.
    local entry = journal:get(write.id)
    if ownership.requests():get(write.id) ~= nil then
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
function vinyl_writes.apply(id, fingerprint, apply, expires_at)
    if is_running[id] then
        return 'request', 'An earlier attempt at this request is not confirmed yet'
    end
    local write = {id = id, fingerprint = fingerprint, apply = apply, time_left = math.max(0, expires_at - clock.monotonic()), stage = 'row'}
    is_running[id] = true
    local done, err = pcall(run, write)
    is_running[id] = nil
    if not done then
        box.rollback()
        return write.stage, err
    end
    return nil
end

-- Returns true if the journal may have more entries.
local function sweep()
    local journal, ids = find_journal(), {}
    for _, entry in ipairs(journal and leadership.may_write() and journal:select({}, {limit = SWEEP_ROWS}) or {}) do
        if not is_running[entry[1]] then
            copy(entry, COMMIT_TIMEOUT)
            table.insert(ids, entry[1])
        end
    end
    if #ids > 0 then
        box.begin()
        for _, id in ipairs(ids) do
            journal:delete(id)
        end
        leadership.commit(COMMIT_TIMEOUT)
    end
    return #ids > SWEEP_ROWS / 2
end

function vinyl_writes.sweep_forever()
    while true do
        local done, more = pcall(sweep)
        if not done then
            box.rollback()
        end
        fiber.sleep(done and more and 0 or IDLE_PAUSE)
    end
end

return vinyl_writes
