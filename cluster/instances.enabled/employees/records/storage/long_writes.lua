-- Lets the transaction of a long write yield, so that the leader goes on sending heartbeats and serving reads.
--
-- The checks of a write assume that nothing changes until its commit, so other writes of this project wait meanwhile. If another
-- transaction commits anyway, for example from another program, the long write is "disturbed": it must be rolled back and repeated.
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local triggers = require('records.catalog.triggers')
local yield_points = require('records.values.yield_points')

local long_writes = {
    -- Raised after a disturbance. It is also the reply if the write cannot be repeated on this node.
    DISTURBED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'Another transaction has disturbed a long write'},
}

local TRIGGER_NAME = 'records.long_writes'
-- After this many disturbances, a write runs without a yield. Otherwise a program that writes all the time would starve it.
local MAX_DISTURBANCES = 3
-- The most seconds that wait() blocks. The limits on the size of a write keep a long write far below this time.
local LONGEST_WAIT = 5

-- A long write is open from its first yield until its statements are complete. At most one long write is open at a time.
---@type integer? The id of its fiber.
local open_fiber_id
local is_disturbed = false
local closed_condition = fiber.cond()

--- Marks the open long write, if any, as disturbed.
function long_writes.disturb()
    is_disturbed = true
end

-- Makes other writes wait, and lets each commit on this node disturb the long write.
local function open_long_write()
    open_fiber_id = fiber.id()
    is_disturbed = false
    require('trigger').set('box.before_commit', TRIGGER_NAME, long_writes.disturb)
end

local function close_long_write()
    require('trigger').del('box.before_commit', TRIGGER_NAME)
    open_fiber_id = nil
    closed_condition:broadcast()
end

--- True if Tarantool has aborted the open transaction, for example at `database.txn_timeout`. Any read then fails.
function long_writes.is_aborted()
    return not pcall(box.space._schema.get, box.space._schema, 'version')
end

-- Yields, and then raises DISTURBED if the write cannot safely continue.
local function yield_and_check()
    local term = leadership.term()
    -- triggers.count() grows with each statement of any fiber on a space with this project's triggers, even before its commit.
    local statement_count = triggers.count()
    fiber.sleep(0)

    local has_other_statements = triggers.count() ~= statement_count
    local is_deposed = leadership.term() ~= term or not leadership.may_write()
    if has_other_statements or is_deposed or long_writes.is_aborted() then
        long_writes.disturb()
    end
    if is_disturbed then
        error(long_writes.DISTURBED, 0)
    end
end

local function is_open_in_this_fiber()
    return open_fiber_id ~= nil and open_fiber_id == fiber.id()
end

-- While another long write is open, this write runs without yielding.
local function yield_after_slice()
    if open_fiber_id == nil then
        open_long_write()
    end
    if is_open_in_this_fiber() then
        yield_and_check()
    end
end

--- Waits until a transaction can commit without disturbing a long write, or for LONGEST_WAIT seconds.
function long_writes.wait()
    local deadline = fiber.clock() + LONGEST_WAIT
    while open_fiber_id ~= nil and fiber.clock() < deadline do
        closed_condition:wait(deadline - fiber.clock())
    end
end

--- Calls `apply(write, argument)` in the open transaction of memtx, and yields after each slice of CPU time. Returns the result of
--- `apply`, or raises its error or DISTURBED. The caller must commit without a yield.
---@param write {disturbances: integer?} `disturbances` counts the disturbed attempts; this function increments it.
---@param apply function
function long_writes.apply(write, apply, argument)
    local disturbances = write.disturbances or 0
    if disturbances >= MAX_DISTURBANCES or not box.cfg.memtx_use_mvcc_engine then
        return apply(write, argument)
    end

    local succeeded, result = yield_points.pcall_in_write(yield_after_slice, apply, write, argument)
    local has_yielded = is_open_in_this_fiber()
    if has_yielded then
        close_long_write()
    end

    -- Tests the flag and not the result, because `apply` can have caught DISTURBED and turned it into a rejection.
    if has_yielded and is_disturbed then
        write.disturbances = disturbances + 1
        error(long_writes.DISTURBED, 0)
    elseif not succeeded then
        error(result, 0)
    end
    return result
end

return long_writes
