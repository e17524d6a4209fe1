-- Records the changes of the declared spaces in the log, whoever makes them. Where a change cannot be recorded, the log
-- gets a reset, so that no reader passes the gap.
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local log = require('changes.log')
local older_leaders = require('changes.older_leaders')
local triggers = require('changes.triggers')

local recorder = {}

-- Seconds.
local COMMIT_TIMEOUT = 5

-- The spaces to record: {name -> {changed: a condition, notify(): broadcasts it}}.
local wanted = {}

-- A transaction cannot write to both vinyl and the log, and other nodes do not have the rows of a local or temporary space.
function recorder.is_recorded(name)
    local space = box.space[name]
    return wanted[name] ~= nil and (space == nil or (space.engine == 'memtx' and not space.is_local and not space.temporary))
end

local function record(name, append, ...)
    if recorder.is_recorded(name) and log.index() ~= nil then
        append(name, ...)
        leadership.on_commit(wanted[name].notify)
    end
end

local function attach(name)
    triggers.set(name, wanted[name] and function(previous, row)
        record(name, log.append_change, previous, row)
    end)
end

-- truncate() and drop() call no trigger of their space.
local function on_truncate(_, row)
    local space = row and box.space[row.id]
    if space ~= nil then
        record(space.name, log.append, 'reset')
    end
end

local function on_rename_or_drop(previous, row)
    if previous ~= nil and (row == nil or row.name ~= previous.name) then
        record(previous.name, log.append, 'reset')
    end
end

local function attach_when_created(_, row)
    if row ~= nil and wanted[row.name] ~= nil then
        fiber.new(attach, row.name)
    end
end

local function new_signal()
    local changed = fiber.cond()
    return {changed = changed, notify = function() changed:broadcast() end}
end

local space_trigger

-- Sets the triggers, on every node: any can lead next. `declared` is {name -> space}.
function recorder.configure(declared)
    local before = wanted
    wanted = {}
    for name in pairs(declared) do
        wanted[name] = before[name] or new_signal()
    end
    for _, names in ipairs({before, wanted}) do
        for name in pairs(names) do
            attach(name)
        end
    end
    triggers.set('_truncate', next(wanted) and on_truncate)
    triggers.set('_space', next(wanted) and on_rename_or_drop)
    space_trigger = space_trigger or box.space._space:on_replace(attach_when_created)
end

-- Creates the log, and marks in it which spaces this leader records. Idempotent.
function recorder.ensure()
    if log.index() == nil then
        older_leaders.remember(COMMIT_TIMEOUT)
        log.create()
    end
    box.begin()
    local has_gap = older_leaders.have_written()
    older_leaders.forget_writes()
    for name in log.names() do
        if not recorder.is_recorded(name) and log.last(name).kind ~= 'stop' then
            log.append(name, 'stop')
        end
    end
    for name in pairs(wanted) do
        local last = log.last(name)
        if has_gap or last == nil or last.kind == 'stop' then
            record(name, log.append, 'reset')
        end
    end
    leadership.commit(COMMIT_TIMEOUT)
end

-- The newest position of a space, {number, at}; nil if it is not recorded, or not yet.
function recorder.position(name)
    local last = recorder.is_recorded(name) and log.last(name)
    return last and last[4] ~= 'stop' and {last[2], last[3]} or nil
end

-- Returns after the next commit to a recorded space, or after `timeout` seconds.
function recorder.wait(name, timeout)
    wanted[name].changed:wait(timeout)
end

return recorder
