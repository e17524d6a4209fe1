-- A job of storage/sweeper.lua: the leader removes the rows whose time in the field `expires` has passed.
--
-- Each space has two scans (expiry/scans.lua), which alternate. The live scan follows the clock and never returns, so rows that
-- cannot be removed do not delay it, however many they are. The full scan begins again and again with the earliest time. It finds all
-- other due rows: those that were refused before, were written with a past time, have come with a bucket, or predate this leader.
local binding = require('records.catalog.binding')
local eligibility = require('records.expiry.eligibility')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local active_declaration = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local pause = require('records.tasks.pause')
local problems = require('records.declaration.problems')
local readiness = require('replicaset.readiness')
local scans = require('records.expiry.scans')
local task_clock = require('records.tasks.clock')

local expiry = {
    -- A batch takes about 4 ms of CPU time, so clients keep half of Tarantool's thread while a million rows expire.
    busy_pause = 0.004,
    idle_pause = 0.5,
}

-- The pause between two full scans is this multiple of the time that the first has spent on rows that have stayed.
local PAUSE_PER_WASTED_SECOND = 50
local MIN_PAUSE_SECONDS = 1
local MAX_PAUSE_SECONDS = 300
-- With this many refusals in one batch, the live scan leaves the rows up to the present time to the full scan.
local MANY_REFUSALS = 50
-- remove_due() gives up if rows are only postponed for this long. A bucket moves within a few seconds.
local STALL_SECONDS = 10
local STALL_PAUSE_SECONDS = 0.01

---@class SpaceProgress
---@field source string The term and the index for which the scans were made.
---@field live ExpiryScan
---@field full ExpiryScan
---@field full_begins_at number On the clock of fibers.
---@field last_full ExpiryScan? The last full scan that has reached its end.

---@type table<string, SpaceProgress> By the stored name of a space.
local progress_by_space = {}

local function may_remove()
    return leadership.may_write() and not pause.is_on() and not readiness.problem() and ownership.requests() ~= nil
end

-- Returns the spaces whose rows may be removed now, and a function that tells after a yield whether that still holds. It does not
-- after a change of the schema, because a rebuild can have replaced the indexes of these spaces.
---@return table<string, ExpiringSpace>
---@return fun(): boolean
local function list_active()
    local active = {}
    for name, expiring in pairs(leadership.may_write() and eligibility.list() or {}) do
        if expiring.hindrance == nil and may_remove() then
            active[name] = expiring
        end
    end

    local hash = active_declaration.hash
    local term = leadership.term()
    local schema_version = binding.schema_version()
    return active, function()
        local is_unchanged = active_declaration.hash == hash and leadership.term() == term and binding.schema_version() == schema_version
        return is_unchanged and may_remove()
    end
end

local function begin_live_scan(space)
    return scans.new(space.expires.type.at(task_clock.now()))
end

---@param expiring ExpiringSpace
---@return SpaceProgress
local function get_progress(expiring)
    local space = expiring.space
    local source = ('%s %d %d'):format(leadership.term(), expiring.index.id, space.expires.number)
    local progress = progress_by_space[space.name]
    if progress == nil or progress.source ~= source then
        progress = {source = source, live = begin_live_scan(space), full = scans.new(), full_begins_at = 0}
        progress_by_space[space.name] = progress
    end
    return progress
end

---@param progress SpaceProgress
local function restart_full_scan(progress)
    local seconds = PAUSE_PER_WASTED_SECOND * progress.full.wasted_seconds
    progress.full_begins_at = fiber.clock() + math.min(math.max(seconds, MIN_PAUSE_SECONDS), MAX_PAUSE_SECONDS)
    progress.last_full = progress.full
    progress.full = scans.new()
end

-- Advances each scan of a space by one batch. Returns true if more rows can be due.
---@param expiring ExpiringSpace
local function sweep_space(expiring, is_allowed)
    local progress = get_progress(expiring)
    local refused_before = progress.live.refused
    local has_more = scans.advance(progress.live, expiring, is_allowed)
    if progress.live.refused - refused_before >= MANY_REFUSALS then
        progress.live = begin_live_scan(expiring.space)
        progress.full_begins_at = 0
    end

    if fiber.clock() < progress.full_begins_at or not is_allowed() then
        return has_more
    elseif scans.advance(progress.full, expiring, is_allowed) then
        return true
    end
    restart_full_scan(progress)
    return has_more
end

function expiry.sweep()
    local active, is_allowed = list_active()
    for name in pairs(progress_by_space) do
        if active[name] == nil then
            -- A scan keeps its last row in memory.
            progress_by_space[name] = nil
        end
    end

    local has_more = false
    for _, expiring in pairs(active) do
        if is_allowed() and sweep_space(expiring, is_allowed) then
            has_more = true
        end
    end
    return has_more
end

-- Runs a full scan of each space to its end. Returns the numbers of removed and of postponed rows.
local function scan_all()
    local active, is_allowed = list_active()
    local removed = 0
    local postponed = 0
    for _, expiring in pairs(active) do
        local scan = scans.new()
        while is_allowed() and scans.advance(scan, expiring, is_allowed) do
            fiber.yield()
        end
        get_progress(expiring).last_full = scan
        removed = removed + scan.removed
        postponed = postponed + scan.postponed
    end
    return removed, postponed
end

-- A leader may not write for a moment if its followers answer late, as on a busy machine. A scan then ends before its last row.
local function is_leader_held_up()
    return not box.info.ro and not leadership.may_write()
end

--- For the tests of a project: returns when all due rows that can be removed are gone. Does nothing on a follower, or during the pause
--- after a restore. Raises an error if due rows stay although nothing refuses their removal.
---@return integer count The rows that this call has removed, without their dependents.
function expiry.remove_due()
    local count = 0
    local deadline = fiber.clock() + STALL_SECONDS
    while true do
        -- A removal can free a row that the same scan has found in use, so only a scan without removals is the last.
        local schema_version = binding.schema_version()
        local removed, postponed = scan_all()
        local was_interrupted = binding.schema_version() ~= schema_version or is_leader_held_up()
        count = count + removed
        if removed > 0 then
            deadline = fiber.clock() + STALL_SECONDS
        elseif postponed == 0 and not was_interrupted then
            return count
        elseif fiber.clock() > deadline then
            error(('Expired rows could not be removed within %d s: see employee-gateway check'):format(STALL_SECONDS), 0)
        else
            fiber.sleep(STALL_PAUSE_SECONDS)
        end
    end
end

---@class ExpiryReport
---@field space string The declared name.
---@field hindrance string? Why no row is removed now, apart from the pause after a restore.
---@field refused {rows: string, first_reason: string}? The due rows that the last full scan could not remove.

--- Returns a report for each space with `expires`, for `employee-gateway check`. Nil on a follower, or if there is no such space.
---@return ExpiryReport[]?
function expiry.report()
    local reports = {}
    for name, expiring in pairs(leadership.may_write() and eligibility.list() or {}) do
        local report = {space = expiring.name, hindrance = expiring.hindrance}
        local scan = progress_by_space[name] and progress_by_space[name].last_full
        if scan ~= nil and scan.refused > 0 then
            report.refused = {rows = problems.rows(scan.refused_ids, scan.refused), first_reason = scan.first_reason}
        end
        table.insert(reports, report)
    end
    table.sort(reports, function(a, b) return a.space < b.space end)
    return #reports > 0 and reports or nil
end

return expiry
