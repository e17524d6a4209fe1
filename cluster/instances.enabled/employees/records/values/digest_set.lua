-- A set of texts that keeps 64 bits of the digest of each. A Lua table with a million texts holds the node whenever it grows.
local digest = require('digest')
local ffi = require('ffi')

local digest_set = {}

local WORDS = ffi.typeof('const uint32_t *')

--- Returns a function that adds a text, and returns true if the set had it. Texts beyond `capacity` are looked up, but not added.
---@param capacity integer
---@return fun(text: string): boolean
function digest_set.new(capacity)
    local slot_count = 2 * capacity + 1
    -- Two words for each slot. The first is 0 in an empty slot.
    local slots = ffi.new('uint32_t[?]', 2 * slot_count)
    local size = 0
    return function(text)
        local bytes = digest.md5(text)
        local words = ffi.cast(WORDS, bytes)
        local first = math.max(1, words[0])
        local second = words[1]
        local slot = words[2] % slot_count
        while slots[2 * slot] ~= 0 do
            if slots[2 * slot] == first and slots[2 * slot + 1] == second then
                return true
            end
            slot = (slot + 1) % slot_count
        end
        if size < capacity then
            slots[2 * slot] = first
            slots[2 * slot + 1] = second
            size = size + 1
        end
        return false
    end
end

return digest_set
