-- Executes the plans of read/planner.lua: reads their rows, tests them, and passes the matches to the collector of a page, a count
-- or groups (read/collectors.lua). Each method of a plan is a function here. It returns the outcome (the result, and the row after
-- which another call continues), or nil to give the plan up, so that the planner proposes its next plan.
--
-- A path (read/paths.lua) is the parts of one index to read. Its rows arrive sorted by the first `path.depth` parts of the query's
-- order. A meter (read/meters.lua) counts rows and index lookups as steps, and yields or ends the read at its limits. A borrowed row
-- has no reference, which is faster, but is valid only until the next yield. A long scan reads blocks of rows (blocks/blocks.lua).
local best_rows = require('records.read.best_rows')
local block_filters = require('records.read.block_filters')
local blocks = require('records.blocks.blocks')
local collectors = require('records.read.collectors')
local cursors = require('records.read.cursors')
local differences = require('records.moments.differences')
local filter = require('records.read.filter')
local groups = require('records.read.groups')
local leading_values = require('records.read.leading_values')
local meters = require('records.read.meters')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local planner = require('records.read.planner')
local ranks = require('records.read.ranks')
local residuals = require('records.read.residuals')
local row_versions = require('records.storage.row_versions')
local scans = require('records.read.scans')
local sizes = require('records.read.sizes')
local sorted_runs = require('records.read.sorted_runs')
local sources = require('records.read.sources')

local executor = {}

local COLLECTORS = {page = collectors.page, count = collectors.count, groups = groups}
-- The most rows that METHODS.buckets reads.
local MAX_BUCKET_ROWS = 500
-- A scan reads rows one by one for this many steps, and then blocks. Most scans end before preparing a filter for blocks would pay off.
local SINGLE_STEPS = 128
-- No short read has the time to sort this many rows.
local MAX_SHORT_SORT_ROWS = 50000

---@class Run: Scan The state of a plan that is being executed. It is also the Scan (read/ranges.lua) for its paths.
---@field query Query
---@field value any The id of the current parent, if one plan serves the lists of many parents.
---@field parent_row table? A row that has only this id, in the field that refers to the parent, so that a filter can test the id.
---@field collection table
---@field best (BestRows|SortedRun)? The rows of a page that do not arrive in order.
---@field sorter table The module for `best`: read/best_rows.lua or read/sorted_runs.lua.
---@field cursor Cursor?
---@field is_seeking boolean? True until a continued scan has found its first row. The time of the read then starts again.
---@field row_count integer The rows that the scan has read.
---@field last_step number? The step of the meter at which the plan is given up.
---@field block Block? The latest of these rows, once the scan reads blocks.
---@field keep_after function? See block_filters.new_bound().
---@field keep_before function?

---@return Run
local function new_run(query, meter)
    local collector = COLLECTORS[query.kind]
    return {
        query = query,
        meter = meter,
        order = query.order,
        parts = query.parts,
        descending = query.descending,
        after = query.after,
        collector = collector,
        collection = collector.new(query, meter),
        cursor = false,
        row_count = 0,
    }
end

local function finish_sorted(run, page)
    run.collection.rows = page.rows
    run.collection.keys = page.keys
    return run.collector.finish(run.collection, run.query, run.meter, page.rows[run.query.limit])
end

local function finish(run, last_row)
    if run.best ~= nil then
        return finish_sorted(run, run.sorter.finish(run.best, run.query))
    end
    return run.collector.finish(run.collection, run.query, run.meter, last_row)
end

local function prepare_for_any_order(run)
    if run.query.kind == 'page' and run.best == nil then
        local sorted_run = sorted_runs.new(run.query, run.meter)
        run.best = sorted_run or best_rows.new(run.query)
        run.sorter = sorted_run and sorted_runs or best_rows
    end
end

-- True if a row sorts after the end of the page, given the rows that were kept so far.
local function is_too_late(run, row)
    return run.best ~= nil and run.sorter.is_too_late(run.best, run.query, row)
end

-- True if a row must be dropped before it is compared with others. A derived value is dear, and can fail. So it is computed only for
-- matches, and no error tells of a hidden row.
local function is_ruled_out_first(run, compiled, row)
    return run.best ~= nil and run.order.has_derived and not filter.matches(compiled, row, run.meter)
end

-- Tests a row that arrives in any order, and keeps it if it matches. Returns whether it matches.
local function keep_if_matching(run, compiled, row)
    if not filter.examine(compiled, row, run.meter) then
        return false
    elseif run.best ~= nil then
        run.sorter.add(run.best, run.query, row)
    else
        run.collector.add(run.collection, row, run.query)
    end
    return true
end

