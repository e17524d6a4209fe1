-- Splits strings into words, for full-text search. The gateway has the same rules (src/records/values/words.ts). The words are
-- stored in an index (catalog/word_indexes.lua), so characters are classified by fixed ranges, and not by the installed ICU.
--
--   fold  to remove case and accents. The words of a folded string consist of digits, letters and bytes above 127
--   run   consecutive characters of a script without spaces, such as Chinese. A run is one word, and any part of it can be found
--   gram  up to three consecutive characters of a run. The index has the grams instead of the run
local texts = require('records.values.texts')
local utf8 = require('utf8')
local yield_points = require('records.values.yield_points')

local words = {
    -- The work on a longer string has yield points. 1 MiB of Chinese takes half a second.
    LONG_BYTES = 16 * 1024,
}

---@class SearchTerm One word of a search.
---@field word string folded
---@field starts_word boolean true if a match must be at the start of a word
---@field ends_word boolean true if a match must be at the end of a word

-- Returns a function that tells whether a code point is in a list of hexadecimal ranges and single values, such as '9-d 20'.
local function new_range_test(range_list)
    local ranges = {}
    for first, last in range_list:gmatch('(%x+)%-?(%x*)') do
        local is_single_value = last == ''
        table.insert(ranges, {first = tonumber(first, 16), last = tonumber(is_single_value and first or last, 16)})
    end
    return function(code)
        for _, range in ipairs(ranges) do
            if code >= range.first and code <= range.last then
                return true
            end
        end
        return false
    end
end

-- Accents, the vowel points of Hebrew and Arabic, and invisible characters.
local is_ignored = new_range_test('ad 300-36f 483-489 591-5bd 5bf 5c1-5c2 5c4-5c5 5c7 610-61a 61c 640 64b-65f 670 1ab0-1aff '
    .. '1dc0-1dff 200c-200f 202a-202e 2060-206f 20d0-20ff 3099-309a fe00-fe0f fe20-fe2f feff e0000-e0fff')
-- Spaces, punctuation and symbols.
local is_separator = new_range_test('1-2 80-bf d7 f7 2b9-2ff 374-375 384-385 55a-55f 589-58a 5be 5c0 5c3 5f3-5f4 600-60f 61b-61f '
    .. '66a-66d 6d4 964-965 e3f e4f e5a-e5b f04-f14 104a-104b 1360-1368 1680 17d4-17d6 1800-180a 2000-2bff 2e00-2e7f 3000-3004 '
    .. '3008-3020 3030 30a0 30fb e000-f8ff fe10-fe6f ff5f-ff65 ffe0-ffff 1f000-1faff')
-- Thai, Lao, Myanmar, Khmer, Kana, Han.
local is_unspaced = new_range_test('e00-eff 1000-109f 1780-17ff 3005-3007 3040-312f 31f0-31ff 3400-9fff f900-faff ff66-ff9f 20000-3ffff')
-- Characters that have got cases or decompositions after Unicode 11. They are not folded, because versions of ICU disagree.
local is_recent = new_range_test('1c89-1c8a 2c2f 2c5f a7ba-a7f6 10500-1dfff')

-- Replacements for the letters that have no decomposition.
local PLAIN = {['æ'] = 'ae', ['œ'] = 'oe', ['ø'] = 'o', ['ł'] = 'l', ['đ'] = 'd', ['ð'] = 'd', ['ħ'] = 'h', ['ς'] = 'σ'}
-- Folding encloses each run in these bytes, which separate it from the neighboring words.
local RUN_START = '\1'
local RUN_END = '\2'
local BETWEEN_RUNS = RUN_END .. RUN_START
-- Matches a non-ASCII character of UTF-8; also RUN_START and RUN_END, so that folding removes them from the input.
local SPECIAL_CHAR = '[\1\2\128-\255][\128-\191]*'
local WORD = '[%w\128-\255]+'
-- The fullwidth forms of the ASCII characters, and their distance from ASCII.
local FIRST_FULLWIDTH = 0xFF01
local LAST_FULLWIDTH = 0xFF5E
local FULLWIDTH_OFFSET = 0xFEE0
-- The lowest first byte of a UTF-8 character with three or more bytes, which all scripts without spaces have.
local MIN_RUN_BYTE = 0xE0
local MAX_CHAR_BYTES = 4
local GRAM_LENGTH = 3
-- The index has only this many bytes of a word. The cut may be inside a character, because a search checks each row that the index finds.
local MAX_KEY_BYTES = 32
-- Limits the cache of folded characters. No single language uses this many.
local MAX_CACHED_CHARS = 20000

