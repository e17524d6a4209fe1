-- Finds rows in an index of words (catalog/word_indexes.lua). A walk is {space, index, lookups, lookup}: it reads the entries of one
-- lookup (values/words.lua), and asks the index for the others, which is cheaper than reading a row.
local indexes = require('records.catalog.indexes')
local row_versions = require('records.storage.row_versions')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local word_walks = {}

-- With more words that have a beginning, reading a row is cheaper than asking for each.
local MAX_ENDINGS = 4
-- Reading this many entries of words is cheaper than counting them more exactly.
local FEW_ENTRIES = 16
local PENDING = {key = word_indexes.PENDING}

-- No word of a lookup is greater.
local function last_of(lookup)
    return lookup.is_prefix and lookup.key .. '\254' or lookup.key
end

-- The word of the first entry that select() finds, if it belongs to the lookup.
local function word_at(index, lookup, from, options)
    local entry = row_versions.find_at_offset(index.handle, from, options)
    return entry and entry[1] <= last_of(lookup) and entry[1]
end

-- The words of a lookup. Nil if it is the beginning of too many.
local function words_of(index, lookup)
    if not lookup.is_prefix then
        return {lookup.key}
    end
    local list, word = {}, word_at(index, lookup, lookup.key, {iterator = 'GE'})
    while word and #list < MAX_ENDINGS do
        list[#list + 1], word = word, word_at(index, lookup, word, {iterator = 'GT'})
    end
    return not word and list or nil
end

local function has_any(index, list, key)
    for i = 1, #list do
        if word_indexes.has(index, list[i], key) then
            return true
        end
    end
    return false
end

-- Returns the test whether the row with a key can have the other words.
local function test_of(walk, meter)
    local lists = {}
    for _, lookup in ipairs(walk.lookups) do
        lists[#lists + 1] = lookup.key ~= walk.lookup.key and words_of(walk.index, lookup) or nil
    end
    return function(key)
        for i = 1, #lists do
            if i > 1 then
                meter:step(0)
            end
            if not has_any(walk.index, lists[i], key) then
                return false
            end
        end
        return true
    end
end

-- Like run(), for the primary keys of one lookup. It seeks only within a word that has several entries: reading on is cheaper.
local function each_key(index, lookup, options, meter, visit)
    local first, last, beyond = lookup.key, last_of(lookup), {iterator = options.descending and 'LT' or 'GT'}
    local next_entry = indexes.open(index, {options.descending and last or first}, {iterator = options.descending and 'LE' or 'GE'})
    local current, skip_to
    while meter.steps < (options.last_step or math.huge) do
        meter:step(index.is_borrowing and 0 or 1)
        local entry = next_entry()
        if not entry then
            return true
        end
        local key, word = word_indexes.key_of_entry(index, entry)
        if word ~= current and (word < first or word > last) then
            return true
        elseif word == current and skip_to then
            next_entry, skip_to = indexes.open(index, skip_to, beyond), nil
        else
            skip_to = visit(key) and {word} or word ~= current and options.after and {word, unpack(options.after)}
            current = word
        end
    end
    return false
end

-- Calls `visit` for the rows of each word in the order of the primary key; if it returns true, the later rows of that word are skipped.
-- `options` is {descending, after, omits(key), last_step}. Most rows up to the key `after` are omitted. Returns false if the meter
-- has reached `last_step`.
function word_walks.run(walk, options, meter, visit)
    local primary = walk.space.indexes[1].handle
    local function visit_key(key)
        local row = indexes.lookup(primary, key)
        meter.garbage = meter.garbage + 1
        return row and visit(row)
    end
    -- Pending rows come first: they can get their words during a yield.
    if not each_key(walk.index, PENDING, options, meter, visit_key) then
        return false
    end
    local has_others = test_of(walk, meter)
    return each_key(walk.index, walk.lookup, options, meter, function(key)
        return not (options.omits and options.omits(key)) and has_others(key) and visit_key(key)
    end)
end

-- A walk for each lookup of a clause with words: each finds all of its matches. Nil if that needs an index which is missing.
function word_walks.of(space, clause)
    local index, lookups, walks = word_indexes.find(space, clause.searched), words.lookups_of(clause.terms), {}
    for i, lookup in ipairs(lookups) do
        walks[i] = {space = space, index = index, lookups = lookups, lookup = lookup}
    end
    return (index or #walks == 0) and walks or nil
end

-- At least the number of entries, and above `max` only if that number is. It probes from above: one probe tells a common word.
local function size_of(index, lookup, max, meter)
    local size = math.huge
    while size > FEW_ENTRIES and not word_at(index, lookup, lookup.key, {iterator = 'GE', offset = max}) do
        size, max = max, math.floor(max / 2)
        meter:check()
    end
    return size
end

-- The walk of the rarest word as candidates (read/candidates.lua), or nil if it has more than `max` entries.
function word_walks.rarest(space, clause, max, meter)
    local walks, best = word_walks.of(space, clause), nil
    if walks == nil or #walks == 0 then
        return walks and {size = 0}
    end
    local pending = word_indexes.has_pending(walks[1].index) and size_of(walks[1].index, PENDING, max, meter) or 0
    max = max - pending
    for _, walk in ipairs(max >= 0 and walks or {}) do
        local size = size_of(walk.index, walk.lookup, max, meter)
        if size <= max then
            best, max = {walk, size = pending + size}, math.floor(size / 2)
        end
        meter:check()
    end
    return best
end

return word_walks
