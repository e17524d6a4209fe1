-- Records the changes of the declared spaces in the log, from any client. Where a change cannot be recorded, the log
-- gets a reset, so that no reader passes the gap.
local buckets = require('records.catalog.buckets')
local cursor_key = require('records.changes.cursor_key')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local formats = require('records.catalog.formats')
local journals = require('records.changes.journals')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local long_writes = require('records.storage.long_writes')
local moves = require('records.changes.moves')
local node_log = require('log')
local ownership = require('records.catalog.ownership')
local triggers = require('records.catalog.triggers')

local recorder = {}

-- The spaces to record: {name -> {declared, changed: a condition, latest: {transaction, first, last} of its newest entries}}.
local wanted = {}

-- A transaction cannot write to both vinyl and the log, and other nodes do not have the rows of a local or temporary space.
-- The log is synchronous, and would make the writes to an asynchronous space wait for a quorum.
function recorder.is_recorded(name)
    local space = box.space[name]
    return wanted[name] ~= nil and (space == nil or (space.engine == 'memtx' and not space.is_local and not space.temporary
        and (space.is_sync or not leadership.has_synchronous_spaces() or not ownership.is_existing(wanted[name].declared))))
end

-- The last transaction of recorder.begin(): {id, author, and the name of each space that it has changed}.
local own = {}

-- Begins a transaction that yields only as a long write before recorder.commit(), which gets the result. Recording it is cheaper than
-- recording one of another client. `author` is {subject, operation} or nil. `options`, if any, are those of box.begin().
function recorder.begin(author, options)
    -- A long write would lose its author with `own`.
    long_writes.disturb()
    box.begin(options)
    triggers.observe_at_once()
    own = {id = triggers.transaction_id(), author = author}
    return own
end

-- {name -> a further condition that is signaled after each commit to that space}
local signals = {}

function recorder.signal_changes(name, condition)
    signals[name] = condition
end

local function wake_readers(name)
    if wanted[name] ~= nil then
        wanted[name].changed:broadcast()
    end
    if signals[name] ~= nil then
        signals[name]:broadcast()
    end
end

-- Like leadership.commit(). After a rollback to a savepoint, call that instead.
function recorder.commit(transaction, timeout)
    leadership.commit(timeout)
    for _, name in ipairs(transaction) do
        wake_readers(name)
    end
end

-- Once per transaction and space: Tarantool 2.6 searches all triggers of a transaction for each new one.
local function wake_readers_on_commit(name, number, transaction)
    local space = wanted[name]
    if space.latest == nil or space.latest.transaction ~= transaction then
        local entries = {transaction = transaction, first = number}
        space.latest = entries
        leadership.on_commit(function() wake_readers(name) end, function()
            return log.has_any(name, entries.first, entries.last)
        end)
    end
    space.latest.last = number
end

