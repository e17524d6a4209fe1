-- The gate that a write passes before each of its transactions. In this order, it waits:
--
-- 1. for a lagging follower, if the write is bulk work: at most FOLLOWER_PAUSE_SECONDS;
-- 2. while a node joins the replica set (replicaset/joins/admission.lua);
-- 3. while the transaction of a long write yields (storage/long_writes.lua), because a commit would force it to start again;
-- 4. while the synchronous queue has no room (replicaset/synchronous_queue.lua). These writes go on in the order of their arrival.
--
-- Each wait has a limit, so all work ends.
local admission = require('replicaset.joins.admission')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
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

local checked_lsn = 0
-- Holds a value while a write waits for room. Further writes wait to put theirs.
local head_of_line = fiber.channel(1)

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
    admission.wait()
    long_writes.wait()
end

---@param deadline number
local function wait_at_head_of_line(deadline)
    wait_for_other_work()
    while not synchronous_queue.has_room() and leadership.may_write() and clock.monotonic() <= deadline do
        fiber.sleep(ROOM_POLL_SECONDS)
        wait_for_other_work()
    end
end

local function leave_line()
    head_of_line:get(0)
end

---@param deadline number
local function wait_in_line(deadline)
    -- A timeout can end early, because it counts from the last iteration of the event loop.
    while clock.monotonic() <= deadline do
        if head_of_line:put(true, math.max(0, deadline - clock.monotonic())) then
            return fibers.finally(leave_line, wait_at_head_of_line, deadline)
        end
    end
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
    if leadership.may_write() and (head_of_line:is_full() or not synchronous_queue.has_room()) then
        wait_in_line(options and options.deadline or clock.monotonic() + ROOM_TIMEOUT_SECONDS)
    end
    return leadership.may_write()
end

--- Like pass(), but raises the transient error of a write on a follower instead of returning false.
function write_gate.pass_or_raise(options)
    if not write_gate.pass(options) then
        box.error({code = box.error.READONLY, reason = leadership.NOT_LEADER})
    end
end

return write_gate
