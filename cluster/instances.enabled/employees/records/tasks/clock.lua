-- The one clock of tasks, schedules and expiry: the trusted time of the leader. Tests of a project can move it.
local trusted_clock = require('replicaset.trusted_clock')

local task_clock = {}

local offset_ms = 0

-- Returns the milliseconds since 1970. While the node doubts its clock, this is the earliest time that it can be.
function task_clock.now()
    return math.floor(1000 * trusted_clock.earliest()) + offset_ms
end

-- Like now(), but the latest time that it can be. For the beginning of a period that must not end early.
function task_clock.latest()
    return math.floor(1000 * trusted_clock.now()) + offset_ms
end

-- Makes the clock of this process run ahead of the real time.
function task_clock.set_offset(milliseconds)
    offset_ms = milliseconds
end

return task_clock