local function record(name, append, previous, row)
    if not recorder.is_recorded(name) or log.index() == nil then
        return
    end
    local transaction = triggers.transaction_id()
    local number = append(name, previous, row, transaction, transaction == own.id and own.author or nil)
    if transaction ~= own.id then
        wake_readers_on_commit(name, number, transaction)
    elseif own[#own] ~= name then
        own[#own + 1] = name
    end
end

-- For writes that free memory: they must succeed when there is none for an entry.
local function record_or_invalidate(name, ...)
    if not pcall(record, name, ...) then
        log.invalidate(name)
    end
end

local function record_link(name, ...)
    record(name, log.append_link, ...)
end

-- Never fails: a shard without free memory must be able to send buckets.
local function record_move(previous, row)
    local names = {}
    for name, space in pairs(previous and row and wanted or {}) do
        names[#names + 1] = space.declared.sharding_key and recorder.is_recorded(name) and name or nil
    end
    if #names == 0 then
        return
    end
    local done, err = pcall(moves.record, previous, row, names, record_link)
    if not done then
        node_log.warn('Cursors of changes expire: the move of bucket %d was not recorded: %s', row[1], err)
        for _, name in ipairs(names) do
            log.invalidate(name)
        end
    end
end

local function attach_to_buckets()
    triggers.set('_bucket', next(wanted) and record_move)
end

local function attach(name)
    journals.prepare(box.space[name])
    triggers.set(name, recorder.is_recorded(name) and function(previous, row)
        if not buckets.moving() then
            (row and record or record_or_invalidate)(name, log.append_change, previous, row)
        end
    end or nil)
end

-- `space` is nil, or has a name.
local function reset(space)
    if space ~= nil then
        record_or_invalidate(space.name, log.append_reset)
    end
end

local function keeps_fields(previous, stored_format)
    local format = formats.decode(stored_format)
    for number, field in ipairs(formats.decode(previous)) do
        -- If a release has changed the type, `logged_row` in values/wire.lua knows that the log has values of the former type.
        local entry = format[number] or {}
        if entry.type ~= field.type and entry.first_type == nil and not entry.was_retyped then
            return false
        end
    end
    return true
end

-- Changes of the schema that replace the rows of a space, or their meaning, and call no trigger of that space.
local SCHEMA_TRIGGERS = {
    _truncate = function(_, row)
        reset(row and box.space[row.id])
    end,
    _index = function(previous, row)
        if row == nil and previous.iid == 0 then
            reset(box.space[previous.id])
        end
    end,
    _space = function(previous, row)
        if previous ~= nil and (row == nil or row.name ~= previous.name or not keeps_fields(previous.format, row.format)) then
            reset(previous)
            reset(row)
        elseif previous ~= nil and previous.flags.is_sync and not row.flags.is_sync then
            log.invalidate(row.name)
        end
    end,
}

local function attach_when_created(_, row)
    if row ~= nil and wanted[row.name] ~= nil then
        fibers.start('change_triggers', attach, row.name)
    elseif row ~= nil and row.name == '_bucket' then
        fibers.start('change_triggers', attach_to_buckets)
    end
end

-- The spaces that the log has as complete but this node does not record, or the other way around.
local function outdated_names()
    local names = {}
    for name in log.names() do
        names[name] = not recorder.is_recorded(name) and log.reset_number(name) ~= nil or nil
    end
    for name in pairs(wanted) do
        if recorder.is_recorded(name) and recorder.position(name) == nil then
            names[name] = true
        end
    end
    return names
end

-- On the leader: marks in the log which spaces it records from now on. Idempotent. The caller rolls back after an error.
function recorder.mark_spaces()
    if next(outdated_names()) == nil then
        return
    end
    -- Synchronous also if it writes no entry: an asynchronous transaction that the next leader lacks would stop replication.
    box.begin({is_sync = leadership.has_synchronous_spaces() or nil, txn_isolation = 'read-committed'})
    -- Now with the marks of another fiber that wait for their quorum: a second reset would be a gap.
    local names = outdated_names()
    for name in pairs(names) do
        log.invalidate(name)
        record_or_invalidate(name, log.append_reset)
    end
    leadership.commit()
end

local space_trigger

-- Sets the triggers, on every node: any can lead next. `declared` is {name -> space}.
function recorder.configure(declared)
    -- A reload can have turned the elections off.
    triggers.resume()
    local before = wanted
    wanted = {}
    for name, space in pairs(declared) do
        wanted[name] = before[name] or {changed = fiber.cond()}
        wanted[name].declared = space
    end
    for _, names in ipairs({before, wanted}) do
        for name in pairs(names) do
            attach(name)
        end
    end
    for name, on_change in pairs(SCHEMA_TRIGGERS) do
        triggers.set(name, next(wanted) and on_change)
    end
    attach_to_buckets()
    space_trigger = space_trigger or box.space._space:on_replace(attach_when_created)
    if not box.info.ro and log.index() ~= nil then
        -- A release: the mark must precede the first write that is not recorded.
        fibers.start_now('change_marks', recorder.mark_spaces)
    end
end

-- Creates the log, and marks the spaces in it. Idempotent. A new leader must not put this off: until then, the log claims to be
-- complete for a space whose writes are no longer recorded.
function recorder.ensure()
    triggers.resume()
    cursor_key.ensure()
    if log.index() == nil then
        log.create()
    end
    moves.ensure()
    recorder.mark_spaces()
end

-- The newest position of a space, {number, at}; nil if it is not recorded, or not yet.
function recorder.position(name)
    local reset_number = recorder.is_recorded(name) and log.reset_number(name)
    local last = reset_number and log.last(name)
    -- While a reset is being committed, its number is visible before its entry. An earlier position would expire at once.
    if not last or last[2] < reset_number then
        return nil
    end
    return {last[2], last[3]}
end

-- The number of the newest position of a space, or nil.
function recorder.last_number(name)
    local position = recorder.position(name)
    return position and position[1]
end

-- Returns after the next commit to a recorded space, or after `timeout` seconds.
function recorder.wait(name, timeout)
    wanted[name].changed:wait(timeout)
end

return recorder
