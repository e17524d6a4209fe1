-- The collation unicode_ci, which ignores case and accents. Lua gets no sort keys from ICU, so everything here is built on
-- the comparison that the indexes use. The gateway has the same rules (src/records/collation.ts).
local texts = require('records.texts')
local utf8 = require('utf8')

local compare = utf8.casecmp

local collation = {compare = compare}

-- ICU sorts this character last, for ranges of prefixes.
local LAST = utf8.char(0xFFFF)

function collation.less(a, b)
    return compare(a, b) < 0
end

-- Greater than the texts that start with the prefix.
function collation.end_of_prefix(prefix)
    return prefix .. LAST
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

-- starts_with() and contains() return the test of a text.
function collation.starts_with(prefix)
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
function collation.contains(part)
    if compare(part, '') == 0 then
        return function() return true end
    end
    local lower_part, can_start = is_ascii(part) and part:lower(), starts_of(part)
    return function(text)
        if lower_part and is_ascii(text) then
            return text:lower():find(lower_part, 1, true) ~= nil
        end
        local at = 1
        while at <= #text do
            local char = char_at(text, at)
            if can_start[char] and is_at(text, at, part) then
                return true
            end
            at = at + #char
        end
        return false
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

return collation
