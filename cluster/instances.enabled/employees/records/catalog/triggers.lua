-- Observes the writes of all clients to a space, inside their transactions: one interface for both engines.
--
-- triggers.set(name, on_change) calls on_change(previous, row) for each changed row, except for replicated ones. No other
-- transaction commits between the call and the commit. It replaces the last function of the space; nil removes it.
-- triggers.set_indexer() sets a second function, which also sees the transactions that are hidden from the first. So does the
-- function of triggers.set_mirror().
--
-- A statement that does not tell its rows, such as delete_range(), is refused on a space that has one of these functions. Only a program
-- that has turned off the triggers of the space by run_triggers(false) can run one, and it is then not observed.
--
-- On Tarantool 3, if two open transactions `replace` the same observed row, the later commit fails with a conflict.
-- On Tarantool 2.6, writes after run_triggers(false) are not observed. If another program's on_replace trigger writes its row again,
-- the two changes can be observed in the opposite order. Such a program must use before_replace.
local foreign_triggers = require('records.catalog.foreign_triggers')
local has_events, trigger = pcall(require, 'trigger')

local TRIGGER_NAME = 'records.changes'
local ADMIN = 1
local REFUSAL = '%s() is refused on %s, because its changes are recorded or indexed row by row: use delete() for each row'

-- A client that may write a space needs no privilege for what the trigger writes.
local function notify(on_change, previous, row)
    if not previous and not row then
        return
    elseif box.session.euid() == ADMIN then
        on_change(previous, row)
    else
        box.session.su(ADMIN, on_change, previous, row)
    end
end

-- Returns the id of the open transaction, or nil.
local transaction_id
if has_events then
    transaction_id = function() return box.txn_id() end
else
    -- Tarantool 2.6 has that function only in its C API.
    local ffi = require('ffi')
    ffi.cdef('int64_t box_txn_id(void);')
    transaction_id = function() return box.is_in_txn() and tonumber(ffi.C.box_txn_id()) or nil end
end

local function is_replicated()
    return box.session.type() == 'applier'
end

-- {name -> on_change}
local observers, indexers, mirrors = {}, {}, {}
-- The ids of two transactions: one is hidden from the observers, the other from all.
local hidden, skipped

-- The last transaction of list_changed_spaces(): {id, names}.
local listed = {}

local function note_changed_space(name)
    if listed.id ~= nil and listed.id == transaction_id() then
        listed.names[name] = true
    end
end

-- Returns a set that gets the name of each observed space which the open transaction changes from now on, until the next call.
local function list_changed_spaces()
    listed = {id = transaction_id(), names = {}}
    return listed.names
end

local function notify_all(name, previous, row)
    if mirrors[name] ~= nil then
        notify(mirrors[name], previous, row)
    end
    if indexers[name] ~= nil then
        notify(indexers[name], previous, row)
    end
    if observers[name] ~= nil and transaction_id() ~= hidden then
        notify(observers[name], previous, row)
    end
end

-- {event -> trigger}, on Tarantool 3.
local events = {}
local is_suspended = false

-- A follower cannot write before an election, and calling the triggers would slow down its replication.
local function suspend_on_follower()
    if box.cfg.election_mode ~= 'off' and box.info.election.state == 'follower' then
        is_suspended = true
        for event in pairs(events) do
            trigger.del(event, TRIGGER_NAME)
        end
    end
end

local function resume()
    if is_suspended then
        is_suspended = false
        for event, handler in pairs(events) do
            trigger.set(event, TRIGGER_NAME, handler)
        end
    end
end

local function set_event(event, handler)
    if events[event] == handler then
        return
    end
    resume()
    events[event] = handler
    if handler == nil then
        trigger.del(event, TRIGGER_NAME)
    else
        trigger.set(event, TRIGGER_NAME, handler)
    end
end

-- The id of the transaction whose statements are observed as they run, and not at the commit.
local observed_at_once
-- The number of statements on observed spaces so far.
local statement_count = 0

local function before_commit(statements)
    local id = transaction_id()
    if id == skipped or id == observed_at_once or (id == hidden and next(indexers) == nil and next(mirrors) == nil) then
        return
    elseif is_replicated() then
        return suspend_on_follower()
    end
    for _, previous, row, space_id in statements() do
        local space = box.space[space_id]
        if space ~= nil then
            notify_all(space.name, previous, row)
        end
    end
end

local function after_statement(previous, row, name, request_type)
    -- Tarantool calls no trigger for a statement that has found no row. A follower must apply whatever its leader has allowed.
    if not previous and not row and not is_replicated() then
        error(REFUSAL:format(tostring(request_type):lower(), name), 0)
    end
    statement_count = statement_count + 1
    note_changed_space(name)
    if transaction_id() == observed_at_once then
        notify_all(name, previous, row)
    end
end

-- Observes each statement of the open transaction as it runs, so that a long transaction has no long commit. The caller must roll
-- back if another transaction commits first. Does nothing while the owner of a space has a trigger, which could yield, or change
-- a row again before the first change is observed.
local function observe_at_once()
    if has_events and not foreign_triggers.exist() then
        observed_at_once = transaction_id()
    end
end

-- Tarantool 3: transactions can overlap, so their order is known only at the commit.
local function set_before_commit(name, is_observed)
    set_event('box.before_commit', before_commit)
    -- With such a trigger, `replace` counts as a read. Without, two overlapping ones would both commit with the same `previous`.
    set_event(('box.space.%s.on_replace'):format(name), is_observed and after_statement or nil)
    -- Runs before the node can become writable.
    trigger.set('box.ctl.on_election', TRIGGER_NAME, resume)
end

-- By the current name: a space keeps its triggers when it is renamed.
local function on_replace(previous, row, name)
    if not is_replicated() and transaction_id() ~= skipped then
        note_changed_space(name)
        notify_all(name, previous, row)
    end
end

-- Tarantool 2.6: a transaction cannot yield. Triggers belong to a space, so they must be set again when it is created.
local function set_on_replace(name, is_observed)
    local space = box.space[name]
    if space == nil then
        return
    end
    for _, known in ipairs(space:on_replace()) do
        if known == on_replace then
            space:on_replace(nil, known)
        end
    end
    if is_observed then
        space:on_replace(on_replace)
    end
end

local function setter_of(functions)
    local attach = has_events and set_before_commit or set_on_replace
    return function(name, on_change)
        functions[name] = on_change
        attach(name, observers[name] ~= nil or indexers[name] ~= nil or mirrors[name] ~= nil)
    end
end

return {
    set = setter_of(observers),
    set_indexer = setter_of(indexers),
    set_mirror = setter_of(mirrors),
    transaction_id = transaction_id,
    is_replicated = is_replicated,
    -- For a new leader, in case an on_election trigger of the application has failed before ours.
    resume = resume,
    count = function() return statement_count end,
    observe_at_once = observe_at_once,
    list_changed_spaces = list_changed_spaces,
    has_foreign = function() return has_events and foreign_triggers.exist() end,
    is_observed_at_once = function() return not has_events or (box.is_in_txn() and observed_at_once == transaction_id()) end,
    -- Hides the open transaction from the observers. Must precede its statements.
    skip_transaction = function() hidden = transaction_id() end,
    -- From the indexers and mirrors, too.
    skip_all = function() skipped = transaction_id() end,
}
