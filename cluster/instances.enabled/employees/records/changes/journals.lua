-- A journal lists the changes of one space in the order in which reads get to see them, for as long as a moment (moments/moments.lua)
-- needs them. It exists only in the memory of this node, and has the writes of all clients, including replicated ones.
--
-- A change must be in the journal before another fiber can see it. When that is depends on the engine:
--
--   memtx with MVCC     at the commit: changes/commits.lua
--   memtx without MVCC  at the statement. A change that is rolled back stays in the journal: its former row is still the right one
--   vinyl               between the two: changes/vinyl_statements.lua
local commits = require('records.changes.commits')
local statement_triggers = require('records.changes.statement_triggers')
local tuple_fields = require('records.values.tuple_fields')
local vinyl_statements = require('records.changes.vinyl_statements')
local has_events = pcall(require, 'trigger')

local journals = {}

---@class JournalItem An item of a linked list. A moment refers to its first item, so the garbage collector frees the items before that.
---@field previous Tuple? The row before the change. Nil for an insertion.
---@field row Tuple? The row after the change. Nil for a removal.
---@field next JournalItem? Nil in the last item, which is empty until the next change.

---@class Journal
---@field space table
---@field last JournalItem
---@field bytes number The memory of all changes since the journal was begun.
---@field stop fun(space_id: integer)? Removes the triggers that only this journal needs.

---@class JournalListener
---@field before_change fun(journal: Journal, bytes: integer)
---@field on_growth fun(bytes: integer)
---@field on_gap fun(journal: Journal?) Called if a change could not be recorded. Without a journal, any of them can lack it.

-- Estimated memory of a change in Lua, not counting its rows.
local CHANGE_BYTES = 320

---@type table<integer, Journal> By the id of the space.
local open_journals = {}
---@type JournalListener
local listener

--- Returns the memory that a change keeps from being freed.
---@param change JournalItem
function journals.measure(change)
    local previous_bytes = change.previous and tuple_fields.measure(change.previous) or 0
    local row_bytes = change.row and tuple_fields.measure(change.row) or 0
    return CHANGE_BYTES + previous_bytes + row_bytes
end

local function append(space_id, previous, row)
    local journal = open_journals[space_id]
    if journal == nil then
        return
    elseif not previous and not row then
        return listener.on_gap(journal)
    end
    local change = journal.last
    change.previous = previous
    change.row = row
    local bytes = journals.measure(change)
    listener.before_change(journal, bytes)

    change.next = {}
    journal.last = change.next
    journal.bytes = journal.bytes + bytes
    listener.on_growth(bytes)
end

-- An error, such as a lack of Lua memory, fails the reads and never the write.
local function run_for_writer(record, ...)
    if not pcall(record, ...) then
        listener.on_gap()
    end
end

local function append_statement(space_id, previous, row)
    run_for_writer(append, space_id, previous, row)
end

local function append_vinyl_statement(space_id, previous, row)
    run_for_writer(vinyl_statements.note, space_id, previous, row)
    append_statement(space_id, previous, row)
end

---@type CommitObserver
local COMMIT_OBSERVER = {
    on_change = append,
    on_gap = function(space_id) listener.on_gap(open_journals[space_id]) end,
}

--- Must be called before the first journal is opened.
---@param given JournalListener
function journals.set_listener(given)
    listener = given
end

--- Prepares a space for journals. A space of vinyl needs that before the transactions that are open when its first read begins.
---@param space table? A space of Tarantool.
function journals.prepare(space)
    if space ~= nil and space.engine == 'vinyl' then
        vinyl_statements.observe(space, append_vinyl_statement)
    end
end

---@return Journal
local function begin(space)
    local journal = {space = space, last = {}, bytes = 0}
    if space.engine == 'vinyl' then
        return journal
    elseif has_events and box.cfg.memtx_use_mvcc_engine then
        commits.observe(space.id, COMMIT_OBSERVER)
        journal.stop = commits.forget
    else
        statement_triggers.set(space.id, append_statement)
        journal.stop = statement_triggers.remove
    end
    return journal
end

--- Returns the journal of a space, which has all changes from now on, until keep_only() omits it.
---@param space table A space of Tarantool.
---@return Journal
function journals.open(space)
    journals.prepare(space)
    -- A new space can have the id of a dropped one.
    if open_journals[space.id] == nil or open_journals[space.id].space ~= space then
        open_journals[space.id] = begin(space)
    end
    return open_journals[space.id]
end

function journals.are_open()
    return next(open_journals) ~= nil
end

--- Ends all other journals, so that writes no longer pay for them.
---@param is_needed table<Journal, any>
function journals.keep_only(is_needed)
    for space_id, journal in pairs(open_journals) do
        if not is_needed[journal] then
            open_journals[space_id] = nil
            if journal.stop ~= nil then
                journal.stop(space_id)
            end
        end
    end
end

return journals
