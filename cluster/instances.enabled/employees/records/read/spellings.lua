-- The spellings of a text that a filter finds (values/collation.lua), and an index keeps apart. Each "i" can double
-- their number, so only those are followed that the index has. src/select-only/spellings.ts does the same without the role.
--
-- A place is {index, column, prefixes}. The prefixes (read/iterators.lua) are nil if they are not known.
local binary = require('records.values.binary')
local collation = require('records.values.collation')
local utf8 = require('utf8')

local spellings = {}

-- Of one text. Only a hash index, which has no order to follow, gets that far.
local MAX_SPELLINGS = 256
-- Characters. A prefix can have dozens of continuations to sort, and the range of its beginning has all of their rows.
local MAX_CONTINUED = 50

local function can_start(place, start)
    if place.prefixes == nil or not place.index.is_tree then
        return true
    end
    for _, prefix in ipairs(place.prefixes) do
        local key = {unpack(prefix)}
        key[#key + 1] = start
        local row = place.index.handle:select(binary.pack(key), {iterator = 'GE', limit = 1})[1]
        local text = row and row[place.column.number]
        if type(text) == 'string' and collation.has_prefix(text, start) then
            return true
        end
    end
    return false
end

local function extend(starts, endings, place)
    local extended = {}
    for _, start in ipairs(starts) do
        for _, ending in ipairs(endings) do
            if #endings == 1 or can_start(place, start .. ending) then
                table.insert(extended, start .. ending)
            end
        end
    end
    return extended
end

-- Nil if there are too many.
local function spellings_of(text, place)
    local upper, found, done = utf8.upper(text), {''}, 0
    for at, char, variants in collation.variants(upper) do
        found, done = extend(extend(found, {upper:sub(done + 1, at - 1)}), variants, place), at + #char - 1
        if #found == 0 or #found > MAX_SPELLINGS then
            return #found == 0 and found or nil
        end
    end
    return extend(found, {upper:sub(done + 1)})
end

-- The sorted spellings of all texts, also with each of `endings_of(text)`; or nil if there are too many.
local function of_values(texts, place, endings_of)
    local sorted = {}
    for _, text in ipairs(texts) do
        local found = spellings_of(text, place)
        if found == nil then
            return nil
        end
        for _, spelling in ipairs(found) do
            collation.add(sorted, spelling)
            for _, ending in ipairs(endings_of and endings_of(text) or {}) do
                collation.add(sorted, spelling .. ending)
            end
        end
    end
    return sorted
end

-- The same for prefixes. Their ranges do not overlap.
local function of_prefixes(prefixes, place)
    local starts = {}
    for i, prefix in ipairs(prefixes) do
        starts[i] = #collation.continuations(prefix) > 0 and utf8.sub(prefix, 1, MAX_CONTINUED) or prefix
    end
    local sorted, disjoint = of_values(starts, place, collation.continuations), {}
    for _, prefix in ipairs(sorted or {}) do
        if #disjoint == 0 or not collation.has_prefix(prefix, disjoint[#disjoint]) then
            table.insert(disjoint, prefix)
        end
    end
    return sorted and disjoint
end

-- Converts the `values` or `prefixes` of read/conditions.lua. With too many spellings, there are no bounds.
function spellings.of_bounds(bounds, place)
    if bounds.values ~= nil then
        return {values = of_values(bounds.values, place)}
    end
    return {prefixes = of_prefixes(bounds.prefixes, place)}
end

return spellings
