-- Observes the writes of all clients to a space, inside their transactions: one interface for both engines.
--
-- triggers.set(name, on_change) calls on_change(previous, row) for each changed row, except for replicated ones. No other
-- transaction commits between the call and the commit. It replaces the last function of the space; nil removes it.
-- triggers.set_indexer() sets a second function, which also sees the transactions that are hidden from the first. So does the
-- function of triggers.set_mirror().
--
-- On Tarantool 3, if two open transactions `replace` the same observed row, the later commit fails with a conflict.
-- On Tarantool 2.6, writes after run_triggers(false) are not observed. If another program's on_replace trigger writes its row again,
-- the two changes can be observed in the opposite order. Such a program must use before_replace.
local ffi = require('ffi')
local fiber = require('fiber')
local foreign_triggers = require('records.catalog.foreign_triggers')
local log_order = require('replicaset.log_order')
local has_events, trigger = pcall(require, 'trigger')

local TRIGGER_NAME = 'records.changes'
local ADMIN = 1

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

-- Tarantool 2.6 has it only in its C API.
ffi.cdef('int64_t box_txn_id(void);')

local function transaction_id()
    return tonumber(ffi.C.box_txn_id())
end

local function is_replicated()
    return box.session.type() == 'applier'
end

-- {name -> on_change}
local observers, indexers, mirrors = {}, {}, {}
-- The ids of two transactions: one is hidden from the observers, the other from all.
local hidden, skipped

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
-- No replicated transaction has a higher id. Infinite while the triggers are not set.
local last_replicated = math.huge

-- A follower cannot write before an election, and calling the triggers would slow down its replication.
local function suspend_on_follower()
    if box.cfg.election_mode ~= 'off' and box.info.election.state == 'follower' then
        is_suspended = true
        last_replicated = math.huge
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

-- The id of the last transaction that has asked for observe_at_once().
local own
-- The id of the transaction whose statements are observed as they run, and not at the commit.
local observed_at_once
-- The number of statements on observed spaces so far.
local statement_count = 0

-- True if a transaction will wait for the log anyway, and survives a yield: that needs MVCC, and no statement on a system space.
local function can_wait(statements)
    local is_logged = false
    for _, _, _, space_id in statements() do
        if space_id <= box.schema.SYSTEM_ID_MAX then
            return false
        end
        is_logged = is_logged or not box.space[space_id].temporary
    end
    return is_logged and box.cfg.memtx_use_mvcc_engine
end

-- Keeps a transaction from committing while a join begins, which could lose its rows: replicaset/log_order.lua.
local function keep_behind_read_view(id, statements)
    if id == own or id == skipped then
        -- This transaction must commit before any other. It is repeated after a conflict.
        box.error(box.error.TRANSACTION_CONFLICT)
    elseif can_wait(statements) then
        fiber.sleep(0)
        -- A long write that has begun meanwhile must notice this transaction.
        statement_count = statement_count + 1
    end
end

local function before_commit(statements)
    local id = transaction_id()
    local is_from_peer = is_replicated()
    if is_from_peer then
        last_replicated = id
    elseif last_replicated == math.huge then
        last_replicated = id - 1
    end
    if log_order.is_read_view_opening() and not is_from_peer then
        keep_behind_read_view(id, statements)
    end
    if id == skipped or id == observed_at_once or (id == hidden and next(indexers) == nil and next(mirrors) == nil) then
        return
    elseif is_from_peer then
        return suspend_on_follower()
    end
    for _, previous, row, space_id in statements() do
        local space = box.space[space_id]
        if space ~= nil then
            notify_all(space.name, previous, row)
        end
    end
end

local function after_statement(previous, row, name)
    statement_count = statement_count + 1
    if transaction_id() == observed_at_once then
        notify_all(name, previous, row)
    end
end

-- Observes each statement of the open transaction as it runs, so that a long transaction has no long commit. The caller must roll
-- back if another transaction commits first. Does nothing while the owner of a space has a trigger, which could yield, or change
-- a row again before the first change is observed.
local function observe_at_once()
    own = transaction_id()
    log_order.forbid_wait(own)
    if has_events and not foreign_triggers.exist() then
        observed_at_once = own
    end
end

-- Tarantool 3: transactions can overlap, so their order is known only at the commit.
local function set_before_commit(name, is_observed)
    -- Not the events of single spaces: with those, every follower of 3.3.5 crashes on a transaction over two such spaces
    -- that has a statement which a before_replace trigger has skipped.
    set_event('box.before_commit', before_commit)
    -- With such a trigger, `replace` counts as a read. Without, two overlapping ones would both commit with the same `previous`.
    set_event(('box.space.%s.on_replace'):format(name), is_observed and after_statement or nil)
    -- Runs before the node can become writable.
    trigger.set('box.ctl.on_election', TRIGGER_NAME, resume)
end

-- By the current name: a space keeps its triggers when it is renamed.
local function on_replace(previous, row, name)
    if not is_replicated() and transaction_id() ~= skipped then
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
    -- True if a transaction that waits for its commit is certain to come from this node.
    is_known_as_own = function(id) return id > last_replicated end,
    -- For a new leader, in case an on_election trigger of the application has failed before ours.
    resume = resume,
    count = function() return statement_count end,
    observe_at_once = observe_at_once,
    has_foreign = function() return has_events and foreign_triggers.exist() end,
    is_observed_at_once = function() return not has_events or observed_at_once == transaction_id() end,
    -- Hides the open transaction from the observers. Must precede its statements.
    skip_transaction = function() hidden = transaction_id() end,
    -- From the indexers and mirrors, too.
    skip_all = function()
        skipped = transaction_id()
        log_order.forbid_wait(skipped)
    end,
}
