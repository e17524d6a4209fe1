-- Answers as much of a query (read/queries.lua) as fits into one call. A query asks for rows by id, for one list (a page, a count or
-- groups), or, with `each`, for one list for each of many parent rows.
--
-- A meter (read/meters.lua) counts the steps of the read, which are rows and index lookups, and interrupts the read by raising a table.
-- A 'short' read of memtx never yields, and so can borrow rows: use them without a reference. A 'long' read yields, and alternates with
-- other long reads. A 'bounded' read fails at its limits. With sharding, `query.coverage` has the buckets that the read covers.
--
-- A read that can yield, or that another call continues, gets a moment (moments/moments.lua).
local advice = require('records.read.advice')
local cursors = require('records.read.cursors')
local executor = require('records.read.executor')
local explain = require('records.read.explain')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local merging = require('records.read.merging')
local meters = require('records.read.meters')
local moments = require('records.moments.moments')
local queries = require('records.read.queries')
local related_totals = require('records.read.related_totals')
local residuals = require('records.read.residuals')
local rule_memory = require('records.read.rule_memory')
local rules = require('records.read.rules')
local selections = require('records.read.selections')
local total_plans = require('records.read.total_plans')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local answers = {}

-- If the meter has interrupted the read, the answer also has one of METER_KEYS, which tells why the next result is missing.
---@class Answer
---@field results any[] One result for each id or parent that the read has reached, or one result for a single list.
---@field scanned_to any[]? The key from which the last result must be continued.
---@field moment string? The token for the calls that continue the read.
---@field positions table? Replaces the `positions` of the reply, for a page of earlier rows.
---@field key_fields string? For a count or groups that take several calls: the fields of that key, and of the key `after`.
---@field has_skipped boolean[]? For each page with an offset: true if the node has skipped the rows of the offset.
---@field bytes integer
---@field examined integer The steps of the meter.
---@field spent integer? The rows that count against the `budget` of the request.
---@field digests string[]? See read/digested_rows.lua.
---@field exceeded 'rows'|'bytes'|nil The limit of a bounded read that has ended it.
---@field max integer? The value of that limit.
---@field is_timed_out boolean?
---@field is_slowed boolean? Set with `exceeded`: see `Meter`.
---@field seconds number? The time that the read has taken. Set by the call.
---@field buckets string? The buckets that all results cover.
---@field columns integer[]?
---@field is_collated boolean? True if the index of a page of a sharded space sorts by a collation.
---@field missing_index table?
---@field plan string?

---@class AnswerOptions
---@field max_bytes integer The answer ends with the row that reaches this size.
---@field explains boolean? True to describe the plan also of a cheap read.

---@class ListLimits Either `rows` and `seconds` for a bounded read, or `deadline_at` for a long read.
---@field rows integer?
---@field seconds number?
---@field deadline_at number?
---@field bytes integer

-- An answer names its plan and a missing index if the read has examined this many rows for each list, beyond those of its page.
local MIN_ADVISED_ROWS = 100
-- A read that is complete in one call, after fewer steps than this, names neither its plan nor a missing index.
local MIN_ADVISED_STEPS = 1000
-- An answer also names them if a derived field has scanned this many related rows. A short read in vinyl has twice as many steps.
local MIN_ADVISED_RELATED_ROWS = 250
-- The keys of the tables that a meter raises.
local METER_KEYS = {is_deferred = true, is_timed_out = true, exceeded = true, too_expensive = true}
-- Rows by id have no limit but their number and their size.
local UNLIMITED = {rows = math.huge, seconds = math.huge}
local SLOWED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'A large transaction slows down the counts of this space'}

local function find_row(space, id, meter)
    local key
    if meter.can_borrow and space.has_serial_ids and type(id) == 'number' then
        key = space.key[1].type.parse(id)
    else
        key = wire.parse_id(space, id)
    end
    return key and cursors.look_up(space.indexes[1].handle, key, meter)
end

-- Returns the row with an id as the gateway gets it, or null; and its size.
local function read_row(query, id, meter)
    meter:step()
    local row = find_row(query.space, id, meter)
    local is_visible = row and (residuals.matches_all(query.filter) or filter.matches(query.filter, row, meter))
    if not is_visible then
        return box.NULL, 0
    end
    return selections.encode(query, row, meter, query.derived and selections.compute(query, row))
end