-- True if most rows that the scan for a page has read match. The page will then be full before a list of related rows pays off.
local function is_filling_page(run)
    return run.query.kind == 'page' and run.best == nil and 2 * #run.collection.rows >= run.row_count
end

-- Reads the next rows into `run.block`, and returns false if they are the last. A block has at most half as many rows as were read
-- before it. So the scan passes the end of a page, or of its time, by at most that share, however slow its rows are.
local function read_block(run, plan)
    local meter = run.meter
    if not is_filling_page(run) then
        sources.list_busy_relations(plan.filter, meter)
    end
    run.block = run.block or meter:take_block()
    local steps_left = math.min(run.last_step, meter:get_stop_step()) - meter.steps
    local max_count = math.ceil(math.min(run.row_count / 2, blocks.MAX_ROWS, math.max(1, steps_left)))
    local has_more = cursors.read_block(run.cursor, run.block, max_count, meter)
    run.row_count = run.row_count + run.block.count
    return has_more
end

local function is_before_end(query, row)
    return query.before == nil or orders.compare_row(query.parts, row, query.before) < 0
end

-- A plan with `max_steps` is only a trial. If it stopped early, each following call would begin with the same trial, and the
-- planner would never get to its other plans.
local function should_stop(run, plan)
    return plan.max_steps == nil and run.meter.should_stop
end

-- Any plan must test the rows of the page, so a trial gets back the steps for its matches. It then costs no rounds if most rows match.
-- A read with a limit on its examined rows must save its steps for the candidates.
local function refund_steps(run, steps)
    if run.query.kind == 'page' and not run.meter:has_limits() then
        run.last_step = run.last_step + steps
    end
end

-- Each function of a kind of scan takes a row or a block, and returns the outcome if the scan ends there.
---@alias ScanKind table<'take_row'|'take_block', fun(run: Run, plan: Plan): Outcome?>

-- For a path that is sorted by the whole order. Such a scan can stop at any row, and be continued by another call.
---@type ScanKind
local SORTED = {}

function SORTED.take_row(run, plan)
    local meter = run.meter
    local row = run.cursor:next()
    if not row or not is_before_end(run.query, row) then
        return (finish(run))
    elseif run.is_seeking then
        run.is_seeking = false
        meter:renew()
    end

    local steps_before = meter.steps
    meter:step()
    local is_match = residuals.matches_all(plan.filter) or filter.examine(plan.filter, row, meter)
    if is_match then
        refund_steps(run, meter.steps - steps_before)
    end
    local is_full = is_match and run.collector.add(run.collection, row, run.query)
    if is_full or should_stop(run, plan) then
        return (finish(run, row))
    end
    return nil
end

function SORTED.take_block(run, plan)
    local steps_before = run.meter.steps
    local has_more = read_block(run, plan)
    local block = run.block
    if blocks.cut(block, 0, function(row) return is_before_end(run.query, row) end) then
        has_more = false
        blocks.select_all(block)
    end

    block_filters.keep_matches(block, plan.filter, run.meter)
    refund_steps(run, (run.meter.steps - steps_before) * block.selection.count / math.max(1, block.count))
    local full_at = block.count > 0 and run.collector.add_block(run.collection, block, run.query, run.meter)
    if full_at then
        return finish(run, cursors.keep(block, full_at, run.meter))
    elseif not has_more then
        return finish(run)
    elseif should_stop(run, plan) then
        return finish(run, cursors.keep(block, block.count, run.meter))
    end
    return nil
end

-- For a path that is sorted only by the first `depth` parts of the order, or not at all. A page keeps the rows that sort first.
---@type ScanKind
local UNSORTED = {}

-- True if a row and all rows that follow it in a path sort after the end of the page.
local function ends_page(run, path, row)
    local end_key = run.best and run.best.end_key
    return path.depth > 0 and end_key ~= nil and orders.compare_row(run.parts, row, end_key, path.depth) > 0
end

function UNSORTED.take_row(run, plan)
    run.meter:step()
    local row = run.cursor:next()
    if not row then
        return (finish(run))
    end

    local is_rejected = false
    if is_ruled_out_first(run, plan.filter, row) or is_too_late(run, row) then
        if ends_page(run, plan.path, row) then
            return (finish(run))
        end
    elseif orders.has_begun(run, row) then
        is_rejected = not keep_if_matching(run, plan.filter, row)
    end
    -- The budget of a read counts the rows that it examines for lack of an index. A rejected row is already charged to the filter.
    if not is_rejected then
        run.meter:charge('order', 1, run.query.space)
    end
    return nil
end

