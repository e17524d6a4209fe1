-- Keeps the changes that a change task has not read, its backlog, in the log, and limits it by holding up the writes to its space.
--
-- A backlog does not count toward the limits of the log, but has the same limits once more, and at least MIN_ROWS. Its share of them
-- decides:
--
--   from 1/2   a row with a large part of the kind's tasks gives up its oldest ones: tasks/change_tasks.lua
--   from 3/4   bulk work is refused, and waits: imports, tasks with `each` and expiry
--   from 1     all writes are refused, except those of change tasks, which must be able to empty their queues
--
-- Only the leader counts backlogs, in memory. Each entry is read once when it enters a backlog, and once when it leaves it.
local declared_kinds = require('records.tasks.declared_kinds')
local fiber = require('fiber')
local gateways = require('records.releases.gateways')
local leadership = require('replicaset.leadership')
local log = require('records.changes.log')
local long_lanes = require('records.tasks.long_lanes')
local retention = require('records.changes.retention')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')

local backlogs = {}

---@class Backlog The entries of a space after `cursor`, up to `last`.
---@field kind string
---@field space string The stored name.
---@field cursor integer
---@field last integer
---@field rows integer
---@field bytes integer

local BULK_SHARE = 3 / 4
-- Bulk work passes its share by up to a batch of each writer, of at most 1,000 rows. The rest must leave room for the other writes.
local MIN_ROWS = 10000
-- The writes of other programs cannot be refused. Beyond this share of memtx.memory, or twice the bytes of the log, the oldest changes
-- are given up, so that the node keeps working.
local MAX_MEMORY_SHARE = 1 / 8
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
    local max_bytes = math.max(2 * retention.get_max_bytes(), MAX_MEMORY_SHARE * tonumber(box.cfg.memtx_memory))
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
end

---@return Backlog?
local function find_longest(space_name, is_included)
    local longest
    for _, backlog in pairs(by_space[space_name]) do
        if (longest == nil or backlog.cursor < longest.cursor) and is_included(backlog) then
            longest = backlog
        end
    end
    return longest
end

--- Returns what the log must keep, by the stored name of a space. Yields like update().
---@return table<string, Backlog>
function backlogs.list_kept()
    backlogs.update()
    local kept = {}
    for space_name in pairs(by_space) do
        kept[space_name] = find_longest(space_name, function() return true end)
    end
    return kept
end

---@param backlog Backlog
local function measure_share(backlog)
    local max_rows = math.max(retention.get_max_rows(), MIN_ROWS)
    return math.max(backlog.rows / max_rows, backlog.bytes / retention.get_max_bytes())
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
end

---@param backlog Backlog
local function holds_up(backlog, is_bulk)
    if measure_share(backlog) < (is_bulk and BULK_SHARE or 1) then
        return false
    end
    local announcement = find_recent_announcement(backlog.kind)
    if announcement == nil then
        -- A command can import while no gateway runs.
        return is_bulk and (missing_seconds[backlog.kind] or 0) < STARTING_SECONDS
    end
    return long_lanes.find_oversized(announcement.kind) == nil
end

-- Also looks at the spaces that the removal of a row can change.
---@return Backlog?
local function find_obstacle(space, is_removal, is_bulk, visited)
    local obstacle = by_space[space.name] and find_longest(space.name, function(backlog) return holds_up(backlog, is_bulk) end)
    visited[space] = true
    for _, referrer in ipairs(is_removal and space.referrers or {}) do
        if obstacle == nil and referrer.on_remove ~= nil and not visited[referrer.served] then
            obstacle = find_obstacle(referrer.served, referrer.on_remove == 'cascade', is_bulk, visited)
        end
    end
    return obstacle
end

--- Returns the rejection of a write that a backlog holds up, or nil. `position` changes as long as the task makes progress.
---@param targets {space: table, is_removed: boolean?}[]
---@param is_bulk boolean
function backlogs.find_rejection(targets, is_bulk)
    if next(by_space) == nil then
        return nil
    end
    local checked = {}
    for _, target in ipairs(targets) do
        local is_checked = target.space == checked.space and target.is_removed == checked.is_removed
        local obstacle = not is_checked and find_obstacle(target.space, target.is_removed, is_bulk, {})
        if obstacle then
            return {status = 'rejected', code = 'TASK_QUEUE_FULL', task = obstacle.kind, position = obstacle.cursor}
        end
        checked = target
    end
    return nil
end

return backlogs
