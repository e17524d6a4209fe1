-- Limits the change log by age, rows and bytes. A full log loses the oldest entries of its largest space, so that a busy space does not
-- push out the history of the others. What a change task has not read stays, and does not count: tasks/backlogs.lua.
--
-- An entry is the position from which the next one is read, so it has the age of the next one, and the newest entry of a space stays.
local chains = require('records.changes.chains')
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local log_sizes = require('records.changes.log_sizes')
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
local CALM_INTERVAL_PER_SPACE, FULL_INTERVAL_PER_SPACE = 0.01, 0.001
-- No sweep waits once the log exceeds its limits by this share of them. A bulk load can write that much during one wait.
local URGENT_EXCESS = 1 / 4

local settings = {}
local next_calm_sweep_at, next_full_sweep_at = 0, 0

local NO_BACKLOG = {cursor = math.huge, rows = 0, bytes = 0}

---@param list_backlogs fun(): table<string, Backlog> By the name of a space.
function retention.configure(given, list_backlogs)
    given = type(given) == 'table' and given or {}
    settings = {
        ttl = given.ttl or DEFAULT_TTL,
        max_rows = given.max_rows or DEFAULT_MAX_ROWS,
        max_bytes = given.max_bytes or DEFAULT_SHARE * tonumber(box.cfg.memtx_memory),
        list_backlogs = list_backlogs,
    }
end

-- The share of the log's capacity that this many entries with this many bytes take.
local function get_share(rows, bytes)
    return math.max(rows / settings.max_rows, bytes / settings.max_bytes)
end

function retention.get_max_rows()
    return settings.max_rows
end

function retention.get_max_bytes()
    return settings.max_bytes
end

-- Moves to the next entry of a space, which has `number` and `bytes`. `at` is the time of the one after it, or infinite if it must stay.
local function advance(queue)
    queue.number, queue.bytes, queue.at = queue.next_number, queue.next_bytes, math.huge
    local entry = queue.next_entry()
    if entry then
        local number, at = box.tuple.slice(entry, 1, 3)
        queue.next_number, queue.next_bytes, queue.at = number, box.tuple.bsize(entry), tonumber(at)
        if queue.number ~= nil and queue.number >= queue.backlog.cursor then
            queue.at = math.huge
        end
    end
    return queue
end

-- Returns the oldest entry of each space, as advance() describes it.
local function open_queues(backlogs)
    local queues = {}
    local index = {handle = log.index(), is_borrowing = indexes.CAN_BORROW}
    for name in log.names() do
        local queue = {name = name, next_entry = indexes.open(index, {name}), size = log_sizes.get(name)}
        queue.backlog = backlogs[name] or NO_BACKLOG
        table.insert(queues, advance(advance(queue)))
    end
    return queues
end

local function find_oldest(queues)
    local oldest = queues[1]
    for _, queue in ipairs(queues) do
        oldest = queue.at < oldest.at and queue or oldest
    end
    return oldest
end

-- Returns the queue that loses an entry when the log is full, or nil. `unit` is that of the exceeded limit: 'rows' or 'bytes'.
local function find_largest(queues, unit)
    local largest, largest_size = nil, -math.huge
    for _, queue in ipairs(queues) do
        local size = queue.size[unit] - queue.backlog[unit]
        if queue.at ~= math.huge and size > largest_size then
            largest, largest_size = queue, size
        end
    end
    return largest
end

-- Returns the entries and the bytes above the limits.
---@param backlogs table<string, Backlog>
local function measure_excess(backlogs)
    local space = box.space[log.NAME]
    local rows, bytes = space:len() - settings.max_rows, tonumber(space:bsize()) - settings.max_bytes
    for _, backlog in pairs(backlogs) do
        rows, bytes = rows - backlog.rows, bytes - backlog.bytes
    end
    return rows, bytes
end

-- The keys of the entries that are beyond a limit. They no longer count in changes/log_sizes.lua.
local function expired(queues, backlogs)
    local found = {}
    local rows, bytes = measure_excess(backlogs)
    local expired_at = 1e6 * (trusted_clock.earliest() - settings.ttl)
    local slice = slices.start()
    local has_old_entries = #queues > 0
    while #found < MAX_BATCH and (#found < MIN_BATCH or not slice:is_over()) do
        local is_full = rows > 0 or bytes > 0
        local queue = has_old_entries and find_oldest(queues)
        has_old_entries = queue and queue.at <= expired_at
        if not has_old_entries then
            queue = is_full and find_largest(queues, bytes > 0 and 'bytes' or 'rows')
        end
        if not queue or (not is_full and #found >= MIN_BATCH) then
            break
        end
        table.insert(found, {queue.name, queue.number})
        rows, bytes = rows - 1, bytes - queue.bytes
        log_sizes.adjust(queue.name, queue.number, -1, -queue.bytes)
        advance(queue)
    end
    return found
end

local function has_room(backlogs)
    local rows, bytes = measure_excess(backlogs)
    return rows <= 0 and bytes <= 0
end

local function mark_rest_of_transaction(removed)
    local marked, added_bytes = chains.note_removal(log.index(), removed)
    if marked ~= nil then
        log_sizes.adjust(marked.space, marked.number, 0, added_bytes)
    end
end

-- A mark needs memory, and an entry must not go without its mark. So after a failure, only the entries before it are removed, which frees
-- memory for the next sweep.
local function remove(keys)
    local removable = {}
    local is_done, err = pcall(sweeper.remove, box.space[log.NAME], keys, function(removed)
        mark_rest_of_transaction(removed)
        removable[#removable + 1] = keys[#removable + 1]
    end)
    if is_done then
        return
    end
    box.rollback()
    pcall(sweeper.remove, box.space[log.NAME], removable, mark_rest_of_transaction)
    log_sizes.forget()
    error(err, 0)
end

function retention.sweep()
    if not leadership.may_write() or log.index() == nil then
        return false
    end
    local backlogs = settings.list_backlogs()
    local is_early = fiber.clock() < (has_room(backlogs) and next_calm_sweep_at or next_full_sweep_at)
    if is_early and get_share(measure_excess(backlogs)) < URGENT_EXCESS then
        return false
    end
    if not has_room(backlogs) then
        log_sizes.update()
    end
    local queues = open_queues(backlogs)
    local keys = expired(queues, backlogs)
    if #keys == 0 then
        next_calm_sweep_at = fiber.clock() + math.max(CALM_INTERVAL, #queues * CALM_INTERVAL_PER_SPACE)
    end
    remove(keys)
    if #keys < MIN_BATCH or has_room(backlogs) then
        next_full_sweep_at = fiber.clock() + #queues * FULL_INTERVAL_PER_SPACE
    end
    -- Resumes the recording after a lack of memory.
    recorder.mark_spaces()
    return #keys >= MIN_BATCH
end

return retention