-- Moves the last selected rows of a block to the page, unless they sort after its end.
local function add_last_rows(run, block, count)
    local selection = block.selection
    for _ = 1, math.min(count, selection.count) do
        local position = selection.positions[selection.count]
        selection.count = selection.count - 1
        if not is_too_late(run, blocks.get_row(block, position)) then
            run.sorter.add(run.best, run.query, cursors.keep(block, position, run.meter))
        end
        run.meter:pause()
    end
end

local function add_best_rows(run, block)
    -- If the path runs against the order, all rows of a block sort before the page so far. The last rows then rule out the others.
    add_last_rows(run, block, run.query.limit)
    run.keep_before(block, run.best.end_key)
    add_last_rows(run, block, block.count)
end

function UNSORTED.take_block(run, plan)
    local has_more = read_block(run, plan)
    local block = run.block
    run.keep_before = run.keep_before or block_filters.new_bound(run.query, 'before', run.meter)
    run.keep_after = run.keep_after or block_filters.new_bound(run.query, 'after', run.meter)

    -- See is_ruled_out_first().
    local filters_first = run.best ~= nil and run.order.has_derived
    if filters_first then
        block_filters.keep_matches(block, plan.filter, run.meter)
    end
    run.keep_before(block, run.best and run.best.end_key)
    run.keep_after(block, run.after)
    if not filters_first then
        block_filters.keep_matches(block, plan.filter, run.meter)
    end
    if run.best ~= nil then
        add_best_rows(run, block)
    else
        run.collector.add_block(run.collection, block, run.query, run.meter)
    end
    if plan.path.must_fit_reply and groups.is_too_large(run.collection) then
        run.last_step = 0
    elseif not has_more or ends_page(run, plan.path, blocks.get_row(block, block.count)) then
        return finish(run)
    end
    return nil
end

-- Returns the number of steps after which a scan reads blocks.
local function count_single_steps(run, plan, kind)
    local sends_each_row = kind == SORTED and run.query.kind == 'page' and residuals.matches_all(plan.filter)
    if sends_each_row or not run.meter:can_read_ahead(run.query.space) then
        return math.huge
    end
    return SINGLE_STEPS
end

-- True if a short read would only lose its time on a scan, because that cannot stop before the end of a large space.
local function is_too_long(run, plan)
    local path = plan.path
    if run.meter.kind ~= 'short' or plan.max_steps ~= nil or path.depth > 0 or paths.count_restricted_columns(path) > 0 then
        return false
    end
    return row_versions.estimate_length(path.index.handle) > MAX_SHORT_SORT_ROWS
end

local function open_scan(run, path)
    run.cursor = scans.open(run, path, run.value)
    if run.after ~= nil and run.query.each == nil then
        run.is_seeking = true
    end
end

---@type table<string, fun(run: Run, plan: Plan): Outcome?>
local METHODS = {}

-- Returns the empty result, for a filter that no row can match.
function METHODS.nothing(run)
    local outcome = finish(run)
    outcome.has_skipped = run.query.offset and true
    return outcome
end

function METHODS.scan(run, plan)
    local path = plan.path
    if is_too_long(run, plan) then
        meters.defer()
    end
    if not run.cursor then
        open_scan(run, path)
    end
    local kind = SORTED
    if path.depth == 0 or path.depth < #run.parts then
        kind = UNSORTED
        prepare_for_any_order(run)
    end

    local meter = run.meter
    run.last_step = meter.steps + (plan.max_steps or math.huge)
    local last_single_step = meter.steps + count_single_steps(run, plan, kind) - run.row_count
    local outcome
    while outcome == nil and meter.steps < math.min(run.last_step, last_single_step) do
        run.row_count = run.row_count + 1
        outcome = kind.take_row(run, plan)
    end
    while outcome == nil and meter.steps < run.last_step do
        outcome = kind.take_block(run, plan)
    end
    return outcome
end

-- Tests the candidates: a few rows from other indexes, in any order, among which all matches are (read/sources.lua).
function METHODS.candidates(run, plan)
    prepare_for_any_order(run)
    run.last_step = plan.max_steps and run.meter.steps + plan.max_steps
    function run.is_id_too_late(id)
        local end_key = run.best and run.best.end_key
        local row = end_key and cursors.look_up(run.query.space.indexes[1].handle, id, run.meter)
        if not row or run.order.has_derived then
            return false
        end
        local key = orders.read_key(run.order, row)
        return orders.compare_keys(run.parts, key, end_key) >= 0
    end

    local is_complete = sources.visit(leading_values.narrow(plan.candidates, run), run, function(row)
        if is_ruled_out_first(run, plan.filter, row) then
            return false
        elseif is_too_late(run, row) then
            return true
        elseif orders.has_begun(run, row) then
            keep_if_matching(run, plan.filter, row)
        end
        return false
    end)
    return is_complete and finish(run) or nil
