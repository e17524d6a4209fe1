-- A search is a scan (read/iterators.lua) with clauses, `then_by` or a budget. There are two ways to its rows: reading an index
-- in the order of the list, which is fast if many rows match, and sorting the candidates of other indexes
-- (read/candidates.lua), which is fast if few do. A search tries both in turn, with more rows in each round.
--
-- Sorting cannot be continued in another call, so a search yields instead (read/meters.lua).
local advice = require('records.read.advice')
local candidates = require('records.read.candidates')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local meters = require('records.read.meters')
local rules = require('records.read.rules')
local sorting = require('records.read.sorting')
local wire = require('records.values.wire')
local word_walks = require('records.storage.word_walks')

local searches = {}

-- The most candidates of each round. Between two rounds, the search reads a quarter as many rows in order.
local ROUNDS = {125, 500, 2000, 8000, 32000}
-- After this many steps, a call returns the key from which the gateway continues.
local STEPS_PER_CALL = 25000
-- Each call reads the related rows again, which alone can take 100,000 steps.
local STEPS_WITH_RELATIONS = 500000
-- A word in so few rows needs no rounds.
local RARE = 1000
-- Without one, a page by id tries the rows of this many words, and gives each up unless about every eighth row matches.
local MAX_WALKS, ENTRIES_PER_MATCH = 3, 8

-- Makes a search of a scan that has no plan yet.
function searches.new(scan, request)
    scan.is_search, scan.budget = true, tonumber(request.budget)
    sorting.prepare(scan, request.then_by ~= nil and request.then_by or {})
    scan.advice = scan.budget and {filter = advice.for_filter(scan.filter), order = advice.for_order(scan)} or {}
    return scan
end

-- A result is {collected, rows, keys, stopped_at}. A search with a limit keeps its rows until it knows that they are the first;
-- `keys` are those of sorted rows. Any other feeds its collector (read/collectors.lua) at once.
local function new_result(search)
    return {collected = search.collector.new(search), rows = {}, keys = {}}
end

-- Takes a row that matches. Without a `key`, it comes after all others.
local function accept(search, result, row, key)
    if search.limit == nil then
        return search.collector.add(result.collected, row, search)
    elseif key == nil then
        return table.insert(result.rows, row)
    end
    local low, high = 1, #result.keys + 1
    while low < high do
        local middle = math.floor((low + high) / 2)
        local is_earlier = iterators.is_before(search, key, result.keys[middle])
        low, high = is_earlier and low or middle + 1, is_earlier and middle or high
    end
    table.insert(result.keys, low, key)
    table.insert(result.rows, low, row)
    result.keys[search.limit + 1], result.rows[search.limit + 1] = nil, nil
end

-- The key from which on rows cannot be in the result, or nil.
local function end_of(search, result)
    return result.keys[search.limit] or search.before
end

-- Adds a row that arrives in any order, if it belongs to the result. Returns true if the filter has rejected it.
local function offer(search, result, row, meter, key)
    local last = end_of(search, result)
    if (last and not iterators.is_before(search, key, last)) or (search.after and not iterators.is_before(search, search.after, key)) then
        return false
    elseif not filter.examine(search.filter, row, meter) then
        return true
    end
    accept(search, result, row, key)
    return false
end

-- take_sorted() and take_grouped() take the next row of sorting.open(), and return true if the call needs no more.
local function take_sorted(search, result, row, meter)
    if search.before ~= nil and iterators.has_ended(search, row) then
        return true
    elseif filter.examine(search.filter, row, meter) then
        accept(search, result, row)
    end
    result.stopped_at = meter.steps >= (search.filter.has_relations and STEPS_WITH_RELATIONS or STEPS_PER_CALL) and row or nil
    return #result.rows == search.limit or result.stopped_at ~= nil
end

local function take_grouped(search, result, row, meter)
    local key, last = iterators.key_of(search.order, row), end_of(search, result)
    if last ~= nil and iterators.is_before(search, last, key, search.depth) then
        return true
    elseif not offer(search, result, row, meter, key) then
        meter:charge('order', 1)
    end
    return false
end

-- Nil if there are more than `max`. The order of a hash index is unknown, so only a whole count can do without it.
local function find_candidates(search, max, meter)
    local can_sort = not search.plan.is_hash_order or (search.limit == nil and search.after == nil)
    return can_sort and candidates.find(search.filter, max, meter) or nil
