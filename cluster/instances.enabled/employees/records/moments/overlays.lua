-- An overlay has the positions of one index that have changed since a moment (moments/moments.lua), in the order of that index. A position
-- is the key of a row, followed by its primary key. At all other positions, the index still has the rows of the moment.
--
-- An entry is a row, which stands for its position. It is either the row that the moment has there, or it is marked as absent: the
-- moment has no row there. The first change of a position decides which.
local indexes = require('records.catalog.indexes')
local tuple_fields = require('records.values.tuple_fields')

-- A full chunk is split, so that an insertion moves few entries.
local MAX_CHUNK_ENTRIES = 256
-- Tarantool decodes integers from here on as cdata, which cannot index a table.
local FIRST_CDATA = 1e14

local overlays = {}

---@class Overlay
---@field definition table The key_def that compares positions.
---@field chunks Tuple[][] The sorted entries. No chunk is empty.
---@field size integer The number of entries.
---@field is_absent table<Tuple, true>
---@field move_count integer The changes that have added or removed a row, or changed its position.
---@field id_number integer? For a primary key that is one integer: the number of its field.
---@field by_id table<integer, Tuple> The entries of such an index, for lookups without comparisons.
---@field first_number integer? The field of the first part, if its values can be the keys of a table.
---@field has_first table<integer|string, true> The values of the entries in that field.
local Overlay = {}
Overlay.__index = Overlay

-- A busy space gets thousands of overlays in a second. Tarantool replaces the parts of an index when that index changes.
---@type table<table, {primary_parts: table, definition: table}> By the parts.
local definitions = setmetatable({}, {__mode = 'k'})

local function get_definition(handle)
    local primary = box.space[handle.space_id].index[0]
    local known = definitions[handle.parts]
    if known == nil or (handle.id ~= 0 and known.primary_parts ~= primary.parts) then
        local definition = indexes.definition_of(handle)
        known = {definition = definition}
        if handle.id ~= 0 then
            known = {definition = definition:merge(indexes.definition_of(primary)), primary_parts = primary.parts}
        end
        definitions[handle.parts] = known
    end
    return known.definition
end

-- True if Lua takes two values of an index part for equal whenever the index does.
local function has_plain_values(part)
    local is_integer = part.type == 'unsigned' or part.type == 'integer'
    return part.path == nil and (is_integer or (part.type == 'string' and part.collation == nil))
end

---@param handle table An index of Tarantool.
---@return Overlay
function overlays.new(handle)
    local overlay = {definition = get_definition(handle), chunks = {}, size = 0, is_absent = {}, move_count = 0, by_id = {}, has_first = {}}
    local part = handle.parts[1]
    if has_plain_values(part) then
        overlay.first_number = part.fieldno
    end
    if handle.id == 0 and #handle.parts == 1 and (part.type == 'unsigned' or part.type == 'integer') then
        overlay.id_number = part.fieldno
    end
    return setmetatable(overlay, Overlay)
end