end

-- Lets an index count the rows of a path, all of which match. A join has `values`, and its path is counted once for each value.
function METHODS.count(run, plan)
    local source = plan.candidates[1]
    local count = 0
    if source.values == nil then
        count = sizes.count(source.path, run.value, run.meter)
    else
        for _, value in ipairs(source.values) do
            run.meter:step()
            count = count + sizes.count(source.path, value, run.meter)
        end
    end
    return {result = count}
end

-- Returns the differences that correct a count of the present rows, or nil if the rows must be read.
local function find_differences(run)
    local query = run.query
    if run.meter.moment ~= nil and query.coverage ~= nil and not query.coverage:is_current() then
        return nil
    end
    return differences.find(query.space.indexes[1].handle.space_id, run.meter)
end

---@param found Difference[]
local function correct_count(run, count, found)
    if not count then
        return nil
    elseif #found > 0 then
        count = count + differences.count(found, function(row) return filter.matches(run.query.filter, row, run.meter) end)
    end
    return {result = count}
end

-- Counts all rows of the space. Gives up while len() is slow, because many old MVCC versions of rows remain.
function METHODS.length(run)
    local query = run.query
    local stored_space = box.space[query.space.name]
    local found = find_differences(run)
    if found == nil then
        return nil
    elseif row_versions.are_many(stored_space.index[0]) then
        run.meter.is_slowed = true
        return nil
    elseif query.coverage == nil then
        return correct_count(run, stored_space:len(), found)
    end
    return correct_count(run, query.coverage:count_all(), found)
end

-- For a count or groups of only some buckets of this shard: reads their rows by the bucket index, if these rows are few.
function METHODS.buckets(run, plan)
    local rows = run.query.coverage:few_rows(MAX_BUCKET_ROWS, run.meter)
    if rows == nil then
        return nil
    end
    for _, row in ipairs(rows) do
        run.meter:step()
        if orders.has_begun(run, row) then
            keep_if_matching(run, plan.filter, row)
        end
    end
    return finish(run)
end

-- Counts by the positions of keys in an index (read/ranks.lua), without reading the rows.
function METHODS.ranks(run, plan)
    local found = find_differences(run)
    if found == nil then
        return nil
    end
    local ranking = ranks.begin(run.query, plan, run.meter)
    if run.query.kind == 'groups' then
        return groups.count_by_ranks(ranking, found)
    end
    return correct_count(run, ranks.count(ranking), found)
end

-- Skips the offset of a page by positions in an index, and scans from there. If no index can do that, the page is empty and
-- `has_skipped` is false. The gateway then reads the rows of the offset itself, and drops them.
function METHODS.skip(run, plan)
    local has_skipped, last_skipped_key = ranks.skip(ranks.begin(run.query, plan, run.meter))
    run.after = last_skipped_key
    local outcome = has_skipped and METHODS.scan(run, plan) or finish(run)
    outcome.has_skipped = has_skipped
    return outcome
end

--- Plans and executes a query.
---@param query Query
---@param meter Meter
---@return Outcome
function executor.run(query, meter)
    local sorted_page = sorted_runs.find_page(query)
    if sorted_page ~= nil then
        return finish_sorted(new_run(query, meter), sorted_page)
    end
    -- A scan that was given up goes on where it was, if the planner proposes its path again.
    local scans_by_path = {}
    return planner.propose(query, meter, function(plan)
        meter.plan = plan
        if plan.method ~= 'scan' then
            return METHODS[plan.method](new_run(query, meter), plan)
        end
        scans_by_path[plan.path] = scans_by_path[plan.path] or new_run(query, meter)
        return METHODS.scan(scans_by_path[plan.path], plan)
    end)
end

--- Prepares the execution of `query.each.plan`. All parents share this state, one after the other.
---@param query Query
---@param meter Meter
---@return Run
function executor.begin_parents(query, meter)
    local run = new_run(query, meter)
    run.parent_row = {}
    return run
end

--- Executes the plan for the id of one parent. Returns nil if it gives the plan up: this list must then be planned on its own.
---@param run Run
---@return Outcome?
function executor.run_for_parent(run, id)
    local each = run.query.each
    run.value = id
    run.cursor = false
    run.row_count = 0
    run.best = nil
    run.collection = run.collector.new(run.query, run.meter)
    run.parent_row[each.field.number] = id
    if not residuals.is_empty(each.plan.key_filter) and not filter.matches(each.plan.key_filter, run.parent_row, run.meter) then
        return finish(run)
    end
    return METHODS[each.plan.method](run, each.plan)
end

return executor
