-- Turns a cursor over the present rows of an index (read/cursors.lua) into one over the rows of a moment, by merging it with the overlay
-- of that index (moments/overlays.lua). Where both have a position, the overlay decides.
--
-- A row is always taken from the index first, and the overlay is brought up to date afterwards. If that row is newer than the moment,
-- or if the index has passed a removed row, the overlay then has this position.
local binary = require('records.values.binary')
local blocks = require('records.blocks.blocks')
local validation = require('records.values.validation')

local moment_cursors = {}

---@class OpenedCursor How a cursor over the present rows was opened.
---@field handle table The index.
---@field key table
---@field options {iterator: string, after: table?}
---@field meter Meter

---@class MomentCursor: Cursor
---@field source Cursor
---@field view View
---@field opened OpenedCursor
---@field sign 1|-1 The direction.
---@field last Tuple|false A row at the last position that the cursor has passed.
---@field ahead Tuple[]? The rows that were taken from `source`, and not passed yet. The next row is last.
---@field has_source_ended boolean
---@field overlay Overlay?
---@field overlay_size integer? The size for which the next three fields are valid.
---@field head Tuple? The next entry of the overlay.
---@field chunk_number integer?
---@field slot integer?
---@field key_tuple Tuple?
---@field harmless_moves integer? In a hash index: the moves before a scan from the start.
---@field removed_rows Tuple[]? In a hash index: the rows that follow those of the index.

local SIGNS = {ALL = 1, EQ = 1, GE = 1, GT = 1, REQ = -1, LE = -1, LT = -1}
-- Skipping this many new rows takes about 0.1 ms.
local ROWS_PER_CHECK = 64

local bless = box.internal.tuple.bless

---@param cursor MomentCursor
---@return OverlayStart
local function find_start(cursor)
    local options = cursor.opened.options
    if cursor.last then
        return {row = cursor.last, is_exclusive = true}
    elseif options.after ~= nil then
        return {row = box.tuple.new(options.after), is_exclusive = true}
    end
    local is_exclusive = #cursor.opened.key > 0 and (options.iterator == 'GT' or options.iterator == 'LT')
    return {key = cursor.key_tuple, is_exclusive = is_exclusive}
end

---@param cursor MomentCursor
local function move_head(cursor, chunk_number, slot)
    local overlay = assert(cursor.overlay)
    local entry = overlay:get(chunk_number, slot)
    local ends_with_key = cursor.opened.options.iterator == 'EQ' or cursor.opened.options.iterator == 'REQ'
    if entry and ends_with_key and overlay.definition:compare_with_key(entry, cursor.key_tuple) ~= 0 then
        entry = nil
    end
    cursor.head = entry
    cursor.chunk_number = chunk_number
    cursor.slot = slot
end

-- Brings `head` up to date. Can yield.
---@param cursor MomentCursor
local function update_head(cursor)
    local overlay = cursor.view:get_overlay(cursor.opened.handle, cursor.opened.meter)
    if cursor.overlay ~= overlay or cursor.overlay_size ~= overlay.size then
        cursor.overlay = overlay
        cursor.overlay_size = overlay.size
        cursor.key_tuple = cursor.key_tuple or box.tuple.new(binary.pack(cursor.opened.key))
        move_head(cursor, overlay:seek(find_start(cursor), cursor.sign))
    end
end

-- Returns the row that the moment has at the position of `head`, or nil.
---@param cursor MomentCursor
local function pass_head(cursor)
    local entry = cursor.head
    cursor.last = entry
    move_head(cursor, cursor.overlay:step(cursor.chunk_number, cursor.slot, cursor.sign))
    return not cursor.overlay.is_absent[entry] and entry or nil
end

-- Negative if `head` comes before a row, and 0 at the same position.
---@param cursor MomentCursor
local function compare_head(cursor, row)
    return cursor.sign * cursor.overlay.definition:compare(cursor.head, row)
end

---@param cursor MomentCursor
local function take_from_source(cursor)
    if cursor.ahead ~= nil and #cursor.ahead > 0 then
        return (table.remove(cursor.ahead))
    elseif cursor.has_source_ended then
        return nil
    end
    local row = cursor.source:next()
    cursor.has_source_ended = not row
    return row
end

---@param cursor MomentCursor
local function put_back(cursor, row)
    cursor.ahead = cursor.ahead or {}
    table.insert(cursor.ahead, row)
end

---@param cursor MomentCursor
local function next_merged(cursor)
    for skipped_count = 1, math.huge do
        local row = take_from_source(cursor)
        update_head(cursor)
        local difference = 1
        if cursor.head then
            difference = row and compare_head(cursor, row) or -1
        end
        if difference > 0 then
            cursor.last = row or cursor.last
            return row
        elseif difference < 0 and row then
            put_back(cursor, row)
        end

        local former_row = pass_head(cursor)
        if former_row then
            return former_row
        end
        cursor.opened.meter.garbage = cursor.opened.meter.garbage + 1
        if skipped_count % ROWS_PER_CHECK == 0 then
            cursor.opened.meter:keep_up()
        end
    end
end

