-- The collation unicode_ci, which ignores case and accents. Lua gets no sort keys from ICU, so everything here is built on
-- the comparison that the indexes use. The gateway has the same rules (src/records/values/collation.ts).
local bit = require('bit')
local texts = require('records.values.texts')
local utf8 = require('utf8')
local yield_points = require('records.values.yield_points')

local compare = utf8.casecmp

-- ICU sorts this character last, for ranges of prefixes.
local LAST = utf8.char(0xFFFF)

-- A search passes a yield point after this many bytes of a text.
local BYTES_PER_YIELD_POINT = 256

local collation = {compare = compare, LAST = LAST}

function collation.less(a, b)
    return compare(a, b) < 0
end

local function is_between(text, low, high)
    return compare(text, low) >= 0 and compare(text, high) < 0
end

local function starts_with(text, prefix)
    return is_between(text, prefix, prefix .. LAST)
end

local function start_alike(a, b)
    return starts_with(a, b) or starts_with(b, a)
end

collation.has_prefix = starts_with

-- Filters also ignore differences that ICU keeps. The upper case of ı is I, and that of ᾳ is ΑΙ. Keyboards choose the
-- apostrophe, and only newer versions of ICU take them as equal.
local FOLDED = {['ı'] = 'i', ['’'] = "'", ['‘'] = "'", [utf8.char(0x345)] = 'ι'}
for code = 0x1F80, 0x1FFC do
    local char = utf8.char(code)
    FOLDED[char] = compare(char, utf8.upper(char)) ~= 0 and utf8.upper(char) or nil
end

-- A plain search spares most texts a pattern, which takes 50 to 100 ms for a megabyte.
local function has_any_byte(text, bytes)
    for i = 1, #bytes do
        if text:find(bytes:sub(i, i), 1, true) then
            return true
        end
    end
    return false
end

local FOLDABLE_FIRST_BYTES = '\196\205\225\226'
local FOLDABLE = '[' .. FOLDABLE_FIRST_BYTES .. '][\128-\191]+'

-- A text matches a filter as it is, or folded.
local function fold(text)
    if not has_any_byte(text, FOLDABLE_FIRST_BYTES) then
        return text
    end
    return (text:gsub(FOLDABLE, FOLDED))
end

collation.fold = fold

-- A pattern for the characters that can equal one of BASES in an upper case text: Latin, Greek, punctuation, and their
-- decorated forms. Asking ICU about every character of a long filter would stop the node for longer than its heartbeats allow.
local CANDIDATE = "()([I'\195-\206\225\226\239\240][\128-\191]*)"
local CANDIDATE_FIRST_BYTES = "I'\195\196\197\198\199\200\201\202\203\204\205\206\225\226\239\240"
local BASES = {'', 'i', "'", 'ι', 'α', 'η', 'ω'}
local TAKES_SUBSCRIPT = {['α'] = true, ['η'] = true, ['ω'] = true}

-- {candidate -> the equal one of BASES, or false}. Of those with four bytes, only mathematical letters get here.
local bases = setmetatable({}, {__index = function(known, char)
    if #char == 4 and char:byte(2) ~= 157 then
        return false
    end
    known[char] = false
    for _, base in ipairs(BASES) do
        known[char] = compare(char, base) == 0 and base or known[char]
    end
    return known[char]
end})

-- The inverse of fold(). Iterates over an upper case text: the position of a character, that character, and what a stored
-- text can have in its place.
function collation.variants(upper)
    if not has_any_byte(upper, CANDIDATE_FIRST_BYTES) then
        return function() return nil end
    end
    local next_char, letter = upper:gmatch(CANDIDATE), false
    return function()
        for at, char in next_char do
            local base, follows_vowel = bases[char], TAKES_SUBSCRIPT[letter]
            letter = base == '' and letter or base
            if base == 'i' then
                return at, char, {char, 'ı'}
            elseif base == "'" then
                return at, char, {"'", '’', '‘'}
            elseif base == 'ι' and follows_vowel then
                return at, char, {char, ''}
            end
        end
    end
end

local known_continuations = setmetatable({}, {__mode = 'v'})

