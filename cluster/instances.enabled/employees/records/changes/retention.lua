-- Limits the change log by age, rows and bytes: the leader removes the oldest entries. An entry is the position from which
-- the next one is read, so it has the age of the next one, and the newest entry of a space stays.
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local recorder = require('records.changes.recorder')
local slices = require('records.storage.slices')
local sweeper = require('records.storage.sweeper')
local trusted_clock = require('replicaset.trusted_clock')

-- A job of storage/sweeper.lua.
local retention = {condition = log.has_grown}

-- Seconds. A laptop that slept overnight can continue.
local DEFAULT_TTL = 86400
-- About 20 MB with the rows of the example; 20 s of the fastest writes through a gateway.
local DEFAULT_MAX_ROWS = 200000
-- Of memtx.memory.
local DEFAULT_SHARE = 1 / 16

-- Entries per sweep. More than MIN_BATCH are removed at once only to keep up with a bulk load.
local MIN_BATCH, MAX_BATCH = sweeper.BATCH, 10000

-- Seconds between two sweeps while the log has room. Its growth wakes the sweeper far more often.
local CALM_INTERVAL = 0.1
-- Each sweep looks at all spaces, and so the next one waits this many seconds for each: while the log has room, and while it is full.
-- A backlog is removed without a wait.
local CALM_INTERVAL_PER_SPACE, FULL_INTERVAL_PER_SPACE = 0.01, 0.001

local settings = {}
local next_calm_sweep_at, next_full_sweep_at = 0, 0

function retention.configure(given)
    given = type(given) == 'table' and given or {}
    settings = {
        ttl = given.ttl or DEFAULT_TTL,
        max_rows = given.max_rows or DEFAULT_MAX_ROWS,
        max_bytes = given.max_bytes or DEFAULT_SHARE * tonumber(box.cfg.memtx_memory),
    }
end

-- The share of the log's capacity that this many entries with this many bytes take.
function retention.get_share(rows, bytes)
    return math.max(rows / settings.max_rows, bytes / settings.max_bytes)
end

-- Moves to the next entry of a space, which has `number` and `bytes`. `at` is the time of the one after it.
local function advance(queue)
    queue.number, queue.bytes, queue.at = queue.next_number, queue.next_bytes, math.huge
    local entry = queue.next_entry()
    if entry then
        local number, at = box.tuple.slice(entry, 1, 3)
        queue.next_number, queue.next_bytes, queue.at = number, box.tuple.bsize(entry), tonumber(at)
    end
    return queue
end

-- Returns the oldest entry of each space, as advance() describes it.
local function open_queues()
    local queues = {}
    local index = {handle = log.index(), is_borrowing = indexes.CAN_BORROW}
    for name in log.names() do
        table.insert(queues, advance(advance({name = name, next_entry = indexes.open(index, {name})})))
    end
    return queues
end

-- The keys of the oldest entries of all spaces that are beyond a limit.
local function expired(queues)
    local space, found = box.space[log.NAME], {}
    -- Above the limits.
    local rows, bytes = space:len() - settings.max_rows, tonumber(space:bsize()) - settings.max_bytes
    local expired_at = 1e6 * (trusted_clock.earliest() - settings.ttl)
    local slice = slices.start()
    while #queues > 0 and #found < MAX_BATCH and (#found < MIN_BATCH or not slice:is_over()) do
        local oldest = queues[1]
        for _, queue in ipairs(queues) do
            oldest = queue.at < oldest.at and queue or oldest
        end
        if oldest.at == math.huge or (rows <= 0 and bytes <= 0 and (oldest.at > expired_at or #found >= MIN_BATCH)) then
            break
        end
        table.insert(found, {oldest.name, oldest.number})
        rows, bytes = rows - 1, bytes - oldest.bytes
        advance(oldest)
    end
    return found
end

local function has_room()
    local space = box.space[log.NAME]
    return retention.get_share(space:len(), tonumber(space:bsize())) <= 1
end

function retention.sweep()
    if not leadership.may_write() or log.index() == nil then
        return false
    elseif fiber.clock() < (has_room() and next_calm_sweep_at or next_full_sweep_at) then
        return false
    end
    local queues = open_queues()
    local keys = expired(queues)
    if #keys == 0 then
        next_calm_sweep_at = fiber.clock() + math.max(CALM_INTERVAL, #queues * CALM_INTERVAL_PER_SPACE)
    end
    sweeper.remove(box.space[log.NAME], keys)
    if #keys < MIN_BATCH or has_room() then
        next_full_sweep_at = fiber.clock() + #queues * FULL_INTERVAL_PER_SPACE
    end
    -- Resumes the recording after a lack of memory.
    recorder.mark_spaces()
    return #keys >= MIN_BATCH
end

return retention
