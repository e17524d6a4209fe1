-- A precheck is a test (blocks/verdicts.lua) of the field that columns.locate() has chosen. It looks only at the stored bytes, and decides
-- the clear cases. It leaves nulls, ties and unknown values undecided: what they mean is defined once, by the test of a single row.
local bit = require('bit')
local columns = require('records.blocks.columns')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local key_def = require('key_def')
local msgpack = require('msgpack')
local tuple_fields = require('records.values.tuple_fields')
local verdicts = require('records.blocks.verdicts')

hot_loops.add_module()

ffi.cdef([[
    struct key_def;
    int box_tuple_compare_with_key(box_tuple_t *tuple, const char *key, struct key_def *definition);
    void *memchr(const void *text, int byte, size_t size);
    void *memmem(const void *text, size_t text_size, const void *part, size_t part_size);
]])

local C = ffi.C
local encoded = columns.encoded
local numbers = columns.numbers
local sizes = columns.sizes
local starts = columns.starts
local NO = verdicts.NO
local YES = verdicts.YES
local UNDECIDED = verdicts.UNDECIDED

local BYTE_POINTER = ffi.typeof('const uint8_t *')
local WORD_POINTER = ffi.typeof('const int32_t *')
-- A prime number, and far more than the values of a filter.
local HASH_COUNT = 16381
local HASH_TABLE = ffi.typeof('uint8_t[$]', HASH_COUNT)

local DECIDES_NOTHING = verdicts.always(UNDECIDED)

local prechecks = {}

---@class Outcomes The verdicts for the values on either side of a given value.
---@field less Verdict
---@field greater Verdict

-- Returns the interval outside which a number surely stands for another value. Its ends are NaN if the value is unknown.
local function find_interval(field, value)
    local number = columns.to_number(field, value)
    local margin = math.abs(number) * columns.TOLERANCE
    return number - margin, number + margin
end

local function compare_numbers(block, selection, comparison)
    local found = block.verdicts
    local low = comparison.low
    local high = comparison.high
    local less = comparison.less
    local greater = comparison.greater
    for i = 1, selection.count do
        local position = selection.positions[i]
        if numbers[position] < low then
            found[position] = less
        elseif numbers[position] > high then
            found[position] = greater
        else
            found[position] = UNDECIDED
        end
    end
end

--- Returns the verdict for the result of a comparison: UNDECIDED for 0.
---@param outcomes Outcomes
local function to_verdict(difference, outcomes)
    if difference < 0 then
        return outcomes.less
    elseif difference > 0 then
        return outcomes.greater
    end
    return UNDECIDED
end
prechecks.to_verdict = to_verdict

local function compare_contents(block, selection, content, outcomes)
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local difference = sizes[position] >= 0 and columns.compare_content(position, content) or 0
        found[position] = to_verdict(difference, outcomes)
    end
end

-- Only ICU knows the order of a collation. Tarantool calls it as for an index, on the bytes of the tuple.
local function compare_collated(block, selection, comparison)
    local found = block.verdicts
    local rows = block.rows
    local key = comparison.key
    local definition = comparison.definition
    for i = 1, selection.count do
        local position = selection.positions[i]
        local difference = 0
        if tuple_fields.is_string(encoded[position]) then
            difference = C.box_tuple_compare_with_key(rows[position], key, definition)
        end
        found[position] = to_verdict(difference, comparison)
    end
end

local LIST_OF_ONE = 0x91
local MAX_KEY_BYTES = 1024
local key_buffer = ffi.new('uint8_t[?]', 1 + MAX_KEY_BYTES, LIST_OF_ONE)

-- No tuple has a derived value, so that value is the key here, and the given value is the tuple.
local function compare_derived_collated(block, selection, comparison)
    local found = block.verdicts
    local tuple = comparison.tuple
    local definition = comparison.definition
    for i = 1, selection.count do
        local position = selection.positions[i]
        local size = tuple_fields.size_of(encoded[position])
        local difference = 0
        if tuple_fields.is_string(encoded[position]) and size <= MAX_KEY_BYTES then
            ffi.copy(key_buffer + 1, encoded[position], size)
            difference = 0 - C.box_tuple_compare_with_key(tuple, key_buffer, definition)
        end
        found[position] = to_verdict(difference, comparison)
    end
end