-- The characters that ICU joins with the end of a prefix, and sorts elsewhere: Thai เ goes behind the next consonant, and и
-- with a breve is й. Except for the breve, they are in the same block of 256 code points.
function collation.continuations(prefix)
    local tail = utf8.sub(prefix, -2)
    local found = known_continuations[tail]
    if found == nil and tail:find('[\128-\255]$') then
        found = {}
        local first = bit.band(select(2, utf8.next(utf8.sub(tail, -1))), -256)
        for code = first, first + 256 do
            local char = utf8.char(code == first + 256 and 0x306 or code)
            found[#found + 1] = char ~= LAST and not starts_with(tail .. char, tail) and char or nil
        end
        -- A vowel sign of Kannada or Sinhala can have three parts. The dozens of consonants are final.
        for _, char in ipairs(#found <= 3 and table.copy(found) or {}) do
            for _, more in ipairs(collation.continuations(tail .. char)) do
                table.insert(found, char .. more)
            end
        end
        known_continuations[tail] = found
    end
    return found or {}
end

-- Like containing() below, it returns the test of a text.
function collation.starting_with(prefix)
    local high = prefix .. LAST
    return function(text) return is_between(text, prefix, high) end
end

local function is_ascii(text)
    return text:find('^[ -~]*$') ~= nil
end

-- The character at a byte position.
local function char_at(text, at)
    local byte = text:byte(at)
    return text:sub(at, at + (byte < 0xC0 and 0 or byte < 0xE0 and 1 or byte < 0xF0 and 2 or 3))
end

-- {character -> true if an occurrence of the part can start with it}, filled on demand.
local function starts_of(part)
    -- Two characters can count as one letter, as и and a breve do.
    local initial = texts.decompose(part)[1]
    return setmetatable({}, {__index = function(known, char)
        known[char] = (start_alike(char, part) or compare(char, initial) == 0) and compare(char, '') ~= 0
        return known[char]
    end})
end

-- Compares a short piece first: the rest of the text is a copy, and can be long.
local function is_at(text, at, part)
    local beyond = text:find('[^\128-\191]', at + 2 * #part + 32)
    return (beyond == nil or start_alike(text:sub(at, beyond - 1), part)) and starts_with(text:sub(at), part)
end

-- A text contains a part if it starts with it from one of its characters on.
function collation.containing(part)
    if compare(part, '') == 0 then
        return function() return true end
    end
    local lower_part, can_start = is_ascii(part) and part:lower(), starts_of(part)
    return function(text)
        if lower_part and is_ascii(text) then
            return text:lower():find(lower_part, 1, true) ~= nil
        end
        local at = 1
        local yield_point_at = BYTES_PER_YIELD_POINT
        while at <= #text do
            if at > yield_point_at then
                yield_points.pass()
                yield_point_at = at + BYTES_PER_YIELD_POINT
            end
            local char = char_at(text, at)
            if can_start[char] and is_at(text, at, part) then
                return true
            end
            at = at + #char
        end
        return false
    end
end

-- Extends the test `search(part)` to folded texts, and to those that continue the part with a character that ICU joins with it.
function collation.tolerant(search, part)
    local test, chars, continued = search(part), collation.continuations(part), {}
    local function holds(text)
        for _, char in ipairs(chars) do
            if text:find(char, 1, true) then
                continued[char] = continued[char] or search(part .. char)
                if continued[char](text) then
                    return true
                end
            end
        end
        return test(text)
    end
    return function(text)
        local folded = fold(text)
        return holds(text) or (folded ~= text and holds(folded))
    end
end

-- Returns the equal text of a sorted list, or nil and the position for this one.
function collation.find(sorted, text)
    local low, high = 1, #sorted + 1
    while low < high do
        local middle = math.floor((low + high) / 2)
        local difference = compare(text, sorted[middle])
        if difference == 0 then
            return sorted[middle]
        end
        low, high = difference < 0 and low or middle + 1, difference < 0 and middle or high
    end
    return nil, low
end

-- Adds a text to a sorted list, unless that has an equal one. Returns the one that it has then.
function collation.add(sorted, text)
    local found, position = collation.find(sorted, text)
    if found == nil then
        table.insert(sorted, position, text)
    end
    return found or text
end

-- A sorted list with one spelling of each character that to_key() has met. It begins with those in ASCII, as "ss" for "ß".
local spellings
-- {character -> its entry in `spellings`}
local spellings_by_character = {}

local function list_ascii_spellings()
    local sorted = {''}
    for code = 0x20, 0x7E do
        collation.add(sorted, string.char(code):lower())
    end
    for first = ('a'):byte(), ('z'):byte() do
        for second = ('a'):byte(), ('z'):byte() do
            collation.add(sorted, string.char(first, second))
        end
    end
    return sorted
end

local function spell(character)
    spellings = spellings or list_ascii_spellings()
    spellings_by_character[character] = spellings_by_character[character] or collation.add(spellings, character)
    return spellings_by_character[character]
end

-- Returns a string that is the same, within this process, for texts that are equal by the collation. It compares single characters, and
-- so misses the few that equal three letters, or two letters outside ASCII.
function collation.to_key(text)
    return (texts.compose(text):lower():gsub('[%c\194-\244][\128-\191]*', spell))
end

-- Adds a text of a filter to a sorted list.
function collation.add_operand(sorted, text)
    local folded = fold(text)
    collation.add(sorted, text)
    if folded ~= text then
        collation.add(sorted, folded)
    end
end

function collation.is_among(operands, text)
    local folded = fold(text)
    return collation.find(operands, text) ~= nil or (folded ~= text and collation.find(operands, folded) ~= nil)
end

return collation
