-- Keeps snapshots and joins from losing rows through a bug of Tarantool (tarantool/tarantool#11028), which 3.8.0 still has.
--
-- A snapshot or a join opens a read view of the data, and then asks the log for its position. Tarantool collects the writes of
-- one callback of its event loop in a batch. If a batch is waiting already, a later write is appended to it, and so overtakes the
-- question. The position then includes a row that the read view lacks, and a restarted or new node never gets that row.
--
-- Either of two measures prevents that:
--
--   No batch is waiting when the read view is opened. That is true in a fiber that a timer has just woken, and safe_snapshots.lua begins
--   all snapshots so.
--
--   No transaction commits between the read view and the next timer. Joins need this measure, because Tarantool begins them without
--   calling any Lua. On Tarantool 3, catalog/triggers.lua takes it at the commit, also for other programs. A change of the schema cannot
--   wait at its commit, so guard_schema() lets it wait before its first statement. On Tarantool 2.6, our own writes wait before they
--   begin. docs/existing-data.md names the transactions of other programs that cannot wait at all.
--
-- Both measures need a synchronous queue in which no transaction waits for room: synchronous_queue.lua. Tarantool would wake all those
-- transactions and the question in one callback. The queue of the log (`wal.queue_max_size`) wakes one in each callback, which is safe.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fun = require('fun')
local system_spaces = require('replicaset.system_spaces')

local log_order = {}

local LISTS_READ_VIEWS = not _TARANTOOL:startswith('2.')
local TRIGGER_NAME = 'replicaset.log_order'

-- The result of count_readers_of_log() after the last wait.
local known_reader_count = 0
-- The id of the last transaction that may not wait before a statement on a system space.
local unyielding_id
-- By the id of a fiber: the replica id that Tarantool has chosen for the node whose registration waits there.
---@type table<integer, integer>
local waiting_replica_ids = {}

--- True if a snapshot or a join has begun in this iteration of the event loop. False again after fiber.sleep(0). Needs Tarantool 3.
---@return boolean
function log_order.is_read_view_opening()
    local views = box.read_view.list()
    local newest = views[#views]
    -- Both times are those of the event loop, which change only between its iterations.
    return newest ~= nil and newest.timestamp == fiber.clock()
end

--- Keeps guard_schema() from delaying a transaction. The caller must then roll it back if a read view is opening at its commit.
---@param transaction_id integer
function log_order.forbid_wait(transaction_id)
    unyielding_id = transaction_id
end

local function wait_before_change_of_schema()
    local is_local_statement = box.info.status ~= 'loading' and box.session.type() ~= 'applier'
    if not is_local_statement or box.txn_id() == unyielding_id then
        return
    end
    if box.cfg.memtx_use_mvcc_engine and log_order.is_read_view_opening() then
        fiber.sleep(0)
    end
    -- After this statement, a yield would abort the transaction.
    unyielding_id = box.txn_id()
end

local function is_waiting(replica_id)
    return fun.iter(waiting_replica_ids):any(function(_, id) return id == replica_id end)
end

-- Tarantool gives a new node the lowest free id, and expects no wait before the insertion. So several waiting registrations can have the
-- same id. Only the last may use it: any earlier one would abort the others, and their nodes would exit.
local function wait_before_change_of_members(previous, row)
    if previous ~= nil or row == nil then
        return wait_before_change_of_schema()
    end
    waiting_replica_ids[fiber.id()] = row[1]
    fibers.finally(function() waiting_replica_ids[fiber.id()] = nil end, wait_before_change_of_schema)
    if not is_waiting(row[1]) then
        return
    end
    local id = row[1]
    repeat
        id = id + 1
    until box.space._cluster:get(id) == nil and not is_waiting(id)
    return row:update({{'=', 1, id}})
end

--- Keeps changes of the schema and of the members behind the read view of a join. Idempotent, and can be called before box.cfg().
function log_order.guard_schema()
    if not LISTS_READ_VIEWS then
        return
    end
    local function guard(space_id, handler)
        require('trigger').set(('box.space[%d].before_replace'):format(space_id), TRIGGER_NAME, handler)
    end
    for space_id in pairs(system_spaces.OF_SCHEMA) do
        guard(space_id, wait_before_change_of_schema)
    end
    guard(system_spaces.CLUSTER, wait_before_change_of_members)
end

-- Grows when a snapshot or a join begins, among other occasions.
---@return integer
local function count_readers_of_log()
    local collector = box.info.gc()
    if collector.checkpoint_is_in_progress then
        return #collector.consumers + 1
    end
    return #collector.consumers
end

--- On Tarantool 2.6, waits for a timer if a snapshot or a join can have begun since the last wait.
function log_order.wait_on_tarantool_2()
    if LISTS_READ_VIEWS then
        return
    end
    local reader_count = count_readers_of_log()
    if reader_count ~= known_reader_count then
        fiber.sleep(0)
        known_reader_count = reader_count
    end
end

return log_order