local function read_first_code_point(text)
    local _, code = utf8.next(text, 1)
    return code
end

-- Folds one part of a decomposed character: a base character or an accent.
local function fold_part(char)
    local code = read_first_code_point(char)
    if is_ignored(code) then
        return ''
    elseif is_separator(code) then
        return ' '
    elseif is_unspaced(code) then
        return RUN_START .. char .. RUN_END
    elseif code >= FIRST_FULLWIDTH and code <= LAST_FULLWIDTH then
        return string.char(code - FULLWIDTH_OFFSET):lower()
    elseif is_recent(code) then
        return char
    end
    -- The detour through the upper case turns ß into ss, and ı into i.
    local lower = utf8.lower(utf8.upper(utf8.lower(char)))
    return (lower:gsub(SPECIAL_CHAR, PLAIN))
end

-- Folds one match of SPECIAL_CHAR. Invalid UTF-8 becomes a space.
local function fold_char(char)
    if utf8.len(char) ~= 1 then
        return ' '
    end
    local code = read_first_code_point(char)
    local parts = is_recent(code) and {char} or texts.decompose(char)
    for i, part in ipairs(parts) do
        parts[i] = fold_part(part)
    end
    return table.concat(parts)
end

local cached_count = 0

local function fold_and_cache(cache, char)
    local folded = fold_char(char)
    if cached_count < MAX_CACHED_CHARS and #char <= MAX_CHAR_BYTES then
        cache[char] = folded
        cached_count = cached_count + 1
    end
    return folded
end

-- {character -> its folded form}, computed on first use.
local folded_chars = setmetatable({}, {__index = fold_and_cache})

local function contains(text, part)
    return text:find(part, 1, true) ~= nil
end

local function pass_yield_point_if_long(text)
    if #text > words.LONG_BYTES then
        yield_points.pass()
    end
end

local function fold_piece(piece)
    local folded = piece:lower():gsub(SPECIAL_CHAR, folded_chars)
    -- Each character of a run was enclosed by itself, so neighbors must be joined.
    if contains(folded, BETWEEN_RUNS) then
        folded = folded:gsub(BETWEEN_RUNS, '')
    end
    return folded
end

