-- Evaluates row-level rules on single rows, without a yield in memtx. The gateway fills the claims of a caller into the rules of
-- config.yaml, and sends the resulting filter as `access`. For a list, read/filter.lua adds that filter to the client's instead.
--
-- A relation is a clause of a filter that a related row in another space must match; `filters[1]` is the filter for that row.
-- A meter (read/meters.lua) counts the rows that an evaluation reads, and caches the result of each relation by the joined value.
local bit = require('bit')
local fibers = require('replicaset.fibers')
local filter = require('records.read.filter')
local fun = require('fun')
local grants = require('records.read.grants')
local log = require('records.changes.log')
local meters = require('records.read.meters')
local recorder = require('records.changes.recorder')
local relations = require('records.read.relations')
local sources = require('records.read.sources')

local rules = {
    -- The number of related rows that may be read with one meter: about 20 ms.
    MAX_ROWS = 20000,
}

-- If at most this many rows can match the filter of a relation, they are read at once. A write does that for each of its steps.
local FEW_ROWS = 8
-- The most matches of a relation that are read in place of long lists of related rows.
local MAX_LISTED_ROWS = 500
-- The part of the change log that confirm_written() reads at a time.
local LOG_LIMITS = {entries = 100, bytes = 2 ^ 18}
-- The fields of an entry of that log.
local ENTRY = {number = 2, kind = 4, row = 6}
-- The metatable of a cache that has all matches of its relation: any other value does not match.
local COMPLETE_CACHE = {__index = function() return false end}

--- Reads all matches of a one-to-many relation, if that is no dearer than the rows that were read for single values so far. Each
--- attempt allows twice as many rows as the previous one, so a relation costs a small multiple of the cheaper way.
---@param rows_read integer
---@param meter Meter
---@return boolean is_listed
function rules.list_if_cheaper(relation, rows_read, meter)
    local is_power_of_two = bit.band(rows_read, rows_read - 1) == 0
    if not is_power_of_two or rows_read <= FEW_ROWS then
        return false
    end
    local max = math.min(rows_read, MAX_LISTED_ROWS)
    if relations.can_scan(relation, meter) then
        max = sources.count_affordable_rows(rows_read, meter)
    end
    return sources.find_related_values(relation, max, meter) ~= nil
end

local function use_for_single_rows(meter)
    meter.list_if_cheaper = rules.list_if_cheaper
    meter.has_no_planner = true
    return meter
end

-- Returns a meter that raises {exceeded} after MAX_ROWS rows.
function rules.new_meter()
    return use_for_single_rows(meters.bounded({rows = rules.MAX_ROWS, seconds = math.huge}))
end

-- True if a filter has a relation, at any depth, to a space of the given engine: vinyl if `is_vinyl`, otherwise memtx.
function rules.reads_engine(compiled_filter, is_vinyl)
    for i = 1, compiled_filter.clauses and #compiled_filter.clauses or 0 do
        local clause = compiled_filter.clauses[i]
        if clause.kind == 'related' and clause.space.is_vinyl == is_vinyl then
            return true
        end
        for _, nested in ipairs(clause.filters) do
            if rules.reads_engine(nested, is_vinyl) then
                return true
            end
        end
    end
    return false
end

-- True if a filter has a relation, at any depth, to the space with this stored name.
function rules.reads_space(compiled_filter, name)
    local is_read = false
    relations.visit(compiled_filter, function(relation)
        is_read = is_read or relation.space.name == name or rules.reads_space(relation.filters[1], name)
    end)
    return is_read
end

-- Caches in the meter all matches of each one-to-many relation that few rows match, such as "a department that has this employee".
function rules.prepare(compiled_filter, meter)
    relations.visit(compiled_filter, function(relation)
        rules.prepare(relation.filters[1], meter)
        local values = relation.is_list and sources.find_related_values(relation, FEW_ROWS, meter)
        if values then
            local cache = meter:cache(relation.original or relation)
            for _, value in ipairs(values) do
                cache[relations.key_of(relation, value)] = true
            end
            setmetatable(cache, COMPLETE_CACHE)
        end
    end)
end

local function all_match(compiled_filter, rows, meter)
    for _, row in ipairs(rows) do
        if not filter.matches(compiled_filter, row, meter) then
            return false
        end
    end
    return true
end

-- True if all rows match the filter now. Raises {exceeded} if that needs more than MAX_ROWS related rows.
function rules.hold(compiled_filter, rows)
    local meter = rules.new_meter()
    rules.prepare(compiled_filter, meter)
    return all_match(compiled_filter, rows, meter)
end

-- Calls `test` with a meter that has the limits of a long read. Its yields reveal nothing: the rows of the read were read before each
-- related row that it caches.
---@param read_meter Meter
local function test_with_yields(test, read_meter)
    local meter = use_for_single_rows(meters.long({deadline_at = read_meter.deadline_at, steps = read_meter.max_steps}))
    local function close_meter()
        meter:close()
    end
    return fibers.finally(close_meter, test, meter)
end

