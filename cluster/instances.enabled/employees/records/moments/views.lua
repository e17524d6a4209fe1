-- A view is one space as of a moment (moments/moments.lua): the rows that it has now, and the changes since then. Writers only append to
-- the journal (changes/journals.lua). The read sorts these changes into an overlay (moments/overlays.lua) for each index that it uses.
local journals = require('records.changes.journals')
local overlays = require('records.moments.overlays')
local vinyl_statements = require('records.changes.vinyl_statements')

local views = {}

-- Estimated memory of an entry of an overlay, whose row the journal has already.
local ENTRY_BYTES = 48
-- Adding this many changes to an overlay takes about 0.2 ms.
local CHANGES_PER_CHECK = 64
-- Stands for the changes of a view that was dropped.
local DROPPED = {next = {}}

---@class IndexView
---@field overlay Overlay
---@field next_change JournalItem The first change that the overlay lacks.

---@class ViewStart A point in the journal of a space.
---@field first JournalItem The first change since then.
---@field journal_bytes number The size of the journal at that time.
---@field uncommitted JournalItem[]? In vinyl, the statements that were not committed yet.

---@class View
---@field journal Journal
---@field first JournalItem The first change since the moment. It has no `next` while the space is unchanged.
---@field journal_bytes_before number The size of the journal when the view began.
---@field own_bytes number The memory that it shares with no other view.
---@field by_index table<integer, IndexView>
---@field differences {last: JournalItem, list: Difference[]}? The cache of moments/differences.lua.
---@field on_growth fun(bytes: integer)
---@field failure table? The reply for the reads of a view that was dropped.
local View = {}
View.__index = View

---@param journal Journal
---@return ViewStart
local function find_present_start(journal)
    local is_vinyl = journal.space.engine == 'vinyl'
    local uncommitted = is_vinyl and vinyl_statements.list_uncommitted(journal.space.id) or nil
    return {first = journal.last, journal_bytes = journal.bytes, uncommitted = uncommitted}
end

--- Returns the view of a space as it was at `start`, or else as it is now.
---@param space table A space of Tarantool.
---@param on_growth fun(bytes: integer) Called when `own_bytes` has grown.
---@param start ViewStart?
---@return View
function views.open(space, on_growth, start)
    local journal = journals.open(space)
    start = start or find_present_start(journal)
    local view = setmetatable({
        journal = journal,
        first = start.first,
        journal_bytes_before = start.journal_bytes,
        own_bytes = 0,
        by_index = {},
        on_growth = on_growth,
    }, View)
    for _, change in ipairs(start.uncommitted or {}) do
        view:prepend({previous = change.previous, row = change.row})
    end
    return view
end

---@param view View
local function grow(view, bytes)
    view.own_bytes = view.own_bytes + bytes
    view.on_growth(bytes)
end

--- Raises the reply for its reads if the view was dropped.
function View:check()
    if self.failure ~= nil then
        error(self.failure, 0)
    end
end

--- Moves the view back to the time before a change. Only for a view that no read has used yet.
---@param change JournalItem
function View:prepend(change)
    self:check()
    change.next = self.first
    self.first = change
    grow(self, journals.measure(change))
end

--- Frees the changes. Reads of the view raise `failure` from now on.
function View:drop(failure)
    self.failure = failure
    self.first = DROPPED
    self.by_index = {}
    self.differences = nil
end

--- Replaces the earlier changes. Only while no read uses the view: a cursor can have a row that the new changes do not mention.
---@param compacted Compacted
function View:replace_start(compacted)
    -- The view was still being restored, or has been dropped.
    if compacted.replaced ~= self.first then
        return
    end
    self.first = compacted.first
    self.journal_bytes_before = compacted.journal_bytes
    self.own_bytes = compacted.bytes
    self.by_index = {}
    self.differences = nil
end

--- Forgets the overlays, because the id of an index can stand for another index after a change of the schema.
function View:forget_indexes()
    self.by_index = {}
end

--- Returns the memory of the changes in the journal that this view needs.
function View:count_journal_bytes()
    return self.journal.bytes - self.journal_bytes_before
end

---@param index_view IndexView
local function add_some_changes(index_view)
    for _ = 1, CHANGES_PER_CHECK do
        local change = index_view.next_change
        if change.next == nil then
            return
        end
        index_view.overlay:add(change)
        index_view.next_change = change.next
    end
end

--- Returns the overlay of an index, which has all changes until the next yield. Can yield.
---@param handle table An index of Tarantool.
---@param meter Meter
---@return Overlay
function View:get_overlay(handle, meter)
    self:check()
    local index_view = self.by_index[handle.id]
    if index_view == nil then
        index_view = {overlay = overlays.new(handle), next_change = self.first}
        self.by_index[handle.id] = index_view
    end

    local overlay = index_view.overlay
    while index_view.next_change.next ~= nil do
        local size_before = overlay.size
        add_some_changes(index_view)
        grow(self, ENTRY_BYTES * (overlay.size - size_before))
        if index_view.next_change.next ~= nil then
            meter:keep_up()
        end
        self:check()
    end
    return overlay
end

--- Returns the row of the moment with a primary key, or nil. Can yield.
---@param primary table The primary index.
---@param key any
---@param current Tuple? The row that the index has returned for this key, with a reference unless the read never yields.
---@param meter Meter
---@return Tuple?
function View:correct(primary, key, current, meter)
    local overlay = self:get_overlay(primary, meter)
    local entry = overlay:find(key)
    if not entry then
        return current
    end
    return not overlay.is_absent[entry] and entry or nil
end

return views
