-- Lets a list that no index sorts take many pages from one scan, so that an export does not scan its space for each page.
--
-- A run is the next rows of a list, in order. It belongs to the moment of the list, whose rows cannot change. Equal lists can share a
-- moment, which then has several runs. Each run is longer than the one before, so a list that ends soon pays little. A scan fills a run
-- through the same functions as read/best_rows.lua has.
local encode_canonically = require('records.values.canonical_encoding')
local moments = require('records.moments.moments')
local orders = require('records.read.orders')

local sorted_runs = {}

---@class SortedRun
---@field list string The same for all pages of one list.
---@field after any[] The key at which the run begins.
---@field end_key any[]? Only rows before this key are wanted.
---@field is_cut boolean? True if the list goes on after the run.
---@field keys any[][] Each key has its row at the position ROW.
---@field bytes integer
---@field max_rows integer
---@field max_bytes integer The memory that is set aside for the run.
---@field meter Meter? Set while a scan fills the run.

local ROW = 0
local GROWTH = 16
-- Lua memory: for the runs of all lists of this node, and for a key without its strings.
local MAX_BYTES = 64 * 2 ^ 20
local KEY_BYTES = 160
local SAMPLE_SIZE = 100
local STEPS_PER_PAUSE = 32

---@param query Query
local function identify_list(query)
    local request = table.copy(query.request)
    request.after, request.limit, request.mark = nil, nil, nil
    return encode_canonically({request, query.moment.schema_version})
end

---@param query Query
local function continues_list(query)
    local is_single_list = query.kind == 'page' and query.each == nil
    local follows_cursor = query.after ~= nil and query.offset == nil
    return is_single_list and follows_cursor and query.moment ~= nil
end

-- Returns the last run of its list that begins at or before the cursor of a query, or nil.
---@param query Query
---@return SortedRun?
local function find_run(query)
    if not continues_list(query) or next(query.moment.sorted_runs) == nil then
        return nil
    end
    local list = identify_list(query)
    local last
    for run in pairs(query.moment.sorted_runs) do
        local has_begun = run.list == list and orders.compare_keys(query.parts, run.after, query.after) <= 0
        if has_begun and (last == nil or orders.compare_keys(query.parts, run.after, last.after) > 0) then
            last = run
        end
    end
    return last
end

local function count_free_bytes()
    local free = MAX_BYTES
    for moment in pairs(moments.get_kept()) do
        for run in pairs(moment.sorted_runs) do
            free = free - run.max_bytes
        end
    end
    return free
end

--- Returns an empty run for the scan of a query, or nil if the query needs only its page.
---@param query Query
---@param meter Meter
---@return SortedRun?
function sorted_runs.new(query, meter)
    if meter.kind ~= 'long' or not continues_list(query) then
        return nil
    end
    local previous = find_run(query)
    if previous ~= nil then
        query.moment.sorted_runs[previous] = nil
    end
    local run = {
        list = identify_list(query), after = query.after, end_key = query.before, keys = {}, bytes = 0, meter = meter,
        max_rows = math.min(GROWTH * (previous and previous.max_rows or query.limit), MAX_BYTES / KEY_BYTES),
        -- Leaves room for the next list.
        max_bytes = count_free_bytes() * 3 / 4,
    }
    query.moment.sorted_runs[run] = true
    return run
end

---@param run SortedRun
function sorted_runs.is_too_late(run, query, row)
    return run.end_key ~= nil and orders.compare_row(query.parts, row, run.end_key) >= 0
end

local function measure(query, key)
    local bytes = KEY_BYTES + (query.space.is_vinyl and key[ROW]:bsize() or 0)
    for i = 1, #key do
        bytes = bytes + (type(key[i]) == 'string' and #key[i] or 0)
    end
    return bytes
end

---@param meter Meter
local function sort(keys, parts, meter)
    local count = 0
    table.sort(keys, function(a, b)
        count = count + 1
        if count % STEPS_PER_PAUSE == 0 then
            meter:pause()
        end
        return orders.compare_keys(parts, a, b) < 0
    end)
end

-- Drops about the later half of a run. The median of a sample finds the middle without sorting the run.
---@param run SortedRun
local function halve(run, query)
    local sample = {}
    for i = 1, SAMPLE_SIZE do
        sample[i] = run.keys[math.random(#run.keys)]
    end
    sort(sample, query.parts, run.meter)
    local middle = sample[SAMPLE_SIZE / 2]

    local earlier, bytes = {}, 0
    for i, key in ipairs(run.keys) do
        if orders.compare_keys(query.parts, key, middle) < 0 then
            earlier[#earlier + 1] = key
            bytes = bytes + measure(query, key)
        end
        if i % STEPS_PER_PAUSE == 0 then
            run.meter:pause()
        end
    end
    -- A short page would end the list. The next row gets another sample.
    if #earlier >= query.limit then
        run.keys, run.bytes, run.end_key, run.is_cut = earlier, bytes, middle, true
    end
end

--- Adds a row that is not too late.
---@param run SortedRun
function sorted_runs.add(run, query, row)
    local key = orders.read_key(query.order, row)
    key[ROW] = row
    run.keys[#run.keys + 1] = key
    run.bytes = run.bytes + measure(query, key)

    local is_full = #run.keys >= run.max_rows or run.bytes >= run.max_bytes
    if is_full and #run.keys >= 3 * query.limit then
        halve(run, query)
    end
end

-- Returns the position of the first key after the cursor of a query.
---@param run SortedRun
local function find_start(run, query)
    local low, high = 1, #run.keys + 1
    while low < high do
        local middle = math.floor((low + high) / 2)
        if orders.compare_keys(query.parts, run.keys[middle], query.after) > 0 then
            high = middle
        else
            low = middle + 1
        end
    end
    return low
end

---@param run SortedRun
local function cut_page(run, query, first)
    local page = {rows = {}, keys = {}}
    for i = first, math.min(first + query.limit - 1, #run.keys) do
        table.insert(page.keys, run.keys[i])
        table.insert(page.rows, run.keys[i][ROW])
    end
    return page
end

--- Completes a run after its scan, and returns its first page.
---@param run SortedRun
---@return {rows: Tuple[], keys: any[][]}
function sorted_runs.finish(run, query)
    sort(run.keys, query.parts, run.meter)
    run.meter = nil
    run.max_bytes = run.bytes
    return cut_page(run, query, 1)
end

--- Returns the page of a query, if an earlier scan has sorted all of its rows.
---@param query Query
---@return {rows: Tuple[], keys: any[][]}?
function sorted_runs.find_page(query)
    local run = find_run(query)
    if run == nil or run.meter ~= nil then
        return nil
    end
    local first = find_start(run, query)
    local has_page = not run.is_cut or first + query.limit - 1 <= #run.keys
    return has_page and cut_page(run, query, first) or nil
end

return sorted_runs
