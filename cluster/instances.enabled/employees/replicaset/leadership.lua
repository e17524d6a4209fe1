-- Which node leads, and whether this node can write: one interface for both engines.
--
-- `native` is Tarantool 3's own election; tarantool2/election.lua replaces it on Tarantool 2.6. Elected and writable
-- are two facts: a new leader is read-only until it owns the synchronous queue.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local linearizable = require('replicaset.linearizable')
local readiness = require('replicaset.readiness')
local stall = require('replicaset.stall')

local leadership = {
    NOT_LEADER = 'Not the leader, or read-only',
}

-- Seconds, for commits that no request waits for. If the leader is deposed while it waits, the next leader continues.
local COMMIT_TIMEOUT = 5
leadership.COMMIT_TIMEOUT = COMMIT_TIMEOUT

local native = {has_synchronous_spaces = true}

function native.info()
    local info = box.info
    local election = info.election
    -- Tarantool reports `election` for a follower, even for an orphan, which could not write as the leader either.
    local reason = info.status == 'orphan' and 'orphan' or info.ro_reason
    -- By replica id, which is not the number in the instance's name.
    local leader = info.replication[election.leader]
    return {
        role = native.is_writable_leader() and 'leader' or election.state,
        term = election.term,
        leader = native.is_writable_leader() and info.name or leader and leader.name,
        writable = native.is_writable_leader(),
        read_only_reason = reason,
    }
end

-- For how long this node has had no message from enough peers for a quorum; 0 if that is not known.
local function measure_quorum_silence()
    local idle_times = {}
    for _, replica in pairs(box.info.replication) do
        if replica.upstream ~= nil then
            table.insert(idle_times, replica.upstream.idle)
        end
    end
    table.sort(idle_times)
    return idle_times[box.info.synchro.quorum - 1] or 0
end

function native.stalled_seconds()
    local queue = box.info.synchro.queue
    if queue.owner ~= box.info.id then
        return 0
    end
    -- Healthy peers are silent for up to one heartbeat.
    return math.max(queue.age, measure_quorum_silence() - box.cfg.replication_timeout)
end

function native.term()
    return box.info.election.term
end

-- {term, previous}: the term that this node has won last, and that of the leader before it.
local won = {}

-- A new leader stays read-only until a majority has acknowledged the rows in the synchronous queue. Tarantool discards an
-- acknowledgement that arrives before its row, and the next one comes with a heartbeat. A linearizable read requests it at once.
local function request_acknowledgements()
    linearizable.read(function() end, box.cfg.replication_timeout)
end

-- Runs before the new leader takes the queue over.
local function note_victory()
    local election, queue = box.info.election, box.info.synchro.queue
    if election.state == 'leader' and queue.term < election.term then
        won = {term = election.term, previous = queue.term}
        if queue.len > 0 then
            fibers.start('acknowledgements', request_acknowledgements)
        end
    end
end

function native.led_terms()
    local last = box.info.synchro.queue.term
    return last, won.term == last and won.previous or last - 1
end

function native.may_write()
    return not box.info.ro
end

function native.wait_before_write() end

-- Without elections, the node that the owner has made writable serves the reads of the leader.
function native.is_writable_leader()
    return not box.info.ro and (box.info.election.state == 'leader' or not readiness.has_elections())
end

function native.fencing()
    return box.cfg.election_fencing_mode
end

function native.election_timeout()
    return box.cfg.election_timeout
end

-- The spaces are synchronous: this returns when a quorum has the transaction.
function native.commit()
    box.commit()
end

function native.on_commit(callback)
    box.on_commit(callback)
end

-- MVCC shows confirmed rows only.
function native.confirm_reads()
    return true
end

-- A writable leader has been in contact with a quorum recently, and fencing stops it well before another can be
-- elected. Only a process that was frozen can have missed that: then the quorum is asked.
function native.read_as_leader(read, timeout)
    if stall.is_recent() and not readiness.problem() then
        return linearizable.read(read, timeout)
    end
    return read()
end

native.read_linearizable = linearizable.read

function native.read_here(read)
    return read()
end

function native.start()
    require('trigger').set('box.ctl.on_election', 'replicaset.leadership', note_victory)
    return stall.watch()
end

function native.on_writable(callback)
    local changed = fiber.cond()
    local watcher = box.watch('box.status', function() changed:broadcast() end)
    local wanted, done = 1, 0
    local stop_worker = fibers.loop('on_writable', function()
        local round = wanted
        done = native.is_writable_leader() and (done == round or callback()) and round
        changed:wait(1)
    end)
    local function stop()
        watcher:unregister()
        stop_worker()
    end
    return stop, function()
        wanted = wanted + 1
        changed:broadcast()
    end
end

local engine = native

-- During a leadership transfer: this node does not act as the leader.
local is_suspended = false
-- Callbacks of on_writable() in progress.
local preparing = 0
local became_writable = fiber.cond()

