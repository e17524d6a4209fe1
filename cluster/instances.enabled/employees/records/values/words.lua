-- The words of a text, for `search`. The gateway has the same rules (src/records/values/words.ts). They name their characters by
-- ranges, so that the result does not depend on the version of ICU: it is stored (catalog/word_indexes.lua).
--
-- A folded text has neither case nor accents. Its words consist of digits, letters and bytes above 127. A run of characters
-- of a script without spaces is one word, and any part of it can be found.
local texts = require('records.values.texts')
local utf8 = require('utf8')

local words = {}

-- Returns the test of a code point for ranges such as '9-d 20'.
local function among(text)
    local ranges = {}
    for first, last in text:gmatch('(%x+)%-?(%x*)') do
        table.insert(ranges, {tonumber(first, 16), tonumber(last == '' and first or last, 16)})
    end
    return function(code)
        for _, range in ipairs(ranges) do
            if code >= range[1] and code <= range[2] then
                return true
            end
        end
        return false
    end
end

-- Accents, the vowel points of Hebrew and Arabic, and invisible characters.
local is_ignored = among('ad 300-36f 483-489 591-5bd 5bf 5c1-5c2 5c4-5c5 5c7 610-61a 61c 640 64b-65f 670 1ab0-1aff 1dc0-1dff 200c-200f '
    .. '202a-202e 2060-206f 20d0-20ff 3099-309a fe00-fe0f fe20-fe2f feff e0000-e0fff')
-- Spaces, punctuation and symbols.
local is_separator = among('1-2 80-bf d7 f7 2b9-2ff 374-375 384-385 55a-55f 589-58a 5be 5c0 5c3 5f3-5f4 600-60f 61b-61f 66a-66d 6d4 '
    .. '964-965 e3f e4f e5a-e5b f04-f14 104a-104b 1360-1368 1680 17d4-17d6 1800-180a 2000-2bff 2e00-2e7f 3000-3004 3008-3020 3030 '
    .. '30a0 30fb e000-f8ff fe10-fe6f ff5f-ff65 ffe0-ffff 1f000-1faff')
-- Thai, Lao, Myanmar, Khmer, Kana, Han.
local is_unspaced = among('e00-eff 1000-109f 1780-17ff 3005-3007 3040-312f 31f0-31ff 3400-9fff f900-faff ff66-ff9f 20000-3ffff')
-- Unicode has added cases or decompositions here since version 11.
local is_recent = among('1c89-1c8a 2c2f 2c5f a7ba-a7f6 10500-1dfff')

-- Letters that have no decomposition.
local PLAIN = {['æ'] = 'ae', ['œ'] = 'oe', ['ø'] = 'o', ['ł'] = 'l', ['đ'] = 'd', ['ð'] = 'd', ['ħ'] = 'h', ['ς'] = 'σ'}
-- \1 and \2 enclose each character of a script without spaces, and are removed between neighbors. A text must not bring its own.
local SPECIAL, WORD = '[\1\2\128-\255][\128-\191]*', '[%w\128-\255]+'
local FIRST_WIDE, LAST_WIDE, WIDE_OFFSET = 0xFF01, 0xFF5E, 0xFEE0
-- The characters of a run that one entry of an index has.
local GRAM = 3
-- An index has no more of a word. It only finds candidates, so a character may be cut.
local MAX_BYTES = 32
-- Characters. More than a language has.
local MAX_CACHED = 20000

local function code_of(char)
    return (select(2, utf8.next(char, 1)))
end

local function fold_part(char)
    local code = code_of(char)
    if is_ignored(code) then
        return ''
    elseif is_separator(code) then
        return ' '
    elseif is_unspaced(code) then
        return '\1' .. char .. '\2'
    elseif code >= FIRST_WIDE and code <= LAST_WIDE then
        return string.char(code - WIDE_OFFSET):lower()
    end
    -- By way of the upper case, ß is ss, and ı is i.
    return is_recent(code) and char or (utf8.lower(utf8.upper(utf8.lower(char))):gsub(SPECIAL, PLAIN))
