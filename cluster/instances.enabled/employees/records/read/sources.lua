-- Finds the candidates of a filter: a few rows, in any order, among which all matches are. They come from sources of three kinds:
--
--   a path   {path}: the parts of one index that a condition selects (read/paths.lua)
--   a join   {path, values, relation}: a path over a reference field, read once for each of `values`: the ids of matching related rows
--   a walk   the entries of one word in a full-text index (storage/word_walks.lua)
--
-- Each search for candidates has a maximum, and costs no more than reading that many rows.
--
-- `compiled` is a filter (read/filter.lua): conditions on fields, and clauses such as $or and relations. A relation joins the field
-- `near` of a row with the field `far` of a related row. A relation or an index column `is_exact` if it compares values as a filter does.
local block_filters = require('records.read.block_filters')
local blocks = require('records.blocks.blocks')
local columns = require('records.blocks.columns')
local cursors = require('records.read.cursors')
local filter = require('records.read.filter')
local id_sets = require('records.read.id_sets')
local msgpack = require('msgpack')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local related_values = require('records.read.related_values')
local relations = require('records.read.relations')
local residuals = require('records.read.residuals')
local row_versions = require('records.storage.row_versions')
local rule_memory = require('records.read.rule_memory')
local scans = require('records.read.scans')
local sizes = require('records.read.sizes')
local tree_lists = require('records.read.tree_lists')
local tuple_fields = require('records.values.tuple_fields')
local word_walks = require('records.storage.word_walks')

local sources = {}

-- A scan in blocks reads about this many rows in the time of one candidate or lookup.
local ROWS_PER_CANDIDATE = 10
-- Fewer candidates take less than a millisecond, so no scan in blocks replaces them.
local MANY_CANDIDATES = 500
-- A long scan that has spent this many steps on the lookups of a relation will probably need far more.
local MANY_LOOKUP_STEPS = 100
-- Listing this many related rows takes a few milliseconds. A longer list must wait until the lookups have taken about as long.
local CHEAP_LIST_ROWS = 32000
local LISTED_ROWS_PER_STEP = 40
-- Even a slow machine takes this many steps of lookups in one slice of a long read.
local FEWEST_STEPS_PER_SLICE = 20
-- The most values that one read lists in place of lookups: about 20 MB.
local MAX_LISTED_ROWS = 500000

---@class Candidates A list of sources.
---@field size integer An estimate of their rows and lookups.
---@field residual table The filter that each candidate must be tested with.

---@class CandidateSearch
---@field meter Meter
---@field max integer The most candidates.
---@field query Query? The query whose filter this is. Some joins serve a query without reading all of their rows.
---@field rival Path? The path that is scanned if no candidates are found. Other paths count only if they restrict a further field.

local function restricts_further_field(path, rival)
    local rival_count = paths.count_restricted_columns(rival)
    for position = 1, paths.count_restricted_columns(path) do
        if not paths.has_field(rival, path.index.columns[position].field, rival_count) then
            return true
        end
    end
    return false
end

--- Lists the paths of a filter that can have fewer rows than `rival`, or all paths if `rival` is nil.
---@param rival Path?
function sources.list_paths(compiled, rival)
    local found = {}
    for _, path in ipairs(paths.list(compiled)) do
        if rival == nil or restricts_further_field(path, rival) then
            table.insert(found, path)
        end
    end
    return found
end

local function find_by_path(compiled, path, max, search)
    local size = sizes.estimate(path, nil, max, search.meter)
    return size and {{path = path}, size = size, residual = residuals.of_path(compiled, path)}
end

