-- Keeps snapshots and joins from losing rows through a bug of Tarantool 2.6 (tarantool/tarantool#11028).
--
-- A snapshot or a join opens a read view of the data, and then asks the log for its position. Tarantool collects the writes of
-- one callback of its event loop in a batch. If a batch is waiting already, a later write is appended to it, and so overtakes the
-- question. The position then includes a row that the read view lacks, and a restarted or new node never gets that row.
--
-- Either of two measures prevents that:
--
--   No batch is waiting when the read view is opened. That is true in a fiber that a timer has just woken, and safe_snapshots.lua begins
--   all snapshots so.
--
--   No transaction commits between the read view and the next timer. Joins need this measure, because Tarantool begins them without
--   calling any Lua. The writes of this application wait before they begin, but those of other programs do not.
local fiber = require('fiber')

local log_order = {}

-- The result of count_readers_of_log() after the last wait.
local known_reader_count = 0

-- Grows when a snapshot or a join begins, among other occasions.
---@return integer
local function count_readers_of_log()
    local collector = box.info.gc()
    if collector.checkpoint_is_in_progress then
        return #collector.consumers + 1
    end
    return #collector.consumers
end

--- Waits for a timer if a snapshot or a join can have begun since the last wait.
function log_order.wait()
    local reader_count = count_readers_of_log()
    if reader_count ~= known_reader_count then
        fiber.sleep(0)
        known_reader_count = reader_count
    end
end

return log_order
