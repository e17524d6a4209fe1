-- Observes the committed changes of spaces of memtx with MVCC, on Tarantool 3.
--
-- A trigger of the commit gets the statements of its transaction, also if that has begun before the trigger was set. But Tarantool crashes
-- if they include an empty one. A replicated transaction can have such statements: in place of those that a `before_replace` trigger has
-- skipped, and of those that a former leader had not replicated. So the origin of a transaction decides:
--
--   this node    its statements are read at the commit
--   replicated   its statements are noted as they run
--   unknown      it was already waiting for its commit when the observation began. The observer is told of a gap
local statement_triggers = require('records.changes.statement_triggers')
local triggers = require('records.catalog.triggers')
local _, trigger = pcall(require, 'trigger')

local commits = {}

---@class CommitObserver
---@field on_change StatementObserver
---@field on_gap fun(space_id: integer) Called if a commit can have changed this space unseen.

---@class ReplicatedTransaction
---@field begun_count integer The observations that had begun before it.
---@field statements {space_id: integer, previous: Tuple?, row: Tuple?}[]

local OWN = {}
---@type ReplicatedTransaction
local UNKNOWN = {begun_count = 0, statements = {}}

---@type table<integer, {number: integer, observer: CommitObserver}> By the id of the space.
local observations = {}
local begun_count = 0
---@type table<integer, ReplicatedTransaction|table> By the id of a transaction that has not ended.
local transactions = {}

---@return ReplicatedTransaction
local function note_replicated()
    local id = triggers.transaction_id()
    transactions[id] = transactions[id] or {begun_count = begun_count, statements = {}}
    return transactions[id]
end

local function note_statement(space_id, previous, row)
    if triggers.is_replicated() then
        table.insert(note_replicated().statements, {space_id = space_id, previous = previous, row = row})
    end
end

local function note_origin()
    if triggers.is_replicated() then
        note_replicated()
    else
        transactions[triggers.transaction_id()] = OWN
    end
end

local function report_change(space_id, previous, row)
    if observations[space_id] ~= nil then
        observations[space_id].observer.on_change(space_id, previous, row)
    end
end

local function report_gaps(known_count)
    for space_id, observation in pairs(observations) do
        if observation.number > known_count then
            observation.observer.on_gap(space_id)
        end
    end
end

local function forget_transaction()
    transactions[triggers.transaction_id()] = nil
end

local function report_commit(statements)
    local id = triggers.transaction_id()
    local transaction = transactions[id] or (triggers.is_known_as_own(id) and OWN) or UNKNOWN
    forget_transaction()
    if transaction == OWN then
        for _, previous, row, space_id in statements() do
            report_change(space_id, previous, row)
        end
        return
    end
    report_gaps(transaction.begun_count)
    for _, statement in ipairs(transaction.statements) do
        report_change(statement.space_id, statement.previous, statement.row)
    end
end

-- An error, such as a lack of Lua memory, fails the reads and never the write. All observations then begin anew.
local function guard(fn)
    return function(...)
        if not pcall(fn, ...) then
            begun_count = begun_count + 1
            for _, observation in pairs(observations) do
                observation.number = begun_count
            end
            report_gaps(0)
        end
    end
end

-- Not the events of single spaces: see catalog/triggers.lua.
local HANDLERS = {
    ['box.before_commit'] = guard(note_origin),
    ['box.on_commit'] = guard(report_commit),
    ['box.on_rollback'] = guard(forget_transaction),
}

--- Replaces the observer of a space.
---@param space_id integer
---@param observer CommitObserver
function commits.observe(space_id, observer)
    if next(observations) == nil then
        for event, handler in pairs(HANDLERS) do
            trigger.set(event, statement_triggers.NAME, handler)
        end
    end
    begun_count = begun_count + 1
    observations[space_id] = {number = begun_count, observer = observer}
    statement_triggers.set(space_id, guard(note_statement))
end

--- Ends the observation of a space, so that writes no longer pay for it.
---@param space_id integer
function commits.forget(space_id)
    observations[space_id] = nil
    statement_triggers.remove(space_id)
    if next(observations) == nil then
        for event in pairs(HANDLERS) do
            trigger.del(event, statement_triggers.NAME)
        end
        transactions = {}
    end
end

return commits
