-- The only module that decodes the bytes of a tuple. `tuple[number]` takes about 3 microseconds wherever LuaJIT has not compiled it,
-- and leaves garbage. The decoders here take nanoseconds, but know only the usual values: for any other, the caller asks Tarantool.
--
-- `bytes` points to one MessagePack value, in a tuple or a Lua string. The decoders read whole words that end inside that value. Such
-- a word can begin up to three bytes before the value, which is safe because both kinds of objects have a header.
--
-- Lookup tables stand in for most branches: LuaJIT would compile a loop once for each combination of branches that its rows take.
local bit = require('bit')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')

hot_loops.add_module()

local band = bit.band
local rshift = bit.rshift
local tobit = bit.tobit

local tuple_fields = {
    -- A decimal is decoded into three integers of up to this many digits, which a double holds exactly.
    LIMB_DIGITS = 15,
    MAX_STRING_BYTES = 0xffff,
}

-- The first bytes of MessagePack values.
local MAX_POSITIVE_FIXINT = 0x7f
local MIN_FIXSTR = 0xa0
local MAX_FIXSTR = 0xbf
local NIL = 0xc0
local FALSE = 0xc2
local TRUE = 0xc3
local EXT_8 = 0xc7
local FLOAT_64 = 0xcb
local UINT_8 = 0xcc
local UINT_16 = 0xcd
local UINT_32 = 0xce
local UINT_64 = 0xcf
local INT_8 = 0xd0
local INT_16 = 0xd1
local INT_32 = 0xd2
local INT_64 = 0xd3
local FIXEXT_2 = 0xd5
local FIXEXT_8 = 0xd7
local FIXEXT_16 = 0xd8
local STR_8 = 0xd9
local STR_16 = 0xda
local MIN_NEGATIVE_FIXINT = 0xe0

-- Tarantool's extensions of MessagePack.
local DECIMAL_EXTENSION = 1
local UUID_EXTENSION = 2
local DATETIME_EXTENSION = 4

local UNKNOWN = 0 / 0
local BYTE_POINTER = ffi.typeof('const uint8_t *')
local WORD_POINTER = ffi.typeof('const int32_t *')
-- Only FIXEXT_16 has the nanoseconds.
local ENCODED_TIME = ffi.typeof('const struct __attribute__((packed)) { uint8_t marker, extension; int64_t seconds; int32_t nsec; } *')
local DATETIME = pcall(require, 'datetime') and ffi.typeof('struct datetime')

local SHORT_INTEGER = 1
local STRING = 2
local EXTENSION = 3

-- These tables describe a value by its first byte. An unknown value has zeros in all of them.
local FAMILIES = ffi.new('uint8_t[256]')
-- The bytes before the content of a string or an extension.
local HEADER_SIZES = ffi.new('uint8_t[256]')
-- The size of the value, apart from the bytes that its length counts.
local FIXED_SIZES = ffi.new('uint8_t[256]')
-- The position of the last byte of its number, which is the integer itself, or the length.
local NUMBER_ENDS = ffi.new('uint8_t[256]')
-- The bits of the length, and of the integer, in the word that ends there.
local LENGTH_MASKS = ffi.new('int32_t[256]')
local VALUE_MASKS = ffi.new('int32_t[256]')
-- The sign of an integer of 8 or 16 bits.
local SIGN_BITS = ffi.new('int32_t[256]')

local function describe(marker, layout)
    FAMILIES[marker] = layout.family or 0
    HEADER_SIZES[marker] = layout.header_size or 0
    FIXED_SIZES[marker] = layout.fixed_size
    NUMBER_ENDS[marker] = layout.number_end or 0
    LENGTH_MASKS[marker] = layout.length_mask or 0
    VALUE_MASKS[marker] = layout.value_mask or 0
    SIGN_BITS[marker] = layout.sign_bit or 0
end

