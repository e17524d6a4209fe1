-- Reads one field of the selected rows of a block (blocks/blocks.lua) into arrays, by the positions of the rows. locate() chooses the
-- field, and the other functions decode it. All fibers share the arrays, so their contents are valid only until the next yield.
--
-- Each type has a loop of its own, which calls the same decoder for every query. So LuaJIT compiles that loop once, and earlier
-- queries do not slow later ones down.
local blocks = require('records.blocks.blocks')
local character_maps = require('records.values.character_maps')
local derived_columns = require('records.blocks.derived_columns')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local msgpack = require('msgpack')
local plain_letters = require('records.values.plain_letters')
local tuple_fields = require('records.values.tuple_fields')
local words = require('records.values.words')

hot_loops.add_module()

ffi.cdef('int memcmp(const void *a, const void *b, size_t size);')

local decode_decimal = tuple_fields.decode_decimal
local decode_float = tuple_fields.decode_float
local decode_integer = tuple_fields.decode_integer
local decode_seconds = tuple_fields.decode_seconds
local find_content = tuple_fields.find_content
local is_null = tuple_fields.is_null
local locate = tuple_fields.locate
local size_of = tuple_fields.size_of

local LENGTH = blocks.MAX_ROWS + 1
local BYTE_POINTER = ffi.typeof('const uint8_t *')
local UNKNOWN = 0 / 0
local ENCODED_NULL = msgpack.encode(box.NULL)
local LIMB = 10 ^ tuple_fields.LIMB_DIGITS
local KEY_OFFSET = hot_loops.KEY_OFFSET
-- Tarantool decodes integers from about here on as cdata.
local MAX_NUMERIC_KEY = 2 ^ 46
-- Tarantool is faster at finding one of the first fields, or a field of a few rows.
local NEAR_FIELDS = 8
local FEW_ROWS = 8

local encoded = ffi.new('const uint8_t *[?]', LENGTH)
local numbers = ffi.new('double[?]', LENGTH)
local starts = ffi.new('const uint8_t *[?]', LENGTH)
local sizes = ffi.new('int32_t[?]', LENGTH)

local FOLDED_BYTES = blocks.MAX_BYTES + tuple_fields.MAX_STRING_BYTES
local folded = ffi.new('uint8_t[?]', FOLDED_BYTES + character_maps.SPARE_BYTES)
local PLAIN_LETTERS = character_maps.new(plain_letters.replace)
local WORD_LETTERS = character_maps.new(words.fold_loosely)

-- Maps the scale of a decimal to the value of its last digit.
local UNITS = ffi.new('double[128]')
for scale = 0, 127 do
    UNITS[scale] = tonumber('1e-' .. scale)
end

local columns = {
    -- Pointers to the MessagePack of the values.
    encoded = encoded,
    numbers = numbers,
    starts = starts,
    sizes = sizes,
    MAX_NUMERIC_KEY = MAX_NUMERIC_KEY,
    -- Two results of read_numbers() are in the order of their values if they differ by more than this fraction.
    TOLERANCE = 2 ^ -46,
}

---@alias ColumnKind 'integer'|'float'|'decimal'|'time'|'content' Values of the kind 'content' are strings or UUIDs.

--- Returns how the values of a field are decoded, or nil if only read_keys() takes the field.
---@return ColumnKind?
function columns.kind_of(field)
    local stored_type = field.type.stored_as or field.type_name
    if field.type.number_kind ~= nil then
        return field.type.number_kind
    elseif field.type.convert ~= nil then
        return nil
    elseif stored_type == 'string' or stored_type == 'uuid' then
        return 'content'
    elseif stored_type == 'datetime' then
        return 'time'
    end
    return nil
end

--- True if read_numbers() takes a field.
function columns.has_numbers(field)
    local kind = columns.kind_of(field)
    return kind ~= nil and kind ~= 'content'
end

