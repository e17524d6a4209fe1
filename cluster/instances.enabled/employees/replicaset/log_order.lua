-- Keeps snapshots and joins from losing rows through a bug of Tarantool (tarantool/tarantool#11028), which 3.8.0 still has.
--
-- A snapshot or a join opens a read view of the data, and then asks the log for its position. Tarantool collects the writes of
-- one callback of its event loop in a batch. If a batch is waiting already, a later write is appended to it, and so overtakes the
-- question. The position then includes a row that the read view lacks, and a restarted or new node never gets that row.
--
-- Either of two measures prevents that:
--
--   No batch is waiting when the read view is opened. That is true in a fiber that a timer has just woken, so the snapshots of
--   `snapshot.by.interval` are safe. guard_snapshots() does the same for box.snapshot().
--
--   No transaction commits between the read view and the next timer. Joins and the snapshots of `snapshot.by.wal_size` need this
--   measure, because Tarantool begins them without calling any Lua. On Tarantool 3, catalog/triggers.lua takes it, also for
--   the transactions of other programs that can wait. On Tarantool 2.6, our own writes wait before they begin.
--
-- Neither helps while the waiting writes exceed `wal.queue_max_size` or `replication.synchro_queue_max_size`: Tarantool then asks
-- for the position in a later callback.
local fiber = require('fiber')

local log_order = {}

local LISTS_READ_VIEWS = not _TARANTOOL:startswith('2.')

local is_snapshot_guarded = false
-- The result of count_readers_of_log() after the last wait.
local known_reader_count = 0

--- Makes box.snapshot() safe for all callers. Idempotent. Must be called after box.cfg().
function log_order.guard_snapshots()
    if is_snapshot_guarded then
        return
    end
    is_snapshot_guarded = true

    local take_snapshot = box.snapshot
    box.snapshot = function()
        fiber.sleep(0)
        return take_snapshot()
    end
end

--- True if a snapshot or a join has begun in this iteration of the event loop. False again after fiber.sleep(0). Needs Tarantool 3.
---@return boolean
function log_order.is_read_view_opening()
    local views = box.read_view.list()
    local newest = views[#views]
    -- Both times are those of the event loop, which change only between its iterations.
    return newest ~= nil and newest.timestamp == fiber.clock()
end

-- Grows when a snapshot or a join begins, among other occasions.
---@return integer
local function count_readers_of_log()
    local collector = box.info.gc()
    if collector.checkpoint_is_in_progress then
        return #collector.consumers + 1
    end
    return #collector.consumers
end

--- On Tarantool 2.6, waits for a timer if a snapshot or a join can have begun since the last wait.
function log_order.wait_on_tarantool_2()
    if LISTS_READ_VIEWS then
        return
    end
    local reader_count = count_readers_of_log()
    if reader_count ~= known_reader_count then
        fiber.sleep(0)
        known_reader_count = reader_count
    end
end

return log_order