for marker = 0, MAX_POSITIVE_FIXINT do
    describe(marker, {family = SHORT_INTEGER, fixed_size = 1, value_mask = 0xff})
end
for marker = MIN_NEGATIVE_FIXINT, 0xff do
    describe(marker, {family = SHORT_INTEGER, fixed_size = 1, value_mask = 0xff, sign_bit = 0x80})
end
for marker = MIN_FIXSTR, MAX_FIXSTR do
    describe(marker, {family = STRING, header_size = 1, fixed_size = 1, length_mask = 0x1f})
end
for marker = FIXEXT_2, FIXEXT_16 do
    describe(marker, {family = EXTENSION, header_size = 2, fixed_size = 2 + 2 * 2 ^ (marker - FIXEXT_2)})
end
for marker, size in pairs({[NIL] = 1, [FALSE] = 1, [TRUE] = 1, [FLOAT_64] = 9, [UINT_64] = 9, [INT_64] = 9}) do
    describe(marker, {fixed_size = size})
end
describe(UINT_8, {family = SHORT_INTEGER, fixed_size = 2, number_end = 1, value_mask = 0xff})
describe(UINT_16, {family = SHORT_INTEGER, fixed_size = 3, number_end = 2, value_mask = 0xffff})
describe(UINT_32, {family = SHORT_INTEGER, fixed_size = 5, number_end = 4, value_mask = -1})
describe(INT_8, {family = SHORT_INTEGER, fixed_size = 2, number_end = 1, value_mask = 0xff, sign_bit = 0x80})
describe(INT_16, {family = SHORT_INTEGER, fixed_size = 3, number_end = 2, value_mask = 0xffff, sign_bit = 0x8000})
describe(INT_32, {family = SHORT_INTEGER, fixed_size = 5, number_end = 4, value_mask = -1})
describe(STR_8, {family = STRING, header_size = 2, fixed_size = 2, number_end = 1, length_mask = 0xff})
describe(STR_16, {family = STRING, header_size = 3, fixed_size = 3, number_end = 2, length_mask = 0xffff})
describe(EXT_8, {family = EXTENSION, header_size = 3, fixed_size = 3, number_end = 1, length_mask = 0xff})

-- Returns the big-endian word whose last byte is bytes[last], as a signed number.
local function read_word(bytes, last)
    return (bit.bswap(ffi.cast(WORD_POINTER, bytes + (last - 3))[0]))
end

local function to_unsigned(word)
    return word + rshift(word, 31) * 2 ^ 32
end

--- Returns a pointer to a field, or a null pointer if the tuple ends before that field.
---@param number integer Counted from 1.
local function locate(tuple, number)
    return (ffi.cast(BYTE_POINTER, ffi.C.box_tuple_field(tuple, number - 1)))
end
tuple_fields.locate = locate

--- Returns the encoded size of a value, or 0 if it is unknown, as for maps and for strings above MAX_STRING_BYTES.
local function size_of(bytes)
    local marker = bytes[0]
    return (tobit(FIXED_SIZES[marker] + band(read_word(bytes, NUMBER_ENDS[marker]), LENGTH_MASKS[marker])))
end
tuple_fields.size_of = size_of

function tuple_fields.is_null(bytes)
    return bytes[0] == NIL
end

function tuple_fields.is_string(bytes)
    return FAMILIES[bytes[0]] == STRING
end

--- Returns where the content of a string or a UUID begins, and its size. The size is -1 for any other value.
local function find_content(bytes)
    local marker = bytes[0]
    if FAMILIES[marker] == STRING or (marker == FIXEXT_16 and bytes[1] == UUID_EXTENSION) then
        return bytes + HEADER_SIZES[marker], size_of(bytes) - HEADER_SIZES[marker]
    end
    return bytes, -1
end
tuple_fields.find_content = find_content