-- Returns the chunk and the slot of the first entry whose comparison with `target` is at least `min_difference`. If there is no such
-- entry, returns the slot after the last entry.
---@param overlay Overlay
---@param compare function A method of the key_def.
local function search(overlay, compare, target, min_difference)
    local chunks = overlay.chunks
    local definition = overlay.definition
    local last_chunk = chunks[#chunks]
    -- New rows mostly have the highest ids.
    if last_chunk == nil then
        return 1, 1
    elseif compare(definition, last_chunk[#last_chunk], target) < min_difference then
        return #chunks, #last_chunk + 1
    end

    local chunk_number = 1
    local high = #chunks
    while chunk_number < high do
        local middle = math.floor((chunk_number + high) / 2)
        if compare(definition, chunks[middle][#chunks[middle]], target) < min_difference then
            chunk_number = middle + 1
        else
            high = middle
        end
    end

    local chunk = chunks[chunk_number]
    local slot = 1
    high = #chunk
    while slot < high do
        local middle = math.floor((slot + high) / 2)
        if compare(definition, chunk[middle], target) < min_difference then
            slot = middle + 1
        else
            high = middle
        end
    end
    return chunk_number, slot
end

--- Returns an entry, or nil beyond either end.
---@return Tuple?
function Overlay:get(chunk_number, slot)
    local chunk = self.chunks[chunk_number]
    return chunk and chunk[slot]
end

--- Returns the chunk and the slot of the neighbor of an entry.
---@param sign 1|-1 The direction.
function Overlay:step(chunk_number, slot, sign)
    if self:get(chunk_number, slot + sign) then
        return chunk_number, slot + sign
    elseif sign > 0 then
        return chunk_number + 1, 1
    end
    local previous_chunk = self.chunks[chunk_number - 1]
    return chunk_number - 1, previous_chunk and #previous_chunk or 0
end

---@class OverlayStart Where a scan begins. It has either a row or a key.
---@field row Tuple?
---@field key table|Tuple|nil Values for the first parts of the index.
---@field is_exclusive boolean?

--- Returns the chunk and the slot of the first entry of a scan. They are valid until `size` changes.
---@param start OverlayStart
---@param sign 1|-1 The direction of the scan.
function Overlay:seek(start, sign)
    local compare = start.row and self.definition.compare or self.definition.compare_with_key
    local target = start.row or start.key
    if sign > 0 then
        return search(self, compare, target, start.is_exclusive and 1 or 0)
    end
    local chunk_number, slot = search(self, compare, target, start.is_exclusive and 0 or 1)
    return self:step(chunk_number, slot, -1)
end

--- Returns the first entry with a key, or nil.
---@param key any A list or a tuple with values for the first parts of the index, or a single value.
---@return Tuple?
function Overlay:find(key)
    if self.id_number ~= nil and type(key) == 'number' and math.abs(key) < FIRST_CDATA then
        return self.by_id[key]
    end
    local key_tuple = box.tuple.is(key) and key or box.tuple.new(type(key) == 'table' and key or {key})
    local entry = self:get(self:seek({key = key_tuple}, 1))
    return entry and self.definition:compare_with_key(entry, key_tuple) == 0 and entry or nil
end

--- True only if no entry has this value in the first part of the index. Unlike find(), it needs no comparisons.
function Overlay:surely_lacks(value)
    local is_plain = type(value) == 'string' or (type(value) == 'number' and math.abs(value) < FIRST_CDATA)
    return is_plain and self.first_number ~= nil and not self.has_first[value]
end

--- Returns the entry at the position of a row, or nil.
---@return Tuple?
function Overlay:find_at(row)
    local entry = self:get(search(self, self.definition.compare, row, 0))
    return entry and self.definition:compare(entry, row) == 0 and entry or nil
end

--- Returns the entries that are rows of the moment.
---@return Tuple[]
function Overlay:list_former_rows()
    local rows = {}
    for _, chunk in ipairs(self.chunks) do
        for _, entry in ipairs(chunk) do
            if not self.is_absent[entry] then
                table.insert(rows, entry)
            end
        end
    end
    return rows
end

local function split_chunk(chunks, chunk_number)
    local chunk = chunks[chunk_number]
    local half = MAX_CHUNK_ENTRIES / 2
    table.insert(chunks, chunk_number, {unpack(chunk, 1, half)})
    chunks[chunk_number + 1] = {unpack(chunk, half + 1)}
end

-- Makes a row an entry, and returns true, unless its position has an entry already.
---@param overlay Overlay
local function insert(overlay, row)
    local chunk_number, slot = search(overlay, overlay.definition.compare, row, 0)
    local entry = overlay:get(chunk_number, slot)
    if entry and overlay.definition:compare(entry, row) == 0 then
        return false
    end

    local chunks = overlay.chunks
    chunks[chunk_number] = chunks[chunk_number] or {}
    table.insert(chunks[chunk_number], slot, row)
    if #chunks[chunk_number] == MAX_CHUNK_ENTRIES then
        split_chunk(chunks, chunk_number)
    end
    overlay.size = overlay.size + 1
    local first_value = overlay.first_number and tuple_fields.read(row, overlay.first_number)
    if first_value ~= nil then
        overlay.has_first[first_value] = true
    end
    if overlay.id_number ~= nil then
        overlay.by_id[row[overlay.id_number]] = row
    end
    return true
end

--- Adds the next change of the space.
---@param change JournalItem
function Overlay:add(change)
    local previous, row = change.previous, change.row
    if previous then
        insert(self, previous)
    end
    if previous and row and self.definition:compare(previous, row) == 0 then
        return
    end
    self.move_count = self.move_count + 1
    if row and insert(self, row) then
        self.is_absent[row] = true
    end
end

return overlays
