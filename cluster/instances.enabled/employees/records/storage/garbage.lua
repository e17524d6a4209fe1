-- Collects the garbage of a call at its end. Each row that Lua reads leaves an object with a finalizer. If tens of
-- thousands accumulate, the collector blocks Tarantool's thread for up to 100 ms within one call (measured).
--
-- Each cycle of the collector marks the whole heap, however little it frees. So this module also keeps cycles from being too frequent.
local clock = require('clock')
local ffi = require('ffi')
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
-- One step begins a cycle, which LuaJIT then completes. That is put off until calls have left this many rows, or 4 MB of removed rows.
local MIN_ROWS_PER_CYCLE = 20000
-- LuaJIT begins a cycle when its heap has grown to this percentage of the live objects.
local DEFAULT_PAUSE = 200
-- A small heap may grow by up to this much instead. That is an eighth of the lowest `lua.memory`.
local MIN_GROWTH_KB = 32 * 1024

local rows_in_cycle = 0
local own_pause = DEFAULT_PAUSE

-- Sets the pause after the current cycle, unless another program has chosen one.
local function adjust_pause()
    local live_kb = collectgarbage('count')
    local pause = math.max(DEFAULT_PAUSE, math.floor(100 * (live_kb + MIN_GROWTH_KB) / live_kb))
    local previous_pause = collectgarbage('setpause', pause)
    if previous_pause == own_pause then
        own_pause = pause
    else
        collectgarbage('setpause', previous_pause)
    end
end

-- The finalizer of an object that nothing refers to, so it runs near the end of each cycle.
local function end_cycle(marker)
    rows_in_cycle = 0
    adjust_pause()
    ffi.gc(marker, end_cycle)
end

ffi.gc(ffi.new('char[1]'), end_cycle)

-- Runs the collector for a time proportional to `examined` rows, in steps of a few microseconds.
function garbage.collect_after(examined)
    if examined < MIN_ROWS then
        return
    end
    rows_in_cycle = rows_in_cycle + examined
    if rows_in_cycle < MIN_ROWS_PER_CYCLE then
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
