-- Applies a filter (read/filter.lua), or the comparison with a key (read/orders.lua), to a block of rows (blocks/blocks.lua). The
-- results are those of the functions for a single row, which decide whatever a precheck leaves open (blocks/field_tests.lua).
local columns = require('records.blocks.columns')
local conditions = require('records.read.conditions')
local field_tests = require('records.blocks.field_tests')
local filter = require('records.read.filter')
local hot_loops = require('records.values.hot_loops')
local id_sets = require('records.read.id_sets')
local indexes = require('records.catalog.indexes')
local prechecks = require('records.blocks.prechecks')
local relations = require('records.read.relations')
local residuals = require('records.read.residuals')
local tuple_fields = require('records.values.tuple_fields')
local verdicts = require('records.blocks.verdicts')

hot_loops.add_module()

local block_filters = {}

-- True if a precheck can take a value of a wrong type for a valid one: another program can store strings that are no UTF-8 or no dates.
local function can_misjudge(space, field)
    return space.is_existing and columns.kind_of(field) == 'content'
end

local function compile_field(space, field_filter, meter)
    local field = field_filter.field
    local checks = {}
    for i, condition in ipairs(field_filter.conditions) do
        checks[i] = condition.precheck(field, condition.operand)
    end
    local precheck = verdicts.all(checks)
    if can_misjudge(space, field) then
        precheck = verdicts.distrusting(precheck, verdicts.of(not field_filter.matches_other))
    end

    local function decide(row)
        return (verdicts.of(conditions.matches(field_filter, tuple_fields.read(row, field.number))))
    end
    return field_tests.new({field = field, precheck = precheck, decide = decide}, meter)
end

local compile

---@type table<string, fun(clause: table, meter: Meter): BlockTest>
local COMPILE_CLAUSE = {}

COMPILE_CLAUSE['or'] = function(clause, meter)
    local branches = {}
    for i, branch in ipairs(clause.filters) do
        branches[i] = compile(branch, meter)
    end
    return verdicts.any(branches)
end

COMPILE_CLAUSE['not'] = function(clause, meter)
    return verdicts.negate(compile(clause.filters[1], meter))
end

function COMPILE_CLAUSE.derived(clause, meter)
    return compile_field(clause.space, clause.field_filter, meter)
end

-- Returns the test that gives the verdict NO to a row if none of the fields has a word.
local function compile_word(fields, word, meter)
    local tests = {}
    for i, field in ipairs(fields) do
        local precheck = prechecks.can_have_word(field, word)
        tests[i] = function(block, selection)
            columns.locate(block, selection, field)
            precheck(block, selection)
            meter:pause()
        end
    end
    return verdicts.any(tests)
end

function COMPILE_CLAUSE.words(clause, meter)
    local function decide(row)
        return (verdicts.of(filter.matches_clause(clause, row, meter)))
    end
    local by_row = field_tests.by_row(decide, meter)
    -- Another program can store invalid UTF-8, which a search takes for spaces.
    if clause.searched_space.is_existing then
        return by_row
    end

    local word_tests = {}
    for i, term in ipairs(clause.terms) do
        word_tests[i] = compile_word(clause.searched, term.word, meter)
    end
    return verdicts.first_decided({verdicts.distrusting(verdicts.all(word_tests), verdicts.YES), by_row})
end

-- Returns the test of a relation whose matches sources.find_related_values() has listed.
---@param list RelatedValues
local function compile_listed(relation, list, meter)
    local function decide(row)
        local value = relations.value_of(relation.near, row)
        return (verdicts.of(value ~= nil and list.is_listed[relations.key_of(relation, value)] == true))
    end
    local precheck = prechecks.among_ids(relation.near, list.values, verdicts.NO)
    return field_tests.new({field = relation.near, precheck = precheck, decide = decide}, meter)
end

function COMPILE_CLAUSE.related(relation, meter)
    local state = meter:state_of(relation)
    local function look_up(row)
        local steps_before = meter.steps
        local is_match = filter.matches_clause(relation, row, meter)
        state.lookup_steps = state.lookup_steps + (meter.steps - steps_before)
        return (verdicts.of(is_match))
    end
    local test = field_tests.new({field = relation.near, decide = look_up}, meter)
    local uses_list = false
    return function(block, selection)
        if not uses_list and state.list ~= nil and relations.can_list(relation) then
            test = compile_listed(relation, state.list, meter)
            uses_list = true
        elseif not uses_list and state.id_set then
            local precheck = id_sets.build_precheck(state.id_set, relation.near)
            test = field_tests.new({field = relation.near, precheck = precheck, decide = look_up}, meter)
            uses_list = true
        end
        test(block, selection)
    end
