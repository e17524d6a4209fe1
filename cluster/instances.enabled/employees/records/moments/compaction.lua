-- Replaces the changes of a view (moments/views.lua) by one change for each row: from its former version to its present one. So a moment
-- keeps one former version of a row, however often that row changes.
--
-- An overlay needs the former row of each key, and the position of each other version that an index can show from now on, or that a
-- later change has as its `previous`. The last change of a row does not tell the present version, because it can have been rolled back.
local fibers = require('replicaset.fibers')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local journals = require('records.changes.journals')
local overlays = require('records.moments.overlays')
local vinyl_statements = require('records.changes.vinyl_statements')

local compaction = {}

-- Moments are compacted whenever they have grown by this part of their limit.
local STEP = 1 / 8
-- A view is worth compacting from this part of the limit on. The growth of one step reaches it, if up to 16 spaces share that growth.
local LARGE_VIEW = STEP / 16

-- The least memory that all moments have had since the last compaction.
local lowest_bytes = 0
local is_running = false

---@class Compacted: ViewStart
---@field replaced JournalItem The first change of the view from which it was made.
---@field bytes number The memory of the changes before those of the journal.

-- Returns the overlay of the primary index with the changes from `first` up to `cut`. Yields.
local function collect_former_rows(primary, first, cut)
    local overlay = overlays.new(primary)
    local pace = garbage.pacer()
    local change = first
    while change ~= cut do
        overlay:add(change)
        change = change.next
        pace()
    end
    return overlay
end

-- Adds the change from the former row of an entry to one version. It is no closure, because compiled code could keep that for good, and
-- with it all later changes.
---@param compacted Compacted
---@param overlay Overlay
local function add(compacted, overlay, entry, version)
    local former_row = not overlay.is_absent[entry] and entry or nil
    if former_row or version then
        compacted.first = {previous = former_row, row = version, next = compacted.first}
        compacted.bytes = compacted.bytes + journals.measure(compacted.first)
    end
end

-- Returns a shorter start for a view, or nil if its space cannot have one. Yields.
---@param view View
---@return Compacted?
local function build(view)
    local journal = view.journal
    local primary = journal.space.index[0]
    -- A scan of a hash index must learn of each row that has come and gone.
    if primary == nil or primary.type ~= 'TREE' then
        return nil
    end
    local cut = journal.last
    local compacted = {first = cut, replaced = view.first, journal_bytes = journal.bytes, bytes = 0}
    local uncommitted = journal.space.engine == 'vinyl' and vinyl_statements.list_uncommitted(journal.space.id) or {}
    local overlay = collect_former_rows(primary, view.first, cut)

    local pace = garbage.pacer()
    for _, chunk in ipairs(overlay.chunks) do
        for _, entry in ipairs(chunk) do
            add(compacted, overlay, entry, indexes.get(primary.space_id, overlay.definition:extract_key(entry)))
            pace()
        end
    end
    for _, statement in ipairs(uncommitted) do
        local entry = statement.row and overlay:find_at(statement.row)
        if entry then
            add(compacted, overlay, entry, statement.row)
        end
    end

    -- A row that has changed during the yields above was present in another version at the cut.
    local last = journal.last
    local is_seen = {}
    local change = cut
    while change ~= last do
        local entry = overlay:find_at(change.previous or change.row)
        if entry and not is_seen[entry] then
            is_seen[entry] = true
            add(compacted, overlay, entry, change.previous)
        end
        change = change.next
        pace()
    end
    return compacted
end

--- Gives the views of a moment their compacted changes, unless a call is using it. Returns true if that has changed its memory.
---@param moment Moment
function compaction.adopt(moment)
    if moment.compacted == nil or moment.reader_count > 0 then
        return false
    end
    for view, compacted in pairs(moment.compacted) do
        view:replace_start(compacted)
    end
    moment.compacted = nil
    return true
end

-- Returns the moments that have a large view of each journal.
---@param moments table<Moment, true>
---@return table<Journal, Moment[]>
local function group_large_views(moments, min_bytes)
    local moments_by_journal = {}
    for moment in pairs(moments) do
        for _, view in pairs(moment.views) do
            if view:count_journal_bytes() >= min_bytes then
                moments_by_journal[view.journal] = moments_by_journal[view.journal] or {}
                table.insert(moments_by_journal[view.journal], moment)
            end
        end
    end
    return moments_by_journal
end

-- Yields. Views share the changes of their journal, but not the compacted ones, which must therefore be several times smaller.
---@param moments table<Moment, true>
local function compact_views(moments, min_bytes, recount)
    for journal, sharers in pairs(group_large_views(moments, min_bytes)) do
        for _, moment in ipairs(sharers) do
            local view = moment.views[journal.space.id]
            local journal_bytes = view:count_journal_bytes()
            local compacted = moment.failure == nil and build(view)
            if compacted and moment.failure == nil and (compacted.bytes - view.own_bytes) * #sharers <= journal_bytes / 2 then
                moment.compacted = moment.compacted or {}
                moment.compacted[view] = compacted
                if compaction.adopt(moment) then
                    recount()
                end
            end
        end
    end
end

---@param moments table<Moment, true>
local function compact(moments, min_bytes, recount)
    fibers.attempt(compact_views, moments, min_bytes, recount)
    lowest_bytes = recount()
    is_running = false
end

--- Starts a fiber that compacts the moments, if they have grown by a step. Must be called after each growth.
---@param moments table<Moment, true>
---@param bytes number Their estimated memory.
---@param max_bytes number Their limit.
---@param recount fun(): number Corrects that estimate, and returns it.
function compaction.start_if_due(moments, bytes, max_bytes, recount)
    lowest_bytes = math.min(lowest_bytes, bytes)
    if not is_running and bytes > lowest_bytes + STEP * max_bytes then
        is_running = true
        fibers.start('moment_compaction', compact, moments, LARGE_VIEW * max_bytes, recount)
    end
end

return compaction
