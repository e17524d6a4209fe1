-- Begins each snapshot in a fiber that a timer has just woken, because other snapshots can lose rows: log_order.lua.
--
-- Tarantool does that itself for `snapshot.by.interval`. This file does it for box.snapshot(), and takes over `snapshot.by.wal_size`.
local box_options = require('replicaset.box_options')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local fio = require('fio')
local log = require('log')

local safe_snapshots = {}

-- Tarantool's default of `snapshot.by.wal_size`.
local NEVER_BYTES = 1e18
-- The logs exceed `snapshot.by.wal_size` by what a node writes in this time.
local CHECK_INTERVAL_SECONDS = 0.5
-- Each attempt on a nearly full disk takes the room that the log needs.
local RETRY_SECONDS = 30

-- `snapshot.by.wal_size`, of which Tarantool is not told.
local max_log_bytes = NEVER_BYTES
-- The position of the log at the last check that found no snapshot due.
local checked_signature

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

local function keep_threshold(bytes)
    max_log_bytes = assert(tonumber(bytes))
    return NEVER_BYTES
end

--- Makes all snapshots of a node safe. Must be called once, after the first box.cfg().
function safe_snapshots.start()
    local take_snapshot = box.snapshot
    box.snapshot = function()
        fiber.sleep(0)
        return take_snapshot()
    end

    box_options.intercept('checkpoint_wal_threshold', keep_threshold)
    box.cfg({checkpoint_wal_threshold = box.cfg.checkpoint_wal_threshold})
    fibers.loop('snapshots', function()
        fiber.sleep(CHECK_INTERVAL_SECONDS)
        take_snapshot_if_due()
    end)
end

return safe_snapshots
