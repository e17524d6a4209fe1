-- Filters, as the gateway sends them. All keys must match:
--
--   <field>    {operator = operand}, see read/conditions.lua
--   $and, $or  a list of filters
--   $not       a filter
--   $related   a list of relations (read/relations.lua); the `filter` of each must match a related row
--   $search    {fields, text}: these fields together have the words of the text (values/words.lua)
--
-- A compiled filter is {space, fields, by_number, clauses, size}. `fields` has the conditions of each field. A clause is
-- {kind, filters}, of the kind 'or', 'not', 'related' (it is also the relation), 'words' (it has `searched` fields and `terms`) or
-- 'derived' (its `field_filter` has the conditions on a derived field). `clauses` is nil if there are none.
-- `size` counts the conditions that a row can be tested for. With a `coverage` (read/coverage.lua), only its rows match.
--
-- The rule of a caller (read/rules.lua) is added to its filter, so that indexes serve both. Its parts have `is_rule`, and `access`
-- keeps it for get_rule(). Neither the budget nor the advice of a read concerns it.
local conditions = require('records.read.conditions')
local relations = require('records.read.relations')
local repeated_rules = require('records.read.repeated_rules')
local residuals = require('records.read.residuals')
local rule_walks = require('records.read.rule_walks')
local tuple_fields = require('records.values.tuple_fields')
local validation = require('records.values.validation')
local words = require('records.values.words')

local filter = {}

-- Testing this many conditions takes about as long as reading a row.
local CONDITIONS_PER_ROW = 8
-- Searching this many bytes counts as a further row.
local BYTES_PER_ROW = 4000

local SEARCH = validation.set({'fields', 'text'})

