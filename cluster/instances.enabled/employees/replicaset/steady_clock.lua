-- A monotonic clock that also runs while the machine sleeps, so that a laptop which wakes up sees no step of its wall clock.
local clock = require('clock')
local ffi = require('ffi')

local steady_clock = {}

-- The name is our own, because another module can declare clock_gettime() with other types.
ffi.cdef('int records_clock_gettime(int id, long *timespec) asm("clock_gettime");')
local CLOCK_BOOTTIME = 7
local timespec = ffi.new('long[2]')

-- Returns the seconds since an arbitrary moment.
---@return number
function steady_clock.now()
    if ffi.os ~= 'Linux' then
        return clock.monotonic()
    end
    ffi.C.records_clock_gettime(CLOCK_BOOTTIME, timespec)
    return tonumber(timespec[0]) + tonumber(timespec[1]) / 1e9
end

return steady_clock
