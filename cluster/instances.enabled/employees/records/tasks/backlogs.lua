-- Keeps the changes that a change task has not read, its backlog, in the log, and limits it by holding up the writes to its space.
--
-- A backlog does not count toward the limits of the log, but has the same limits once more, and at least MIN_ROWS. The backlogs of all
-- spaces share twice the bytes of the log: tasks/shared_limits.lua. The share that a backlog has of its limits decides:
--
--   from 1/2   a row with a large part of the kind's tasks gives up its oldest ones: tasks/change_tasks.lua
--   from 3/4   bulk work is refused, and waits: imports, undo, tasks with `each` and expiry
--   from 1     all writes are refused
--
-- Only a write that changes a row of the space is refused. A task passes its own backlog, and that of a kind which waits for this task
-- (tasks/waits.lua): otherwise that backlog could never shrink.
--
-- Only the leader counts backlogs, in memory. Each entry is read once when it enters a backlog, and once when it leaves it.
local declared_kinds = require('records.tasks.declared_kinds')
local fiber = require('fiber')
local gateways = require('records.releases.gateways')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local long_lanes = require('records.tasks.long_lanes')
local retention = require('records.changes.retention')
local shared_limits = require('records.tasks.shared_limits')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')
local triggers = require('records.catalog.triggers')
local waits = require('records.tasks.waits')

local backlogs = {}

---@class Backlog The entries of a space after `cursor`, up to `last`.
---@field kind string
---@field space string The stored name.
---@field cursor integer
---@field last integer
---@field rows integer
---@field bytes integer

---@class BacklogWriter
---@field is_bulk boolean
---@field task string? The kind of the task that writes.

local BULK_SHARE = 3 / 4
-- Bulk work passes its share by up to a batch of each writer, of at most 1,000 rows. The rest must leave room for the other writes.
local MIN_ROWS = 10000
-- The writes of other programs cannot be refused. So the backlogs share a second, higher limit, beyond which their oldest changes are
-- given up, and the node keeps working. It is this share of memtx.memory, and at least twice the first limit.
local MAX_MEMORY_SHARE = 1 / 4
-- A running gateway asks for the tasks of its kinds at least this often.
local ASKING_SECONDS = 3
-- A gateway that starts or stops polls for a while without asking.
local STARTING_SECONDS = 10
-- A kind is removed if gateways have run for this long without it. The time is long, because a mistake would lose changes.
local REMOVED_SECONDS = 30
-- About a millisecond of work.
local ENTRIES_PER_YIELD = 2000
local NUMBER = 2

---@type table<string, table<string, Backlog>> By the stored name of a space, and the name of a kind.
local by_space = {}
---@type table<string, number> By the name of a kind: for how long gateways have run since one has last asked for its tasks.
local missing_seconds = {}
local counted_term, updated_at
-- The sums of the last update. The kinds of a space share its entries, so only its longest backlog counts.
---@type {by_space: table<string, integer>, bytes: integer, count: integer}
local kept = {by_space = {}, bytes = 0, count = 0}
-- False if the last update has found that no write needs a check.
local can_hold_up = false

local function get_capacity()
    return 2 * retention.get_max_bytes()
end

-- Returns the bytes that a backlog of a space may have, if all spaces share `capacity`.
local function get_max_bytes(space_name, capacity)
    return shared_limits.get_limit({capacity = capacity, used = kept.bytes, count = kept.count}, kept.by_space[space_name] or 0)
end

---@param backlog Backlog
local function measure_share(backlog)
    local max_rows = math.max(retention.get_max_rows(), MIN_ROWS)
    return math.max(backlog.rows / max_rows, backlog.bytes / get_max_bytes(backlog.space, get_capacity()))
end

---@return KindAnnouncement?
local function find_recent_announcement(kind_name)
    local announcement = declared_kinds.list()[kind_name]
    return announcement and fiber.clock() < announcement.seen_at + ASKING_SECONDS and announcement or nil
end

-- Without any gateway, a leader cannot tell a removed kind from one that will return. So that time does not count.
local function note_absence(kind_name, elapsed)
    if find_recent_announcement(kind_name) ~= nil then
        missing_seconds[kind_name] = nil
    elseif gateways.any_polls() then
        missing_seconds[kind_name] = (missing_seconds[kind_name] or 0) + math.min(elapsed, ASKING_SECONDS)
    end
end

-- A kind keeps its cursor of a space that its code no longer follows.
---@param kind KindRow
local function is_following(kind, space_name)
    if storage.get_extras(kind).starts_anew or (missing_seconds[kind.name] or 0) > REMOVED_SECONDS then
        return false
    end
    local announcement = declared_kinds.list()[kind.name]
    if announcement == nil then
        return true
    end
    local on = announcement.kind.on
    return on ~= nil and spaces.catalog(announcement.hash).stored_names[on.space] == space_name
end

-- Iterates over the next entries of a space, as many as may be read without a yield.
local function open_entries(space_name, after)
    return log.index():pairs({space_name, after}, {iterator = 'GT'}):take(ENTRIES_PER_YIELD)
        :take_while(function(entry) return entry[1] == space_name end)
end