--- Returns the precheck that compares a field with a value.
---@param outcomes Outcomes
---@return BlockTest
function prechecks.compare(field, value, outcomes)
    local comparison = {less = outcomes.less, greater = outcomes.greater}
    if value == nil or columns.kind_of(field) == nil then
        return DECIDES_NOTHING
    elseif columns.has_numbers(field) then
        comparison.low, comparison.high = find_interval(field, value)
        return function(block, selection)
            columns.read_numbers(selection, field)
            compare_numbers(block, selection, comparison)
        end
    elseif field.collation ~= nil and field.derivation ~= nil and type(value) == 'string' then
        comparison.tuple = box.tuple.new({value})
        comparison.definition = key_def.new({{fieldno = 1, type = 'string', collation = field.collation}})
        return function(block, selection)
            compare_derived_collated(block, selection, comparison)
        end
    elseif field.collation ~= nil and type(value) == 'string' then
        comparison.key = msgpack.encode({value})
        comparison.definition = key_def.new({{fieldno = field.number, type = 'string', collation = field.collation}})
        return function(block, selection)
            compare_collated(block, selection, comparison)
        end
    end

    local content = field.collation == nil and columns.to_content(field, value)
    if not content then
        return DECIDES_NOTHING
    end
    return function(block, selection)
        columns.read_contents(selection, field)
        compare_contents(block, selection, content, comparison)
    end
end

local function to_hash(word)
    return bit.band(word, 0x7fffffff) % HASH_COUNT
end

local float = ffi.new('union { float value; int32_t bits; }')

-- Rounds so coarsely that all numbers of an interval from find_interval() have the hash of one of its ends.
local function hash_number(number)
    float.value = number
    return (to_hash(float.bits))
end

local function read_word(start, offset)
    return ffi.cast(WORD_POINTER, start + offset)[0]
end

-- Hashes samples of the content, so that a long string takes no longer than a short one.
local function hash_content(start, size)
    if size == 0 then
        return 0
    elseif size < 4 then
        return (to_hash(bit.bor(bit.lshift(start[0], 8), start[size - 1])))
    end
    local last = size - 4
    local quarter = bit.rshift(last + 3, 2)
    local ends = bit.bxor(read_word(start, 0), bit.rol(read_word(start, last), 7))
    local middle = bit.bxor(read_word(start, quarter), bit.rol(read_word(start, bit.rshift(last, 1)), 5))
    return (to_hash(bit.bxor(size, ends, bit.rol(middle, 13))))
end

local function look_up_numbers(block, selection, verdict_by_hash)
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local number = numbers[position]
        found[position] = number == number and verdict_by_hash[hash_number(number)] or UNDECIDED
    end
end

local function look_up_contents(block, selection, verdict_by_hash)
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local size = sizes[position]
        found[position] = size >= 0 and verdict_by_hash[hash_content(starts[position], size)] or UNDECIDED
    end
end

local function exclude_numbers(field, values, verdict_by_hash)
    for _, value in pairs(values) do
        local low, high = find_interval(field, value)
        if low ~= low then
            return DECIDES_NOTHING
        end
        verdict_by_hash[hash_number(low)] = UNDECIDED
        verdict_by_hash[hash_number(high)] = UNDECIDED
    end
    return function(block, selection)
        columns.read_numbers(selection, field)
        look_up_numbers(block, selection, verdict_by_hash)
    end
end

