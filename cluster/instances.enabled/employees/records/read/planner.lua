-- Makes the plans for a page, a count or groups from their filter, rule and order. A plan is plain data for read/executor.lua.
--
-- There are two ways to the rows. A scan of the index of the order is fast if many rows match. If few rows match, it is faster to sort
-- candidates: rows from other indexes, among which all matches are (read/sources.lua). The number of matches depends on the caller,
-- so the planner alternates in rounds: it looks for a few candidates, lets the scan go on for about as many rows, and repeats both
-- with four times the effort. A read thus costs a small multiple of the better way.
--
-- `compiled` is a compiled filter (read/filter.lua): conditions on `fields`, and `clauses` such as $or and relations. A path
-- (read/paths.lua) is the parts of one index to read. A meter (read/meters.lua) counts rows and index lookups as steps.
-- `try(plan)` executes a plan, and returns its outcome (the result), or nil if it has given the plan up.
local binary = require('records.values.binary')
local group_scans = require('records.read.group_scans')
local groups = require('records.read.groups')
local needs = require('records.catalog.needs')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local ranks = require('records.read.ranks')
local residuals = require('records.read.residuals')
local rewrites = require('records.read.rewrites')
local sizes = require('records.read.sizes')
local sources = require('records.read.sources')
local validation = require('records.values.validation')
local word_walks = require('records.storage.word_walks')

local planner = {}

---@class Plan
---@field method 'nothing'|'length'|'buckets'|'ranks'|'skip'|'scan'|'candidates'|'count'
---@field path Path?
---@field candidates Candidates?
---@field filter table? What the rows are tested with.
---@field key_filter table? In a plan for each parent: what the id of a parent is tested with.
---@field max_steps number? The executor gives the plan up after this many steps.

-- The most candidates of each round.
local EFFORTS = {125, 500, 2000, 8000, 32000}
-- A list whose index fixes a value, such as the id of a parent, is mostly short. It is scanned for this many steps, and two for
-- each row of its page, before anything else is probed.
local TRIAL_STEPS = 64
-- The most steps for one parent in a plan that many parents share. A longer list is worth being planned on its own.
local STEPS_PER_PARENT = 500
-- If a searched word occurs in at most this many rows, these rows are the candidates, and no rounds are needed.
local RARE_WORD_ROWS = 1000
-- A walk reads the entries of one word in a full-text index. If no word is rare, a page in the order by id tries this many walks.
local MAX_WALKS = 3
-- A walk is given up unless about one in this many of its entries matches.
local ENTRIES_PER_MATCH = 8

-- A hash index has an order of its own. It can only go forwards, and only from a row that it still has.
local function build_hash_path(query)
    local space = query.space
    local primary = space.indexes[1]
    if query.descending or query.before ~= nil then
        validation.lack('reading backwards ' .. needs.index(space, space.key),
            'This list cannot be read backwards: page with first and after')
    elseif query.after ~= nil and primary.handle:get(binary.pack(query.after)) == nil then
        validation.lack('continuing a list after a removed row ' .. needs.index(space, space.key),
            'This list cannot continue after a removed row: start the list again')
    end
    local path = paths.whole(primary)
    path.depth = #query.parts
    path.is_hash_order = true
    return path
end

-- Returns the path that comes closest to the order of a query.
local function choose_path(query, compiled)
    local sorted = paths.find_sorted(compiled, query)
    if sorted ~= nil then
        return sorted
    end

    local space = query.space
    local primary = space.indexes[1]
    if #query.order.fields > 0 then
        return paths.find_skip_scan(compiled, query.parts) or paths.find_unsorted(compiled) or paths.whole(primary)
    elseif primary.is_tree then
        validation.lack('this order ' .. needs.index(space, space.key), 'No index serves this order: choose another order')
    end
    return build_hash_path(query)
end

--- Sets the `parts` and the `path` of a query. They depend only on the request and the indexes, so all pages of a list compare
--- their rows alike, whichever plan finds them. Refuses an order that the space cannot have.
---@param query Query
function planner.prepare(query, compiled)
    query.parts = orders.list_parts(query)
    query.path = choose_path(query, compiled)
    orders.add_comparisons(query.space, query.parts, query.path.depth > 0 and query.path.index or nil)
end

local function plan_scan(compiled, path, max_steps)
    return {method = 'scan', path = path, filter = residuals.of_path(compiled, path), max_steps = max_steps}
