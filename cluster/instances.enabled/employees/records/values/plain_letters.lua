-- Folds strings so that comparing their bytes equals a filter with the collation (values/collation.lua), without a call of ICU for
-- each string. That works for plain letters: characters that ICU neither ignores, nor expands like ß, nor joins with a neighbor.
-- Each plain letter is replaced by the first character that ICU takes as equal to it.
local bit = require('bit')
local collation = require('records.values.collation')
local ffi = require('ffi')
local hot_loops = require('records.values.hot_loops')
local texts = require('records.values.texts')
local utf8 = require('utf8')

hot_loops.add_module()

local plain_letters = {
    -- fold() writes whole words, so its output needs this many bytes more than its input.
    SPARE_BYTES = 4,
}

-- Latin, Greek, Cyrillic, Armenian, Hebrew, Arabic, Georgian, kana and punctuation, without the marks that join with other characters.
local ALPHABETS = '9-a d 20-7e a0-a3 a7 ab b0 bb bf-17f 1a0-1a1 1af-1b0 218-21b 2bc 386 388-38a 38c 38e-3a1 3a3-3ce 400-45f 490-4ff '
    .. '531-556 561-586 5d0-5ea 621-63a 641-64a 10d0-10f0 1e00-1ef9 2010-2015 2018-201e 20ac 3001-3002 3041-3096 30a1-30fa 30fc'
-- No two of these Chinese characters are equal.
local FIRST_IDEOGRAPH = 0x4e00
local LAST_IDEOGRAPH = 0x9fa5

local BYTE_POINTER = ffi.typeof('const uint8_t *')
local WORD_POINTER = ffi.typeof('int32_t *')

-- Maps a code point to the UTF-8 of its replacement. The size is 0 unless the character is a plain letter.
local REPLACEMENTS = ffi.new('union { int32_t word; struct { char text[3]; uint8_t size; }; }[0x10000]')

local function set_replacement(code, text)
    ffi.copy(REPLACEMENTS[code].text, text, #text)
    REPLACEMENTS[code].size = #text
end

-- Returns the characters of ALPHABETS in the order of the collation. Among equal characters, the shortest comes first.
local function sort_alphabets()
    local characters = {}
    texts.read_ranges(ALPHABETS, function(text)
        table.insert(characters, {code = select(2, utf8.next(text)), text = collation.fold(text)})
    end)
    table.sort(characters, function(a, b)
        local difference = collation.compare(a.text, b.text)
        return difference < 0 or (difference == 0 and a.text < b.text)
    end)
    return characters
end

local function fill_replacements()
    local letter
    for _, character in ipairs(sort_alphabets()) do
        -- A character that ICU expands sorts directly behind its first letter.
        if letter == nil or not collation.has_prefix(character.text, letter) then
            letter = character.text
        end
        if collation.compare(character.text, letter) == 0 then
            set_replacement(character.code, letter)
        end
    end
    for code = FIRST_IDEOGRAPH, LAST_IDEOGRAPH do
        set_replacement(code, utf8.char(code))
    end
end

fill_replacements()

-- The string that is being folded, and the place for the result. As arguments, LuaJIT would allocate these pointers for each string.
local pointers = ffi.new('struct { const uint8_t *input; uint8_t *output; }')

--- Sets the place of the string for fold(), and of its result.
function plain_letters.point_to(input, output)
    pointers.input = input
    pointers.output = output
end

--- Folds `size` bytes of UTF-8, and returns the size of the result. Returns -1 unless all characters are plain letters.
function plain_letters.fold(size)
    local read = 0
    local written = 0
    while read < size do
        local input = pointers.input
        local code = input[read]
        if code < 0x80 then
            read = bit.tobit(read + 1)
        elseif code < 0xe0 and read + 1 < size then
            code = bit.bor(bit.lshift(bit.band(code, 0x1f), 6), bit.band(input[read + 1], 0x3f))
            read = bit.tobit(read + 2)
        elseif code < 0xf0 and read + 2 < size then
            local first_bits = bit.lshift(bit.band(code, 0x0f), 12)
            code = bit.bor(first_bits, bit.lshift(bit.band(input[read + 1], 0x3f), 6), bit.band(input[read + 2], 0x3f))
            read = bit.tobit(read + 3)
        else
            return -1
        end

        local replacement_size = REPLACEMENTS[code].size
        if replacement_size == 0 then
            return -1
        end
        ffi.cast(WORD_POINTER, pointers.output + written)[0] = REPLACEMENTS[code].word
        written = bit.tobit(written + replacement_size)
    end
    return written
end

--- Returns the folded form of a string, or nil unless all characters are plain letters.
---@param text string
---@return string?
function plain_letters.fold_string(text)
    local output = ffi.new('uint8_t[?]', #text + plain_letters.SPARE_BYTES)
    plain_letters.point_to(ffi.cast(BYTE_POINTER, text), output)
    local size = plain_letters.fold(#text)
    if size < 0 then
        return nil
    end
    return ffi.string(output, size)
end

return plain_letters
