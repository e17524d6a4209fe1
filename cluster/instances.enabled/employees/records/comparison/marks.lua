-- Makes all nodes of a replica set read their data at the same position of the log, although clients write.
--
-- The leader logs a mark: a transaction that inserts a row with a question into `_schema`, and deletes it again. A trigger on each
-- node reads the data when the mark arrives, and keeps the result until the command collects it.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local write_gate = require('records.storage.write_gate')

local marks = {}

local KEY = 'records_comparison'
-- Each running command has one result waiting. A result holds up to 1 MiB of rows.
local MAX_RESULTS = 8

---@class Mark
---@field id string
---@field question table

---@class MarkResult
---@field id string
---@field has_succeeded boolean
---@field value any What `read` has returned or raised.

---@type MarkResult[] oldest first
local results = {}
local has_result = fiber.cond()
---@type fun(question: table): any
local read

---@param mark Mark
local function answer(mark)
    local has_succeeded, value = pcall(read, mark.question)
    table.insert(results, {id = mark.id, has_succeeded = has_succeeded, value = value})
    if #results > MAX_RESULTS then
        table.remove(results, 1)
    end
    has_result:broadcast()
end

local function on_replace(_, row)
    if row == nil or row[1] ~= KEY then
        return
    end
    local mark = row[2]
    local space = box.space[mark.question.space]
    local is_vinyl = space ~= nil and space.engine == 'vinyl'
    local is_system = space ~= nil and space.id <= box.schema.SYSTEM_ID_MAX
    local hides_unconfirmed_rows = box.cfg.memtx_use_mvcc_engine and not is_system
    if hides_unconfirmed_rows or is_vinyl then
        -- Transactions commit in the order of the log, and are invisible until then. A new fiber reads outside of the transaction.
        box.on_commit(function() fibers.start_now('comparison', answer, mark) end)
    else
        -- In a system space, and without MVCC, the later transactions would be visible before this transaction commits.
        answer(mark)
    end
end

--- Answers each later mark with `read_data`, which must not yield in memtx. Idempotent.
---@param read_data fun(question: table): any
function marks.start(read_data)
    if read == nil then
        box.space._schema:on_replace(on_replace)
    end
    read = read_data
end

--- Logs a mark, and returns when a majority has it. Raises an error if this node does not lead.
---@param mark Mark
function marks.write(mark)
    write_gate.pass_or_raise()
    box.begin()
    box.space._schema:replace({KEY, mark})
    box.space._schema:delete(KEY)
    leadership.commit()
end

---@param id string
---@return MarkResult?
local function take_result(id)
    for position, result in ipairs(results) do
        if result.id == id then
            return table.remove(results, position)
        end
    end
    return nil
end

--- Returns the result for a mark, once. Nil if the mark has not arrived in time.
---@param id string
---@param timeout number seconds
---@return MarkResult?
function marks.collect(id, timeout)
    local deadline = clock.monotonic() + timeout
    local result = take_result(id)
    while result == nil and clock.monotonic() < deadline do
        has_result:wait(math.max(0, deadline - clock.monotonic()))
        fiber.testcancel()
        result = take_result(id)
    end
    return result
end

return marks
