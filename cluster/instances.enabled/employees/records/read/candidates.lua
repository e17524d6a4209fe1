-- Finds rows by indexes, regardless of their order. Candidates are a list of plans (read/iterators.lua) that together contain
-- all matches of a filter. Its `size` estimates their rows. The plan of an index of words also has row_of(entry),
-- and its list has the `walk` of that word.
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local msgpack = require('msgpack')
local plans = require('records.read.plans')
local relations = require('records.read.relations')
local word_indexes = require('records.catalog.word_indexes')
local words = require('records.values.words')

local candidates = {}

-- A probe cannot be interrupted, and vinyl skips rows slowly.
local MAX_VINYL_ROWS = 2000
-- With more words that have a beginning, reading a row is cheaper than asking for each.
local MAX_ENDINGS = 4
-- Reading this many entries of words is cheaper than counting them more exactly.
local FEW_ENTRIES = 16
local PENDING = word_indexes.PENDING
local PENDING_RANGE = {low = {value = PENDING}, high = {value = PENDING}}

-- The result is less than twice the number of rows, and above `max` only if that number is.
local function size_of_range(index, prefix, range, max)
    local size = 1
    while iterators.exceed(index, prefix, range, size) do
        if size >= max then
            return math.huge
        end
        size = math.min(2 * size, max)
    end
    return size
end

local function of_plan(space, plan, max, meter)
    local index, size = plan.index, 0
    max = space.is_vinyl and math.min(max, MAX_VINYL_ROWS) or max
    if plan.ranges.are_values and plan.length + 1 == index.width and (index == space.indexes[1] or not index.is_tree) then
        size = #plan.prefixes * #plan.ranges
        return size <= max and {plan, size = size} or nil
    elseif not index.is_tree then
        return nil
    end
    for _, prefix in ipairs(plan.prefixes) do
        for _, range in ipairs(plan.ranges) do
            size = size + size_of_range(index, prefix, range, max - size)
            meter:check()
            if size > max then
                return nil
            end
        end
    end
    return {plan, size = size}
end

local function of_branches(_, clause, max, meter)
    local union = {size = 0}
    for _, branch in ipairs(clause.filters) do
        local found = candidates.find(branch, max - union.size, meter)
        if found == nil then
            return nil
        end
        for _, plan in ipairs(found) do
            table.insert(union, plan)
        end
        union.size = union.size + found.size
    end
    return union
end

local function all_rows(space, max)
    local primary = space.indexes[1]
    return primary.handle:len() <= max and {{index = primary, prefixes = {{}}, ranges = {{}}}} or nil
end

