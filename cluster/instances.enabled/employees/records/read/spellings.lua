-- A case-insensitive filter treats some characters as equal that an index sorts apart, such as i and ı, or ' and ’
-- (values/collation.lua). This file expands the strings of a filter into all spellings that must be looked up in the index. Each
-- such character can double their number, so a spelling is dropped as soon as no row begins with it.
-- src/select-only/spellings.ts does the same in the gateway.
local binary = require('records.values.binary')
local collation = require('records.values.collation')
local moments = require('records.moments.moments')
local utf8 = require('utf8')

local spellings = {}

---@class SpellingLookup Where the spellings are looked up.
---@field index table
---@field column table the column of the index that has the strings
---@field prefixes table[]? the possible values of the columns before `column`; nil if they are not known

-- The most spellings of one string. Only a hash index, in which no spelling can be ruled out early, gets that far.
local MAX_SPELLINGS = 256
-- A prefix with continuations (see expand_prefixes) is cut to this many characters, because it can expand to dozens of strings, which
-- must be sorted. No row is lost: the range of the shorter prefix includes the rows of all these strings.
local MAX_CONTINUED_LENGTH = 50

-- False only if the index shows that no stored string begins with `start`.
---@param lookup SpellingLookup
local function can_any_row_start_with(lookup, start)
    if lookup.prefixes == nil or not lookup.index.is_tree then
        return true
    end
    for _, leading_values in ipairs(lookup.prefixes) do
        local key = {unpack(leading_values)}
        key[#key + 1] = start
        local row = lookup.index.handle:select(binary.pack(key), {iterator = 'GE', limit = 1})[1]
        local text = row and row[lookup.column.number]
        if type(text) == 'string' and collation.has_prefix(text, start) then
            return true
        end
    end
    return moments.has_changed(lookup.index.handle.space_id)
end

local function append_to_each(starts, ending)
    local extended = {}
    for i, start in ipairs(starts) do
        extended[i] = start .. ending
    end
    return extended
end

-- Returns each of `starts` with each variant of the next character. Of several variants, keeps only those that a row can have.
local function append_variants(starts, variants, lookup)
    local extended = {}
    for _, start in ipairs(starts) do
        for _, variant in ipairs(variants) do
            if #variants == 1 or can_any_row_start_with(lookup, start .. variant) then
                table.insert(extended, start .. variant)
            end
        end
    end
    return extended
end

-- Returns the spellings of a string that the index can have, or nil if there are too many. Builds them from left to right.
local function find_spellings(text, lookup)
    local upper = utf8.upper(text)
    local starts = {''}
    local next_byte = 1
    for position, char, variants in collation.variants(upper) do
        local unambiguous_part = upper:sub(next_byte, position - 1)
        starts = append_to_each(starts, unambiguous_part)
        starts = append_variants(starts, variants, lookup)
        next_byte = position + #char
        if #starts == 0 then
            return starts
        elseif #starts > MAX_SPELLINGS then
            return nil
        end
    end
    return append_to_each(starts, upper:sub(next_byte))
end

-- Returns the sorted spellings of all strings, or nil if one has too many.
-- With the optional `list_endings(text)`, each spelling is also listed with each of these endings.
local function expand_values(texts, lookup, list_endings)
    local sorted = {}
    for _, text in ipairs(texts) do
        local text_spellings = find_spellings(text, lookup)
        if text_spellings == nil then
            return nil
        end
        for _, spelling in ipairs(text_spellings) do
            collation.add(sorted, spelling)
            local endings = list_endings and list_endings(text) or {}
            for _, ending in ipairs(endings) do
                collation.add(sorted, spelling .. ending)
            end
        end
    end
    return sorted
end

-- Returns the prefixes without those that begin with another one, so that their ranges do not overlap.
local function drop_nested_prefixes(sorted_prefixes)
    local disjoint = {}
    for _, prefix in ipairs(sorted_prefixes) do
        if #disjoint == 0 or not collation.has_prefix(prefix, disjoint[#disjoint]) then
            table.insert(disjoint, prefix)
        end
    end
    return disjoint
end

-- Returns the sorted spellings of string prefixes, or nil if one has too many. Also lists each prefix with its continuations:
-- characters that the index joins with the end of the prefix and sorts elsewhere, as и with a breve is й.
local function expand_prefixes(prefixes, lookup)
    local shortened = {}
    for i, prefix in ipairs(prefixes) do
        local has_continuations = #collation.continuations(prefix) > 0
        shortened[i] = has_continuations and utf8.sub(prefix, 1, MAX_CONTINUED_LENGTH) or prefix
    end

    local sorted = expand_values(shortened, lookup, collation.continuations)
    if sorted == nil then
        return nil
    end
    return drop_nested_prefixes(sorted)
end

-- Returns the bounds of a condition (read/conditions.lua), {values} or {prefixes}, with all spellings of their strings.
-- With too many spellings, the result is an empty table, which does not restrict the column.
---@param lookup SpellingLookup
function spellings.of_bounds(bounds, lookup)
    if bounds.values ~= nil then
        return {values = expand_values(bounds.values, lookup)}
    end
    return {prefixes = expand_prefixes(bounds.prefixes, lookup)}
end

return spellings
