-- Writes a snapshot after a large rebuild, on every node. Without it, a node that restarts would repeat the rebuild from its log, row
-- by row, which takes several times as long as loading a snapshot. A job of storage/sweeper.lua.
local copy = require('records.rebuild.copy')
local fiber = require('fiber')
local log = require('log')

local checkpoint = {
    idle_pause = 0.5,
    -- A node replays a smaller copy in a few seconds.
    MIN_ROWS = 200000,
    -- Clients that keep removing rows free memory too, and must not postpone the snapshot for longer.
    MAX_FREEING_SECONDS = 120,
}

-- Between two sweeps, Tarantool frees far more than this of a dropped space.
local MIN_FREED_BYTES = 2 ^ 20

local is_due = false
-- The memory of all rows at the previous sweep that could have written the snapshot.
local last_row_bytes = math.huge
-- The last sweep that could not have written the snapshot.
local blocked_at = 0

--- True from the middle of a large rebuild until its snapshot is written, or has failed.
---@return boolean
function checkpoint.is_due()
    return is_due
end

local function write_snapshot()
    local is_saved, err = pcall(box.snapshot)
    fiber.testcancel()
    if not is_saved then
        log.warn('No snapshot was taken after the rebuild, so a restart takes longer until the next snapshot: %s', err)
    end
end

---@return boolean
function checkpoint.sweep()
    local state = copy.read_state()
    if state ~= nil and state.row_count >= checkpoint.MIN_ROWS then
        is_due = true
    end
    if not is_due or copy.find() ~= nil or box.info.gc().checkpoint_is_in_progress then
        last_row_bytes = math.huge
        blocked_at = fiber.clock()
        return false
    end

    -- A snapshot would keep the rows of the dropped space or copy in memory until its end.
    local row_bytes = tonumber(box.slab.info().items_used) or 0
    local is_freeing = last_row_bytes - row_bytes >= MIN_FREED_BYTES
    last_row_bytes = row_bytes
    if not is_freeing or fiber.clock() > blocked_at + checkpoint.MAX_FREEING_SECONDS then
        write_snapshot()
        is_due = false
    end
    return false
end

return checkpoint