-- Replaces Tarantool's own election.
function leadership.use(other)
    engine = other
end

-- From now on this node refuses writes, and reads as the leader. Returns false if it cannot, because a callback of
-- on_writable() is in progress.
function leadership.suspend()
    is_suspended = preparing == 0
    return is_suspended
end

function leadership.resume()
    is_suspended = false
end

-- {role, term, leader, writable, read_only_reason}
function leadership.info()
    local info = engine.info()
    if is_suspended and info.writable then
        info.writable = false
        info.read_only_reason = 'transfer'
    end
    return info
end

function leadership.term()
    return engine.term()
end

-- For how long this node, as the last leader, has at least been unable to confirm a write: the oldest write has waited for so long, or
-- the quorum has been silent. 0 on a follower.
function leadership.stalled_seconds()
    return engine.stalled_seconds()
end

-- The last term that has had a leader, as far as the log of this node goes; and an earlier one, with no leader between the two.
function leadership.led_terms()
    return engine.led_terms()
end

-- For work that every leader must do, and for which it stores its term. True if no other node has led after `stored_term`.
function leadership.is_latest_or_predecessor(stored_term)
    -- A term whose election has failed has no writes.
    local last_led_term, previous_led_term = leadership.led_terms()
    -- A new leader that has not stored its term yet knows that it does the work. A follower cannot know that.
    return stored_term == last_led_term or (stored_term == previous_led_term and not box.info.ro)
end

-- Checked before each write.
function leadership.may_write()
    return not is_suspended and engine.may_write()
end

-- Returns when the engine can log a write in the right order. Must not be called in a transaction.
function leadership.wait_before_write()
    engine.wait_before_write()
end

-- True if spaces are created with is_sync.
function leadership.has_synchronous_spaces()
    return engine.has_synchronous_spaces
end

-- The value of replication.election_fencing_mode: with `strict`, a leader stops before another can be elected.
function leadership.fencing()
    return engine.fencing()
end

-- Seconds until an election without a winner is repeated.
function leadership.election_timeout()
    return engine.election_timeout()
end

-- Commits the open transaction and returns when a majority holds it. Raises an error of Tarantool's:
-- SYNC_QUORUM_TIMEOUT on 2.6, if the outcome is not known after `timeout` seconds, or else COMMIT_TIMEOUT.
function leadership.commit(timeout)
    return engine.commit(timeout or COMMIT_TIMEOUT)
end

-- For the open transaction of any client: the reads below return its rows only when a majority holds them. Calls back when
-- they can be read. An error in the callback ends the process. `has_rows()` is false after the rows were undone.
function leadership.on_commit(callback, has_rows)
    engine.on_commit(callback, has_rows)
end

-- Returns true when a majority holds all rows that are visible here. On false, a result that was read here must not be
-- returned.
function leadership.confirm_reads()
    return engine.confirm_reads()
end

-- Three ways to read. `read` must not yield; `timeout` in seconds limits the wait. Each returns the result of `read`;
-- or nil, a code of src/tarantool/errors.ts and a message.

-- Only on the leader, and only rows that a majority holds. Relies on clocks that run at the same pace: a leader becomes
-- read-only before another can be elected.
function leadership.read_as_leader(read, timeout)
    if is_suspended or not engine.is_writable_leader() then
        return nil, 'READ_ONLY', leadership.NOT_LEADER
    end
    return engine.read_as_leader(read, timeout)
end

-- As read_as_leader(), after a majority has confirmed that this node leads.
function leadership.read_linearizable(read, timeout)
    if is_suspended or not engine.is_writable_leader() then
        return nil, 'READ_ONLY', leadership.NOT_LEADER
    end
    return engine.read_linearizable(read, timeout)
end

-- What this node has, in any role, at any age.
function leadership.read_here(read, timeout)
    return engine.read_here(read, timeout)
end

-- Starts what read_as_leader() and wait_until_writable() rely on. Returns a function that ends it.
function leadership.start()
    local stop_engine = engine.start()
    local stop_notifying = engine.on_writable(function()
        became_writable:broadcast()
        return true
    end)
    return function()
        stop_notifying()
        stop_engine()
    end
end

-- Returns when this node is the writable leader, or after `timeout` seconds.
function leadership.wait_until_writable(timeout)
    if not engine.is_writable_leader() then
        became_writable:wait(timeout)
    end
end

-- Calls `callback` in a fiber each time this node becomes writable, and again until it returns true; also after an
-- error. Returns a function that ends this, and one that has `callback` called again, after a call in progress.
function leadership.on_writable(callback)
    return engine.on_writable(function()
        if is_suspended then
            return false
        end
        preparing = preparing + 1
        local done, result = fibers.attempt(callback)
        preparing = preparing - 1
        return done and result
    end)
end

return leadership