local function exclude_contents(field, values, verdict_by_hash)
    for _, value in pairs(values) do
        local content = columns.to_content(field, value)
        if content == nil then
            return DECIDES_NOTHING
        end
        verdict_by_hash[hash_content(ffi.cast(BYTE_POINTER, content), #content)] = UNDECIDED
    end
    return function(block, selection)
        columns.read_contents(selection, field)
        look_up_contents(block, selection, verdict_by_hash)
    end
end

--- Returns the precheck that gives a verdict to the rows whose field surely equals none of the values in a table.
---@param verdict Verdict
---@return BlockTest
function prechecks.outside(field, values, verdict)
    if columns.kind_of(field) == nil then
        return DECIDES_NOTHING
    end
    local verdict_by_hash = HASH_TABLE()
    ffi.fill(verdict_by_hash, HASH_COUNT, verdict)
    local exclude = columns.has_numbers(field) and exclude_numbers or exclude_contents
    return exclude(field, values, verdict_by_hash)
end

-- The entries of a table of ids that have no id, or more than one.
local NO_ID = 0
local SEVERAL_IDS = 0.5
local MAX_ID = columns.MAX_NUMERIC_KEY
local MAX_ENTRIES_PER_ID = 8
local MAX_ID_ENTRIES = 2 ^ 18
local ID_TABLE = ffi.typeof('double[?]')

local function look_up_ids(block, selection, set)
    local found = block.verdicts
    local entries = set.entries
    local mask = set.mask
    local others = set.others
    for i = 1, selection.count do
        local position = selection.positions[i]
        local id = numbers[position]
        local entry = entries[bit.band(id, mask)]
        if not (id > 0 and id < MAX_ID) or entry == SEVERAL_IDS then
            found[position] = UNDECIDED
        else
            found[position] = entry == id and YES or others
        end
    end
end

-- Returns a power of two. Ids that are less than that apart get different entries.
local function choose_table_length(ids)
    local lowest = math.huge
    local highest = -math.huge
    for i = 1, #ids do
        lowest = math.min(lowest, tonumber(ids[i]))
        highest = math.max(highest, tonumber(ids[i]))
    end
    local wanted = math.min(highest - lowest + 1, MAX_ENTRIES_PER_ID * #ids, MAX_ID_ENTRIES)
    return 2 ^ math.ceil(math.log(math.max(wanted, 1), 2))
end

--- Returns the precheck for a field that has one of many ids.
---@param ids any[]
---@param others Verdict For a value that is not among the ids.
---@return BlockTest
function prechecks.among_ids(field, ids, others)
    if columns.kind_of(field) ~= 'integer' then
        return DECIDES_NOTHING
    end
    local length = choose_table_length(ids)
    local set = {entries = ID_TABLE(length), mask = length - 1, others = others}
    for i = 1, #ids do
        local id = tonumber(ids[i])
        local index = bit.band(id, set.mask)
        set.entries[index] = set.entries[index] == NO_ID and id or SEVERAL_IDS
    end
    return function(block, selection)
        columns.read_numbers(selection, field)
        look_up_ids(block, selection, set)
    end
end

local function find_prefix(block, selection, prefix)
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local size = sizes[position]
        if size < 0 then
            found[position] = UNDECIDED
        else
            found[position] = columns.has_prefix(position, prefix) and YES or NO
        end
    end
end

local function find_substring(block, selection, part)
    local first_byte = part:byte()
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        local size = sizes[position]
        if size < 0 then
            found[position] = UNDECIDED
        elseif size < #part or C.memchr(starts[position], first_byte, size - #part + 1) == nil then
            -- On a short string, memmem() takes five times as long to prepare its search.
            found[position] = NO
        else
            found[position] = C.memmem(starts[position], size, part, #part) ~= nil and YES or NO
        end
    end
end

local function search_any(field, parts, find)
    local searches = {}
    for i, part in ipairs(parts) do
        local content = columns.to_content(field, part)
        if content == nil then
            return DECIDES_NOTHING
        end
        local find_content = content == '' and find_prefix or find
        searches[i] = function(block, selection)
            find_content(block, selection, content)
        end
    end
    local search = verdicts.any(searches)
    return function(block, selection)
        columns.read_contents(selection, field)
        search(block, selection)
    end
end

--- Returns the precheck for a string that starts with any of the parts.
---@param parts string[]
---@return BlockTest
function prechecks.starts_with(field, parts)
    return search_any(field, parts, find_prefix)
end

--- Returns the precheck for a string that contains any of the parts.
---@param parts string[]
---@return BlockTest
function prechecks.contains(field, parts)
    return search_any(field, parts, find_substring)
end

--- Returns the precheck that gives a verdict to the rows whose field is not null.
---@param verdict Verdict
---@return BlockTest
function prechecks.not_null(verdict)
    return function(block, selection)
        local found = block.verdicts
        for i = 1, selection.count do
            local position = selection.positions[i]
            found[position] = tuple_fields.is_null(encoded[position]) and UNDECIDED or verdict
        end
    end
end

local function reject_nulls(block, selection)
    local found = block.verdicts
    for i = 1, selection.count do
        local position = selection.positions[i]
        if tuple_fields.is_null(encoded[position]) then
            found[position] = NO
        end
    end
end

--- Returns the precheck for a word of a full-text search. Only its verdict NO is sure: it ignores where words begin and end.
---@param word string Folded.
---@return BlockTest
function prechecks.can_have_word(field, word)
    return function(block, selection)
        columns.read_words(selection)
        find_substring(block, selection, word)
        if field.default == nil then
            reject_nulls(block, selection)
        end
    end
end

return prechecks
