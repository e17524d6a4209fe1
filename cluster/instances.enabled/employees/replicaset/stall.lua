-- Detects that this process was frozen: stopped by a signal, or suspended with its machine. For a moment afterwards a
-- leader acts on what it knew before: on Tarantool 3, `box.info.ro` is false until fencing has run.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local stall = {}

-- The monotonic clock stops while a machine is suspended, and the wall clock jumps when it is set: a gap in either
-- counts.
local checked_at = {monotonic = clock.monotonic(), wall = clock.time()}
local suspect_until = 0

-- A leader is fenced after two heartbeat timeouts without a quorum, and another is elected after four. So a leader that
-- was frozen for less than one timeout is fenced in time.
local function check(timeout)
    local monotonic, wall = clock.monotonic(), clock.time()
    if math.max(monotonic - checked_at.monotonic, wall - checked_at.wall) > timeout then
        suspect_until = monotonic + 2 * timeout
    end
    checked_at.monotonic, checked_at.wall = monotonic, wall
    return monotonic < suspect_until
end

-- True if this process was frozen and has not run long enough since to be fenced or to reach a quorum.
function stall.is_recent()
    return check(box.cfg.replication_timeout)
end

-- Checks all the time, so that the time between two calls does not count as a freeze. Returns a function that ends
-- this.
function stall.watch()
    return fibers.loop('stall_watcher', function()
        local timeout = box.cfg.replication_timeout
        check(timeout)
        fiber.sleep(timeout / 10)
    end)
end

return stall