local function add_result(answer, result, bytes)
    answer.results[#answer.results + 1] = result
    answer.bytes = answer.bytes + bytes
end

local function answer_rows(answer, query, meter, options)
    local ids = query.request.ids
    for i = 1, #ids do
        add_result(answer, read_row(query, ids[i], meter))
        if meter.should_stop or answer.bytes >= options.max_bytes then
            return
        end
    end
end

-- Adds the executor's outcome for one list. Returns true if further lists can follow: only the last result can be incomplete.
local function add_outcome(answer, query, outcome)
    add_result(answer, outcome.result, outcome.bytes or 0)
    if outcome.has_skipped ~= nil then
        answer.has_skipped = answer.has_skipped or {}
        answer.has_skipped[#answer.results] = outcome.has_skipped
    end
    if query.coverage ~= nil and query.path ~= nil then
        query.coverage:check_continuation(query)
        answer.is_collated = answer.is_collated or (query.kind == 'page' and merging.is_collated(query) or nil)
    end

    if query.kind ~= 'page' and (outcome.last_row or query.after ~= nil) then
        answer.key_fields = indexes.names_of(query.order, ' ')
    end

    local is_full_page = query.kind == 'page' and #outcome.result >= query.limit
    if outcome.last_row and not is_full_page then
        answer.scanned_to = wire.key(query.order, outcome.last_row)
        return false
    end
    return true
end

local function answer_list(answer, query, meter, options)
    query.max_bytes = options.max_bytes - answer.bytes
    meter.query = query
    meter.plan = nil
    local outcome = executor.run(query, meter)
    if meter.is_whole then
        query.last_row = outcome.last_row
    end
    return add_outcome(answer, query, outcome)
end

-- Answers the list of one parent with the plan that all parents share. If there is no such plan, or the executor gives it up, the
-- list is planned on its own. Returns true if further lists can follow.
local function answer_parent(answer, run, given_id, options)
    local query = run.query
    local each = query.each
    local id = each.field.type.parse(given_id)
    if each.plan ~= nil and id ~= nil then
        query.max_bytes = options.max_bytes - answer.bytes
        local outcome = executor.run_for_parent(run, id)
        if outcome ~= nil then
            return add_outcome(answer, query, outcome)
        end
    end
    return answer_list(answer, queries.for_parent(query, given_id), run.meter, options)
end

local function answer_parents(answer, query, meter, options)
    local run = executor.begin_parents(query, meter)
    for _, id in ipairs(query.each.values) do
        meter:check()
        local is_at_limit = meter.should_stop or answer.bytes >= options.max_bytes
        if (is_at_limit and #answer.results > 0) or not answer_parent(answer, run, id, options) then
            return
        end
    end
end

local function fill(answer, query, meter, options)
    if query.kind == 'rows' then
        answer_rows(answer, query, meter, options)
    elseif query.each ~= nil then
        answer_parents(answer, query, meter, options)
    else
        answer_list(answer, query, meter, options)
    end
end

local function fill_as_long_read(answer, query, meter, options)
    if meter.waits_first then
        meter:yield()
    end
    fill(answer, query, meter, options)
end

-- Like pcall(fill, ...), with a handler for the yield points in slow operations on long strings. At such a point, a short read is
-- deferred (ended, to be repeated as a long read), and a long read yields. The handler for a bounded read is up to its caller.
local function try_to_fill(answer, query, meter, options)
    if meter.kind == 'long' then
        return yield_points.pcall(function() meter:yield() end, fill_as_long_read, answer, query, meter, options)
    elseif meter.kind == 'short' then
        return yield_points.pcall(meters.defer, fill, answer, query, meter, options)
    end
    return pcall(fill, answer, query, meter, options)
end

-- True if writes can commit during a read. A transaction sees one state by itself.
local function can_meet_writes(query, meter)
    if meter.can_borrow or box.is_in_txn() then
        return false
    end
    return meter.kind == 'long' or meter.can_yield or not queries.reads_only(query, 'memtx')
end

local function open_moment(query)
    if query.mark ~= nil then
        return moments.share(queries.list_spaces(query), query.mark)
    elseif query.coverage ~= nil then
        query.coverage:check_unchanged()
    end
    return moments.open(queries.list_spaces(query))
end

-- Keeps the moment of a read for the next call, if there will be one. `hold` asks for that in any case, for so many seconds.
local function lend_moment(answer, query, meter)
    local hold = tonumber(query.request.hold)
    local is_continued = answer.scanned_to ~= nil and not meter.is_whole
    if #answer.results == 0 then
        return
    elseif is_continued or hold ~= nil then
        -- A read without a moment has not yielded, and so has seen the present rows.
        local moment = meter.moment or open_moment(query)
        answer.moment = moments.lend(moment, hold)
        if query.mark ~= nil then
            rule_memory.note_mark(moment, query.mark)
        end
    elseif query.request.moment ~= nil then
        moments.give_back(meter.moment)
    end
end

local function is_expensive(answer, query)
    if answer.scanned_to == nil and answer.examined < MIN_ADVISED_STEPS and query.after == nil then
        return false
    end
    local list_count = math.max(1, #answer.results)
    return answer.examined >= list_count * (MIN_ADVISED_ROWS + (query.limit or 0))
end

-- Adds the description of the plan to an answer, and the missing index if `is_advised`. For the lists of many parents, it describes
-- the last list that was planned on its own (`meter.query`), or else the plan that all parents share.
local function add_diagnosis(answer, query, meter, is_advised)
    local plan = meter.plan
    if meter.query == nil and query.each ~= nil then
        plan = query.each.plan
    end
    answer.plan = plan and explain.describe(meter.query or query, plan)
    if is_advised then
        local single = meter.query or (query.each and queries.for_parent(query, query.each.values[1])) or query
        answer.missing_index = advice.missing_index(single, plan)
    end
end

-- Adds to the plan how derived fields have read their related rows. A read by ids has no other plan. The index that `related_scan` lacks
-- replaces the one that the list lacks if that scan was most of the work.
---@param related_scan TotalState?
local function add_totals_diagnosis(answer, meter, related_scan)
    local parts = {answer.plan}
    for _, state in ipairs(meter.totals or {}) do
        parts[#parts + 1] = explain.describe_total(state)
    end
    answer.plan = #parts > 0 and table.concat(parts, '; ') or nil

    if related_scan ~= nil and (answer.missing_index == nil or 2 * related_scan.scanned_row_count > meter.steps) then
        answer.missing_index = total_plans.find_missing_index(related_scan.total, related_scan.plan) or answer.missing_index
    end
end

-- Returns the budget of a list: the rows that it may examine for lack of an index.
---@return Budget
local function create_budget(query, rows)
    local causes = {filter = advice.for_filter(query.filter), order = advice.for_order(query, query.path)}
    return {rows = rows, advice = causes, spent_by_space = {}, spent = 0}
end

local function build(query, meter, options)
    local answer = {results = {}, bytes = 0, examined = 0, buckets = query.coverage and query.coverage.covered.text}
    meter.list_if_cheaper = rules.list_if_cheaper
    meter.mark = query.mark
    if query.derived ~= nil then
        query.derived.meter = meter
    end
    if query.request.budget ~= nil then
        meter.budget = create_budget(query, tonumber(query.request.budget) or 0)
    end
    local is_done, interruption = try_to_fill(answer, query, meter, options)
    meter:close()
    if not is_done then
        local key = type(interruption) == 'table' and next(interruption)
        if not METER_KEYS[key] then
            error(interruption, 0)
        end
        answer[key] = interruption[key]
    end
    if meter.moment ~= nil then
        meter.moment:check()
    end
    lend_moment(answer, query, meter)

    answer.examined = meter.steps
    if meter.budget ~= nil then
        answer.spent = math.ceil(meter.budget.spent)
    end
    if query.selection == nil and (query.kind == 'rows' or query.kind == 'page') then
        answer.columns = query.space.columns
    end
    local is_advised = not is_done or is_expensive(answer, query)
    local related_scan = related_totals.find_largest_scan(meter, MIN_ADVISED_RELATED_ROWS)
    if is_advised or options.explains or related_scan ~= nil then
        if query.kind ~= 'rows' then
            add_diagnosis(answer, query, meter, is_advised)
        end
        add_totals_diagnosis(answer, meter, related_scan)
    end
    return answer
end

--- Answers a query, and closes the meter. Raises the reply for the whole call if the node cannot serve it.
---@param query Query
---@param meter Meter
---@param options AnswerOptions
---@return Answer
function answers.build(query, meter, options)
    if query.moment == nil and not can_meet_writes(query, meter) then
        return build(query, meter, options)
    end
    meter.moment = query.moment or open_moment(query)
    return moments.run(meter.moment, build, query, meter, options)
end

--- Answers a read of rows by id that no further call can continue.
---@param query Query
---@param options AnswerOptions
---@return Answer
function answers.build_rows(query, options)
    return answers.build(query, meters.bounded(UNLIMITED), options)
end

--- Answers a whole list. If the list does not fit the limits, the answer has `exceeded` instead of a result.
---@param query Query
---@param limits ListLimits
---@return Answer
function answers.build_whole(query, limits)
    local meter
    if limits.deadline_at ~= nil then
        meter = meters.whole(limits.deadline_at)
    else
        meter = meters.bounded({rows = limits.rows, seconds = limits.seconds, can_yield = true})
    end
    local answer = answers.build(query, meter, {max_bytes = limits.bytes})
    if answer.scanned_to ~= nil then
        answer.exceeded = query.kind == 'page' and 'bytes' or 'rows'
        answer.scanned_to = nil
    end
    if answer.exceeded ~= nil then
        answer.results = {}
        answer.bytes = 0
        answer.is_slowed = meter.is_slowed
    end
    return answer
end

--- Raises TRY_AGAIN if a count has exceeded its limits only because old MVCC versions of rows slow it down. Once they are freed, a retry
--- succeeds.
---@param answer Answer A result of build_whole().
function answers.refuse_if_slowed(answer)
    if answer.is_slowed then
        error(SLOWED, 0)
    end
end

--- Returns the meter for a short read of a query.
---@param query Query
function answers.new_short_meter(query)
    return meters.short({can_borrow = indexes.CAN_BORROW and queries.reads_only(query, 'memtx')})
end

return answers
