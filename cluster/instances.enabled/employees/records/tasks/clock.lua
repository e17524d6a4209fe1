-- The one clock of tasks, schedules and expiry: the wall clock of the leader. Tests of a project can move it.
local clock = require('clock')

local task_clock = {}

local offset_ms = 0

-- Returns the milliseconds since 1970.
function task_clock.now()
    return math.floor(1000 * clock.time()) + offset_ms
end

-- Makes the clock of this process run ahead of the real time.
function task_clock.set_offset(milliseconds)
    offset_ms = milliseconds
end

return task_clock