end

local function compile_coverage(coverage)
    return function(block, selection)
        local buckets = coverage:read_buckets(block, selection)
        local is_covered = coverage.covered.has
        for i = 1, selection.count do
            local position = selection.positions[i]
            block.verdicts[position] = verdicts.of(is_covered[buckets[position]])
        end
    end
end

-- The plans of a read share the parts of its filter. So each part is compiled once, and keeps the verdicts that it remembers.
---@param meter Meter
function compile(compiled, meter)
    local test_of = meter:cache(block_filters)
    local tests = {}
    for _, field_filter in ipairs(compiled.fields) do
        test_of[field_filter] = test_of[field_filter] or compile_field(compiled.space, field_filter, meter)
        table.insert(tests, test_of[field_filter])
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        test_of[clause] = test_of[clause] or COMPILE_CLAUSE[clause.kind](clause, meter)
        table.insert(tests, test_of[clause])
    end
    if compiled.coverage ~= nil and not compiled.coverage.is_whole then
        table.insert(tests, compile_coverage(compiled.coverage))
    end
    return verdicts.all(tests)
end

--- False if a filter can need the test of a single row for most rows of a block.
function block_filters.is_surely_fast(compiled)
    for _, field_filter in ipairs(compiled.fields) do
        if field_filter.field.collation ~= nil or field_filter.field.type.convert ~= nil then
            return false
        end
    end
    for _, clause in ipairs(residuals.get_clauses(compiled)) do
        if clause.kind == 'words' or clause.kind == 'derived' then
            return false
        end
        for _, branch in ipairs(clause.filters) do
            if clause.kind ~= 'related' and not block_filters.is_surely_fast(branch) then
                return false
            end
        end
    end
    return true
end

--- Keeps only the rows in a selection that match a filter.
---@param block Block
---@param selection Selection
---@param meter Meter
function block_filters.narrow(block, selection, compiled, meter)
    if residuals.matches_all(compiled) then
        return
    end
    local test_of = meter:cache(block_filters)
    test_of[compiled] = test_of[compiled] or compile(compiled, meter)
    verdicts.narrow(block, selection, test_of[compiled])
end

--- Like narrow(), for the block's own selection.
function block_filters.keep_matches(block, compiled, meter)
    block_filters.narrow(block, block.selection, compiled, meter)
end

-- Returns the test of one part of an order. It leaves the rows with an equal value undecided.
---@param part SortPart
---@param comparison {value: any, less: Verdict, greater: Verdict}
local function compile_part(space, part, comparison, meter)
    local field = part.field
    local value = comparison.value
    local function decide(row)
        return (prechecks.to_verdict(part.compare(tuple_fields.read(row, field.number), value), comparison))
    end

    local precheck
    if part.ordering ~= indexes.DECLARED_ORDERING then
        return field_tests.by_row(decide, meter)
    elseif value == nil and field.default == nil and not space.is_existing and field.type.convert == nil then
        precheck = prechecks.not_null(comparison.greater)
    elseif value == nil then
        precheck = prechecks.compare(field, field.default, comparison)
    elseif field.type.has(value) then
        precheck = prechecks.compare(field, value, comparison)
    end
    if precheck ~= nil and can_misjudge(space, field) then
        -- A value of a wrong type sorts first.
        precheck = verdicts.distrusting(precheck, comparison.greater)
    end
    return field_tests.new({field = field, precheck = precheck, decide = decide}, meter)
end

---@param side 'before'|'after'
local function compile_key(query, side, key, meter)
    local tests = {}
    for i, part in ipairs(query.parts) do
        local wants_less = (side == 'before') ~= part.descending
        local comparison = {value = key[part.slot], less = verdicts.of(wants_less), greater = verdicts.of(not wants_less)}
        tests[i] = compile_part(query.space, part, comparison, meter)
    end
    return verdicts.first_decided(tests)
end

--- Returns a function that keeps only the rows in the selection of a block that sort on one side of a key. Without a key, it keeps all.
---@param query Query
---@param side 'before'|'after'
---@param meter Meter
---@return fun(block: Block, key: any[]?)
function block_filters.new_bound(query, side, meter)
    local compiled_key, test
    return function(block, key)
        if key == nil or block.selection.count == 0 then
            return
        elseif key ~= compiled_key then
            test = compile_key(query, side, key, meter)
            compiled_key = key
        end
        verdicts.narrow(block, block.selection, test)
    end
end

return block_filters
