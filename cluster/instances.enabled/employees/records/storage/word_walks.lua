-- Finds the candidate rows of a full-text search in a word index (catalog/word_indexes.lua). The entries of that index are sorted by
-- word, and then by the primary key of a row. A pending row is not indexed yet, and so is a candidate of every search.
--
-- A search consists of lookups, {key, is_prefix}: each is a word or a prefix that a row must have. A walk reads the entries of one
-- lookup, and asks the index whether each row also has the other lookups, which is cheaper than reading the row.
-- A `meter` (read/meters.lua) counts the work. Its step() and check() can yield, or end the search at a limit.
local indexes = require('records.catalog.indexes')
local row_versions = require('records.storage.row_versions')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local word_walks = {}

---@class WordWalk
---@field space table The searched space.
---@field index WordIndex
---@field lookups table[] All lookups of the search.
---@field lookup table The lookup whose entries are read.

---@class WordWalkOptions
---@field descending boolean?
---@field after table? A primary key. Of each word, the first entry is read, and then the entries up to this key are skipped.
---@field omits (fun(key: any): boolean)? True if the row with this primary key need not be read.
---@field last_step integer? The walk stops when the meter has counted this many steps.

-- If more words than this begin with a prefix, reading a row is cheaper than asking the index for each of these words.
local MAX_WORDS_PER_PREFIX = 4
-- An estimate of the number of entries is not refined below this value: reading so few entries is cheaper than counting them.
local FEW_ENTRIES = 16
local PENDING_LOOKUP = {key = word_indexes.PENDING}

-- Returns a string that no word of a lookup exceeds.
local function get_upper_bound(lookup)
    if lookup.is_prefix then
        -- This byte is greater than every byte of UTF-8.
        return lookup.key .. '\254'
    end
    return lookup.key
end

-- Returns the word of the entry that {iterator, offset} finds from `start_word` on. Returns nil if the lookup ends before that entry.
local function find_word(index, lookup, start_word, options)
    local entry = row_versions.find_at_offset(index.handle, start_word, options)
    local word = entry and entry[1]
    if word and word <= get_upper_bound(lookup) then
        return word
    end
    return nil
end

-- Returns the list of the words that satisfy a lookup, or nil if it is the prefix of too many words.
local function expand_lookup(index, lookup)
    if not lookup.is_prefix then
        return {lookup.key}
    end
    local found = {}
    local word = find_word(index, lookup, lookup.key, {iterator = 'GE'})
    while word do
        if #found == MAX_WORDS_PER_PREFIX then
            return nil
        end
        table.insert(found, word)
        word = find_word(index, lookup, word, {iterator = 'GT'})
    end
    return found
end

local function has_any_word(index, word_list, key)
    for i = 1, #word_list do
        if word_indexes.has(index, word_list[i], key) then
            return true
        end
    end
    return false
end

-- Returns a function that tells whether the row with a primary key can satisfy the other lookups of a walk. A prefix of too many
-- words is not tested.
local function build_other_lookups_test(walk, meter)
    local word_lists = {}
    for _, lookup in ipairs(walk.lookups) do
        local word_list = lookup.key ~= walk.lookup.key and expand_lookup(walk.index, lookup)
        if word_list then
            table.insert(word_lists, word_list)
        end
    end

    return function(key)
        for i = 1, #word_lists do
            -- The meter has counted a step for reading the entry, which also covers the first test. Each further test counts as
            -- another step. The 0 says that it leaves no tuple for the garbage collector.
            if i > 1 then
                meter:step(0)
            end
            if not has_any_word(walk.index, word_lists[i], key) then
                return false
            end
        end
        return true
    end
end

