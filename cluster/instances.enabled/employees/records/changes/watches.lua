-- A watch lists the statements on some spaces of memtx for one write: those of its own open transaction, and those of all others.
--
-- A journal (changes/journals.lua) gets a change when reads begin to see it. The transaction of a write sees it earlier, while it waits
-- for its quorum. A watch has it by then. So it can also have changes that are rolled back later.
local ffi = require('ffi')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local statement_triggers = require('records.changes.statement_triggers')
local has_events, trigger = pcall(require, 'trigger')

local watches = {}

---@class Statement
---@field previous Tuple? Nil for an insertion.
---@field row Tuple? Nil for a removal.
---@field same_as Statement? A statement of an earlier transaction that has left the same row. Set by write/large_reads.lua.

---@alias StatementLists table<integer, Statement[]> By the id of the space.

---@class Watch
---@field name string The name of the triggers of the watch.
---@field fiber_id integer
---@field own StatementLists
---@field others StatementLists
---@field other_count integer
---@field has_gap boolean True if `others` can lack a change.
local Watch = {}
Watch.__index = Watch

-- Each change keeps two rows in memory. A bulk load makes this many in about five seconds.
local MAX_CHANGES = 100000
-- Seconds. A leader without a quorum becomes read-only within this time.
local QUORUM_TIMEOUT = 1
local COMMIT_EVENT = 'box.before_commit'
local POINTER = ffi.typeof('const void *')
local ADDRESS = ffi.typeof('uintptr_t')

-- Without MVCC, a statement is visible at once.
local function hides_open_transactions()
    return has_events and box.cfg.memtx_use_mvcc_engine
end

---@param watch Watch
local function add_other(watch, space_id, previous, row)
    watch.other_count = watch.other_count + 1
    if watch.other_count > MAX_CHANGES then
        watch.has_gap = true
    else
        table.insert(watch.others[space_id], {previous = previous, row = row})
    end
end

---@param watch Watch
local function note_statement(watch, space_id, previous, row)
    if not previous and not row then
        watch.has_gap = true
    elseif fiber.id() == watch.fiber_id then
        table.insert(watch.own[space_id], {previous = previous, row = row})
    elseif not hides_open_transactions() then
        add_other(watch, space_id, previous, row)
    end
end

---@param watch Watch
local function note_commit(watch, statements)
    for _, previous, row, space_id in statements() do
        if watch.others[space_id] ~= nil and (previous or row) then
            add_other(watch, space_id, previous, row)
        end
    end
end

--- Returns a watch without spaces for the transactions of this fiber. It must be closed.
---@return Watch
function watches.open()
    local id = fiber.id()
    local watch = {name = 'records.watch_' .. id, fiber_id = id, own = {}, others = {}, other_count = 0, has_gap = false}
    setmetatable(watch, Watch)
    -- A truncation runs no trigger for the rows.
    statement_triggers.set(box.space._truncate.id, function(_, _, row)
        if row and watch.others[row[1]] ~= nil then
            watch.has_gap = true
        end
    end, watch.name)
    if hides_open_transactions() then
        trigger.set(COMMIT_EVENT, watch.name, function(statements) note_commit(watch, statements) end)
    end
    return watch
end

-- Waits until reads see the transactions that have begun their commit. Raises a reply if they are not confirmed in time.
local function wait_for_earlier_commits()
    box.ctl.wal_sync()
    if box.info.synchro.queue.len > 0 then
        local is_confirmed, code, message = leadership.read_linearizable(function() return true end, QUORUM_TIMEOUT)
        if not is_confirmed then
            error({status = 'not_applied', code = code, message = message}, 0)
        end
    end
end

--- Adds spaces. Afterward, `others` gets each change that reads do not see yet. Can yield, and raise a reply.
---@param space_ids table<integer, true>
function Watch:add_spaces(space_ids)
    local has_new_space = false
    for space_id in pairs(space_ids) do
        if self.others[space_id] == nil then
            has_new_space = true
            self.own[space_id] = {}
            self.others[space_id] = {}
            statement_triggers.set(space_id, function(_, previous, row) note_statement(self, space_id, previous, row) end, self.name)
        end
    end
    if has_new_space and hides_open_transactions() then
        wait_for_earlier_commits()
    end
end

--- Begins new lists of own statements.
function Watch:begin_transaction()
    for space_id in pairs(self.own) do
        self.own[space_id] = {}
    end
end

---@alias OwnStatements table<integer, {list: Statement[], count: integer}> The first statements of each list.

--- Returns the own statements so far on some spaces, or nil if one of these spaces is not watched.
---@param space_ids table<integer, any>
---@return OwnStatements?
function Watch:list_own(space_ids)
    local own = {}
    for space_id in pairs(space_ids) do
        local list = self.own[space_id]
        if list == nil then
            return nil
        end
        own[space_id] = {list = list, count = #list}
    end
    return own
end

--- Returns a function that forgets the own statements from now on, for a rollback to a savepoint.
function Watch:savepoint()
    local kept = assert(self:list_own(self.own))
    return function()
        for space_id, statements in pairs(kept) do
            -- Earlier results of list_own() keep their lists.
            self.own[space_id] = table.move(statements.list, 1, statements.count, 1, {})
        end
    end
end

function Watch:close()
    statement_triggers.remove(box.space._truncate.id, self.name)
    for space_id in pairs(self.others) do
        statement_triggers.remove(space_id, self.name)
    end
    if has_events then
        trigger.del(COMMIT_EVENT, self.name)
    end
end

local function address_of(row)
    return tonumber(ffi.cast(ADDRESS, ffi.cast(POINTER, row)))
end

--- Returns the statements whose rows no later statement replaces or removes, the latest first.
---@param statements {list: Statement[], count: integer}
---@return Statement[]
function watches.list_final(statements)
    local final = {}
    local is_replaced = {}
    for i = statements.count, 1, -1 do
        local statement = statements.list[i]
        if not (statement.row and is_replaced[address_of(statement.row)]) then
            table.insert(final, statement)
        end
        if statement.previous then
            is_replaced[address_of(statement.previous)] = true
        end
    end
    return final
end

return watches
