-- Folds strings so that comparing their bytes equals a filter with the collation (values/collation.lua), without a call of ICU for
-- each string. That works for plain letters: characters that ICU neither ignores, nor expands like ß, nor joins with a neighbor.
-- Each plain letter is replaced by the first character that ICU takes as equal to it.
local collation = require('records.values.collation')
local texts = require('records.values.texts')
local utf8 = require('utf8')

local plain_letters = {}

-- Latin, Greek, Cyrillic, Armenian, Hebrew, Arabic, Georgian, kana and punctuation, without the marks that join with other characters.
local ALPHABETS = '9-a d 20-7e a0-a3 a7 ab b0 bb bf-17f 1a0-1a1 1af-1b0 218-21b 2bc 386 388-38a 38c 38e-3a1 3a3-3ce 400-45f 490-4ff '
    .. '531-556 561-586 5d0-5ea 621-63a 641-64a 10d0-10f0 1e00-1ef9 2010-2015 2018-201e 20ac 3001-3002 3041-3096 30a1-30fa 30fc'
-- No two of these Chinese characters are equal.
local FIRST_IDEOGRAPH = 0x4e00
local LAST_IDEOGRAPH = 0x9fa5

-- Returns the characters of ALPHABETS in the order of the collation. Among equal characters, the shortest comes first.
local function sort_alphabets()
    local characters = {}
    texts.read_ranges(ALPHABETS, function(text)
        table.insert(characters, {original = text, text = collation.fold(text)})
    end)
    table.sort(characters, function(a, b)
        local difference = collation.compare(a.text, b.text)
        return difference < 0 or (difference == 0 and a.text < b.text)
    end)
    return characters
end

-- Returns {plain letter of ALPHABETS -> its replacement}.
local function find_replacements()
    local replacements = {}
    local letter
    for _, character in ipairs(sort_alphabets()) do
        -- A character that ICU expands sorts directly behind its first letter.
        if letter == nil or not collation.has_prefix(character.text, letter) then
            letter = character.text
        end
        if collation.compare(character.text, letter) == 0 then
            replacements[character.original] = letter
        end
    end
    return replacements
end

local REPLACEMENTS = find_replacements()

--- Returns the replacement of a character, or nil unless it is a plain letter.
---@param character string
function plain_letters.replace(character)
    local _, code = utf8.next(character)
    if code ~= nil and code >= FIRST_IDEOGRAPH and code <= LAST_IDEOGRAPH then
        return character
    end
    return REPLACEMENTS[character]
end

--- Returns the folded form of a string, or nil unless all characters are plain letters.
---@param text string
---@return string?
function plain_letters.fold_string(text)
    local letters = {}
    for character in text:gmatch('[^\128-\191][\128-\191]*') do
        local letter = plain_letters.replace(character)
        if letter == nil then
            return nil
        end
        letters[#letters + 1] = letter
    end
    return table.concat(letters)
end

return plain_letters
