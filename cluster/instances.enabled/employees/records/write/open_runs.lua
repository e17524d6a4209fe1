-- Keeps the transaction of a dry run open between calls, so that a loop in custom code sends each step only once. Needs MVCC.
--
-- An open run is only a cache. It never commits, and no other transaction waits for it. It is lost when another transaction changes
-- what it has read, with a new schema or term, and at the limits below. The gateway then sends all steps again.
-- A transaction belongs to a fiber, so each run has a fiber, to which the calls hand their work.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local ids = require('records.write.ids')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local row_versions = require('records.storage.row_versions')
local triggers = require('records.catalog.triggers')

local open_runs = {}

-- Twice the 64 concurrent clients that an ordinary request must allow for.
local MAX_RUNS = 128
-- The rows that all runs may have read or written. With many versions of rows, counts become scans.
local MAX_ROWS = row_versions.MANY_VERSIONS * 4 / 5
-- Code that pauses for longer waits for another service, or has ended without a commit.
local IDLE_SECONDS = 2
-- The default deadline of a request. A task that takes longer replays its steps once in this time.
local LIFE_SECONDS = 10

---@class OpenRunPlace `open_run` of a call.
---@field id string Random, and known only to one attempt of one caller.
---@field from integer The number of steps before those of this call. 0 opens the run.
---@field to integer The number of steps after this call.
---@field id_places integer[]? For the first of `dry_run.new_ids`, the steps of this call that get these ids, from 0.

--- Runs in the transaction. Returns the results of pcall(), and the rows that it has used. Without that number, the run is closed.
---@alias OpenRunWork fun(): boolean, any, integer?

---@class OpenRun
---@field id string
---@field conditions string The run is valid only while they are the same.
---@field step_count integer? Nil during a call, so that a duplicate of that call does not find the run.
---@field row_count integer
---@field jobs table A channel of OpenRunWork. It is closed with the run.
---@field results table A channel of the results of the jobs. It is closed after the rollback.

---@type OpenRun[] The oldest run is the first.
local runs = {}
local total_rows = 0

---@return OpenRun?, integer?
local function find(id)
    for position, run in ipairs(runs) do
        if run.id == id then
            return run, position
        end
    end
    return nil, nil
end

-- Idempotent. The fiber of the run rolls back when it is scheduled next.
---@param run OpenRun
local function close(run)
    if not run.jobs:is_closed() then
        local _, position = find(run.id)
        table.remove(runs, position)
        total_rows = total_rows - run.row_count
        run.jobs:close()
    end
end

-- Closes the youngest runs if there is no room, so that the oldest can finish.
---@param run OpenRun
local function charge(run, row_count)
    run.row_count = run.row_count + row_count
    total_rows = total_rows + row_count
    while total_rows > MAX_ROWS do
        close(runs[#runs])
    end
end

---@param run OpenRun
local function serve_jobs(run)
    ids.stop_retiring()
    box.begin({txn_isolation = 'read-committed', timeout = LIFE_SECONDS})
    while true do
        local work = run.jobs:get(IDLE_SECONDS)
        if work == nil then
            return
        end
        long_writes.wait()
        if long_writes.is_aborted() then
            return
        end
        run.results:put({work()}, 0)
    end
end

---@param run OpenRun
local function live(run)
    fibers.attempt(serve_jobs, run)
    box.rollback()
    close(run)
    run.results:close()
end

---@return OpenRun
local function open(id, conditions)
    local run = {id = id, conditions = conditions, step_count = 0, row_count = 0, jobs = fiber.channel(1), results = fiber.channel(1)}
    table.insert(runs, run)
    fibers.start('open_dry_run', live, run)
    return run
end

--- True if this node can keep a run open.
function open_runs.are_supported()
    return box.cfg.memtx_use_mvcc_engine == true and box.info.schema_version ~= nil
end

--- Returns the run that has exactly the steps before a call, or nil if that run is lost or has no room.
---@param place OpenRunPlace
---@return OpenRun?
function open_runs.take(place)
    -- Beside a foreign trigger, the steps of a run do not reach the word indexes.
    local conditions = ('%d %d %s'):format(leadership.term(), box.info.schema_version, triggers.has_foreign())
    local run = find(place.id)
    if run == nil and place.from == 0 and #runs < MAX_RUNS then
        run = open(place.id, conditions)
    end
    if run == nil then
        return nil
    elseif run.step_count ~= place.from or run.conditions ~= conditions then
        close(run)
        return nil
    end
    run.step_count = nil
    return run
end

--- Does the work of a call in a run that was just taken. Returns the first two results of `work`, or nil if the run is lost.
---@param run OpenRun
---@param place OpenRunPlace
---@param work OpenRunWork
---@return boolean?, any
function open_runs.continue(run, place, work)
    run.jobs:put(work, 0)
    local is_done, reply, row_count = unpack(run.results:get(LIFE_SECONDS) or {}, 1, 3)
    if row_count == nil or run.jobs:is_closed() then
        close(run)
    else
        run.step_count = place.to
        charge(run, row_count)
    end
    return is_done, reply
end

---@param id string
function open_runs.is_open(id)
    return find(id) ~= nil
end

--- Closes a run, if it is open, and yields for its rollback.
---@param id string
function open_runs.close(id)
    local run = find(id)
    if run ~= nil then
        close(run)
        fiber.yield()
    end
end

return open_runs
