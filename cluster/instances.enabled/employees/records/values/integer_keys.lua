-- Encodes a key of small integers in MessagePack. Unlike msgpack.encode(), it leaves no garbage, and LuaJIT compiles it.
local bit = require('bit')

local MAX_PARTS = 6
local MAX_PART_BYTES = 5

local integer_keys = {MAX_BYTES = 1 + MAX_PARTS * MAX_PART_BYTES}

local EMPTY_LIST = 0x90
local MAX_POSITIVE_FIXINT = 0x7f
local UINT_8 = 0xcc
local UINT_16 = 0xcd
local UINT_32 = 0xce

--- True if encode() takes a value: an integer from 0 to 2^31 - 1.
function integer_keys.fits(value)
    return type(value) == 'number' and value >= 0 and value == bit.tobit(value)
end

--- True if encode_parts() takes a key: a short list of values that fit.
function integer_keys.fits_parts(key)
    if type(key) ~= 'table' or #key > MAX_PARTS then
        return false
    end
    for i = 1, #key do
        if not integer_keys.fits(key[i]) then
            return false
        end
    end
    return true
end

-- Writes a value at an offset, and returns the offset after it. Uses the shortest encoding, because an index of Tarantool 2.6 finds a
-- key only in that encoding. An assignment to a byte keeps the lowest 8 bits, so the code needs no masks.
local function write_part(bytes, offset, value)
    if value <= MAX_POSITIVE_FIXINT then
        bytes[offset] = value
        return offset + 1
    elseif value <= 0xff then
        bytes[offset] = UINT_8
        bytes[offset + 1] = value
        return offset + 2
    elseif value <= 0xffff then
        bytes[offset] = UINT_16
        bytes[offset + 1] = bit.rshift(value, 8)
        bytes[offset + 2] = value
        return offset + 3
    end
    bytes[offset] = UINT_32
    bytes[offset + 1] = bit.rshift(value, 24)
    bytes[offset + 2] = bit.rshift(value, 16)
    bytes[offset + 3] = bit.rshift(value, 8)
    bytes[offset + 4] = value
    return offset + 5
end

--- Writes the key {value}, and returns its size.
---@param bytes cdata A pointer to MAX_BYTES bytes.
function integer_keys.encode(bytes, value)
    bytes[0] = EMPTY_LIST + 1
    return (write_part(bytes, 1, value))
end

--- Like encode(), for a key of any number of parts.
function integer_keys.encode_parts(bytes, key)
    bytes[0] = EMPTY_LIST + #key
    local size = 1
    for i = 1, #key do
        size = write_part(bytes, size, key[i])
    end
    return size
end

return integer_keys
