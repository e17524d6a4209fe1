-- Collects the garbage of a call at its end. Each row that Lua reads leaves an object with a finalizer. If tens of
-- thousands accumulate, the collector blocks Tarantool's thread for up to 100 ms within one call (measured).
local clock = require('clock')
local fiber = require('fiber')
local slices = require('records.storage.slices')

local garbage = {}

-- Below this number of rows, automatic collection is enough.
local MIN_ROWS = 50
-- Seconds of CPU time per row: half to free its garbage, half to mark live objects.
local SECONDS_PER_ROW = 0.7e-6
-- About 0.3 ms of Tarantool's thread.
local ROWS_PER_YIELD = 300
-- This many bytes of removed rows get the time of one row: 3.5 ms per megabyte.
local BYTES_PER_ROW = 200

-- Runs the collector for a time proportional to `examined` rows, in steps of a few microseconds.
function garbage.collect_after(examined)
    if examined < MIN_ROWS then
        return
    end
    local deadline = clock.thread() + examined * SECONDS_PER_ROW
    repeat
        local is_done = collectgarbage('step', 0)
    until is_done or clock.thread() >= deadline
end

-- A removed row keeps its part of memtx.memory until the collector frees its object, whose size in Lua is only a few bytes.
-- Yields if there are megabytes.
function garbage.collect_removed(bytes)
    local rows = bytes / BYTES_PER_ROW
    local rows_per_slice = slices.SECONDS / SECONDS_PER_ROW
    while rows > rows_per_slice do
        garbage.collect_after(rows_per_slice)
        rows = rows - rows_per_slice
        fiber.yield()
    end
    garbage.collect_after(rows)
end

-- For long scans in the background: returns a function to call for each row, which collects and yields at times.
function garbage.pacer()
    local examined = 0
    local slice = slices.start()
    return function()
        examined = examined + 1
        if examined == ROWS_PER_YIELD or slice:is_over() then
            garbage.collect_after(examined)
            fiber.yield()
            examined = 0
            slice = slices.start()
        end
    end
end

return garbage
