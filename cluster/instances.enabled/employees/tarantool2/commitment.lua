-- Commitment: a write counts when a majority holds it (Raft 5.3). The synchronous spaces of Tarantool 2.6.0 are not
-- used, because their queue survives neither concurrent writers nor a restart: docs/decisions/0003.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

-- Seconds. Tarantool 2.6 does not report acknowledgements of followers, so they are polled while a write waits.
local POLL_INTERVAL = 0.0003
local transaction_end = require('replicaset.transaction_end')

local commitment = {}

-- Its `quorum` and `names` ({uuid -> name} of the members) can change.
local configuration
-- Returns the term that this node leads, or nil.
local get_led_term
-- {[{lsn, term, since, done, is_committed}] = true}
local waiting = {}
local has_waiters = fiber.cond()
-- Numbers of writes to the log. Rows enter it in the order in which the writes have begun.
local begun, written, failed = 0, 0, 0
local has_ended = fiber.cond()
-- {[{has_rows, is_counted}] = true}: open transactions that are not in `begun`.
local watched = {}

-- Runs a function that writes to the log. Counted because a leader that was frozen can resume with rows that are not in
-- its log yet.
function commitment.write_through(fn, ...)
    begun = begun + 1
    local done, result = pcall(fn, ...)
    if done then
        written = written + 1
    else
        failed = failed + 1
    end
    has_ended:broadcast()
    if not done then
        error(result, 0)
    end
    return result
end

-- Watches a transaction that another client may commit without write_through(). `has_rows()` is true while its rows are visible.
function commitment.watch_open_transaction(has_rows)
    local transaction = {has_rows = has_rows, is_counted = false}
    local function finish(written_now, failed_now)
        watched[transaction] = nil
        if transaction.is_counted then
            written, failed = written + written_now, failed + failed_now
            has_ended:broadcast()
        end
    end
    watched[transaction] = true
    transaction_end.listen({on_commit = function() finish(1, 0) end, on_rollback = function() finish(0, 1) end})
end

-- The transaction of another fiber has rows only while it waits for the log. Any other yield has undone them, but it can
-- stay open for any time.
local function count_watched()
    for transaction in pairs(watched) do
        watched[transaction] = nil
        transaction.is_counted = transaction.has_rows()
        begun = begun + (transaction.is_counted and 1 or 0)
    end
end

-- Returns when no write is in progress; the node is read-only, so none will begin. Only the disk limits this wait.
function commitment.wait_until_written()
    count_watched()
    while written + failed < begun do
        has_ended:wait()
        fiber.testcancel()
    end
end

-- True if no write is in progress or waits for a majority.
function commitment.is_idle()
    count_watched()
    return written + failed == begun and next(waiting) == nil
end

-- For how long the oldest write has waited for a majority; 0 if none waits.
function commitment.longest_wait_seconds()
    local now = fiber.clock()
    local longest = 0
    for waiter in pairs(waiting) do
        longest = math.max(longest, now - waiter.since)
    end
    return longest
end

-- The last of this node's own rows that a majority holds. Remembered, because Tarantool reports no vclock for a
-- follower that is disconnected.
local committed = 0
local function committed_lsn()
    local id = box.info.id
    local lsns = {box.info.lsn}
    for other, replica in pairs(box.info.replication) do
        local downstream = replica.downstream
        local is_member = configuration.names[replica.uuid] ~= nil
        if other ~= id and is_member and downstream ~= nil and downstream.vclock ~= nil then
            table.insert(lsns, downstream.vclock[id] or 0)
        end
    end
    table.sort(lsns, function(a, b) return a > b end)
    committed = math.max(committed, lsns[configuration.quorum] or 0)
    return committed
end

-- Wakes writes that a majority holds, and those that this node can no longer confirm.
local function wake_committed()
    while next(waiting) == nil do
        -- On 2.6 a cancellation wakes it once, without an error.
        has_waiters:wait()
        fiber.testcancel()
    end
    local committed_now, led_term = committed_lsn(), get_led_term()
    for waiter in pairs(waiting) do
        waiter.is_committed = waiter.lsn <= committed_now
        if waiter.is_committed or waiter.term ~= led_term then
            waiting[waiter] = nil
            waiter.done:broadcast()
        end
    end
    fiber.sleep(POLL_INTERVAL)
end

-- Waits until a majority holds every row that this node has written so far. Returns false if that is not known by the
-- deadline (monotonic), or this node no longer leads.
function commitment.wait_for_majority(deadline)
    local lsn, term = box.info.lsn, get_led_term()
    -- Valid in any term: a follower acknowledges rows before it enters a later term, never after.
    if lsn <= committed or lsn <= committed_lsn() then
        return true
    end
    if term == nil then
        return false
    end
    local waiter = {lsn = lsn, term = term, since = fiber.clock(), done = fiber.cond(), is_committed = false}
    waiting[waiter] = true
    has_waiters:broadcast()
    waiter.done:wait(math.max(0, deadline - clock.monotonic()))
    waiting[waiter] = nil
    return waiter.is_committed
end

-- Waits until a majority holds every row that is visible here now. A row is visible before it is in the log, so writes
-- in progress are waited for first. Returns false if that is not known by the deadline, or one of them was rolled back.
function commitment.wait_until_reads_commit(deadline)
    count_watched()
    local last, failures = begun, failed
    while written + failed < last and failed == failures and clock.monotonic() < deadline do
        has_ended:wait(math.max(0, deadline - clock.monotonic()))
    end
    if failed ~= failures or written + failed < last then
        return false
    end
    return commitment.wait_for_majority(deadline)
end

-- `options`: configuration and led_term() of raft_state.lua.
function commitment.start(options)
    configuration = options.configuration
    get_led_term = options.led_term
    fibers.loop('commitment', wake_committed)
end

return commitment
