-- The gate that a write passes before each of its transactions. In this order, it waits:
--
-- 1. for a lagging follower, if the write is bulk work: at most FOLLOWER_PAUSE_SECONDS;
-- 2. while a node joins the replica set (replicaset/joins/admission.lua);
-- 3. while the transaction of a long write yields (storage/long_writes.lua), because a commit would force it to start again.
--
-- Each wait has a limit, so all work ends. The synchronous queue needs no wait here: a loop awaits the quorum of each of its batches.
local admission = require('replicaset.joins.admission')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')

local write_gate = {}

-- A commit waits only for a majority. If another follower lacks more rows than this, bulk work slows down: a failover can need it.
local MAX_FOLLOWER_LAG = 5000
-- Bulk work then pauses once for this many rows of the log. So the size of its batches does not matter, and a mere scan is not slowed.
local ROWS_PER_PAUSE = 1000
local FOLLOWER_PAUSE_SECONDS = 0.05

local checked_lsn = 0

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

--- Waits until a transaction may begin. Returns false if this node may not write then. Must not be called in a transaction.
---@param options {is_bulk: boolean?}? Writes of clients are not bulk work. Neither is the cleanup that must keep up with them.
---@return boolean
function write_gate.pass(options)
    if options ~= nil and options.is_bulk and box.info.lsn >= checked_lsn + ROWS_PER_PAUSE then
        if has_lagging_follower() then
            fiber.sleep(FOLLOWER_PAUSE_SECONDS)
        end
        checked_lsn = box.info.lsn
    end
    admission.wait()
    long_writes.wait()
    return leadership.may_write()
end

--- Like pass(), but raises the transient error of a write on a follower instead of returning false.
function write_gate.pass_or_raise(options)
    if not write_gate.pass(options) then
        box.error({code = box.error.READONLY, reason = leadership.NOT_LEADER})
    end
end

return write_gate
