-- Estimates the time and memory that Tarantool needs to check all rows of a space against a new format, or to build an index.
-- Measures reads and comparisons on a random sample of rows, and multiplies them by factors that are fitted to Tarantool 3.3 with
-- 100,000 and 1,000,000 rows. In that range, the estimate of an index build was 0.9 to 1.6 times its real CPU time.
local clock = require('clock')
local fiber = require('fiber')
local indexes = require('records.catalog.indexes')
local key_def = require('key_def')
local rebuild_memory = require('records.rebuild.memory')
local row_samples = require('records.storage.row_samples')
local slices = require('records.storage.slices')

local estimates = {}

---@class Estimate
---@field seconds number CPU time on each node.
---@field temporary_bytes number The memory outside of memtx.memory that is needed until the change ends.
---@field index_bytes number? The size of the new index in memtx.memory. Nil for the check of a format.

-- Smaller spaces get no estimate: any change of them takes only milliseconds.
local MIN_ROWS = 2000
local READ_COUNT = 7
local ROWS_PER_READ = 1000

-- The time to check a row against a format, as a multiple of the time to read the row.
local FORMAT_CHECK_COST = 2.2
-- The time to insert a row into an index in ascending order, as a multiple of the time to read the row.
local INSERTION_COST = 2.4
-- The number of rows that fit into the caches of the CPU.
local CACHED_ROWS = 35000
-- What an insertion in random order adds to INSERTION_COST, for each tenfold growth of the space beyond CACHED_ROWS.
local CACHE_MISS_COST = 1.5

-- A tree index stores a short hint with each key, and compares whole keys only if their hints are equal. The hint of a string is
-- this many of its first bytes.
local HINT_BYTES = 7
-- The time that a tree needs to compare two keys, as a fraction of the time for the same comparison from Lua.
local COMPARISON_COST = 0.4
-- Replaces COMPARISON_COST if the indexed values are equal, so that only the primary key decides.
local EQUAL_COMPARISON_COST = 0.1

-- What MVCC needs for a row beside its version: a read tracker, and an entry in the table of versions.
local TRACKING_BYTES_PER_ROW = 72

local function has_mvcc()
    return box.cfg.memtx_use_mvcc_engine == true and box.stat.memtx ~= nil
end

-- Reads rows in a transaction, as a change of the schema does. Returns {seconds, bytes}: the time and the temporary memory per row.
local function measure_read(primary, first_row)
    local key = indexes.definition_of(primary):extract_key(first_row)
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

local function measure_median_read(box_space, sample)
    local reads = {}
    for i = 1, READ_COUNT do
        reads[i] = measure_read(box_space.index[0], sample[i])
        fiber.yield()
    end
    table.sort(reads, function(a, b) return a.seconds < b.seconds end)
    return reads[math.ceil(READ_COUNT / 2)]
end

-- Compares each row of the sample with the next row, for at most one time slice, so that other requests do not wait long.
-- Returns the results (negative, zero or positive), and the seconds per comparison.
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

-- Measures an index of the fields at the positions `numbers`. Returns the seconds per comparison, and the disorder: 0 if the index
-- has the order of the primary key or its reverse, up to 1 if the two orders are unrelated.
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

    -- An inversion is a pair of rows that the index and the primary key order differently. Unrelated orders invert half of the pairs.
    local inversions = 0
    for place, order in ipairs(orders) do
        if order * primary:compare(sample[place], sample[place + 1]) < 0 then
            inversions = inversions + 1
        end
    end
    local disorder = 2 * math.min(inversions, #orders - inversions) / #orders
    return seconds, disorder
end

-- Groups the rows by get_group(row), and estimates the steps of a binary search within the group of a typical row.
local function estimate_search_depth(sample, row_count, get_group)
    local group_sizes = {}
    local pairs_in_same_group = 0
    for _, row in ipairs(sample) do
        local group = get_group(row)
        local earlier_rows = group_sizes[group] or 0
        pairs_in_same_group = pairs_in_same_group + earlier_rows
        group_sizes[group] = earlier_rows + 1
    end

    local all_pairs = #sample * (#sample - 1) / 2
    local typical_group_size = pairs_in_same_group / all_pairs * row_count
    return math.log(math.max(1, typical_group_size), 2)
end

-- Returns the time that one insertion spends on comparing whole keys, as a multiple of one comparison from Lua. `number` is the
-- position of the first field of the index.
local function estimate_comparison_cost(number, sample, row_count)
    local function get_value(row)
        return tostring(row[number])
    end
    local function get_hint(row)
        local value = row[number]
        if type(value) == 'string' then
            return value:sub(1, HINT_BYTES)
        end
        return tostring(value)
    end

    -- A search in the tree compares whole keys only among the rows with the same hint. Some of these rows have the same value too.
    local equal_value_steps = estimate_search_depth(sample, row_count, get_value)
    local equal_hint_steps = estimate_search_depth(sample, row_count, get_hint)
    local different_value_steps = equal_hint_steps - equal_value_steps
    return COMPARISON_COST * different_value_steps + EQUAL_COMPARISON_COST * equal_value_steps
end

--- Estimates the check of all rows against a format; with `numbers`, the build of an index. Yields.
---@param space table A declared space with its stored name: catalog/binding.lua.
---@param numbers integer[]? The positions of the fields of the index.
---@return Estimate? estimate Nil for a small space, and for vinyl.
function estimates.measure(space, numbers)
    local box_space = box.space[space.name]
    local row_count = box_space:len()
    local sample = row_samples.draw(box_space)
    if row_count < MIN_ROWS or #sample < READ_COUNT then
        return nil
    end

    local read = measure_median_read(box_space, sample)
    local temporary_bytes = row_count * read.bytes
    if numbers == nil then
        return {seconds = row_count * FORMAT_CHECK_COST * read.seconds, temporary_bytes = temporary_bytes}
    end

    local seconds_per_comparison, disorder = measure_comparisons(space, numbers, sample)
    local tenfold_growths = math.max(0, math.log10(row_count / CACHED_ROWS))
    local cache_miss_cost = disorder * CACHE_MISS_COST * tenfold_growths
    local insertion_seconds = (INSERTION_COST + cache_miss_cost) * read.seconds
    local comparison_seconds = estimate_comparison_cost(numbers[1], sample, row_count) * seconds_per_comparison
    return {
        seconds = row_count * (insertion_seconds + comparison_seconds),
        temporary_bytes = temporary_bytes,
        index_bytes = row_count * rebuild_memory.INDEX_BYTES_PER_ROW,
    }
end

return estimates
