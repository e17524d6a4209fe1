-- Converts the strings of fields with `lowercase: true`. The gateway must get the same results: src/records/values/lowercase.ts, which
-- also has the reasons for the rules.
local texts = require('records.values.texts')
local utf8 = require('utf8')

local lowercase = {}

local NOT_ASCII = '[\194-\244][\128-\191]*'
-- The ranges of code points that have the capital letters of Unicode 11, apart from ASCII.
local CAPITAL_RANGES = 'c0-24f 370-482 48a-556 10a0-10cd 13a0-13f5 1c90-1cbf 1e00-1fff 2c00-2c2e 2c60-2cee 2cf2 a640-a66d a680-a69b '
    .. 'a722-a7b9 ff21-ff3a 10400-10427 104b0-104d3 10c80-10cb2 118a0-118bf 16e40-16e5f 1e900-1e921'

-- {capital letter -> small letter}. Has only the letters that are the capital of their lower case, so not İ.
local small_letters = {}
texts.read_ranges(CAPITAL_RANGES, function(letter)
    local lower = utf8.lower(letter)
    if lower ~= letter and utf8.upper(lower) == letter then
        small_letters[letter] = lower
    end
end)

--- Returns a string in lower case and in Unicode NFC. A string without capital letters is returned as it is.
---@param text string
---@return string
function lowercase.convert(text)
    if texts.is_plain(text) then
        return text:lower()
    end
    local composed = texts.compose(text)
    -- string.lower() changes only ASCII letters.
    local lowered = composed:lower():gsub(NOT_ASCII, small_letters)
    if lowered == composed then
        return text
    end
    -- Some accents combine only with the small letter, as in ǰ.
    return texts.compose(lowered)
end

--- Returns the variant of a string type (values/types.lua) that also finds a string by its lower case, but stores strings as given.
---@param string_type table
---@return table
function lowercase.matching_type(string_type)
    local function list_forms(text)
        local forms = string_type.forms(text)
        local lowered = lowercase.convert(text)
        if lowered ~= text then
            for _, form in ipairs(string_type.forms(lowered)) do
                table.insert(forms, form)
            end
        end
        return forms
    end
    local function compute_key(text)
        return string_type.key(lowercase.convert(text))
    end
    return setmetatable({forms = list_forms, key = compute_key}, {__index = string_type})
end

--- Like matching_type(), for a variant that also stores strings in lower case.
---@param string_type table
---@return table
function lowercase.storing_type(string_type)
    local variant = lowercase.matching_type(string_type)
    function variant.check(field, text)
        return string_type.check(field, lowercase.convert(text))
    end
    return variant
end

return lowercase