local function has_words(clause, row, meter)
    local text = words.text_of(clause.searched, row)
    if #text > BYTES_PER_ROW then
        meter:charge('filter', #text / BYTES_PER_ROW, clause.searched_space)
        meter:check()
    end
    return words.match(clause.terms, text)
end

local function matches_relation(relation, row, meter)
    local value = relations.value_of(relation.near, row)
    if value == nil then
        return false
    end
    local has_match = relation.limit and rule_walks.has_match or relations.has_match
    return has_match(relation, value, meter, filter.examine)
end

local MATCHES = {
    words = has_words,
    derived = function(clause, row) return conditions.matches(clause.field_filter, clause.field_filter.field.derivation.compute(row)) end,
    ['or'] = function(clause, row, meter)
        for _, branch in ipairs(clause.filters) do
            if filter.matches(branch, row, meter) then
                return true
            end
        end
        return false
    end,
    ['not'] = function(clause, row, meter) return not filter.matches(clause.filters[1], row, meter) end,
    related = matches_relation,
}

function filter.matches_clause(clause, row, meter)
    return MATCHES[clause.kind](clause, row, meter)
end

-- True if the row matches. Only clauses need the meter (read/meters.lua).
function filter.matches(compiled, row, meter)
    for _, one in ipairs(compiled.fields) do
        if not conditions.matches(one, tuple_fields.read(row, one.field.number)) then
            return false
        end
    end
    for i = 1, compiled.clauses and #compiled.clauses or 0 do
        local clause = compiled.clauses[i]
        if not MATCHES[clause.kind](clause, row, meter) then
            return false
        end
    end
    return compiled.coverage == nil or compiled.coverage:has(row)
end

-- Like matches(), and accounts for the work: it charges the budget, if the read has one, for a row that the caller can see.
function filter.examine(compiled, row, meter)
    if meter.budget ~= nil and meter.budget.advice.filter ~= nil then
        local rule = filter.get_rule(compiled)
        if rule ~= nil and not filter.matches(rule, row, meter) then
            return false
        end
        meter:charge('filter', compiled.is_rule and 0 or math.max(1, compiled.size / CONDITIONS_PER_ROW), compiled.space)
    end
    local is_match = filter.matches(compiled, row, meter)
    -- A condition can take milliseconds on one long string.
    if compiled.tests_strings then
        meter:check()
    end
    return is_match
end

local add, new

local function add_clause(compiled, clause, branches, access)
    clause.filters, clause.is_rule = clause.filters or {}, compiled.is_rule
    compiled.has_relations = compiled.has_relations or clause.kind == 'related'
    for i, branch in ipairs(branches) do
        local space = clause.space or compiled.space
        local inner = clause.filters[i] or compiled.is_rule and filter.compile_rule(space, branch)
            or clause.kind == 'related' and filter.compile(space, branch, access) or new(space, branch)
        clause.filters[i], compiled.has_relations = inner, compiled.has_relations or inner.has_relations
        compiled.tests_strings = compiled.tests_strings or inner.tests_strings
        compiled.has_derived = compiled.has_derived or inner.has_derived
        compiled.can_be_too_deep = compiled.can_be_too_deep or inner.can_be_too_deep or (clause.is_recursive and not clause.limit)
        compiled.size = compiled.size + (clause.kind == 'related' and 1 or inner.size)
    end
    compiled.clauses = compiled.clauses or {}
    table.insert(compiled.clauses, clause)
end

-- Joins the operators of a field that occurs twice, so that two bounds are one range.
local function add_field(compiled, field, operands)
    local earlier = compiled.by_number[field.number]
    if earlier ~= nil then
        operands = table.copy(operands)
        for name, operand in pairs(earlier.operands) do
            if operands[name] ~= nil then
                add_clause(compiled, {kind = 'or'}, {{[field.name] = {[name] = operands[name]}}})
            end
            operands[name] = operand
        end
    end
    local one = conditions.compile(compiled.space, field, operands)
    one.is_rule = compiled.is_rule and (earlier == nil or earlier.is_rule)
    one.operands = operands
    local place = 1
    while compiled.fields[place] ~= earlier do
        place = place + 1
    end
    compiled.fields[place], compiled.by_number[field.number] = one, one
    compiled.tests_strings = compiled.tests_strings or field.type_name == 'string'
    compiled.size = compiled.size + 1
end

-- Where it can, restates the conditions on a derived field as conditions on stored fields, which indexes serve.
local function add_derived_field(compiled, field, operands)
    local derivation = field.derivation
    local field_filter = conditions.compile(compiled.space, field, operands)
    local is_restated = derivation.restate ~= nil and not field_filter.matches_null
    if is_restated and derivation.rule ~= nil then
        -- The rule is not compiled again, so that its relations share their caches with the field.
        compiled.clauses = compiled.clauses or {}
        table.insert(compiled.clauses, {kind = 'or', filters = {derivation.rule}})
        compiled.has_relations = compiled.has_relations or derivation.rule.has_relations
    end
    if is_restated then
        add(compiled, derivation.restate(operands))
    end
    if not is_restated or (field_filter.matches_other and derivation.drops_invalid_values) then
        add_clause(compiled, {kind = 'derived', space = compiled.space, field_filter = field_filter}, {})
        compiled.has_derived = true
        compiled.size = compiled.size + 1
    end
end

local function add_words(compiled, given)
    validation.check_keys(given, SEARCH, 'a search')
    local clause = {kind = 'words', searched_space = compiled.space, searched = {}, terms = words.terms_of(given.text)}
    for i, name in ipairs(given.fields) do
        clause.searched[i] = compiled.space.by_name[name] or validation.refuse('%s in a search', tostring(name))
    end
    add_clause(compiled, clause, {})
    compiled.size = compiled.size + #clause.terms
end

local function add_passage_test(relation, given)
    local through = filter.compile_rule(relation.space, given)
    relation.through = through
    relation.can_pass = function(row, meter) return filter.matches(through, row, meter) end
end

-- The branches of $and become part of the filter itself, where the choice of an index sees them.
function add(compiled, given)
    local space = compiled.space
    for key, value in pairs(given) do
        local field = space.by_name[key]
        if field ~= nil and field.derivation ~= nil then
            add_derived_field(compiled, field, value)
        elseif field ~= nil then
            add_field(compiled, field, value)
        elseif key == '$and' or (key == '$or' and #value == 1) then
            for _, branch in ipairs(value) do
                add(compiled, branch)
            end
        elseif key == '$or' then
            add_clause(compiled, {kind = 'or'}, value)
        elseif key == '$not' then
            add_clause(compiled, {kind = 'not'}, {value})
        elseif key == '$search' then
            add_words(compiled, value)
        elseif key == '$related' then
            local parse = compiled.is_rule and repeated_rules.parse_relation or relations.parse
            for _, relation in ipairs(value) do
                local clause = parse(space, relation)
                if relation.through ~= nil then
                    add_passage_test(clause, relation.through)
                end
                add_clause(compiled, clause, {relation.filter or {}}, relation.access)
            end
        else
            validation.refuse('%s in a filter', tostring(key))
        end
    end
end

function new(space, given, is_rule)
    local compiled = {space = space, fields = {}, by_number = {}, ranges = {}, size = 0, is_rule = is_rule}
    if given ~= nil then
        add(compiled, given)
    end
    return compiled
end

-- A gateway whose declaration lacks the rules would show all rows.
function filter.require_access(space, access)
    if space.has_rules and access == nil then
        local text = '%s has rules by row, which this gateway lacks: give it the released config.yaml, and send it SIGHUP'
        validation.explain(text:format(space.declared_name))
    end
end

-- Inside a rule, no other rule applies.
function filter.compile_rule(space, given)
    return new(space, given, true)
end

-- A derived value or a walk in a tree can fail, and no error may tell of a hidden row.
local function test_rule_first(compiled)
    local clauses = {}
    for _, clause in ipairs(compiled.clauses) do
        table.insert(clauses, clause.is_rule and 1 or #clauses + 1, clause)
    end
    compiled.clauses = clauses
end

function filter.compile(space, given, access)
    filter.require_access(space, access)
    local compiled = new(space, given)
    if access ~= nil and next(access) ~= nil then
        local size = compiled.size
        compiled.is_rule = true
        add(compiled, access)
        compiled.is_rule, compiled.size, compiled.access = nil, size, {given = access}
        if compiled.has_derived or compiled.can_be_too_deep then
            test_rule_first(compiled)
        end
    end
    return compiled
end

-- The rule of the caller alone, or nil if the filter has none.
function filter.get_rule(compiled)
    local access = compiled.access
    if access ~= nil and access.rule == nil then
        access.rule = filter.compile_rule(compiled.space, access.given)
    end
    return access and access.rule
end

-- A copy of a filter with further conditions on a field. They are free of charge.
function filter.with_conditions(compiled, field, operands)
    local copy = residuals.derive(compiled, table.move(compiled.fields, 1, #compiled.fields, 1, {}), residuals.copy_clauses(compiled))
    add_field(copy, field, operands)
    copy.size = compiled.size
    return copy
end

return filter
