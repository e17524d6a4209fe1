-- A list of ranges of numbers that finds its overlaps, for schema/stored_overlaps.lua. It has a fixed size, and takes 24 bytes for each
-- range. Sorting a Lua table with a million ranges would block the node.
local digests = require('records.values.digests')
local ffi = require('ffi')
local garbage = require('records.storage.garbage')

local range_list = {}

---@class NumberRange
---@field group number A result of digest(). Only ranges of the same group are compared.
---@field start number
---@field finish number Exclusive, and greater than `start`.

---@class RangeList
---@field items table The ranges, from the index 0. One more item after `capacity` is room for a swap.
---@field capacity integer
---@field size integer

-- ffi.new() would touch every page at once, which blocks the node if there are millions of items.
ffi.cdef([[
    struct range_list_item { double group, start, finish; };
    struct range_list_item *range_list_calloc(size_t count, size_t size) asm("calloc");
    void range_list_free(void *pointer) asm("free");
]])

local UINT32_POINTER = ffi.typeof('const uint32_t *')

--- Returns 53 bits of the digest of a string, which is as much as a double has.
---@param text string
---@return number
function range_list.digest(text)
    local bytes = digests.sha1(text)
    local words = ffi.cast(UINT32_POINTER, bytes)
    return words[0] * 2 ^ 21 + words[1] % 2 ^ 21
end

---@param capacity integer
---@return RangeList
function range_list.new(capacity)
    local items = ffi.gc(ffi.C.range_list_calloc(capacity + 1, ffi.sizeof('struct range_list_item')), ffi.C.range_list_free)
    if items == nil then
        error(('the host has no memory to compare %d rows'):format(capacity), 0)
    end
    return {items = items, capacity = capacity, size = 0}
end

--- Adds a range, unless the list is full.
---@param list RangeList
---@param range NumberRange
function range_list.add(list, range)
    if list.size < list.capacity then
        local item = list.items[list.size]
        item.group, item.start, item.finish = range.group, range.start, range.finish
        list.size = list.size + 1
    end
end

local function precedes(a, b)
    return a.group < b.group or (a.group == b.group and a.start < b.start)
end

---@param list RangeList
local function swap(list, i, j)
    local items = list.items
    items[list.capacity] = items[i]
    items[i] = items[j]
    items[j] = items[list.capacity]
end

-- Moves an item down the heap of the first `size` items, until no child comes after it.
---@param list RangeList
local function sift_down(list, parent, size)
    local items = list.items
    while 2 * parent + 1 < size do
        local child = 2 * parent + 1
        if child + 1 < size and precedes(items[child], items[child + 1]) then
            child = child + 1
        end
        if not precedes(items[parent], items[child]) then
            return
        end
        swap(list, parent, child)
        parent = child
    end
end

-- A heapsort, which needs no further memory, and can yield after each item.
---@param list RangeList
local function sort(list, pace)
    for parent = math.floor(list.size / 2) - 1, 0, -1 do
        sift_down(list, parent, list.size)
        pace()
    end
    for last = list.size - 1, 1, -1 do
        swap(list, 0, last)
        sift_down(list, 0, last)
        pace()
    end
end

---@return NumberRange
local function copy_range(item)
    return {group = item.group, start = item.start, finish = item.finish}
end

--- Returns up to `limit` pairs of overlapping ranges. Yields.
---@param list RangeList
---@return [NumberRange, NumberRange][]
function range_list.find_overlaps(list, limit)
    local pace = garbage.pacer()
    sort(list, pace)

    local found = {}
    -- The index of the range that ends last, among the earlier ranges of a group.
    local longest = 0
    for i = 1, list.size - 1 do
        local earlier, item = list.items[longest], list.items[i]
        local is_same_group = earlier.group == item.group
        if is_same_group and item.start < earlier.finish then
            table.insert(found, {copy_range(earlier), copy_range(item)})
        end
        if #found == limit then
            break
        elseif not is_same_group or item.finish > earlier.finish then
            longest = i
        end
        pace()
    end
    return found
end

return range_list
