-- Pauses writes to a space while the leader changes its indexes or its format. With MVCC, each committed write aborts
-- such a change, so under load it would never finish.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local busy_followers = require('replicaset.busy_followers')
local leadership = require('replicaset.leadership')

local ALL = {}

-- The longest pause, in seconds. The next commit then waits while the followers make the same change, which takes as
-- long, or twice as long if they share the leader's CPU. The sum must stay below REQUEST_TIMEOUT_MS, 10 s by default.
local LIMIT = 3
-- Seconds until the next pause, after a change has exceeded LIMIT. The node may have been busy, or the space is too
-- large, so the time doubles with each failure. Meanwhile, the change succeeds only if no client writes.
local FIRST_BACKOFF, MAX_BACKOFF = 60, 3600
-- Seconds until paused writes are released to the next leader, if this node is deposed.
local POLL_INTERVAL = 0.02
local SHORT_PAUSE = 0.001
-- Seconds. As long as a commit waits by default.
local QUORUM_TIMEOUT = leadership.COMMIT_TIMEOUT
-- Followers change a space with fewer rows in less than 0.1 s, so their acknowledgements are not delayed for long.
local MANY_ROWS = 20000
local TOO_LONG = 'its index or format takes longer than writes can wait (%d s), and can be completed only while no client writes'

local write_pause = {LIMIT = LIMIT, MANY_ROWS = MANY_ROWS}

--- True if a space of Tarantool exists, and has at least MANY_ROWS rows.
function write_pause.has_many_rows(space)
    return space ~= nil and space.index[0] ~= nil and space:len() >= MANY_ROWS
end

-- During a pause: the name of the space or ALL, and the deadline of the pause.
local paused, ends_at = nil, 0
local ended = fiber.cond()
-- The number of paused writes.
local waiting = 0
-- {name of a space, or ALL -> {seconds, ends_at}}: its writes are not paused again before `ends_at`.
local backoffs = {}

local function finish()
    paused = nil
    ended:broadcast()
end

-- Returns at the limit of the pause, or when this node is deposed.
local function watch()
    while paused ~= nil and fiber.clock() < ends_at and leadership.may_write() do
        fiber.sleep(POLL_INTERVAL)
    end
end

local function begin(space_name)
    -- Lets the writes of the previous pause proceed, so that no write waits for two changes.
    while waiting > 0 do
        fiber.sleep(SHORT_PAUSE)
    end
    paused, ends_at = space_name, fiber.clock() + LIMIT
    fibers.start('write_pause', fibers.finally, finish, watch)
end

-- Returns when each transaction that waits for its quorum now is confirmed or rolled back. Raises a transient error otherwise.
--
-- A change of a space makes MVCC forget which of its rows are unconfirmed. Reads would then return rows that a failover can roll back.
-- And a rollback of such a row does not abort the build of a further index, which keeps the row (tarantool/tarantool#12261).
local function wait_for_earlier_writes()
    local started_at = fiber.clock()
    while box.cfg.memtx_use_mvcc_engine do
        local queue = box.info.synchro.queue
        local waited = fiber.clock() - started_at
        -- `age` is that of the oldest transaction. The margin covers its rounding.
        if queue.len == 0 or queue.age + SHORT_PAUSE < waited then
            return
        elseif not leadership.may_write() then
            box.error({code = box.error.READONLY, reason = leadership.NOT_LEADER})
        elseif waited > QUORUM_TIMEOUT then
            box.error(box.error.SYNC_QUORUM_TIMEOUT)
        end
        fiber.sleep(SHORT_PAUSE)
    end
end

local function is_conflict(err)
    return type(err) == 'cdata' and err.code == box.error.TRANSACTION_CONFLICT
end

-- Runs `change` while new writes to the space are paused, and retries it if a write in flight aborts it. After LIMIT,
-- writes resume, and the change succeeds only if there are none. Raises the errors of `change`.
local function run(space_name, change)
    local backoff = backoffs[space_name] or {seconds = FIRST_BACKOFF / 2, ends_at = 0}
    if fiber.clock() >= backoff.ends_at then
        begin(space_name)
        local seconds = math.min(2 * backoff.seconds, MAX_BACKOFF)
        backoff = {seconds = seconds, ends_at = ends_at + seconds}
    end
    local done, err
    repeat
        done, err = pcall(change)
        if not done then
            box.rollback()
        end
        local should_retry = is_conflict(err) and paused ~= nil and fiber.clock() < ends_at
        if should_retry then
            fiber.sleep(SHORT_PAUSE)
        end
    until not should_retry
    finish()
    backoffs[space_name] = is_conflict(err) and backoff or nil
    if is_conflict(err) then
        error(TOO_LONG:format(LIMIT), 0)
    elseif not done then
        error(err, 0)
    end
end

-- Changes the indexes or the format of a space in one statement. On Tarantool 3 the commit is made synchronous.
-- Otherwise a leader change before the followers have finished would stop replication permanently, with ER_SPLIT_BRAIN.
function write_pause.alter(space_name, change)
    run(space_name, leadership.has_synchronous_spaces() and function()
        wait_for_earlier_writes()
        local commit = box.space[space_name]:len() < MANY_ROWS and box.commit or busy_followers.prepare_commit()
        box.begin({is_sync = true})
        change()
        if not leadership.may_write() then
            error(leadership.NOT_LEADER, 0)
        end
        -- Any read raises the conflict error if a write has aborted this transaction.
        box.space._schema:get('version')
        -- Writes can resume: they commit after the change.
        finish()
        commit()
    end or change)
end

--- Pauses writes to a space until none waits for its quorum. They resume at the next yield, so the caller must change the space at once.
--- Raises a transient error if the quorum is late. Needs Tarantool 3.
---@param space_name string
function write_pause.drain(space_name)
    begin(space_name)
    fibers.finally(finish, wait_for_earlier_writes)
end

-- Runs an idempotent function that can change any space. Pauses all writes only if a write aborts the first attempt.
function write_pause.run_if_needed(change)
    local done, err = pcall(change)
    if is_conflict(err) then
        box.rollback()
        run(ALL, change)
    elseif not done then
        error(err, 0)
    end
end

local function end_wait()
    waiting = waiting - 1
end

-- Returns when writes to the space may begin: true if it has waited.
function write_pause.wait(space_name)
    if paused ~= space_name and paused ~= ALL then
        return false
    end
    waiting = waiting + 1
    fibers.finally(end_wait, ended.wait, ended, math.max(0, ends_at - fiber.clock()))
    return true
end

return write_pause