-- Most spaces do not change during a read. This function has no loop, so LuaJIT compiles it into the loop of its caller.
---@param cursor MomentCursor
local function next_row(cursor)
    if cursor.view.first.next ~= nil then
        return (next_merged(cursor))
    end
    local row = cursor.source:next()
    if cursor.view.first.next == nil then
        cursor.last = row or cursor.last
        return row
    end

    -- Vinyl has yielded.
    cursor.has_source_ended = not row
    if row then
        put_back(cursor, row)
    end
    return (next_merged(cursor))
end

-- Returns the first position of a block, from `low` on, whose row does not come before `head`. The last row must be such a row.
---@param cursor MomentCursor
---@param block Block
local function find_head_position(cursor, block, low)
    if compare_head(cursor, blocks.get_row(block, low)) <= 0 then
        return low
    end
    local high = block.count
    while low < high do
        local middle = math.floor((low + high) / 2)
        if compare_head(cursor, blocks.get_row(block, middle)) > 0 then
            low = middle + 1
        else
            high = middle
        end
    end
    return low
end

-- Leaves the last rows of a block to next(), until `head` fits in. Returns false if the rows from `position` on are not enough for that.
---@param cursor MomentCursor
---@param block Block
local function make_room(cursor, block, position, max_count)
    while not blocks.can_insert(block, cursor.head, max_count) do
        if block.count < position then
            return false
        end
        put_back(cursor, bless(blocks.get_row(block, block.count)))
        blocks.remove(block, block.count)
    end
    return true
end

-- Replaces the rows of a block from `position` on by those of the moment.
---@param cursor MomentCursor
---@param block Block
local function correct_block(cursor, block, position, max_count)
    update_head(cursor)
    while cursor.head and position <= block.count and compare_head(cursor, blocks.get_row(block, block.count)) <= 0 do
        position = find_head_position(cursor, block, position)
        if compare_head(cursor, blocks.get_row(block, position)) == 0 then
            blocks.remove(block, position)
        end
        if not cursor.overlay.is_absent[cursor.head] and not make_room(cursor, block, position, max_count) then
            return
        end
        local former_row = pass_head(cursor)
        if former_row then
            blocks.insert(block, position, former_row)
            position = position + 1
        end
    end
end

---@param cursor MomentCursor
---@param block Block
local function fill_merged(cursor, block, max_count)
    if cursor.has_source_ended or (cursor.ahead ~= nil and #cursor.ahead > 0) then
        return
    end
    local count = block.count
    cursor.source:fill(block, max_count)
    if cursor.view.first.next ~= nil then
        correct_block(cursor, block, count + 1, max_count)
    end
    if block.count > count then
        cursor.last = bless(blocks.get_row(block, block.count))
    end
end

-- Returns the next row of the moment that the hash index no longer has.
---@param cursor MomentCursor
---@param overlay Overlay
local function next_removed(cursor, overlay)
    if cursor.removed_rows == nil then
        cursor.removed_rows = {}
        for _, row in ipairs(overlay:list_former_rows()) do
            if not cursor.opened.handle:get(overlay.definition:extract_key(row)) then
                table.insert(cursor.removed_rows, row)
            end
        end
    end
    return (table.remove(cursor.removed_rows))
end

-- A hash index moves its rows when it gains or loses one, and nothing tells which of them the cursor has passed.
---@param cursor MomentCursor
local function next_changed_in_hash_order(cursor)
    local opened = cursor.opened
    while true do
        local row = take_from_source(cursor)
        local overlay = cursor.view:get_overlay(opened.handle, opened.meter)
        if overlay.move_count > cursor.harmless_moves then
            local name = box.space[opened.handle.space_id].name
            validation.lack(('Scanning %s while rows are added or removed needs a primary index of the type TREE'):format(name))
        elseif not row then
            return (next_removed(cursor, overlay))
        end
        local entry = overlay:find_at(row)
        if not entry or not overlay.is_absent[entry] then
            return entry or row
        end
    end
end

---@param cursor MomentCursor
local function next_in_hash_order(cursor)
    if cursor.view.first.next == nil then
        return (take_from_source(cursor))
    end
    return (next_changed_in_hash_order(cursor))
end

-- A scan that cannot yield, and that begins at the start, is not disturbed by earlier moves.
---@param view View
---@param opened OpenedCursor
local function count_harmless_moves(view, opened)
    local is_from_start = #opened.key == 0 and opened.options.after == nil
    if opened.meter.kind ~= 'short' or not is_from_start or view.first.next == nil then
        return 0
    end
    return view:get_overlay(opened.handle, opened.meter).move_count
end

--- Returns a cursor over the rows that `source` would have returned at the moment of a view.
---@param source Cursor It has returned no row yet.
---@param view View
---@param opened OpenedCursor
---@return Cursor
function moment_cursors.wrap(source, view, opened)
    local iterator = opened.options.iterator
    local is_hash_order = opened.handle.type == 'HASH' and (iterator ~= 'EQ' or #opened.key == 0)
    return {
        next = is_hash_order and next_in_hash_order or next_row,
        fill = not is_hash_order and source.fill and fill_merged or nil,
        source = source,
        view = view,
        opened = opened,
        sign = SIGNS[iterator],
        last = false,
        has_source_ended = false,
        harmless_moves = is_hash_order and count_harmless_moves(view, opened) or nil,
    }
end

return moment_cursors
