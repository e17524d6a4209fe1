-- Observes the committed changes of spaces of memtx with MVCC, on Tarantool 3. The trigger of a commit gets the statements of its
-- transaction, also if that is replicated, or has begun before the trigger was set.
--
-- A statement of delete_range() does not tell its rows, and at the commit it looks like a removal that has found no row. Only a trigger
-- of the statement can tell the two apart. So a statement without rows is a gap if its transaction can have deleted a range.
local statement_triggers = require('records.changes.statement_triggers')
local _, trigger = pcall(require, 'trigger')

local commits = {}

---@class CommitObserver
---@field on_change StatementObserver
---@field on_gap fun(space_id: integer) Called if a commit can have changed this space unseen.

---@class Observation
---@field observer CommitObserver
---@field last_doubtful number No transaction with a higher id has deleted a range of the space.

-- Not the events of single spaces, which miss a transaction whose statements ran before the trigger was set.
local EVENT = 'box.on_commit'

---@type table<integer, Observation> By the id of the space.
local observations = {}

-- Returns an id that is higher than those of all open transactions.
local function take_transaction_id()
    if box.is_in_txn() then
        return math.huge
    end
    box.begin()
    local id = box.txn_id()
    box.rollback()
    return id
end

local function note_statement(space_id, previous, row)
    if not previous and not row then
        local observation = observations[space_id]
        observation.last_doubtful = math.max(observation.last_doubtful, box.txn_id())
    end
end

local function report_statements(statements)
    for _, previous, row, space_id in statements() do
        local observation = observations[space_id]
        if observation ~= nil and (previous or row) then
            observation.observer.on_change(space_id, previous, row)
        elseif observation ~= nil and box.txn_id() <= observation.last_doubtful then
            observation.observer.on_gap(space_id)
        end
    end
end

-- An error, such as a lack of Lua memory, fails the reads and never the write.
local function report_commit(statements)
    if not pcall(report_statements, statements) then
        for space_id, observation in pairs(observations) do
            observation.observer.on_gap(space_id)
        end
    end
end

--- Replaces the observer of a space.
---@param space_id integer
---@param observer CommitObserver
function commits.observe(space_id, observer)
    local last_doubtful = take_transaction_id()
    if next(observations) == nil then
        trigger.set(EVENT, statement_triggers.NAME, report_commit)
    end
    observations[space_id] = {observer = observer, last_doubtful = last_doubtful}
    -- This trigger also makes a `replace` count as a read. Otherwise two overlapping ones would commit with the same former row.
    statement_triggers.set(space_id, note_statement)
end

--- Ends the observation of a space, so that writes no longer pay for it.
---@param space_id integer
function commits.forget(space_id)
    observations[space_id] = nil
    statement_triggers.remove(space_id)
    if next(observations) == nil then
        trigger.del(EVENT, statement_triggers.NAME)
    end
end

return commits
