-- A mark is a point between two commits of this node, to which a later read can return. All reads of a query have one mark, so they see
-- one moment, although the first of them cannot tell which spaces the others need. docs/decisions/0039 has the reasons.
--
-- A mark is only a number, which calls share until something changes. While any mark is held, each declared space has a journal
-- (changes/journals.lua), and a timeline that says where in this journal each mark is.
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local journals = require('records.changes.journals')
local recorder = require('records.changes.recorder')
local statement_triggers = require('records.changes.statement_triggers')
local tokens = require('records.moments.tokens')
local uuid = require('uuid')
local vinyl_statements = require('records.changes.vinyl_statements')

local marks = {
    -- For the timelines of all spaces together: 30,000 changes of small rows. Above it, the busiest space forgets its oldest changes.
    MAX_BYTES = 16 * 2 ^ 20,
}

-- Estimated memory of a TimelineEntry.
local ENTRY_BYTES = 256
-- Seconds. No gateway waits longer.
local MAX_HOLD = 600
-- Another node, or this one after a restart, has the same numbers for other marks.
local TOKEN_PREFIX = uuid.str():sub(-12) .. ':'

---@class TimelineEntry: ViewStart The state of a space at the mark `number`, and at all marks since the previous entry.
---@field number integer
---@field position table|false The end of its change log.
---@field bytes number The memory of the changes up to the next entry.
---@field expires_at number On fiber.clock().

---@class Timeline
---@field journal Journal
---@field entries TimelineEntry[] A queue from `oldest` to `newest`. A space that has not changed since a mark has no entry for it.
---@field oldest integer
---@field newest integer
---@field first_number integer The oldest mark that it can serve.
---@field bytes number
---@field position table|false The end of the change log at the newest mark.
---@field layout string Former rows fit the space for as long as its layout begins with this.
---@field schema_version integer That for which `layout` was last checked.

---@class ReadMark
---@field number integer
---@field readable table? With sharding, the buckets that the shard had.
local Mark = {}
Mark.__index = Mark

---@type table<integer, Timeline> By the id of the space.
local timelines = {}
---@type table<Timeline, true> Those whose space has changed since the newest mark, or has uncommitted statements in vinyl.
local changed = {}
---@type table<Catalog, true> Those whose spaces all have a timeline.
local observed_catalogs = {}
---@type {mark: ReadMark, expires_at: number}[] The last mark before each move of a bucket, oldest first.
local before_moves = {}
-- No mark before this one has its buckets anymore.
local first_number = 1
local latest = setmetatable({number = 0}, Mark)
local latest_token
local latest_schema_version
local is_latest_present = false
local held_until = 0
local total_bytes = 0

--- Returns the buckets that this shard has now, or nil without sharding.
---@return table?
function marks.read_buckets()
    if not buckets.is_on() then
        return nil
    end
    return buckets.readable()
end

---@param timeline Timeline
local function remove_oldest(timeline)
    local entry = timeline.entries[timeline.oldest]
    timeline.entries[timeline.oldest] = nil
    timeline.oldest = timeline.oldest + 1
    timeline.first_number = entry.number + 1
    timeline.bytes = timeline.bytes - entry.bytes
    total_bytes = total_bytes - entry.bytes
end

local function shrink_largest()
    local largest
    for _, timeline in pairs(timelines) do
        if largest == nil or timeline.bytes > largest.bytes then
            largest = timeline
        end
    end
    -- A quarter at once, so that few writes pay for the search.
    local target_bytes = 0.75 * largest.bytes
    while largest.bytes > target_bytes do
        remove_oldest(largest)
    end
end

---@param timeline Timeline
local function grow(timeline, bytes)
    local entry = timeline.entries[timeline.newest]
    entry.bytes = entry.bytes + bytes
    timeline.bytes = timeline.bytes + bytes
    total_bytes = total_bytes + bytes
    while total_bytes > marks.MAX_BYTES do
        shrink_largest()
    end
end