-- Raises a reply unless a test of rules passes after a read. `test_at_once` can raise {exceeded}; `test` then gets a meter that yields.
---@param read_meter Meter
local function confirm_by(test_at_once, test, read_meter)
    local is_evaluated, result = pcall(test_at_once)
    if not is_evaluated then
        local is_exceeded = type(result) == 'table' and result.exceeded ~= nil
        if not is_exceeded or read_meter.kind == 'bounded' then
            error(result, 0)
        elseif read_meter.kind == 'short' then
            meters.defer()
        end
        result = test_with_yields(test, read_meter)
    end
    if not result then
        error({status = 'not_applied', code = 'TRY_AGAIN', message = 'The rows of a rule have changed during the read'}, 0)
    end
end

-- Raises a reply unless the caller can still see the rows of a read. A read keeps its cached results of relations across yields.
-- During a yield, the caller can lose access, and a row can be written after that. The outdated cache would reveal that row.
-- Can yield.
function rules.confirm(compiled_filter, rows, meter)
    local rule = #rows > 0 and meter:has_yielded() and filter.get_rule(compiled_filter)
    if not rule or not rule.has_relations then
        return
    end
    local function test(rule_meter)
        return all_match(rule, rows, rule_meter)
    end
    confirm_by(function() return rules.hold(rule, rows) end, test, meter)
end

-- True if a read with this filter caches results of the caller's rule, which a write during a yield can outdate.
local function can_be_outdated(compiled_filter)
    local rule = filter.get_rule(compiled_filter)
    return rule ~= nil and rule.has_relations == true
end

-- Adds the filters of the related spaces that a client's filter tests, each of which has the caller's rule for its space.
local function add_related_filters(compiled_filter, filters)
    relations.visit(compiled_filter, function(relation)
        if not relation.is_rule then
            table.insert(filters, relation.filters[1])
            add_related_filters(relation.filters[1], filters)
        end
    end)
end

-- Lists the filters of a query whose rows the read does not keep. Rows and pages confirm the query's own rule themselves.
---@param query Query
local function list_filters_to_confirm(query)
    local filters = {}
    for _, compiled in ipairs(query.derived and query.derived.filters or {}) do
        table.insert(filters, compiled)
        add_related_filters(compiled, filters)
    end
    if query.kind == 'count' or query.kind == 'groups' then
        table.insert(filters, query.filter)
    end
    add_related_filters(query.filter, filters)
    return fun.filter(can_be_outdated, filters):totable()
end

--- True if a read that yields must evaluate its grants again, which can take as long as the read.
---@param query Query
function rules.lacks_log(query)
    for _, compiled in ipairs(list_filters_to_confirm(query)) do
        if recorder.last_number(compiled.space.name) == nil then
            return true
        end
    end
    return false
end

-- Like confirm(), for a count or groups, which do not keep their rows. Only the rows that were written during the read can be new to
-- the caller, and the change log has these rows.
---@param since integer The result of recorder.last_number() at the start of the read.
---@param meter Meter It must have kept its caches.
local function confirm_written(compiled_filter, since, meter)
    local last = recorder.last_number(compiled_filter.space.name) or since
    while since < last do
        local entries = log.read(compiled_filter.space.name, since, LOG_LIMITS)
        local accepted_rows = {}
        for _, entry in ipairs(entries) do
            local row = entry[ENTRY.kind] == 'change' and entry[ENTRY.row]
            -- This test uses the same cached relations as the read.
            if type(row) == 'table' and filter.matches(compiled_filter, row, meter) then
                table.insert(accepted_rows, row)
            end
            meter:step()
        end
        rules.confirm(compiled_filter, accepted_rows, meter)
        since = #entries > 0 and entries[#entries][ENTRY.number] or last
    end
end

-- Like confirm_written(), for a relation in the rule of a space that has no change log.
---@param meter Meter
local function confirm_grants(relation, meter)
    local values = grants.list_doubtful(relation, meter)
    local function test(rule_meter)
        for _, value in ipairs(values) do
            if filter.has_related_row(relation, value, rule_meter) ~= relation.grants.result then
                return false
            end
        end
        return true
    end
    confirm_by(function() return test(rules.new_meter()) end, test, meter)
end

--- Call it before a read that can yield. Returns the function that confirms, after the read, the rules of the rows that it has not kept.
--- That function raises a reply like confirm(). Returns nil if the query has no such rule.
---@param query Query
---@param meter Meter
---@return function?
function rules.prepare_confirmation(query, meter)
    local filters = list_filters_to_confirm(query)
    if #filters == 0 then
        return nil
    end
    local last_changes = {}
    local watched_relations = {}
    for _, compiled in ipairs(filters) do
        last_changes[compiled] = recorder.last_number(compiled.space.name)
        if last_changes[compiled] == nil then
            grants.watch(compiled, watched_relations)
        end
    end
    meter:keep_caches()

    return function()
        for compiled, last_change in pairs(last_changes) do
            confirm_written(compiled, last_change, meter)
        end
        for _, relation in ipairs(meter:has_yielded() and watched_relations or {}) do
            confirm_grants(relation, meter)
        end
    end
end

return rules