end

local function fold_char(char)
    if utf8.len(char) ~= 1 then
        return ' '
    end
    local parts = is_recent(code_of(char)) and {char} or texts.decompose(char)
    for i, part in ipairs(parts) do
        parts[i] = fold_part(part)
    end
    return table.concat(parts)
end

local cached = 0
local folded_chars = setmetatable({}, {__index = function(known, char)
    local folded = fold_char(char)
    if cached < MAX_CACHED and #char <= 4 then
        known[char], cached = folded, cached + 1
    end
    return folded
end})

function words.fold(text)
    if utf8.len(text) == #text then
        return text:lower()
    end
    local folded = text:lower():gsub(SPECIAL, folded_chars)
    return folded:find('\2\1', 1, true) and folded:gsub('\2\1', '') or folded
end

-- A stored text also has its words without their apostrophes, as people type them.
local function searchable_of(text)
    if text:find("'", 1, true) or text:find('’', 1, true) then
        text = text .. ' ' .. text:gsub("'", ''):gsub('’', '')
    end
    return words.fold(text)
end

-- The searched texts of a row, as one. `fields` is a list of {number, default}.
function words.text_of(fields, row)
    local all = ''
    for _, field in ipairs(fields) do
        local text = row[field.number]
        text = text == nil and field.default or text
        all = type(text) == 'string' and all .. ' ' .. text or all
    end
    return all
end

local function is_run(word)
    return word:byte() >= 0xE0 and is_unspaced(code_of(word))
end

-- The first characters from each character of a run on.
local function grams_of(run)
    local chars, grams = {}, {}
    for char in run:gmatch(SPECIAL) do
        table.insert(chars, char)
    end
    for i = 1, #chars do
        grams[i] = table.concat(chars, '', i, math.min(#chars, i + GRAM - 1))
    end
    return grams
end

-- The set of what an index has for a text.
function words.keys_of(text)
    local keys = {}
    for word in searchable_of(text):gmatch(WORD) do
        if is_run(word) then
            for _, gram in ipairs(grams_of(word)) do
                keys[gram] = true
            end
        else
            keys[word:sub(1, MAX_BYTES)] = true
        end
    end
    return keys
end

-- The terms of a search: a list of {word, starts_word, ends_word}.
function words.terms_of(text)
    local terms = {}
    local folded = words.fold(text)
    for word in folded:gmatch(WORD) do
        table.insert(terms, {word = word, starts_word = not is_run(word), ends_word = not is_run(word)})
    end
    -- The user can still be typing the last word, unless a symbol has ended it.
    local last = terms[#terms]
    if last ~= nil and folded:endswith(last.word) then
        last.ends_word = false
    end
    return terms
end

-- A list of {key, is_prefix}. A text with the terms has each among its keys, or as the beginning of one.
function words.lookups_of(terms)
    local lookups = {}
    for _, term in ipairs(terms) do
        local keys = term.starts_word and {term.word:sub(1, MAX_BYTES)} or grams_of(term.word)
        for i = 1, math.max(1, #keys - GRAM + 1) do
            table.insert(lookups, {key = keys[i], is_prefix = not term.ends_word and #keys < GRAM})
        end
    end
    return lookups
end

local IS_IN_WORD = {}
for byte = 0, 255 do
    IS_IN_WORD[byte] = string.char(byte):find(WORD) ~= nil
end

local function has_term(folded, term)
    local first, last = folded:find(term.word, 1, true)
    while first ~= nil do
        local is_inside = term.starts_word and first > 1 and IS_IN_WORD[folded:byte(first - 1)]
        if not is_inside and not (term.ends_word and IS_IN_WORD[folded:byte(last + 1) or 0]) then
            return true
        end
        first, last = folded:find(term.word, first + 1, true)
    end
    return false
end

-- True if a text has all terms. Without any, nothing matches.
function words.match(terms, text)
    local folded = searchable_of(text)
    for _, term in ipairs(terms) do
        if not has_term(folded, term) then
            return false
        end
    end
    return #terms > 0
end

return words