-- Takes out the entries up to the cursor of the kind, and those for which there is no memory. Returns true if more can follow.
---@param backlog Backlog
local function count_read_entries(backlog, cursor)
    local max_bytes = get_max_bytes(backlog.space, math.max(2 * get_capacity(), MAX_MEMORY_SHARE * tonumber(box.cfg.memtx_memory)))
    if cursor >= backlog.last then
        backlog.cursor, backlog.last, backlog.rows, backlog.bytes = cursor, cursor, 0, 0
        return false
    end
    local count = 0
    for _, entry in open_entries(backlog.space, backlog.cursor) do
        if entry[NUMBER] > backlog.last or (entry[NUMBER] > cursor and backlog.bytes <= max_bytes) then
            return false
        end
        backlog.cursor, backlog.rows, backlog.bytes = entry[NUMBER], backlog.rows - 1, backlog.bytes - entry:bsize()
        count = count + 1
    end
    return count == ENTRIES_PER_YIELD
end

-- Adds the new entries. Returns true if more can follow.
---@param backlog Backlog
local function count_new_entries(backlog)
    local count = 0
    for _, entry in open_entries(backlog.space, backlog.last) do
        backlog.last, backlog.rows, backlog.bytes = entry[NUMBER], backlog.rows + 1, backlog.bytes + entry:bsize()
        count = count + 1
    end
    return count == ENTRIES_PER_YIELD
end

-- Replaces the set of the backlogs with that of the kinds which follow a space now. Returns the stored cursor of each.
---@return table<Backlog, integer>
local function follow_kinds()
    if counted_term ~= leadership.term() then
        by_space, counted_term = {}, leadership.term()
    end
    local elapsed = fiber.clock() - (updated_at or fiber.clock())
    updated_at = fiber.clock()

    local current, cursors = {}, {}
    for _, kind in box.space[storage.KINDS]:pairs() do
        note_absence(kind.name, elapsed)
        for space_name, cursor in pairs(kind.cursors) do
            if is_following(kind, space_name) then
                local backlog = (by_space[space_name] or {})[kind.name]
                    or {kind = kind.name, space = space_name, cursor = cursor, last = cursor, rows = 0, bytes = 0}
                current[space_name] = current[space_name] or {}
                current[space_name][kind.name] = backlog
                cursors[backlog] = cursor
            end
        end
    end
    by_space = current
    return cursors
end

---@return Backlog?
local function find_longest(space_name, is_included)
    local longest
    for _, backlog in pairs(by_space[space_name] or {}) do
        if (longest == nil or backlog.cursor < longest.cursor) and is_included(backlog) then
            longest = backlog
        end
    end
    return longest
end

---@return table<string, Backlog> By the stored name of a space.
local function list_longest()
    local longest = {}
    for space_name in pairs(by_space) do
        longest[space_name] = find_longest(space_name, function() return true end)
    end
    return longest
end

local function add_up()
    local longest = list_longest()
    kept = {by_space = {}, bytes = 0, count = 0}
    for space_name, backlog in pairs(longest) do
        kept.by_space[space_name] = backlog.bytes
        kept.bytes, kept.count = kept.bytes + backlog.bytes, kept.count + 1
    end
    can_hold_up = false
    for _, backlog in pairs(longest) do
        can_hold_up = can_hold_up or measure_share(backlog) >= BULK_SHARE
    end
end

--- Brings the backlogs up to date. Yields if there is much to count; several fibers can then share that work.
function backlogs.update()
    if storage.tasks() == nil or log.index() == nil then
        return
    end
    for backlog, cursor in pairs(follow_kinds()) do
        while count_read_entries(backlog, cursor) or count_new_entries(backlog) do
            fiber.yield()
        end
    end
    add_up()
end

--- Returns what the log must keep, by the stored name of a space. Yields like update().
---@return table<string, Backlog>
function backlogs.list_kept()
    backlogs.update()
    return list_longest()
end

--- Returns the share of its limits that the backlog of a kind takes.
function backlogs.get_share(kind_name, space_name)
    local backlog = (by_space[space_name] or {})[kind_name]
    return backlog and measure_share(backlog) or 0
end

--- Releases the writes at once after the backlog of a kind was skipped.
function backlogs.forget(kind_name)
    for _, by_kind in pairs(by_space) do
        by_kind[kind_name] = nil
    end
    add_up()
end

---@param backlog Backlog
---@param writer BacklogWriter
local function holds_up(backlog, writer)
    if measure_share(backlog) < (writer.is_bulk and BULK_SHARE or 1) or waits.depends_on(backlog.kind, writer.task) then
        return false
    end
    local announcement = find_recent_announcement(backlog.kind)
    if announcement == nil then
        -- A command can import while no gateway runs.
        return writer.is_bulk and (missing_seconds[backlog.kind] or 0) < STARTING_SECONDS
    end
    return long_lanes.find_oversized(announcement.kind) == nil
end

--- Returns the rejection of a write that changes these spaces, or nil. `position` changes as long as the task makes progress.
---@param space_names table<string, true>? Stored names.
---@param writer BacklogWriter
function backlogs.find_rejection(space_names, writer)
    if space_names == nil then
        return nil
    end
    for space_name in pairs(space_names) do
        local obstacle = find_longest(space_name, function(backlog) return holds_up(backlog, writer) end)
        if obstacle ~= nil then
            local awaited = waits.list_awaited(obstacle.kind)
            return {status = 'rejected', code = 'TASK_QUEUE_FULL', task = obstacle.kind, position = obstacle.cursor, awaited = awaited}
        end
    end
    return nil
end

--- Must precede the statements of a transaction in memtx. Returns the set that find_rejection() takes after them, which includes the
--- spaces of cascades and triggers. Returns nil while all backlogs are short.
---@return table<string, true>?
function backlogs.watch_transaction()
    return can_hold_up and triggers.list_changed_spaces() or nil
end

return backlogs
