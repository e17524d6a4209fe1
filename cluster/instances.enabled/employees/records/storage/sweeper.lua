-- Background work in batches, mostly the removal of rows that are no longer needed.
local admission = require('replicaset.joins.admission')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local garbage = require('records.storage.garbage')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local slices = require('records.storage.slices')
local triggers = require('records.catalog.triggers')

local sweeper = {
    -- Deleting this many rows takes about 0.2 ms of Tarantool's thread, several times more on the first run.
    BATCH = 100,
}

-- Removes rows, in a transaction for each slice. That is no change for subscribers.
function sweeper.remove(space, keys)
    local removed = 0
    while removed < #keys do
        long_writes.wait()
        box.begin()
        triggers.skip_transaction()
        local slice = slices.start()
        local bytes = 0
        repeat
            removed = removed + 1
            local row = space:delete(keys[removed])
            bytes = bytes + (row and box.tuple.bsize(row) or 0)
        until removed == #keys or slice:is_over()
        leadership.commit()
        garbage.collect_removed(bytes)
    end
end

-- Repeats `job.sweep()`, which returns true if more may be due, in a fiber. Returns a function that ends this. The job can
-- have a `busy_pause` and an `idle_pause` in seconds, and a `condition` that ends them.
function sweeper.start(name, job)
    return fibers.loop(name, function()
        admission.wait()
        long_writes.wait()
        local pause = job.sweep() and (job.busy_pause or 0) or job.idle_pause or 1
        if job.condition ~= nil then
            job.condition:wait(pause)
        else
            fiber.sleep(pause)
        end
    end)
end

return sweeper