-- Calls visit_key(key) with the primary key in each entry of a lookup. If that returns true, the remaining entries of the same word
-- are skipped. Returns true at the end of the entries, and false at `options.last_step`.
local function visit_keys(index, lookup, options, meter, visit_key)
    local lower_bound = lookup.key
    local upper_bound = get_upper_bound(lookup)
    local start_word = options.descending and upper_bound or lower_bound
    local next_entry = indexes.open(index, {start_word}, {iterator = options.descending and 'LE' or 'GE'})
    local seek_options = {iterator = options.descending and 'LT' or 'GT'}
    -- With `is_borrowing`, an entry is read through a bare pointer, and leaves nothing for the garbage collector.
    local garbage_per_entry = index.is_borrowing and 0 or 1

    local current_word
    -- The index key to seek past. A seek costs more than reading on, so it is made only if the current word has another entry.
    local seek_past
    while meter.steps < (options.last_step or math.huge) do
        meter:step(garbage_per_entry)
        local entry = next_entry()
        if not entry then
            return true
        end
        local key, word = word_indexes.split_entry(index, entry)
        local is_new_word = word ~= current_word
        if is_new_word and (word < lower_bound or word > upper_bound) then
            return true
        end
        current_word = word

        if seek_past and not is_new_word then
            next_entry = indexes.open(index, seek_past, seek_options)
            seek_past = nil
        else
            local is_word_done = visit_key(key)
            if is_word_done then
                seek_past = {word}
            elseif is_new_word and options.after then
                seek_past = {word, unpack(options.after)}
            else
                seek_past = nil
            end
        end
    end
    return false
end

--- Calls `visit` with the key of each candidate row: word by word, and within a word in the order of the primary key.
---@param walk WordWalk
---@param options WordWalkOptions
---@param visit fun(key: RowKey): boolean? Returns true to skip the remaining rows of the same word.
---@return boolean is_complete False if the walk has stopped at `options.last_step`.
function word_walks.run(walk, options, meter, visit)
    -- Pending rows come first. In the other order, a pending row could be indexed during a yield: too late for the pass over the
    -- words, and no longer pending in the second pass.
    local has_visited_pending = visit_keys(walk.index, PENDING_LOOKUP, options, meter, visit)
    if not has_visited_pending then
        return false
    end

    local satisfies_other_lookups = build_other_lookups_test(walk, meter)
    return visit_keys(walk.index, walk.lookup, options, meter, function(key)
        if options.omits and options.omits(key) then
            return false
        end
        return satisfies_other_lookups(key) and visit(key)
    end)
end

-- Returns a walk for each lookup of a search clause. Any one of these walks finds all matches. Returns an empty list for a search
-- without words, and nil if no usable index covers the searched fields.
function word_walks.of(space, clause)
    local index = word_indexes.find(space, clause.searched)
    local lookups = words.list_lookups(clause.terms)
    if index == nil and #lookups > 0 then
        return nil
    end

    local walks = {}
    for i, lookup in ipairs(lookups) do
        walks[i] = {space = space, index = index, lookups = lookups, lookup = lookup}
    end
    return walks
end

-- Returns an upper bound for the number of entries of a lookup, or math.huge if there are more than `max`. Tests whether the lookup
-- has an entry at the offset `max`, and halves the offset until it has one. So a common word takes only one test.
local function estimate_entries(index, lookup, max, meter)
    local bound = math.huge
    local offset = max
    while bound > FEW_ENTRIES do
        local has_entry_at_offset = find_word(index, lookup, lookup.key, {iterator = 'GE', offset = offset}) ~= nil
        if has_entry_at_offset then
            break
        end
        bound = offset
        offset = math.floor(offset / 2)
        meter:check()
    end
    return bound
end

-- Chooses the walk with the fewest entries. Returns it as candidates (read/sources.lua): a list of that one walk, with the
-- estimated number of rows as `size`. Returns nil if there is no index, or if each walk has more than `max` entries.
function word_walks.rarest(space, clause, max, meter)
    local walks = word_walks.of(space, clause)
    if walks == nil then
        return nil
    elseif #walks == 0 then
        return {size = 0}
    end

    local index = walks[1].index
    local pending_count = 0
    if word_indexes.has_pending(index) then
        pending_count = estimate_entries(index, PENDING_LOOKUP, max, meter)
    end
    local limit = max - pending_count
    if limit < 0 then
        return nil
    end

    local best
    for _, walk in ipairs(walks) do
        local size = estimate_entries(index, walk.lookup, limit, meter)
        if size <= limit then
            best = {walk, size = pending_count + size}
            -- The estimates are exact only to a factor of two, so a better walk must have at most half of the entries.
            limit = math.floor(size / 2)
        end
        meter:check()
    end
    return best
end

return word_walks