-- The values of `far` in the matching rows of the other space, as ranges. Nil if that needs more than `max` rows.
function candidates.related_values(relation, max, meter)
    local inner, ranges, is_seen = relation.filters[1], {are_values = true}, {}
    local found = candidates.find(inner, max, meter) or all_rows(relation.space, max)
    if found == nil then
        return nil
    end
    candidates.each(relation.space, found, meter, function(row)
        local value = relations.value_of(relation.far, row)
        local key = value ~= nil and relation.far.type.key(value)
        if key and not is_seen[key] and filter.examine(inner, row, meter) then
            local bound = {value = value}
            ranges[#ranges + 1], is_seen[key] = {low = bound, high = bound}, true
            relations.note_match(relation, value, meter)
        end
    end)
    return ranges
end

local function of_relation(space, relation, max, meter)
    for _, index in ipairs(space.indexes) do
        local first = index.columns[1]
        if first ~= nil and first.field == relation.near and first.collation == relation.handle.parts[1].collation then
            local known = meter:cache(relation.filters)
            known.ranges = known.ranges or candidates.related_values(relation, max, meter)
            return known.ranges and of_plan(space, {index = index, prefixes = {{}}, length = 0, ranges = known.ranges}, max, meter)
        end
    end
    return nil
end

-- The word of a lookup that follows another, or PENDING. Nil after the last.
local function next_word(index, lookup, previous)
    local is_first = previous == PENDING
    local entry = index.handle:select(is_first and lookup.key or previous, {iterator = is_first and 'GE' or 'GT', limit = 1})[1]
    local word = entry and entry[1]
    return word and (word == lookup.key or lookup.is_prefix and word:startswith(lookup.key)) and word or nil
end

-- For each lookup but the one that is `used`, the list of its words; unless it is the beginning of too many.
local function other_words(index, lookups, used)
    local lists = {}
    for _, lookup in ipairs(lookups) do
        local list, word = {}, lookup.key ~= used.key and (lookup.is_prefix and next_word(index, lookup, PENDING) or lookup.key)
        while word and #list < MAX_ENDINGS do
            list[#list + 1], word = word, lookup.is_prefix and next_word(index, lookup, word)
        end
        lists[#lists + 1] = #list > 0 and not word and list or nil
    end
    return lists
end

local function has_any(index, list, key)
    for i = 1, #list do
        if word_indexes.has(index, list[i], key) then
            return true
        end
    end
    return false
end

-- Returns row_of() for the entries of the lookup that is `used`. Asking the index for the other words is cheaper than reading a row.
local function row_finder(space, index, lookups, used, meter)
    local primary, others = space.indexes[1].handle, nil
    return function(entry, word)
        local key, is_pending = word_indexes.key_of_entry(index, entry), (word or entry[1]) == PENDING
        -- Only after the pending rows, which can get their words during a yield.
        others = others or not is_pending and other_words(index, lookups, used)
        for i = 1, is_pending and 0 or #others do
            if i > 1 then
                meter:step()
            end
            if not has_any(index, others[i], key) then
                return nil
            end
        end
        return primary:get(key)
    end
end

-- Like size_of_range(), but from above: one probe tells a common word.
local function size_of_word(index, range, max)
    local size = math.huge
    while size > FEW_ENTRIES and not iterators.exceed(index, {}, range, max) do
        size, max = max, math.floor(max / 2)
    end
    return size
end

-- The rows with the rarest word. Pending rows come first: they can get their entries during a yield.
local function of_words(space, clause, max, meter)
    local index, lookups, best = word_indexes.find(space, clause.searched), words.lookups_of(clause.terms), nil
    if #lookups == 0 or index == nil then
        return #lookups == 0 and {size = 0} or nil
    end
    local pending = word_indexes.has_pending(index) and size_of_word(index, PENDING_RANGE, max) or 0
    max = max - pending
    for _, lookup in ipairs(max >= 0 and lookups or {}) do
        local range = {low = {value = lookup.key}, high = {value = lookup.is_prefix and lookup.key .. '\254' or lookup.key}}
        local size = size_of_word(index, range, max)
        if size <= max then
            local row_of = row_finder(space, index, lookups, lookup, meter)
            best = {{index = index, prefixes = {{}}, ranges = {PENDING_RANGE, range}, row_of = row_of}, size = pending + size}
            best.walk = {index = index, lookups = lookups, lookup = lookup}
            max = math.floor(size / 2)
        end
        meter:check()
    end
    return best
end

local OF_CLAUSE = {['or'] = of_branches, related = of_relation, words = of_words, ['not'] = function() return nil end}

-- The candidates of the most selective part of a filter, or nil if each part has more than `max`.
function candidates.find(compiled, max, meter)
    local space, best = compiled.space, nil
    local function try(find, part)
        best = max >= 0 and find(space, part, max, meter) or best
        max = best and best.size - 1 or max
    end
    for _, index in ipairs(space.indexes) do
        if filter.ranges(compiled, index, 1) ~= nil then
            try(of_plan, plans.narrowest(compiled, index, math.min(index.width, #index.columns) - 1))
        end
    end
    for _, clause in ipairs(compiled.clauses or {}) do
        try(OF_CLAUSE[clause.kind], clause)
    end
    return best
end

-- A table key, which cdata and NaN cannot be.
local function id_of(space, row)
    local first = row[space.key[1].number]
    if #space.key == 1 and type(first) ~= 'cdata' and first == first then
        return first
    end
    return msgpack.encode(iterators.key_of(space.key, row))
end

-- Calls `visit` once for each candidate.
function candidates.each(space, found, meter, visit)
    local scan, is_seen = {examined = 0}, {}
    for _, plan in ipairs(found) do
        -- Ids mostly follow the order of the list. Once a page is full, later rows need no test.
        scan.descending = plan.row_of ~= nil and meter.search.descending
        for _, prefix in ipairs(plan.prefixes) do
            -- One range at a time: many empty ones take time, too.
            for _, range in ipairs(plan.ranges) do
                meter:step()
                for row in iterators.in_ranges(scan, {index = plan.index, ranges = {range, are_values = plan.ranges.are_values}}, prefix) do
                    meter:step()
                    if plan.row_of ~= nil then
                        row = plan.row_of(row)
                    end
                    local id = row and id_of(space, row)
                    if row ~= nil and not is_seen[id] then
                        is_seen[id] = true
                        visit(row)
                    end
                end
            end
        end
    end
end

-- The entries of one word are in the order of the primary key. Calls `visit` once for each row of a lookup after `search.after`;
-- if it returns true, the later rows of that word are skipped. Returns false if that needs more than `max` entries.
function candidates.walk(search, walk, max, meter, visit)
    local index, lookup, is_seen, last_step = walk.index, walk.lookup, {}, meter.steps + max
    local row_of = row_finder(search.space, index, walk.lookups, lookup, meter)
    local iterator = (search.descending and 'L' or 'G') .. (search.after and 'T' or 'E')
    local word = PENDING
    while word ~= nil do
        local next_entry, is_done = indexes.open(index, {word, unpack(search.after or {})}, {iterator = iterator}), false
        while not is_done do
            meter:step()
            if meter.steps > last_step then
                return false
            end
            local entry = next_entry()
            is_done = entry == nil or entry[1] ~= word
            local row = not is_done and row_of(entry, word)
            if row and not is_seen[id_of(search.space, row)] then
                is_seen[id_of(search.space, row)], is_done = true, visit(row)
            end
        end
        word = next_word(index, lookup, word)
    end
    return true
end

-- For candidates.walk(): each finds all matches of the filter.
function candidates.walks_of(compiled)
    local walks = {}
    for _, clause in ipairs(compiled.clauses or {}) do
        local index = clause.kind == 'words' and word_indexes.find(compiled.space, clause.searched)
        local lookups = index and words.lookups_of(clause.terms) or {}
        for _, lookup in ipairs(lookups) do
            table.insert(walks, {index = index, lookups = lookups, lookup = lookup})
        end
    end
    return walks
end

return candidates