end

local function plan_candidates(query, found)
    return {method = sources.can_count(found, query) and 'count' or 'candidates', candidates = found, filter = found.residual}
end

-- Tries to count without reading rows.
local function try_ranks(query, compiled, try)
    if query.kind == 'page' or compiled.clauses ~= nil or query.space.is_vinyl then
        return nil
    elseif query.kind == 'count' and query.after ~= nil then
        return nil
    elseif query.kind == 'count' and #compiled.fields == 0 then
        return try({method = 'length'})
    elseif query.kind == 'groups' and not query.groups.has_only_counts then
        return nil
    end
    local path = ranks.find_path(compiled, query.groups and query.groups.by or {})
    return path and try({method = 'ranks', path = path, filter = compiled})
end

local function list_word_walks(compiled)
    local walks = {}
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        local of_clause = clause.kind == 'words' and word_walks.of(compiled.space, clause) or {}
        table.move(of_clause, 1, #of_clause, #walks + 1, walks)
    end
    return walks
end

-- Tries the plans for a full-text search. They succeed if a searched word is rare. For a page by id, they also succeed if the words
-- often occur together: the page is then full after a few entries, however many rows have the words.
local function try_words(query, compiled, meter, try)
    local walks = list_word_walks(compiled)
    if #walks == 0 then
        return nil
    end

    -- The entries of a word are sorted by id.
    local is_page_by_id = query.kind == 'page' and #query.order.fields == 0
    local found = sources.find(compiled, {meter = meter, max = RARE_WORD_ROWS, query = query})
    if found ~= nil then
        if #found == 1 and found[1].lookup ~= nil then
            found[1].is_sorted = is_page_by_id
        end
        return try(plan_candidates(query, found))
    elseif not is_page_by_id then
        return nil
    end

    for i = 1, math.min(#walks, MAX_WALKS) do
        walks[i].is_sorted = true
        local plan = plan_candidates(query, {walks[i], residual = compiled})
        plan.max_steps = math.min(ENTRIES_PER_MATCH * query.limit, EFFORTS[2])
        local outcome = try(plan)
        if outcome ~= nil then
            return outcome
        end
    end
    return nil
end

-- Returns the steps that the scan gets in a round: normally a quarter of the round's effort. The scan for a page ends as soon as the
-- page is full, so after the first round it gets the whole effort, which can save sorting many candidates. That does not apply to a
-- read with a limit on its examined rows, which must save its steps for the candidates.
local function count_scan_steps(query, effort, meter)
    if query.kind == 'page' and not meter:has_limits() and effort > EFFORTS[1] then
        return effort
    end
    return effort / 4
end

-- True if the candidates come from one other path, and `path` has no more rows than that path. Continuing the scan of `path` is then
-- better: it has begun already, and can stop at any row.
local function has_no_more_rows(path, found, meter)
    local is_one_path = #found == 1 and found[1].path ~= nil and found[1].values == nil
    return is_one_path and path.index.is_tree and sizes.estimate(path, nil, found.size, meter) ~= nil
end

-- Alternates between candidates and the scan of a path. Returns nil if the scan is all that remains.
local function try_rounds(query, compiled, path, meter, try)
    -- All candidates are answered in one reply.
    local max_rows = query.groups and #query.groups.by > 0 and groups.count_fitting_rows(query.groups) or math.huge
    local function find_candidates(max)
        local steps_left = meter.max_steps - meter.steps
        return sources.find(compiled, {meter = meter, max = math.min(max, max_rows, steps_left), query = query, rival = path})
    end

    for round, effort in ipairs(EFFORTS) do
        local found = find_candidates(effort)
        if found ~= nil and round > 1 and has_no_more_rows(path, found, meter) then
            return nil
        elseif found ~= nil and sources.is_scan_faster(compiled, found, meter) and not sources.can_count(found, query) then
            return nil
        elseif found ~= nil then
            return try(plan_candidates(query, found))
        elseif round == #EFFORTS then
            return nil
        end

        local outcome = try(plan_scan(compiled, path, count_scan_steps(query, effort, meter)))
        if outcome ~= nil then
            return outcome
        end
        -- During the rounds, the scan may not stop and leave the rest to another call. So the rounds end at once if even the last round
        -- would find too many candidates. That is cheap to find out if only conditions on fields can supply candidates.
        if round == 1 and not sources.has_selective_clause(compiled) and find_candidates(EFFORTS[#EFFORTS]) == nil then
            return nil
        end
    end
end

-- True if other indexes can have fewer rows than a path.
local function has_rivals(query, compiled, path)
    -- A page, or a count that is continued from a key, needs the order of its path. Candidates cannot be sorted like a hash index.
    if path.is_hash_order and (query.kind == 'page' or query.after ~= nil) then
        return false
    elseif sources.has_selective_clause(compiled) then
        return true
    end
    return #compiled.fields > 0 and #sources.list_paths(compiled, path) > 0
end

-- Tries the plans that need no look at other spaces or indexes.
local function try_cheap_plans(query, compiled, try)
    local path = query.path
    local outcome = try_ranks(query, compiled, try)
    -- When a bucket moves here during a count, the gateway asks for that bucket alone. Its rows are then read by the bucket index,
    -- because a scan of the whole shard for each moved bucket would outlast the request.
    if outcome == nil and query.kind ~= 'page' and query.coverage ~= nil and not path.is_hash_order then
        outcome = try({method = 'buckets', filter = compiled})
    end
    if outcome == nil and query.offset == nil and paths.count_fixed_columns(path) > 0 then
        outcome = try(plan_scan(compiled, path, TRIAL_STEPS + 2 * (query.expected_rows or query.limit or 0)))
    end
    return outcome
end

--- Passes plans for a query to `try`, the most promising first, and returns the first outcome. The last plan cannot be given up.
---@param query Query
---@param meter Meter
---@param try fun(plan: Plan): Outcome? Returns nil if it has given the plan up.
---@return Outcome
function planner.propose(query, meter, try)
    local compiled = rewrites.decide_fixed_clauses(query.filter, meter)
    if compiled == nil then
        return try({method = 'nothing'})
    end
    local outcome = try_cheap_plans(query, compiled, try)
    if outcome ~= nil then
        return outcome
    end

    local path = query.path
    local resolved = path.is_hash_order and compiled or rewrites.resolve_relations(compiled, EFFORTS[1], meter)
    if resolved ~= compiled then
        path = choose_path(query, resolved)
        outcome = try_ranks(query, resolved, try)
    end

    local sorted_path = path
    local groups_all_rows = query.kind == 'groups' and paths.count_restricted_columns(path) == 0
    if outcome == nil and groups_all_rows and group_scans.prefers_order_by_id(query, meter) then
        path = paths.whole(query.space.indexes[1])
        path.must_fit_reply = true
    end

    if query.offset ~= nil then
        return try({method = 'skip', path = path, filter = resolved})
    elseif outcome == nil and has_rivals(query, resolved, path) then
        outcome = try_words(query, resolved, meter, try) or try_rounds(query, resolved, path, meter, try)
        if outcome == nil then
            meter:allow_last_scan()
        end
    end
    outcome = outcome or try(plan_scan(resolved, path))
    return outcome or try(plan_scan(resolved, sorted_path))
end

-- True if a path finds exactly the rows whose field equals the parameter (the id of a parent), so that rows need no test for that.
local function has_exact_parameter(path)
    local column = path and paths.get_parameter_column(path)
    return column ~= nil and column.is_exact
end

--- Returns one plan for the lists of many parents, whose ids are the values of `field`. Returns nil if each list needs its own plans.
---@param query Query
---@return Plan?
function planner.plan_for_each(query, field)
    -- A shared plan looks up one value for each parent. With `forms`, several stored values count as equal to one id.
    if field.type.forms or query.offset ~= nil then
        return nil
    end

    local key_filter, row_filter = rewrites.split_by_field(query.filter, field)
    row_filter.parameter = field
    if query.kind == 'page' then
        planner.prepare(query, row_filter)
        if query.path.is_hash_order then
            return nil
        end
    end
    local path = has_exact_parameter(query.path) and query.path or paths.find_unsorted(row_filter)
    if not has_exact_parameter(path) then
        return nil
    end

    local plan = plan_scan(row_filter, path, STEPS_PER_PARENT)
    plan.key_filter = key_filter
    local found = {{path = path}, residual = plan.filter}
    if sources.can_count(found, query) then
        plan.method = 'count'
        plan.candidates = found
    end
    return plan
end

return planner
