-- Normalizes texts for storage: Unicode NFC, \n as the line break, no leading or trailing spaces. The gateway has the same
-- rules (src/records/values/texts.ts). Stored rows can have other forms, which compare as equal.
local data = require('records.values.unicode')
local utf8 = require('utf8')
local yield_points = require('records.values.yield_points')

local texts = {}

local ANY = '[^\128-\191][\128-\191]*'
local FIRST_CHAR = '^' .. ANY
local NOT_ASCII = '[\194-\244][\128-\191]*'

-- Has an entry for every byte, so that a lookup is an access to an array.
local function new_byte_set()
    local set = table.new(0xff, 0)
    for byte = 0, 0xff do
        set[byte] = false
    end
    return set
end

-- {character -> its decomposition}, {letter .. mark -> character}, {mark -> its class}.
local decomposed, composed, classes = {}, {}, {}
-- {character -> ''} of the characters that normalization can change, and the set of their first bytes.
local unstable, unstable_bytes = {}, new_byte_set()
local spaces, invisible = {}, {}

-- Calls `add` for each character of ranges of code points, such as '9-d 20'.
local function read_ranges(ranges, add)
    for first, last in ranges:gmatch('(%x+)%-?(%x*)') do
        for code = tonumber(first, 16), tonumber(last == '' and first or last, 16) do
            add(utf8.char(code))
        end
    end
end

texts.read_ranges = read_ranges

local function read_pairs(lines, add)
    for line in lines:gmatch('[^\n]+') do
        local mark, rest = line:match('^(' .. ANY .. ')(.*)$')
        for letter, composite in rest:gmatch('(' .. ANY .. ')(' .. ANY .. ')') do
            add(letter .. mark, composite, mark)
        end
    end
end

read_pairs(data.composed, function(parts, composite, mark)
    decomposed[composite], composed[parts], unstable[mark] = parts, composite, ''
end)
read_pairs(data.excluded, function(parts, composite)
    decomposed[composite], unstable[composite] = parts, ''
end)
for char, other in data.replaced:gsub('\n', ''):gmatch('(' .. ANY .. ')(' .. ANY .. ')') do
    decomposed[char], unstable[char] = other, ''
end
for class, ranges in data.classes:gmatch('(%d+) ([^\n]+)') do
    read_ranges(ranges, function(char)
        classes[char], unstable[char] = tonumber(class), ''
    end)
end
read_ranges(data.spaces, function(char)
    spaces[char], invisible[char] = true, true
end)
read_ranges(data.invisible, function(char)
    invisible[char] = true
end)

-- Hangul syllables are computed from 19 leading consonants, 21 vowels, and 27 optional trailing consonants.
local SYLLABLE, LEADING, VOWEL, TRAILING = 0xAC00, 0x1100, 0x1161, 0x11A7
for code = VOWEL, TRAILING + 27 do
    unstable[utf8.char(code)] = ''
end

-- Unicode line breaks become \n.
local BREAKS = {['\194\133'] = '\n', ['\226\128\168'] = '\n', ['\226\128\169'] = '\n'}
for char in pairs(BREAKS) do
    unstable[char] = ''
end
-- \v is a soft line break of Office programs.
local ASCII_BREAK_BYTES = new_byte_set()
for _, char in ipairs({'\r', '\v', '\f'}) do
    ASCII_BREAK_BYTES[char:byte()] = true
    unstable_bytes[char:byte()] = true
end
for char in pairs(unstable) do
    unstable_bytes[char:byte()] = true
end

local function code_of(char)
    return (select(2, utf8.next(char, 1)))
end

local function decompose_syllable(char)
    yield_points.pass_in_value()
    local index = code_of(char) - SYLLABLE
    if index < 0 or index >= 19 * 21 * 28 then
        return nil
    end
    local last = index % 28
    return utf8.char(LEADING + math.floor(index / 588), VOWEL + math.floor(index % 588 / 28))
        .. (last > 0 and utf8.char(TRAILING + last) or '')
end

local function compose_syllable(a, b)
    if #a ~= 3 or #b ~= 3 then
        return nil
    end
    local first, second = code_of(a), code_of(b)
    if first >= LEADING and first < LEADING + 19 and second >= VOWEL and second < VOWEL + 21 then
        return utf8.char(SYLLABLE + ((first - LEADING) * 21 + second - VOWEL) * 28)
    end
    local index = first - SYLLABLE
    if index >= 0 and index < 19 * 21 * 28 and index % 28 == 0 and second > TRAILING and second <= TRAILING + 27 then
        return utf8.char(first + second - TRAILING)
    end
    return nil
end

-- Sorts the marks of each letter by combining class. The sort is stable.
local function sort_marks(chars)
    local marks = {}
    for i = 1, #chars + 1 do
        yield_points.pass_in_value()
        local class = classes[chars[i]]
        if class ~= nil then
            table.insert(marks, {char = chars[i], class = class, index = i})
        elseif #marks > 0 then
            local first = marks[1].index
            table.sort(marks, function(a, b)
                yield_points.pass_in_value()
                return a.class < b.class or (a.class == b.class and a.index < b.index)
            end)
            for index, mark in ipairs(marks) do
                chars[first + index - 1] = mark.char
            end
            marks = {}
        end
    end
end

-- Returns the text in NFD, as a list of characters.
function texts.decompose(text)
    local before
    repeat
        before, text = text, text:gsub(NOT_ASCII, decomposed)
        yield_points.pass_in_value()
    until text == before
    text = text:gsub('[\234-\237][\128-\191][\128-\191]', decompose_syllable)
    local chars = {}
    for char in text:gmatch(ANY) do
        yield_points.pass_in_value()
        table.insert(chars, char)
    end
    sort_marks(chars)
    return chars
