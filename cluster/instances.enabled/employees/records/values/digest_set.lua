-- A set of strings that keeps only 64 bits of the digest of each, in a hash table of fixed size with linear probing.
-- A Lua table with a million strings would block the node whenever it grows.
local digests = require('records.values.digests')
local ffi = require('ffi')

local digest_set = {}

-- ffi.new() would touch every page at once, which blocks the node if there are millions of slots.
ffi.cdef([[
    uint32_t *digest_set_calloc(size_t count, size_t size) asm("calloc");
    void digest_set_free(void *pointer) asm("free");
]])

local UINT32_POINTER = ffi.typeof('const uint32_t *')

-- Returns a function that adds a string, and returns true if the set already had it. Once the set has `capacity` strings, further
-- ones are looked up, but not added.
---@param capacity integer
---@return fun(text: string): boolean
function digest_set.new(capacity)
    -- More than half of the slots stay empty, so a probe soon ends.
    local slot_count = 2 * capacity + 1
    -- Each slot has two 32-bit words of a digest. The first word is 0 only in an empty slot.
    local slots = ffi.gc(ffi.C.digest_set_calloc(2 * slot_count, ffi.sizeof('uint32_t')), ffi.C.digest_set_free)
    if slots == nil then
        error(('the host has no memory to compare %d rows'):format(capacity), 0)
    end
    local size = 0

    return function(text)
        local bytes = digests.sha1(text)
        local words = ffi.cast(UINT32_POINTER, bytes)
        local first_word = math.max(1, words[0])
        local second_word = words[1]

        local slot = words[2] % slot_count
        while slots[2 * slot] ~= 0 do
            if slots[2 * slot] == first_word and slots[2 * slot + 1] == second_word then
                return true
            end
            slot = (slot + 1) % slot_count
        end

        if size < capacity then
            slots[2 * slot] = first_word
            slots[2 * slot + 1] = second_word
            size = size + 1
        end
        return false
    end
end

return digest_set
