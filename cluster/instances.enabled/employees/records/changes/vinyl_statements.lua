-- Tracks the uncommitted statements on the spaces of vinyl. Reads see such a statement at some time before its commit, and no trigger
-- runs at that time. So a moment (moments/moments.lua) has the committed rows, and its journal begins with the uncommitted statements.
--
-- The trigger stays for as long as its space: it must have seen the transactions that are open when a read begins. Without a trigger,
-- vinyl would not even look up the row that a statement replaces.
local indexes = require('records.catalog.indexes')
local msgpack = require('msgpack')
local statement_triggers = require('records.changes.statement_triggers')
local transaction_end = require('replicaset.transaction_end')
local triggers = require('records.catalog.triggers')

local vinyl_statements = {}

---@class BusyRow A primary key that open transactions have written.
---@field committed Tuple? The committed row with this key.
---@field statements table<VinylStatement, true>

---@class VinylStatement
---@field busy_rows table<string, BusyRow> Those of its space.
---@field key string
---@field row Tuple? The row that the statement has written.

---@class ObservedSpace
---@field space table
---@field key_parts table? The parts of the primary index.
---@field key_definition table? Extracts these parts.
---@field busy_rows table<string, BusyRow> By the encoded primary key.

---@type table<integer, ObservedSpace> By the id of the space.
local observed = {}
---@type table<integer, VinylStatement[]> By the id of the transaction.
local statements_by_transaction = {}

---@param state ObservedSpace
local function encode_key(state, row)
    local primary = state.space.index[0]
    if state.key_parts ~= primary.parts then
        state.key_definition = indexes.definition_of(primary)
        state.key_parts = primary.parts
    end
    return msgpack.encode(state.key_definition:extract_key(row))
end

local function forget_transaction(id)
    for _, statement in ipairs(statements_by_transaction[id] or {}) do
        local busy_row = statement.busy_rows[statement.key]
        busy_row.statements[statement] = nil
        if next(busy_row.statements) == nil then
            statement.busy_rows[statement.key] = nil
        end
    end
    statements_by_transaction[id] = nil
end

-- Unlike the list of the transaction, `statements` omits those that were rolled back to a savepoint.
local function note_committed(statements)
    for _, previous, row, space_id in statements() do
        local state = observed[space_id]
        local busy_row = state and (row or previous) and state.busy_rows[encode_key(state, row or previous)]
        if busy_row then
            busy_row.committed = row
        end
    end
end

local function begin_transaction(id)
    statements_by_transaction[id] = {}
    transaction_end.listen({
        on_commit = function(statements)
            -- An error in this trigger would end the process.
            pcall(note_committed, statements)
            forget_transaction(id)
        end,
        on_rollback = function() forget_transaction(id) end,
    })
end

--- Keeps a statement on a tracked space until its transaction ends.
---@param space_id integer
function vinyl_statements.note(space_id, previous, row)
    local state = observed[space_id]
    local id = triggers.transaction_id()
    if statements_by_transaction[id] == nil then
        begin_transaction(id)
    end
    local statement = {busy_rows = state.busy_rows, key = encode_key(state, row or previous), row = row}
    local busy_row = state.busy_rows[statement.key] or {committed = previous, statements = {}}
    busy_row.statements[statement] = true
    state.busy_rows[statement.key] = busy_row
    table.insert(statements_by_transaction[id], statement)
end

--- Begins to track a space, unless it is tracked already. `on_statement` gets each of its statements, and must pass it to note().
---@param space table A space of Tarantool.
---@param on_statement StatementObserver
function vinyl_statements.observe(space, on_statement)
    if observed[space.id] ~= nil and observed[space.id].space == space then
        return
    end
    observed[space.id] = {space = space, busy_rows = {}}
    statement_triggers.set(space.id, function(space_id, previous, row)
        -- On Tarantool 3, the trigger belongs to the id, which another space can get.
        if (previous or row) and box.space[space_id] == space then
            on_statement(space_id, previous, row)
        end
    end)
end

--- Returns the uncommitted statements on a space, as changes of its committed rows.
---@param space_id integer
---@return JournalItem[]
function vinyl_statements.list_uncommitted(space_id)
    local changes = {}
    for _, busy_row in pairs(observed[space_id].busy_rows) do
        for statement in pairs(busy_row.statements) do
            table.insert(changes, {previous = busy_row.committed, row = statement.row})
        end
    end
    return changes
end

return vinyl_statements
