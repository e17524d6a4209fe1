-- Runs background jobs that work in small batches. Most of these jobs remove rows that are no longer needed.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local garbage = require('records.storage.garbage')
local leadership = require('replicaset.leadership')
local slices = require('records.storage.slices')
local triggers = require('records.catalog.triggers')
local write_gate = require('records.storage.write_gate')

local sweeper = {
    -- Deleting this many rows takes about 0.2 ms of Tarantool's thread, several times more on the first run.
    BATCH = 100,
}

---@class SweeperJob
---@field sweep fun(): boolean Does one batch of work. Returns true if more work may be due.
---@field busy_pause number? The seconds to wait after sweep() has returned true.
---@field idle_pause number? The seconds to wait after sweep() has returned false.
---@field is_bulk boolean? As in write_gate.pass().
---@field condition table? A fiber.cond() whose signal ends the wait early.

local DEFAULT_BUSY_PAUSE = 0
local DEFAULT_IDLE_PAUSE = 1

-- Removes the rows with these primary keys, in one transaction for each slice of CPU time. Subscribers are not told of the removal.
-- The optional on_removed(row) runs in that transaction.
function sweeper.remove(space, keys, on_removed)
    local removed = 0
    while removed < #keys do
        write_gate.pass_or_raise()
        box.begin()
        triggers.skip_transaction()

        local slice = slices.start()
        local bytes = 0
        repeat
            removed = removed + 1
            local row = space:delete(keys[removed])
            if row then
                bytes = bytes + box.tuple.bsize(row)
            end
            if row and on_removed ~= nil then
                on_removed(row)
            end
        until removed == #keys or slice:is_over()

        leadership.commit()
        garbage.collect_removed(bytes)
    end
end

--- Calls `job.sweep()` repeatedly in a new fiber with this name. Returns a function that stops the fiber.
---@param job SweeperJob
function sweeper.start(name, job)
    return fibers.loop(name, function()
        -- Jobs also run on followers, so each job tests by itself whether it may write.
        write_gate.pass({is_bulk = job.is_bulk})
        local has_more = job.sweep()
        local pause
        if has_more then
            pause = job.busy_pause or DEFAULT_BUSY_PAUSE
        else
            pause = job.idle_pause or DEFAULT_IDLE_PAUSE
        end

        if job.condition ~= nil then
            job.condition:wait(pause)
        else
            fiber.sleep(pause)
        end
    end)
end

return sweeper