-- Returns the MessagePack that stands for a null or missing value. The default of a number is decoded like a stored number.
local function encode_absent(field)
    if field.default == nil or not columns.has_numbers(field) then
        return ENCODED_NULL
    end
    -- The field keeps the string alive while `encoded` points into it.
    field.encoded_default = field.encoded_default or msgpack.encode(field.default)
    return field.encoded_default
end

local function locate_each(block, selection, number, absent)
    local rows = block.rows
    for i = 1, selection.count do
        local position = selection.positions[i]
        local bytes = locate(rows[position], number)
        if bytes == nil or is_null(bytes) then
            bytes = absent
        end
        encoded[position] = bytes
    end
end

-- The rows that are long enough to have the wanted field, and the rows for which Tarantool must find it.
local long_rows = blocks.new_selection()
local stuck_rows = blocks.new_selection()
-- The current value of each of `long_rows`, by its index in that selection.
local pointers = ffi.new('const uint8_t *[?]', LENGTH)

local function point_to_first_fields(block, selection, number, absent)
    local rows = block.rows
    long_rows.count = 0
    for i = 1, selection.count do
        local position = selection.positions[i]
        encoded[position] = absent
        if tuple_fields.count(rows[position]) >= number then
            blocks.select(long_rows, position)
            pointers[long_rows.count] = locate(rows[position], 1)
        end
    end
end

-- A pointer stays at a value of unknown size.
local function skip_field()
    for i = 1, long_rows.count do
        pointers[i] = pointers[i] + size_of(pointers[i])
    end
end

local function take_reached_fields()
    stuck_rows.count = 0
    for i = 1, long_rows.count do
        local position = long_rows.positions[i]
        if size_of(pointers[i]) == 0 then
            blocks.select(stuck_rows, position)
        elseif not is_null(pointers[i]) then
            encoded[position] = pointers[i]
        end
    end
end

-- Tarantool finds a field by skipping the earlier ones, and waits for the memory several times in each wide row. Skipping one field
-- in all rows at a time lets the CPU load many rows at once.
local function locate_together(block, selection, number, absent)
    point_to_first_fields(block, selection, number, absent)
    for _ = 2, number do
        skip_field()
    end
    take_reached_fields()
    locate_each(block, stuck_rows, number, absent)
end

--- Sets `encoded`.
---@param block Block
---@param selection Selection
function columns.locate(block, selection, field)
    local absent = ffi.cast(BYTE_POINTER, encode_absent(field))
    if field.derivation ~= nil then
        derived_columns.copy(selection, block.derived[field].pointers, encoded)
    elseif field.number > NEAR_FIELDS and selection.count > FEW_ROWS then
        locate_together(block, selection, field.number, absent)
    else
        locate_each(block, selection, field.number, absent)
    end
end

local READ_NUMBERS = {}

function READ_NUMBERS.integer(selection, field)
    local lowest = field.type.lowest or -math.huge
    for i = 1, selection.count do
        local position = selection.positions[i]
        local integer = decode_integer(encoded[position])
        numbers[position] = integer < lowest and UNKNOWN or integer
    end
end

function READ_NUMBERS.float(selection)
    for i = 1, selection.count do
        local position = selection.positions[i]
        numbers[position] = decode_float(encoded[position])
    end
end

local function estimate_decimal(bytes)
    local scale, low, middle, high = decode_decimal(bytes)
    return (low + LIMB * (middle + LIMB * high)) * UNITS[scale]
end

function READ_NUMBERS.decimal(selection)
    for i = 1, selection.count do
        local position = selection.positions[i]
        numbers[position] = estimate_decimal(encoded[position])
    end
end

function READ_NUMBERS.time(selection)
    for i = 1, selection.count do
        local position = selection.positions[i]
        numbers[position] = decode_seconds(encoded[position])
    end
end

--- Sets `numbers`, with NaN for null and for unknown values. Decimals and large integers are rounded, and times are whole seconds.
function columns.read_numbers(selection, field)
    READ_NUMBERS[columns.kind_of(field)](selection, field)
end

local DECODERS = {integer = decode_integer, float = decode_float, decimal = estimate_decimal, time = decode_seconds}

-- Keeps the result of the last encode() from the garbage collector.
local last_encoded