local function fold_in_pieces(text)
    local pieces = {}
    local first = 1
    while first <= #text do
        yield_points.pass()
        -- A piece ends between two characters.
        local next_first = text:find('[^\128-\191]', first + words.LONG_BYTES) or #text + 1
        local piece = fold_piece(text:sub(first, next_first - 1))
        local continues_run = #pieces > 0 and pieces[#pieces]:endswith(RUN_END) and piece:startswith(RUN_START)
        if continues_run then
            pieces[#pieces] = pieces[#pieces]:sub(1, -2)
            piece = piece:sub(2)
        end
        if piece ~= '' then
            table.insert(pieces, piece)
        end
        first = next_first
    end
    return table.concat(pieces)
end

-- Returns a string without case and accents, with each run between RUN_START and RUN_END.
function words.fold(text)
    local is_ascii = utf8.len(text) == #text
    if is_ascii then
        return text:lower()
    end
    return #text > words.LONG_BYTES and fold_in_pieces(text) or fold_piece(text)
end

-- Folds a stored string. Appends a copy without apostrophes, so that a search for "obrien" finds "O'Brien".
local function fold_stored_text(text)
    if contains(text, "'") or contains(text, '’') then
        local without_apostrophes = text:gsub("'", ''):gsub('’', '')
        text = text .. ' ' .. without_apostrophes
    end
    return words.fold(text)
end

-- Folds one character so that a string contains each word of a search that it matches: without apostrophes, and the ends of runs.
function words.fold_loosely(char)
    if char == "'" or char == '’' then
        return ''
    end
    return (words.fold(char):gsub('[' .. BETWEEN_RUNS .. ']', ''))
end

-- Returns the strings in the searched fields of a row, joined by spaces. `fields` is a list of {number, default}.
function words.text_of(fields, row)
    local joined = ''
    for _, field in ipairs(fields) do
        local value = row[field.number]
        if value == nil then
            value = field.default
        end
        if type(value) == 'string' then
            joined = joined .. ' ' .. value
        end
    end
    return joined
end

local function is_run(word)
    return word:byte() >= MIN_RUN_BYTE and is_unspaced(read_first_code_point(word))
end

-- Returns the gram that starts at each character of a run: ABCD gives ABC, BCD, CD and D.
local function split_into_grams(run)
    local chars = {}
    for char in run:gmatch(SPECIAL_CHAR) do
        pass_yield_point_if_long(run)
        table.insert(chars, char)
    end

    local grams = {}
    for first = 1, #chars do
        pass_yield_point_if_long(run)
        local last = math.min(#chars, first + GRAM_LENGTH - 1)
        grams[first] = table.concat(chars, '', first, last)
    end
    return grams
end

-- Returns the set of the index keys for a stored string.
function words.collect_keys(text)
    local keys = {}
    for word in fold_stored_text(text):gmatch(WORD) do
        pass_yield_point_if_long(text)
        if is_run(word) then
            for _, gram in ipairs(split_into_grams(word)) do
                pass_yield_point_if_long(word)
                keys[gram] = true
            end
        else
            keys[word:sub(1, MAX_KEY_BYTES)] = true
        end
    end
    return keys
end

-- Splits the input of a search into its terms.
---@return SearchTerm[]
function words.terms_of(text)
    local terms = {}
    local folded = words.fold(text)
    for word in folded:gmatch(WORD) do
        local is_whole_word = not is_run(word)
        table.insert(terms, {word = word, starts_word = is_whole_word, ends_word = is_whole_word})
    end

    -- The user can still be typing the last word, unless a symbol has ended it.
    local last = terms[#terms]
    if last ~= nil and folded:endswith(last.word) then
        last.ends_word = false
    end
    return terms
end

-- Returns the index lookups for a search, as a list of {key, is_prefix}. A matching string has each `key` among its index keys;
-- with `is_prefix`, it has an index key that begins with `key`.
---@param terms SearchTerm[]
function words.list_lookups(terms)
    local lookups = {}
    for _, term in ipairs(terms) do
        if term.starts_word then
            table.insert(lookups, {key = term.word:sub(1, MAX_KEY_BYTES), is_prefix = not term.ends_word})
        else
            -- A run is found by its grams of full length. A run that is shorter than such a gram is looked up as a prefix.
            local grams = split_into_grams(term.word)
            local full_gram_count = #grams - GRAM_LENGTH + 1
            for i = 1, math.max(1, full_gram_count) do
                table.insert(lookups, {key = grams[i], is_prefix = full_gram_count < 1})
            end
        end
    end
    return lookups
end

local IS_WORD_BYTE = {}
for byte = 0, 255 do
    IS_WORD_BYTE[byte] = string.char(byte):find(WORD) ~= nil
end

-- True if the occurrence of a term at folded[first..last] has the word boundaries that the term requires.
local function has_required_boundaries(folded, term, first, last)
    if term.starts_word and first > 1 and IS_WORD_BYTE[folded:byte(first - 1)] then
        return false
    elseif term.ends_word and last < #folded and IS_WORD_BYTE[folded:byte(last + 1)] then
        return false
    end
    return true
end

local function has_term(folded, term)
    local first, last = folded:find(term.word, 1, true)
    while first ~= nil do
        if has_required_boundaries(folded, term, first, last) then
            return true
        end
        first, last = folded:find(term.word, first + 1, true)
    end
    return false
end

-- True if a stored string has all terms. A search without terms matches nothing.
function words.match(terms, text)
    local folded = fold_stored_text(text)
    for _, term in ipairs(terms) do
        if not has_term(folded, term) then
            return false
        end
    end
    return #terms > 0
end

return words