end

-- True if the row with a primary key comes after a full page. Mostly, the first field of the order tells.
local function is_too_late(search, result, id)
    local last, first = end_of(search, result), search.parts[1]
    local row = last and indexes.peek(search.space.indexes[1].handle, id)
    local difference = row and first.compare(row[first.field.number], last[first.slot])
    if difference == 0 then
        return not iterators.is_before(search, iterators.key_of(search.order, row), last)
    end
    return difference and (difference < 0) == first.descending
end

local function from_candidates(search, found, meter)
    local result, needs_key = new_result(search), search.limit ~= nil or search.after ~= nil
    candidates.each(search.space, found, meter, function(row)
        offer(search, result, row, meter, needs_key and iterators.key_of(search.order, row))
    end, function(id) return is_too_late(search, result, id) end)
    return result
end

-- For a page by id. Nil if it needs more than `max` entries.
local function from_walk(search, walk, max, meter)
    local result, options = new_result(search), {descending = search.descending, after = search.after, last_step = meter.steps + max}
    local is_complete = word_walks.run(walk, options, meter, candidates.once(search.space, function(row)
        local key, last = iterators.key_of(search.order, row), end_of(search, result)
        offer(search, result, row, meter, key)
        return last ~= nil and not iterators.is_before(search, key, last)
    end))
    return is_complete and result or nil
end

-- Nil unless a word of the filter is rare, or its words often meet. Then the number of their rows does not matter.
local function from_words(search, meter)
    local walks, is_page_by_id = {}, search.limit ~= nil and #search.order.fields == 0
    for _, clause in ipairs(search.filter.clauses or {}) do
        local of_clause = clause.kind == 'words' and word_walks.of(search.space, clause) or {}
        table.move(of_clause, 1, #of_clause, #walks + 1, walks)
    end
    local found = #walks > 0 and find_candidates(search, RARE, meter)
    if found then
        local is_walk = #found == 1 and found[1].lookup ~= nil
        return is_walk and is_page_by_id and from_walk(search, found[1], math.huge, meter) or from_candidates(search, found, meter)
    end
    for i = 1, is_page_by_id and math.min(#walks, MAX_WALKS) or 0 do
        local result = from_walk(search, walks[i], math.min(ENTRIES_PER_MATCH * search.limit, ROUNDS[2]), meter)
        if result ~= nil then
            return result
        end
    end
    return nil
end

local function find(search, meter)
    local result, next_row = new_result(search), nil
    local take = search.depth == #search.parts and take_sorted or take_grouped
    for round, max in ipairs(ROUNDS) do
        local found = find_candidates(search, max, meter)
        if found ~= nil then
            return from_candidates(search, found, meter)
        end
        next_row = next_row or sorting.open(search)
        local last_step = round < #ROUNDS and meter.steps + max / 4 or math.huge
        while meter.steps < last_step do
            meter:step()
            local row = next_row()
            if row == nil or take(search, result, row, meter) then
                return result
            end
        end
    end
end

-- A search keeps the results of relations while it yields, so a right can have been withdrawn before a row was written.
local function find_permitted(search, meter)
    local result, rule = from_words(search, meter) or find(search, meter), search.filter.rule
    if meter.slices > 0 and rule ~= nil and rule.has_relations then
        local done, holds = pcall(rules.hold, rule, result.rows)
        if done and not holds then
            error({status = 'not_applied', code = 'TRY_AGAIN', message = 'The rows of a rule have changed during the read'}, 0)
        end
    end
    return result
end

local function reply_of(search, result, meter)
    local last = result.stopped_at
    for _, row in ipairs(result.rows) do
        if search.collector.add(result.collected, row, search) then
            last = row
            break
        end
    end
    local examined = search.budget and math.ceil(meter.charged) or meter.steps
    return search.collector.finish(result.collected, search, last and wire.key(search.order, last), examined)
end

-- Returns the reply, or what the meter has raised; and the number of rows whose garbage is left. `limits` are those of a
-- linearizable read, or nil.
function searches.run(search, limits)
    local meter = meters.new(search, limits)
    local done, result = pcall(find_permitted, search, meter)
    meter:close()
    if not done and type(result) ~= 'table' then
        error(result, 0)
    end
    local reply = done and reply_of(search, result, meter) or result
    reply.steps = meter.steps
    return reply, meter.garbage
end

return searches
