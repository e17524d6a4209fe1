-- The gate that a write passes before each of its transactions. In this order, it waits:
--
-- 1. for a lagging follower, if the write is bulk work: at most FOLLOWER_PAUSE_SECONDS;
-- 2. while a node needs an empty synchronous queue (replicaset/health/queue_drain.lua), or joins the replica set
--    (replicaset/joins/admission.lua);
-- 3. while the transaction of a long write yields (storage/long_writes.lua), because a commit would force it to start again;
-- 4. for the next iteration of the event loop, if this iteration is long already; and while the synchronous queue has no room
--    (replicaset/synchronous_queue.lua). These writes go on in the order of their arrival.
--
-- Each wait has a limit, so all work ends.
local admission = require('replicaset.joins.admission')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local lines = require('records.storage.lines')
local long_writes = require('records.storage.long_writes')
local queue_drain = require('replicaset.health.queue_drain')
local synchronous_queue = require('replicaset.synchronous_queue')

local write_gate = {}

-- A commit waits only for a majority. If another follower lacks more rows than this, bulk work slows down: a failover can need it.
local MAX_FOLLOWER_LAG = 5000
-- Bulk work then pauses once for this many rows of the log. So the size of its batches does not matter, and a mere scan is not slowed.
local ROWS_PER_PAUSE = 1000
local FOLLOWER_PAUSE_SECONDS = 0.05
-- Work without a deadline goes on after this time, even if the synchronous queue has no room. Few fibers do such work.
local ROOM_TIMEOUT_SECONDS = 5
local ROOM_POLL_SECONDS = 0.001
-- A node sends no heartbeats during one iteration of its event loop, and a burst of large writes arrives in one iteration.
local LONG_ITERATION_SECONDS = 0.05

local checked_lsn = 0
local line = lines.new()

-- A follower that is down does not count: no pause would help it.
local function has_lagging_follower()
    for _, replica in pairs(box.info.replication) do
        local downstream = replica.downstream
        if downstream ~= nil and downstream.status == 'follow' and downstream.vclock ~= nil then
            local acknowledged = downstream.vclock[box.info.id] or 0
            if box.info.lsn - acknowledged > MAX_FOLLOWER_LAG then
                return true
            end
        end
    end
    return false
end

local function wait_for_other_work()
    queue_drain.wait()
    leadership.wait_before_write()
    admission.wait()
    long_writes.wait()
end

---@return boolean
local function is_iteration_long()
    -- fiber.clock() is the time at which this iteration of the event loop began.
    return clock.monotonic() > fiber.clock() + LONG_ITERATION_SECONDS
end

---@param deadline number
local function wait_at_head_of_line(deadline)
    -- Only once, or long reads could starve all writes.
    if is_iteration_long() then
        fiber.sleep(0)
    end
    wait_for_other_work()
    while not synchronous_queue.has_room() and leadership.may_write() and clock.monotonic() <= deadline do
        fiber.sleep(ROOM_POLL_SECONDS)
        wait_for_other_work()
    end
end

---@param deadline number
local function wait_in_line(deadline)
    if line:enter(deadline) then
        fibers.finally(function() line:leave() end, wait_at_head_of_line, deadline)
    end
end

--- True if a write should pass the gate even before it is validated.
---@return boolean
function write_gate.is_crowded()
    return line:is_occupied() or is_iteration_long()
end

---@class GateOptions
---@field is_bulk boolean? Writes of clients are not bulk work. Neither is the cleanup that must keep up with them.
---@field deadline number? On the monotonic clock. The wait for room ends then, and the caller must give up its write.

--- Waits until a transaction may begin. Returns false if this node may not write then. Must not be called in a transaction.
---@param options GateOptions?
---@return boolean
function write_gate.pass(options)
    if options ~= nil and options.is_bulk and box.info.lsn >= checked_lsn + ROWS_PER_PAUSE then
        if has_lagging_follower() then
            fiber.sleep(FOLLOWER_PAUSE_SECONDS)
        end
        checked_lsn = box.info.lsn
    end
    wait_for_other_work()
    if not leadership.may_write() then
        return false
    elseif not write_gate.is_crowded() and synchronous_queue.has_room() then
        return true
    end
    wait_in_line(options and options.deadline or clock.monotonic() + ROOM_TIMEOUT_SECONDS)
    return leadership.may_write()
end

--- Like pass(), but raises the transient error of a write on a follower instead of returning false.
function write_gate.pass_or_raise(options)
    if not write_gate.pass(options) then
        box.error({code = box.error.READONLY, reason = leadership.NOT_LEADER})
    end
end

return write_gate