local function decode_short_integer(bytes, marker)
    local bits = band(read_word(bytes, NUMBER_ENDS[marker]), VALUE_MASKS[marker])
    if bits < 0 and marker == UINT_32 then
        return bits + 2 ^ 32
    end
    local sign_bit = SIGN_BITS[marker]
    return bit.bxor(bits, sign_bit) - sign_bit
end

--- Returns an integer, which is rounded beyond 2^53. Returns NaN for any other value.
local function decode_integer(bytes)
    local marker = bytes[0]
    if FAMILIES[marker] == SHORT_INTEGER then
        return (decode_short_integer(bytes, marker))
    elseif marker == UINT_64 then
        return to_unsigned(read_word(bytes, 4)) * 2 ^ 32 + to_unsigned(read_word(bytes, 8))
    elseif marker == INT_64 then
        return read_word(bytes, 4) * 2 ^ 32 + to_unsigned(read_word(bytes, 8))
    end
    return UNKNOWN
end
tuple_fields.decode_integer = decode_integer

local LONG_WORD_POINTER = ffi.typeof('const int64_t *')
local float = ffi.new('union { int64_t bits; double value; }')
local FLOAT_EXPONENT_BITS = 0x7ff00000

--- Returns a finite double, or an integer below 2^53. Returns NaN for any other value.
function tuple_fields.decode_float(bytes)
    if bytes[0] ~= FLOAT_64 then
        local integer = decode_integer(bytes)
        return math.abs(integer) < 2 ^ 53 and integer or UNKNOWN
    elseif band(read_word(bytes, 4), FLOAT_EXPONENT_BITS) == FLOAT_EXPONENT_BITS then
        -- A stored NaN must not be loaded: LuaJIT takes some of them for pointers.
        return UNKNOWN
    end
    float.bits = bit.bswap(ffi.cast(LONG_WORD_POINTER, bytes + 1)[0])
    return float.value
end

local function is_time(bytes)
    return bytes[0] >= FIXEXT_8 and bytes[0] <= FIXEXT_16 and bytes[1] == DATETIME_EXTENSION
end

--- Returns the whole seconds since 1970 of a time. Returns NaN for any other value.
function tuple_fields.decode_seconds(bytes)
    if is_time(bytes) then
        return (tonumber(ffi.cast(ENCODED_TIME, bytes).seconds))
    end
    return UNKNOWN
end

-- The content of a decimal is its scale, and then packed BCD: a digit in each half of a byte, and the sign in the last half.
local SIGNS = ffi.new('double[16]', 1)
SIGNS[0x0b] = -1
SIGNS[0x0d] = -1
local ONE_LIMB_BYTES = 8
local MAX_DIGIT_BYTES = 20
-- Maps a number of bytes to the mask for that many bytes at the end of a word.
local BYTE_MASKS = ffi.new('int32_t[5]', {0, 0xff, 0xffff, 0xffffff, -1})

-- Returns the last four of `size` bytes as a word, with zeros in place of missing bytes. `size` can be negative.
local function read_last_bytes(bytes, size)
    local length = math.max(size, 0)
    return (band(read_word(bytes, length - 1), BYTE_MASKS[math.min(length, 4)]))
end

-- Maps four BCD digits to their number.
local FOUR_DIGITS = ffi.new('uint16_t[0x10000]')
for number = 0, 9999 do
    FOUR_DIGITS[tonumber(tostring(number), 16)] = number
end

-- Returns the number with the eight BCD digits of a word.
local function decode_digits(word)
    return FOUR_DIGITS[band(word, 0xffff)] + 10000 * FOUR_DIGITS[rshift(word, 16)]
end

