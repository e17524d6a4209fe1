-- Replaces the changes of a view (moments/views.lua) by one change for each row: from its former version to its present one. So a moment
-- keeps one former version of a row, however often that row changes.
--
-- An overlay needs the former row of each key, and the position of each other version that an index can show from now on, or that a
-- later change has as its `previous`. The last change of a row does not tell the present version, because it can have been rolled back.
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local journals = require('records.changes.journals')
local overlays = require('records.moments.overlays')
local vinyl_statements = require('records.changes.vinyl_statements')

local compaction = {}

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

--- Returns a shorter start for a view, or nil if its space cannot have one. Yields.
---@param view View
---@return Compacted?
function compaction.build(view)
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

return compaction