local function find_by_branches(compiled, clause, max, search)
    local union = {size = 0, residual = compiled}
    local is_enforced = true
    for _, branch in ipairs(clause.filters) do
        local found = sources.find(branch, {meter = search.meter, max = max - union.size})
        if found == nil then
            return nil
        end
        table.move(found, 1, #found, #union + 1, union)
        union.size = union.size + found.size
        is_enforced = is_enforced and residuals.is_empty(found.residual)
    end
    if is_enforced then
        union.residual = residuals.derive(compiled, compiled.fields, residuals.copy_clauses(compiled, clause))
    end
    return union
end

local function find_by_words(compiled, clause, max, search)
    local found = word_walks.rarest(compiled.space, clause, max, search.meter)
    if found ~= nil then
        found.residual = compiled
    end
    return found
end

-- Returns the path on which the rows with each value of a relation are found, or nil. For a page, it prefers a sorted one.
local function find_join_path(compiled, relation, query)
    local parameterized = residuals.with_parameter(compiled, relation.near)
    local sorted = query and query.kind == 'page' and paths.find_sorted(parameterized, query)
    local column = sorted and paths.get_parameter_column(sorted)
    if column and column.is_exact and relation.is_exact and residuals.is_empty(residuals.of_path(compiled, sorted, relation)) then
        return sorted
    end
    return paths.find_unsorted(parameterized, relation.collation)
end

--- True if an index can count the matches among some candidates, so that their rows need not be read.
---@param found Candidates
---@param query Query
function sources.can_count(found, query)
    local path = #found == 1 and found[1].path
    local is_whole_count = query.kind == 'count' and query.after == nil
    return is_whole_count and path and residuals.matches_all(found.residual) and sizes.can_count(path)
end

local function find_by_relation(compiled, relation, max, search)
    local path = find_join_path(compiled, relation, search.query)
    local values = path and sources.find_related_values(relation, max, search.meter)
    if values == nil then
        return nil
    end

    local is_enforced = relation.is_exact and paths.get_parameter_column(path).is_exact
    local join = {path = path, values = values, relation = relation}
    local found = {join, residual = residuals.of_path(compiled, path, is_enforced and relation or nil)}
    -- In two cases the cost is the number of lookups, however many rows there are. If the path is sorted (`depth` > 0), the scan of
    -- most values ends at its first row, which sorts after the end of the page. And a count from the index reads no rows.
    if path.depth > 0 or (search.query and sources.can_count(found, search.query)) then
        found.size = #values * #path.prefixes
    else
        found.size = sizes.estimate(path, values, max, search.meter) or math.huge
    end
    return found.size <= max and found or nil
end

-- No index serves a clause of the kind 'not'.
local FIND_BY_CLAUSE = {['or'] = find_by_branches, related = find_by_relation, words = find_by_words}

--- True if a clause of a filter can have candidates.
function sources.has_selective_clause(compiled)
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        if FIND_BY_CLAUSE[clause.kind] ~= nil then
            return true
        end
    end
    return false
end

-- Returns the candidates that `find` has for one part of a filter, a path or a clause, if they are fewer than `best`. Otherwise `best`.
local function choose_smaller(best, find, compiled, part, search)
    local max = best and best.size - 1 or search.max
    if find == nil or max < 0 then
        return best
    end
    return find(compiled, part, max, search) or best
end

--- Returns the candidates of the most selective part of a filter, or nil if each part has too many.
---@param search CandidateSearch
---@return Candidates?
function sources.find(compiled, search)
    local best
    for _, path in ipairs(sources.list_paths(compiled, search.rival)) do
        best = choose_smaller(best, find_by_path, compiled, path, search)
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        best = choose_smaller(best, FIND_BY_CLAUSE[clause.kind], compiled, clause, search)
    end
    return best
end

-- Returns the primary key of a row in a form that can index a Lua table. A key of several fields, a cdata and NaN must be encoded.
local function to_table_key(space, row)
    local first = tuple_fields.read(row, space.key[1].number)
    if #space.key == 1 and type(first) ~= 'cdata' and first == first then
        return first
    end
    return msgpack.encode(orders.read_key(space.key, row))
end

local function skip_duplicates(space, visit)
    local is_seen = {}
    return function(row)
        local id = to_table_key(space, row)
        if is_seen[id] then
            return false
        end
        is_seen[id] = true
        return visit(row)
    end
end

local function visit_path(scan, path, value, visit)
    local meter = scan.meter
    meter:step()
    local cursor = scans.open(scan, path, value)
    local row = cursor:next()
    while row do
        meter:step()
        local is_too_late = visit(row)
        if is_too_late and path.depth > 0 then
            return
        end
        row = cursor:next()
    end
end

local function visit_join(scan, join, visit)
    -- The order of the ids mostly resembles the order of the list, so a descending list begins with the last id. The sooner a page has
    -- its final rows, the fewer rows are added to it only to be dropped again.
    local count = #join.values
    for i = 1, count do
        visit_path(scan, join.path, join.values[scan.descending and count + 1 - i or i], visit)
    end
end

-- The word index has the words of the present rows. So each row that has changed since the moment of the read is a candidate, too.
local function visit_changed_rows(scan, primary, visit)
    local view = scan.meter:find_changed(primary)
    for _, row in ipairs(view and view:get_overlay(primary, scan.meter):list_former_rows() or {}) do
        scan.meter:step(0)
        visit(row)
    end
end

local function visit_walk(scan, walk, visit)
    local meter = scan.meter
    local primary = walk.space.indexes[1].handle
    local options = {descending = scan.descending, last_step = scan.last_step}
    if walk.is_sorted then
        options.after = scan.after
    else
        options.omits = scan.is_id_too_late
    end

    local is_complete = word_walks.run(walk, options, meter, function(key)
        local row = cursors.look_up(primary, key, meter)
        -- The meter counts the tuples that are left to the garbage collector, in order to run it in time.
        meter.garbage = meter.garbage + 1
        return row and visit(row) and walk.is_sorted
    end)
    if is_complete then
        visit_changed_rows(scan, primary, visit)
    end
    return is_complete
end

--- Calls `visit` once for each candidate.
---@param found Candidates
---@param scan Scan For a walk, it can have `is_id_too_late(id)`, which saves reading a row, and the `last_step` of the meter.
---@param visit fun(row: cdata): boolean? Returns true if the row sorts after the end of the page. Later rows can then be skipped.
---@return boolean is_complete False if a walk has stopped at the last step.
function sources.visit(found, scan, visit)
    -- One path has each row once, unless a collation makes two values of a join equal.
    local only = #found == 1 and found[1]
    local has_distinct_keys = only and only.path and (only.relation == nil or only.relation.is_exact)
    if not has_distinct_keys then
        visit = skip_duplicates(found.residual.space, visit)
    end

    for _, source in ipairs(found) do
        if source.values ~= nil then
            visit_join(scan, source, visit)
        elseif source.path ~= nil then
            visit_path(scan, source.path, nil, visit)
        elseif not visit_walk(scan, source, visit) then
            return false
        end
    end
    return true
end

local function find_all_rows(compiled, max, meter)
    local primary = compiled.space.indexes[1]
    -- Lookups also work while a hash index gains or loses rows: moments/moment_cursors.lua.
    if meter.moment ~= nil and not primary.is_tree then
        return nil
    end
    local size = row_versions.estimate_length(primary.handle)
    return size <= max and {{path = paths.whole(primary)}, size = size, residual = compiled} or nil
end

--- True if testing all rows of a space with a filter is faster than reading its candidates.
---@param found Candidates
---@param meter Meter
function sources.is_scan_faster(compiled, found, meter)
    local space = compiled.space
    if found.size <= MANY_CANDIDATES or not meter:can_read_ahead(space) or not block_filters.is_surely_fast(compiled) then
        return false
    end
    return row_versions.estimate_length(space.indexes[1].handle) <= ROWS_PER_CANDIDATE * found.size
end

local function is_one_path(found)
    return #found == 1 and found[1].path ~= nil and found[1].values == nil
end

local function find_related_rows(relation, max, meter)
    local compiled = relation.filters[1]
    local found = sources.find(compiled, {meter = meter, max = max})
    if found == nil then
        return find_all_rows(compiled, max, meter)
    elseif sources.is_scan_faster(compiled, found, meter) then
        return find_all_rows(compiled, math.huge, meter) or found
    end
    return found
end

---@param list RelatedValues
local function list_by_rows(list, relation, found, meter)
    sources.visit(found, {meter = meter}, function(row)
        local value = relations.value_of(relation.far, row)
        if value == nil then
            return
        end
        local key = relations.key_of(relation, value)
        if not list.is_listed[key] and filter.examine(found.residual, row, meter) then
            related_values.add(list, key, value)
        end
    end)
end

---@param list RelatedValues
local function list_by_blocks(list, relation, found, meter)
    local cursor = scans.open({meter = meter}, found[1].path)
    local block = meter:take_block()
    repeat
        sources.list_busy_relations(found.residual, meter)
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        block_filters.keep_matches(block, found.residual, meter)
        related_values.add_block(list, relation, block)
    until not has_more
    meter:give_back(block)
end

---@return RelatedValues?
local function list_matches(relation, max, meter)
    local found = find_related_rows(relation, max, meter)
    if found == nil then
        return nil
    end

    local list = related_values.new(found.size)
    if found.size > MANY_CANDIDATES and is_one_path(found) and meter:can_read_ahead(relation.space) then
        list_by_blocks(list, relation, found, meter)
    else
        list_by_rows(list, relation, found, meter)
    end
    return list
end

---@return RelatedValues?
local function list_all_levels(relation, max, meter)
    -- A row with too many ancestors would belong in the list, but no walk from a matching row leads there. For descendants, a complete
    -- list proves that no row below has a match, at any depth. Only a walk through the whole subtree could tell that it is too deep.
    if relation.limit ~= nil and relation.limit.matches_beyond and not relation.is_list then
        return nil
    end
    local state = meter:state_of(relation)
    if state.walk == nil then
        local matches = list_matches(relation, max, meter)
        state.walk = matches and tree_lists.begin(matches, relation, meter)
    end
    return state.walk and tree_lists.complete(state.walk, max)
end

--- Returns the distinct values that the field `near` of a row can have to match a relation, such as the ids of the caller's
--- organizations. Returns nil if that needs more than `max` related rows. The meter caches the result for the rest of the read.
---@param meter Meter
---@return any[]?
function sources.find_related_values(relation, max, meter)
    local state = meter:state_of(relation)
    local findings = state.findings
    -- Another read of the request can have completed the list in the meantime.
    state.list = state.list or (findings and findings.list)
    if state.list ~= nil then
        return state.list.values
    elseif max <= (state.exceeded_max or -1) then
        return nil
    end

    local list_values = relation.is_recursive and list_all_levels or list_matches
    local list = list_values(relation, max, meter)
    if list == nil then
        state.exceeded_max = max
        return nil
    end
    state.list = list
    if findings ~= nil then
        findings.list = list
        rule_memory.note_growth(findings, list.count)
    end
    return list.values
end

--- Returns how many related rows a long read may scan to list a relation, after it has spent these steps on lookups.
function sources.count_affordable_rows(lookup_steps, meter)
    local rows = math.max(CHEAP_LIST_ROWS, LISTED_ROWS_PER_STEP * lookup_steps)
    return math.min(rows, MAX_LISTED_ROWS - (meter.listed_count or 0))
end

-- Returns the ids of all matches of a relation, or false if they do not fit into a set.
---@return IdSet|false
local function scan_ids(relation, meter)
    local compiled = relation.filters[1]
    local set = id_sets.new()
    local cursor = scans.open({meter = meter}, paths.whole(relation.space.indexes[1]))
    local block = meter:take_block()
    local fits
    repeat
        sources.list_busy_relations(compiled, meter)
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        block_filters.keep_matches(block, compiled, meter)
        fits = id_sets.add_block(set, block, relation.far)
    until not has_more or not fits
    meter:give_back(block)
    return fits and set
end

local function can_have_id_set(relation, meter)
    local has_integers = columns.kind_of(relation.near) == 'integer' and columns.kind_of(relation.far) == 'integer'
    return has_integers and not relation.is_recursive and relations.can_scan(relation, meter)
end

---@param state RelationState
local function try_listing(relation, state, meter)
    state.next_listing_at = 2 * state.lookup_steps
    state.awaits_listing = false
    local values = sources.find_related_values(relation, sources.count_affordable_rows(state.lookup_steps, meter), meter)
    if values ~= nil then
        meter.listed_count = (meter.listed_count or 0) + #values
        meter:allow_last_scan()
        return
    end

    local row_count = row_versions.estimate_length(relation.space.indexes[1].handle)
    local can_scan_ids = state.id_set == nil and can_have_id_set(relation, meter)
    if row_count > LISTED_ROWS_PER_STEP * state.lookup_steps then
        -- The call that continues a stopped read counts its lookups from 0. If each call stopped before the next try, none would list.
        state.awaits_listing = can_scan_ids or row_count <= MAX_LISTED_ROWS
    elseif can_scan_ids then
        state.id_set = scan_ids(relation, meter)
        meter:allow_last_scan()
    end
end

local function list_if_busy(relation, meter)
    local state = meter:state_of(relation)
    if state.list ~= nil or state.id_set or not relations.can_list(relation) or not meter:can_read_ahead(relation.space) then
        return
    elseif state.lookup_steps >= (state.next_listing_at or MANY_LOOKUP_STEPS) then
        try_listing(relation, state, meter)
    end
    if state.awaits_listing then
        meter:allow_slices(state.lookup_steps / FEWEST_STEPS_PER_SLICE)
    end
end

--- Lists the matches of those relations of a filter for which the read has looked up many values, as a hash join does. The more
--- lookups there were, the more related rows may be read for that.
---@param meter Meter
function sources.list_busy_relations(compiled, meter)
    if compiled.clauses ~= nil and meter.kind == 'long' then
        relations.visit(compiled, function(relation) list_if_busy(relation, meter) end)
    end
end

return sources