-- Records that the space has been unchanged until now, since the newest mark.
---@param timeline Timeline
---@param uncommitted JournalItem[]?
local function add_entry(timeline, uncommitted)
    timeline.newest = timeline.newest + 1
    timeline.entries[timeline.newest] = {
        number = latest.number,
        first = timeline.journal.last,
        journal_bytes = timeline.journal.bytes,
        uncommitted = uncommitted,
        position = timeline.position,
        bytes = 0,
        expires_at = held_until,
    }
    changed[timeline] = true
    is_latest_present = false
    grow(timeline, ENTRY_BYTES * (1 + #(uncommitted or '')))
end

--- Must be called before a journal gets a change.
---@param journal Journal
function marks.note_change(journal, bytes)
    local timeline = timelines[journal.space.id]
    if timeline == nil or timeline.journal ~= journal then
        return
    elseif not changed[timeline] then
        add_entry(timeline)
    end
    if timeline.newest >= timeline.oldest then
        grow(timeline, bytes)
    end
end

--- Makes a space unreadable at all earlier marks, because its journal lacks a change.
---@param space_id integer? Nil for all spaces.
function marks.forget(space_id)
    for id, timeline in pairs(timelines) do
        if space_id == nil or id == space_id then
            timelines[id] = nil
            changed[timeline] = nil
            total_bytes = total_bytes - timeline.bytes
            observed_catalogs = {}
            is_latest_present = false
        end
    end
end

-- A truncation runs no trigger for the rows, and does not change the version of the schema.
local function note_truncation(_, _, row)
    if row then
        marks.forget(row[1])
    end
end

---@param timeline Timeline
local function fits_schema(timeline)
    local schema_version = binding.schema_version()
    if timeline.schema_version == schema_version then
        return true
    end
    local space = timeline.journal.space
    if box.space[space.id] ~= space or not tokens.describe_layout(space):startswith(timeline.layout) then
        return false
    end
    timeline.schema_version = schema_version
    return true
end

---@param space table A space of Tarantool.
local function observe_space(space)
    local known = timelines[space.id]
    if known ~= nil and known.journal.space == space then
        -- A change of the schema can have reset the change log, whose position the next mark then reads again.
        changed[known] = true
        return
    end
    marks.forget(space.id)
    local timeline = {
        journal = journals.open(space),
        entries = {},
        oldest = 1,
        newest = 0,
        first_number = latest.number + 1,
        bytes = 0,
        position = false,
        layout = tokens.describe_layout(space),
        schema_version = binding.schema_version(),
    }
    timelines[space.id] = timeline
    changed[timeline] = true
end

-- A new mark must follow at once.
---@param catalog Catalog
local function observe(catalog)
    if next(timelines) == nil then
        statement_triggers.set(box.space._truncate.id, note_truncation)
    end
    for _, name in pairs(catalog.stored_names) do
        if box.space[name] ~= nil then
            observe_space(box.space[name])
        end
    end
    is_latest_present = false
    observed_catalogs[catalog] = true
end

local function advance()
    local readable = marks.read_buckets()
    if readable ~= latest.readable then
        table.insert(before_moves, {mark = latest, expires_at = held_until})
    end
    latest = setmetatable({number = latest.number + 1, readable = readable}, Mark)
    latest_token = TOKEN_PREFIX .. latest.number
    latest_schema_version = binding.schema_version()
    is_latest_present = true

    local earlier_changed = changed
    changed = {}
    for timeline in pairs(earlier_changed) do
        local space = timeline.journal.space
        timeline.position = recorder.position(space.name) or false
        -- The commit of a statement in vinyl adds nothing to the journal. So the mark does not stay the present.
        local uncommitted = space.engine == 'vinyl' and vinyl_statements.list_uncommitted(space.id)
        if uncommitted and #uncommitted > 0 then
            add_entry(timeline, uncommitted)
        end
    end
end

--- True if nothing at all has changed since the mark.
function Mark:is_present()
    local has_same_rows = self == latest and is_latest_present
    return has_same_rows and latest_schema_version == binding.schema_version() and self.readable == marks.read_buckets()
end

--- Returns the token of a mark for the present, which reads of the spaces of the catalog can use for `hold` seconds.
---@param catalog Catalog
---@param hold number
---@return string
function marks.take(catalog, hold)
    held_until = math.max(held_until, fiber.clock() + math.min(hold, MAX_HOLD))
    if not observed_catalogs[catalog] or latest_schema_version ~= binding.schema_version() then
        observe(catalog)
    end
    if not latest:is_present() then
        advance()
    end
    return latest_token
end

--- Returns nil for the token of another node, and can do so after the time for which the mark was held.
---@param token string
---@return ReadMark?
function marks.find(token)
    if token == latest_token then
        return latest
    end
    local number = token:startswith(TOKEN_PREFIX) and tonumber(token:sub(#TOKEN_PREFIX + 1))
    if not number or number < first_number then
        return nil
    end
    local readable = latest.readable
    for i = #before_moves, 1, -1 do
        if before_moves[i].mark.number < number then
            break
        end
        readable = before_moves[i].mark.readable
    end
    return setmetatable({number = number, readable = readable}, Mark)
end

--- True unless a space is known to have the rows that it had at the mark.
---@param space_id integer
function Mark:has_changed(space_id)
    local timeline = timelines[space_id]
    if timeline == nil or self.number < timeline.first_number or not fits_schema(timeline) then
        return true
    end
    local newest = timeline.entries[timeline.newest]
    return newest ~= nil and newest.number >= self.number
end

--- True if the present rows of some spaces are not those of the mark.
---@param names table<string, any> The stored names, as keys.
function Mark:has_any_changed(names)
    for name in pairs(names) do
        if self:has_changed(box.space[name].id) then
            return true
        end
    end
    return self.readable ~= marks.read_buckets()
end

--- Returns where a space was at the mark, or nil if that is forgotten. Only for a space that has changed since then.
---@param space_id integer
---@return TimelineEntry?
function Mark:find_entry(space_id)
    local timeline = timelines[space_id]
    if timeline ~= nil and not fits_schema(timeline) then
        marks.forget(space_id)
        return nil
    elseif timeline == nil or self.number < timeline.first_number then
        return nil
    end
    local index = timeline.newest
    while index > timeline.oldest and timeline.entries[index - 1].number >= self.number do
        index = index - 1
    end
    return timeline.entries[index]
end

--- Returns the end of the change log of a space at the mark, or nil if it is not known.
---@param name string The stored name.
function Mark:find_position(name)
    local space = box.space[name]
    if space == nil or not self:has_changed(space.id) then
        return recorder.position(name)
    end
    local entry = self:find_entry(space.id)
    return entry and entry.position or nil
end

--- Forgets the marks whose time has passed. Returns the memory that the others need, and adds their journals to `needed_journals`.
---@param needed_journals table<Journal, any>
function marks.expire(needed_journals)
    local now = fiber.clock()
    if now >= held_until and next(timelines) ~= nil then
        marks.forget()
        statement_triggers.remove(box.space._truncate.id)
    end
    while before_moves[1] ~= nil and before_moves[1].expires_at <= now do
        first_number = table.remove(before_moves, 1).mark.number + 1
    end
    for space_id, timeline in pairs(timelines) do
        while timeline.oldest <= timeline.newest and timeline.entries[timeline.oldest].expires_at <= now do
            remove_oldest(timeline)
        end
        if box.space[space_id] == timeline.journal.space then
            needed_journals[timeline.journal] = true
        else
            marks.forget(space_id)
        end
    end
    return total_bytes
end

return marks
