-- Collects the garbage of a call at its end. Each row that Lua reads leaves an object with a finalizer. If tens of
-- thousands accumulate, the collector blocks Tarantool's thread for up to 100 ms within one call (measured).
local clock = require('clock')

local garbage = {}

-- Below this number of rows, automatic collection is enough.
local MIN_ROWS = 50
-- Seconds of CPU time per row: half to free its garbage, half to mark live objects.
local SECONDS_PER_ROW = 0.7e-6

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

return garbage