--- Decodes a decimal of up to 39 digits: (low + middle * 10^15 + high * 10^30) / 10^scale. `low` is NaN for any other value.
---@return integer scale From 0 to 127.
---@return number low
---@return number middle
---@return number high
function tuple_fields.decode_decimal(bytes)
    local marker = bytes[0]
    local header_size = HEADER_SIZES[marker]
    if FAMILIES[marker] ~= EXTENSION or bytes[header_size - 1] ~= DECIMAL_EXTENSION then
        return 0, UNKNOWN, 0, 0
    end
    local scale = bytes[header_size]
    local digits = bytes + (header_size + 1)
    local size = size_of(bytes) - header_size - 1
    if scale > MAX_POSITIVE_FIXINT or size > MAX_DIGIT_BYTES then
        return 0, UNKNOWN, 0, 0
    end

    local last_word = read_last_bytes(digits, size)
    local sign = SIGNS[band(last_word, 0x0f)]
    local low = decode_digits(rshift(last_word, 4))
    if size > 4 then
        low = low + 1e7 * decode_digits(read_last_bytes(digits, size - 4))
    end
    if size <= ONE_LIMB_BYTES then
        return scale, sign * low, 0, 0
    end
    -- This word has the first seven digits of the middle limb, and the last digit of the high limb.
    local shared_word = read_last_bytes(digits, size - 12)
    local middle = decode_digits(read_last_bytes(digits, size - 8)) + 1e8 * decode_digits(band(shared_word, 0x0fffffff))
    local high = rshift(shared_word, 28) + 10 * decode_digits(read_last_bytes(digits, size - 16))
    return scale, sign * low, sign * middle, sign * high
end

local function decode_time(bytes)
    local encoded = ffi.cast(ENCODED_TIME, bytes)
    local nanoseconds = encoded.marker == FIXEXT_16 and encoded.nsec or 0
    return DATETIME(tonumber(encoded.seconds), nanoseconds)
end

--- Returns the value of a field, or nil for null. A time comes without its zone.
---@param row cdata|table A tuple, or a table of values by field number.
---@param number integer Counted from 1.
function tuple_fields.read(row, number)
    if type(row) == 'table' then
        return row[number]
    end
    local bytes = locate(row, number)
    if bytes == nil then
        return nil
    end

    local marker = bytes[0]
    local family = FAMILIES[marker]
    if family == SHORT_INTEGER then
        return (decode_short_integer(bytes, marker))
    elseif family == STRING and marker <= MAX_FIXSTR then
        return (ffi.string(bytes + 1, marker - MIN_FIXSTR))
    elseif family == STRING then
        return (ffi.string(find_content(bytes)))
    elseif marker == NIL then
        return nil
    elseif is_time(bytes) then
        return (decode_time(bytes))
    end
    return row[number]
end

--- Returns a pointer to the MessagePack of a field, and its size. The size is 0 unless the field is an integer of up to 32 bits, or a
--- string of up to MAX_STRING_BYTES.
function tuple_fields.find_bytes(tuple, number)
    local bytes = locate(tuple, number)
    local family = bytes ~= nil and FAMILIES[bytes[0]]
    if family == SHORT_INTEGER or family == STRING then
        return bytes, size_of(bytes)
    end
    return nil, 0
end

--- Returns the number of fields that a tuple has.
function tuple_fields.count(tuple)
    return (ffi.C.box_tuple_field_count(tuple))
end

--- Returns the values of all fields of a tuple, with box.NULL for null.
function tuple_fields.read_all(tuple)
    local count = tuple_fields.count(tuple)
    local values = table.new(count, 0)
    for number = 1, count do
        local value = tuple_fields.read(tuple, number)
        values[number] = rawequal(value, nil) and box.NULL or value
    end
    return values
end

--- Like read_all(), but in C, and a time keeps its zone. LuaJIT seldom compiles the work on a single row, and one interpreted call of
--- read() takes as long as this function.
---@return any[]
function tuple_fields.decode(tuple)
    return {box.tuple.slice(tuple, 0)}
end

--- Returns the size of a tuple in bytes.
function tuple_fields.measure(tuple)
    return (tonumber(ffi.C.box_tuple_bsize(tuple)))
end

return tuple_fields