end

local function compose(chars)
    local result, letter, last_class = {}, nil, 0
    for _, char in ipairs(chars) do
        yield_points.pass_in_value()
        local class = classes[char] or 0
        -- A mark cannot combine with the letter across another mark of the same class.
        local is_blocked = letter == nil or (#result > letter and last_class >= class)
        local composite = not is_blocked and (composed[result[letter] .. char] or compose_syllable(result[letter], char))
        if composite then
            result[letter] = composite
        else
            table.insert(result, char)
            letter, last_class = class == 0 and #result or letter, class
        end
    end
    return table.concat(result)
end

-- Returns the text in NFC. Unlike texts.normal(), keeps all spaces and line breaks.
function texts.compose(text)
    local has_unstable_char = #text:gsub(NOT_ASCII, unstable) ~= #text
    return has_unstable_char and compose(texts.decompose(text)) or text
end

-- True if the text has a byte of the set. Spares most texts the patterns: LuaJIT compiles this loop.
local function has_byte_of(text, bytes)
    yield_points.pass_in_value()
    for i = 1, #text do
        if bytes[text:byte(i)] then
            return true
        end
    end
    return false
end

-- Nothing combines with a later ASCII character, so each match can be normalized by itself.
local RUN = '[%z\1-\127]?[\128-\255]+'

local function normalize_run(run)
    if #run:gsub(NOT_ASCII, unstable) == #run then
        return run
    end
    return compose(texts.decompose((run:gsub(NOT_ASCII, BREAKS))))
end

-- Returns the text in NFC, with \n for every line break.
local function to_nfc(text)
    if not has_byte_of(text, unstable_bytes) then
        return text
    end
    if has_byte_of(text, ASCII_BREAK_BYTES) then
        text = text:gsub('\r\n?', '\n'):gsub('[\v\f]', '\n')
    end
    -- Most words of a long text occur many times.
    local normal_runs = {}
    return (text:gsub(RUN, function(run)
        yield_points.pass_in_value()
        normal_runs[run] = normal_runs[run] or normalize_run(run)
        return normal_runs[run]
    end))
end

-- The character that ends at the byte position `last`.
local function char_before(text, last)
    local first = last
    while first > 1 and text:byte(first) >= 128 and text:byte(first) < 192 do
        first = first - 1
    end
    return text:sub(first, last)
end

-- True for printable ASCII without leading or trailing spaces. Such a text has only one form, and needs no pattern, which
-- LuaJIT does not compile.
local function is_plain(text)
    local last = #text
    for i = 1, last do
        local byte = text:byte(i)
        if byte > 126 or byte < 33 and (byte < 32 or i == 1 or i == last) then
            return false
        end
    end
    return true
end

texts.is_plain = is_plain

-- Removes the leading and trailing spaces. Returns '' if the text has no visible character.
local function trim(text)
    local first, last = 1, #text
    -- Advances to the first visible character.
    local visible = 1
    while visible <= #text do
        yield_points.pass_in_value()
        local char = text:match(FIRST_CHAR, visible)
        if not invisible[char] then
            break
        end
        visible = visible + #char
        first = first == visible - #char and spaces[char] and visible or first
    end
    if visible > #text then
        return ''
    end
    while spaces[char_before(text, last)] do
        yield_points.pass_in_value()
        last = last - #char_before(text, last)
    end
    return text:sub(first, last)
end

-- Returns the text as it is stored; '' if it has no visible character.
function texts.normal(text)
    return is_plain(text) and text or trim(to_nfc(text))
end

-- The same for a field that keeps the ends of its texts.
function texts.untrimmed(text)
    local normal = to_nfc(text)
    return trim(normal) == '' and '' or normal
end

-- Returns the forms of a text to look up in an index (as given, NFC, NFD), and the form that a write would store. With
-- `is_part`, the text is a prefix or substring, and keeps its leading and trailing spaces.
function texts.forms(text, is_part)
    local forms, normal = {text}, text
    if not is_plain(text) then
        normal = is_part and to_nfc(text) or texts.normal(text)
        for _, form in ipairs({normal, table.concat(texts.decompose(normal))}) do
            if form ~= forms[1] and form ~= forms[2] then
                table.insert(forms, form)
            end
        end
    end
    return forms, normal
end

local MULTILINE_ONLY = {['\n'] = 'a line break', ['\t'] = 'a tab'}

-- The first bytes of the control characters.
local CONTROL_BYTES = new_byte_set()
local MULTILINE_CONTROL_BYTES = new_byte_set()
read_ranges('0-1f 7f-9f', function(char)
    CONTROL_BYTES[char:byte()] = true
    MULTILINE_CONTROL_BYTES[char:byte()] = MULTILINE_ONLY[char] == nil
end)

-- Returns a message if a normalized text contains a forbidden character, or nil.
function texts.problem(text, is_multiline)
    if not has_byte_of(text, is_multiline and MULTILINE_CONTROL_BYTES or CONTROL_BYTES) then
        return nil
    end
    local char = text:match(is_multiline and '[%z\1-\8\11-\31\127]' or '%c')
    yield_points.pass_in_value()
    char = char or text:match('\194[\128-\159]')
    if char == nil then
        return nil
    end
    local name = MULTILINE_ONLY[char]
    return name and ('must not contain %s: that needs a field with type: text'):format(name)
        or ('must not contain the control character U+%04X'):format(code_of(char))
end

return texts
