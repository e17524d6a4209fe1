-- Estimates the changes for which Tarantool reads all rows in one statement, from a sample that it measures on this node. The factors
-- are fitted to Tarantool 3.3 with 100,000 and 1,000,000 rows: docs/performance.md.
local clock = require('clock')
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local key_def = require('key_def')
local row_samples = require('records.storage.row_samples')
local slices = require('records.storage.slices')

local estimates = {}

---@class Estimate
---@field seconds number CPU time on each node.
---@field temporary_bytes number Outside of memtx.memory, until the change ends.
---@field index_bytes number? In memtx.memory.

-- Any change of fewer rows takes some milliseconds.
local MIN_ROWS = 2000
local ROWS_PER_READ, READS = 1000, 7
-- For each row, in units of reading it: the check of a format; an insertion in ascending order; and what an insertion at a random
-- place adds each time the rows grow tenfold beyond those that fit into the caches of the CPU.
local CHECK, INSERTION, CACHE_MISSES, CACHED_ROWS = 2.2, 2.4, 1.5, 35000
-- A tree compares whole keys only if their hints are equal. The hint of a string has its first bytes.
local HINT_BYTES = 7
-- The share of a comparison from Lua that one in a tree takes; it is less if the values are equal, and only the primary key decides.
local COMPARISON, COMPARISON_OF_EQUAL = 0.4, 0.1
-- A pointer and a hint, in blocks that are not full.
local INDEX_BYTES_PER_ROW = 23
-- Beside the version of a row: its read tracker, and its entry in the table of versions.
local TRACKING_BYTES_PER_ROW = 72

local function has_mvcc()
    return box.cfg.memtx_use_mvcc_engine == true and box.stat.memtx ~= nil
end

-- Reads rows in a transaction, as a change does. Returns the seconds and the temporary bytes for each row.
local function measure_read(primary, from)
    local key = indexes.definition_of(primary):extract_key(from)
    box.begin()
    local started_at = clock.thread()
    local rows = primary:select(key, {iterator = 'GE', limit = ROWS_PER_READ, fullscan = true})
    local seconds = clock.thread() - started_at
    local bytes = 0
    if has_mvcc() then
        local versions = box.stat.memtx.tx().mvcc.tuples.used.stories
        bytes = versions.total / math.max(1, versions.count) + TRACKING_BYTES_PER_ROW
    end
    box.rollback()
    return {seconds = seconds / math.max(1, #rows), bytes = bytes}
end

local function measure_reads(existing, sample)
    local reads = {}
    for i = 1, READS do
        reads[i] = measure_read(existing.index[0], sample[i])
        fiber.yield()
    end
    table.sort(reads, function(a, b) return a.seconds < b.seconds end)
    return reads[math.ceil(READS / 2)]
end

-- Returns the results of the comparisons that fit into a slice, and the seconds of one.
local function compare_neighbors(definition, sample)
    local orders = {}
    local slice = slices.start()
    local started_at = clock.thread()
    repeat
        local place = #orders + 1
        orders[place] = definition:compare(sample[place], sample[place + 1])
    until #orders == #sample - 1 or slice:is_over()
    return orders, (clock.thread() - started_at) / #orders
end

-- Returns the seconds of a comparison, and how far the order of the index is from that of the primary key: 0 to 1.
local function measure_comparisons(space, numbers, sample)
    local parts = {}
    for i, number in ipairs(numbers) do
        parts[i] = {fieldno = number, type = 'scalar', is_nullable = true, collation = space.fields[number].collation}
    end
    local definition = key_def.new(parts)
    local primary = indexes.definition_of(box.space[space.name].index[0])
    -- The first pass only brings the rows into the caches, and lets LuaJIT compile the loop.
    compare_neighbors(definition, sample)
    local orders, seconds = compare_neighbors(definition, sample)
    local inversions = 0
    for place, order in ipairs(orders) do
        if order * primary:compare(sample[place], sample[place + 1]) < 0 then
            inversions = inversions + 1
        end
    end
    return seconds, 2 * math.min(inversions, #orders - inversions) / #orders
end

-- The number of full comparisons of one insertion, if the rows with the same result of `classify` have equal hints.
local function count_comparisons(sample, row_count, classify)
    local sizes = {}
    local pair_count = 0
    for _, row in ipairs(sample) do
        local class = classify(row)
        pair_count = pair_count + (sizes[class] or 0)
        sizes[class] = (sizes[class] or 0) + 1
    end
    local share = pair_count / (#sample * (#sample - 1) / 2)
    return math.log(math.max(1, share * row_count), 2)
end

local function weigh_comparisons(number, sample, row_count)
    local of_values = count_comparisons(sample, row_count, function(row) return tostring(row[number]) end)
    local of_hints = count_comparisons(sample, row_count, function(row)
        local value = row[number]
        if type(value) == 'string' then
            return value:sub(1, HINT_BYTES)
        end
        return tostring(value)
    end)
    return COMPARISON * (of_hints - of_values) + COMPARISON_OF_EQUAL * of_values
end

--- Estimates the check of all rows against a format; with `numbers`, the build of an index of these fields. Yields.
---@param space table A bound space: catalog/binding.lua.
---@param numbers integer[]?
---@return Estimate? estimate Nil for a small space, and for vinyl.
function estimates.measure(space, numbers)
    local existing = box.space[space.name]
    local row_count = existing:len()
    local sample = row_samples.draw(existing)
    if row_count < MIN_ROWS or #sample < READS then
        return nil
    end
    local read = measure_reads(existing, sample)
    local estimate = {seconds = row_count * CHECK * read.seconds, temporary_bytes = row_count * read.bytes}
    if numbers ~= nil then
        local comparison, disorder = measure_comparisons(space, numbers, sample)
        local misses = disorder * CACHE_MISSES * math.max(0, math.log10(row_count / CACHED_ROWS))
        local per_row = (INSERTION + misses) * read.seconds + weigh_comparisons(numbers[1], sample, row_count) * comparison
        estimate.seconds = row_count * per_row
        estimate.index_bytes = row_count * INDEX_BYTES_PER_ROW
    end
    return estimate
end

return estimates