local function encode(value)
    last_encoded = msgpack.encode(value)
    return ffi.cast(BYTE_POINTER, last_encoded)
end

--- Returns what read_numbers() would give for a value.
function columns.to_number(field, value)
    return DECODERS[columns.kind_of(field)](encode(value))
end

--- Returns what read_numbers() would give for one row, but NaN for null.
function columns.read_number(row, field)
    local bytes = locate(row, field.number)
    if bytes == nil then
        return UNKNOWN
    end
    return (DECODERS[columns.kind_of(field)](bytes))
end

local function find_contents(selection)
    for i = 1, selection.count do
        local position = selection.positions[i]
        starts[position], sizes[position] = find_content(encoded[position])
    end
end

-- Folds the contents from the index `first` of the selection on, behind `used` bytes of `folded`. Stops at a character that the map
-- must learn, and then returns the arguments with which to go on.
local function fold_learned(selection, map, first, used)
    local next_first
    for i = first, selection.count do
        local position = selection.positions[i]
        local size = sizes[position]
        if used + size > FOLDED_BYTES then
            -- Derived strings can be larger than their block.
            sizes[position] = -1
        elseif size > 0 then
            character_maps.prepare(map, starts[position], folded + used)
            sizes[position] = character_maps.convert(size)
            starts[position] = folded + used
            used = used + size
            if sizes[position] == character_maps.UNLEARNED then
                next_first = i + 1
                break
            end
        end
    end
    return next_first, used
end

-- A string with a new character stays unknown, so a block learns at most one character for each row.
local function fold_contents(selection, map)
    local first, used = fold_learned(selection, map, 1, 0)
    while first ~= nil do
        character_maps.learn(map)
        first, used = fold_learned(selection, map, first, used)
    end
end

--- Sets `starts` and `sizes`, with a negative size for null and for unknown values. Strings with a collation are folded
--- (values/plain_letters.lua).
function columns.read_contents(selection, field)
    find_contents(selection)
    if field.collation ~= nil then
        fold_contents(selection, PLAIN_LETTERS)
    end
end

--- Like read_contents(), but folds strings by words.fold_loosely().
function columns.read_words(selection)
    find_contents(selection)
    fold_contents(selection, WORD_LETTERS)
end

--- Compares a known result of read_contents() with a string. Returns a negative number if the string is greater.
function columns.compare_content(position, content)
    local size = sizes[position]
    local difference = ffi.C.memcmp(starts[position], content, math.min(size, #content))
    return difference ~= 0 and difference or size - #content
end

--- True if a known result of read_contents() starts with a string.
function columns.has_prefix(position, prefix)
    return sizes[position] >= #prefix and ffi.C.memcmp(starts[position], prefix, #prefix) == 0
end

--- Returns what read_contents() would give for a value, or nil if the value is unknown.
---@return string?
function columns.to_content(field, value)
    local start, size = find_content(encode(value))
    if size < 0 then
        return nil
    elseif field.collation ~= nil then
        return plain_letters.fold_string(ffi.string(start, size))
    end
    return ffi.string(start, size)
end

local function to_string_key(bytes)
    local size = size_of(bytes)
    return size > 0 and ffi.string(bytes, size)
end

local function read_integer_keys(selection, into)
    for i = 1, selection.count do
        local position = selection.positions[i]
        local integer = decode_integer(encoded[position])
        if math.abs(integer) < MAX_NUMERIC_KEY then
            into[position] = integer + KEY_OFFSET
        else
            into[position] = to_string_key(encoded[position])
        end
    end
end

local function read_string_keys(selection, into)
    for i = 1, selection.count do
        local position = selection.positions[i]
        into[position] = to_string_key(encoded[position])
    end
end

--- Sets `block.keys` to table keys, with false for unknown values. Rows with the same key have the same value.
function columns.read_keys(block, selection, field)
    if field.type.number_kind == 'integer' then
        read_integer_keys(selection, block.keys)
    else
        read_string_keys(selection, block.keys)
    end
end

return columns
