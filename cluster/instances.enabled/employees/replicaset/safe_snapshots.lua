-- Begins each snapshot in a fiber that a timer has just woken, because other snapshots can lose rows: log_order.lua.
--
-- Tarantool does that itself for `snapshot.by.interval`. This file does it for box.snapshot(), and takes over `snapshot.by.wal_size`.
local box_options = require('replicaset.box_options')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local fio = require('fio')
local log = require('log')
local synchronous_queue = require('replicaset.synchronous_queue')

local safe_snapshots = {}

-- Tarantool's default of `snapshot.by.wal_size`.
local NEVER_BYTES = 1e18
-- The logs exceed `snapshot.by.wal_size` by what a node writes in this time.
local CHECK_INTERVAL_SECONDS = 0.5
-- Each attempt on a nearly full disk takes the room that the log needs.
local RETRY_SECONDS = 30
local FULL_QUEUE_POLL_SECONDS = 0.001

local are_calls_guarded = false
local is_started = false
-- The position of the log at the last check that found no snapshot due.
local checked_signature

-- Ends with a timer, and then nothing waits for room in the synchronous queue. Raises an error if there is no such moment.
local function wait_for_safe_moment()
    local deadline = fiber.clock() + (box.cfg.replication_synchro_timeout or 0)
    fiber.sleep(0)
    while synchronous_queue.is_at_limit() do
        if fiber.clock() > deadline then
            error('A snapshot could lose rows now, because the synchronous queue is full. Remove replication.synchro_queue_max_size', 0)
        end
        fiber.sleep(FULL_QUEUE_POLL_SECONDS)
    end
end

-- Returns the size of the logs since the last snapshot. A log is named after its first position, and a snapshot begins a new log.
---@return number
local function measure_logs()
    local checkpoints = box.info.gc().checkpoints
    local snapshot_signature = checkpoints[#checkpoints].signature
    local bytes = 0
    for _, path in ipairs(files.find(box.cfg.wal_dir, '*.xlog')) do
        local signature = tonumber(fio.basename(path, '.xlog'))
        local stat = signature ~= nil and signature >= snapshot_signature and fio.stat(path)
        if stat then
            bytes = bytes + stat.size
        end
    end
    return bytes
end

local function take_snapshot_if_due()
    local signature = box.info.signature
    local max_log_bytes = tonumber(box.cfg.checkpoint_wal_threshold)
    if signature == checked_signature or max_log_bytes >= NEVER_BYTES then
        return
    end
    if measure_logs() <= max_log_bytes then
        checked_signature = signature
        return
    end

    local is_saved, err = pcall(box.snapshot)
    fiber.testcancel()
    if not is_saved and not box.info.gc().checkpoint_is_in_progress then
        log.warn('The logs exceed snapshot.by.wal_size, but no snapshot was taken; trying again in %d s: %s', RETRY_SECONDS, err)
        fiber.sleep(RETRY_SECONDS)
    end
end

--- Makes box.snapshot() safe for all callers. Idempotent. Must be called after box.cfg().
function safe_snapshots.guard_calls()
    if are_calls_guarded then
        return
    end
    are_calls_guarded = true

    local take_snapshot = box.snapshot
    box.snapshot = function()
        wait_for_safe_moment()
        return take_snapshot()
    end
end

--- Makes all snapshots of a node safe. Idempotent. Must be called by a role, and can yield.
function safe_snapshots.start()
    if is_started then
        return
    end
    is_started = true
    synchronous_queue.start()
    safe_snapshots.guard_calls()

    box_options.take_over('checkpoint_wal_threshold', NEVER_BYTES)
    fibers.loop('snapshots', function()
        fiber.sleep(CHECK_INTERVAL_SECONDS)
        take_snapshot_if_due()
    end)
end

return safe_snapshots
