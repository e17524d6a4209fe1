-- The kinds of derived fields (read/derived_fields.lua). Each function here gives a new field its type and its `derivation`, from
-- a definition in the request: docs/protocol.md#derived-fields.
local arithmetic = require('records.values.arithmetic')
local block_filters = require('records.read.block_filters')
local blocks = require('records.blocks.blocks')
local collated_fields = require('records.catalog.collated_fields')
local columns = require('records.blocks.columns')
local derived_columns = require('records.blocks.derived_columns')
local ffi = require('ffi')
local filter = require('records.read.filter')
local hot_loops = require('records.values.hot_loops')
local json_numbers = require('records.values.json_numbers')
local related_totals = require('records.read.related_totals')
local relations = require('records.read.relations')
local row_values = require('records.values.row_values')
local types = require('records.values.types')
local validation = require('records.values.validation')

hot_loops.add_module()

---@class Derivation
---@field compute fun(row: cdata): any Returns nil for null. Can yield.
---@field compute_block fun(block: Block, selection: Selection, field: table)? A faster way for blocks/derived_columns.lua.
---@field restate (fun(operands: table): table)? Returns a filter that indexes can serve, for conditions that null does not match.
---@field drops_invalid_values boolean? True if that filter can match NaN or a value of another type, which are null here.
---@field rule table? A compiled filter that rows must match in addition to the result of restate().
---@field masked_field table? A stored field that has the same value wherever this field is not null.

---@type table<string, fun(field: table, definition: table, space: table)>
local derivations = {}

local function find_operand(space, name)
    return space.by_name[name] or space.pending_by_name[name] or validation.refuse('%s in a derived field', tostring(name))
end

local function set_type(field, name)
    field.type_name = name
    field.type = types[name] or validation.refuse('the type %s', tostring(name))
end

local function copy_type(field, operand, operand_space)
    field.derivation.drops_invalid_values = operand.type.number_kind == 'float' or row_values.can_have_other_types(operand_space, operand)
    field.type_name = operand.type_name
    field.type = operand.type
    field.collation = operand.collation
    field.max = operand.max
end

-- A value of a related row, or the count, sum, minimum or maximum of a list.
function derivations.related(field, definition, space)
    local scope = space.catalog
    local given = definition.relation
    local relation = relations.parse(space, given)
    relation.filters = {filter.compile(relation.space, given.filter, given.access)}

    local take = definition.take
    local total = {field = field, take = take, relation = relation}
    total.reducer = related_totals.REDUCERS[take] or validation.refuse('%s in a derived field', tostring(take))
    if take ~= 'count' then
        total.operand = find_operand(relation.space, definition.field)
    end
    if definition.rule ~= nil then
        total.reference_rule = filter.compile(space, nil, definition.rule)
    end

    if take == 'count' or take == 'sum' then
        set_type(field, definition.type)
        total.without_rows = arithmetic.apply(field, 'add', 0, 0)
    else
        copy_type(field, total.operand, relation.space)
    end

    -- A query runs again with another meter if its short read is deferred.
    local state
    local function open_state()
        if state == nil or state.meter ~= scope.meter then
            state = related_totals.begin(total, scope.meter)
        end
        return state
    end

    function field.derivation.compute(row)
        return (related_totals.compute(total, open_state(), row))
    end

    if total.reference_rule == nil then
        function field.derivation.compute_block(block, selection)
            derived_columns.set(block, selection, field, related_totals.compute_block(total, open_state(), block, selection))
        end
    end

    if take == 'value' then
        function field.derivation.restate(operands)
            local restated = table.copy(given)
            restated.filter = {[definition.field] = operands}
            return {['$related'] = {restated}}
        end
    end
end

-- The value of another field in the rows that match a rule, and null in all others.
function derivations.visible(field, definition, space)
    local scope = space.catalog
    local operand = find_operand(space, definition.field)
    local rule = filter.compile(space, nil, definition.rule)
    copy_type(field, operand, space)

    field.derivation.rule = rule
    if operand.derivation == nil then
        field.derivation.masked_field = operand
    end
    function field.derivation.restate(operands)
        return {[definition.field] = operands}
    end

    function field.derivation.compute(row)
        if not filter.matches(rule, row, scope.meter) then
            return nil
        end
        return (row_values.read_valid(space, operand, row))
    end

    local is_shown_as_stored = operand.derivation == nil and not row_values.can_have_other_types(space, operand)
    -- columns.locate() fills in the default of a number.
    if is_shown_as_stored and (operand.default == nil or columns.has_numbers(operand)) then
        local visible = blocks.new_selection()
        function field.derivation.compute_block(block, selection)
            ffi.copy(visible, selection, ffi.sizeof(selection))
            block_filters.narrow(block, visible, rule, scope.meter)
            local column = derived_columns.open(block, selection, field)
            columns.locate(block, visible, operand)
            derived_columns.copy(visible, columns.encoded, column.pointers)
        end
    end
end

local function refuse_json_number(space, field, row)
    if field.type.number_kind ~= 'integer' then
        return arithmetic.refuse(space, field, row)
    end
    local problem = 'is a fraction, or outside the range of the type %s: correct the number in JSON, or declare the type decimal'
    return arithmetic.refuse(space, field, row, problem:format(field.type_name))
end

-- Returns a part of a JSON value as a value of the type of `field`, or nil if it has another type. Raises for a number that does not fit.
local function parse_json_part(space, field, row, value)
    local field_type = field.type
    if value == nil or type(value) == 'table' then
        return nil
    elseif field_type.number_kind ~= nil then
        if not json_numbers.is_number(value, field_type) then
            return nil
        end
        return json_numbers.convert(value, field_type) or refuse_json_number(space, field, row)
    elseif type(value) == 'cdata' and field_type.has(value) then
        return value
    end
    -- JSON has no times and UUIDs, so clients store them as strings.
    return (field_type.parse(value))
end

-- The value under some keys of a JSON field.
function derivations.json(field, definition, space)
    local scope = space.catalog
    local operand = find_operand(space, definition.field)
    set_type(field, definition.type)
    if field.type.unavailable then
        field.type = field.type.as_text
    end
    field.type = field.type.verbatim or field.type
    collated_fields.set_collation(field, definition.collation)

    function field.derivation.compute(row)
        scope.meter:pause()
        local value = row_values.read_valid(space, operand, row)
        for _, key in ipairs(definition.keys) do
            if type(value) ~= 'table' then
                return nil
            end
            value = value[key]
        end
        return parse_json_part(space, field, row, value)
    end
end

-- Returns the function that reads an operand of an arithmetic operation from a row.
local function compile_term(term, field, space)
    if term.field ~= nil then
        local operand = find_operand(space, term.field)
        return function(row) return row_values.read_number(space, operand, row) end
    end
    local constant = field.type.parse(term.constant) or validation.refuse('a constant of another type in %s', field.name)
    return function() return constant end
end

-- The result is null if any operand is null, or a divisor is 0.
local function define_arithmetic(field, definition, space)
    local scope = space.catalog
    set_type(field, definition.type)
    local terms = {}
    for i, term in ipairs(definition.terms) do
        terms[i] = compile_term(term, field, space)
    end
    local dividend = definition.kind == 'divide' and definition.terms[1].field
    if dividend then
        -- The sum of an average.
        arithmetic.allow_rounding(find_operand(space, dividend), 0)
    end

    function field.derivation.compute(row)
        scope.meter:pause()
        local result = terms[1](row)
        for i = 2, #terms do
            local value = terms[i](row)
            if rawequal(result, nil) or rawequal(value, nil) then
                return nil
            elseif definition.kind == 'divide' and value == 0 then
                return nil
            end
            result = arithmetic.apply(field, definition.kind, result, value) or arithmetic.refuse(space, field, row)
        end
        return result
    end
end

derivations.add = define_arithmetic
derivations.subtract = define_arithmetic
derivations.multiply = define_arithmetic
derivations.divide = define_arithmetic

-- A decimal with at most `scale` decimal places.
function derivations.round(field, definition, space)
    local operand = find_operand(space, definition.field)
    set_type(field, definition.type)
    arithmetic.allow_rounding(operand, definition.scale)
    function field.derivation.compute(row)
        local value = row_values.read_number(space, operand, row)
        if rawequal(value, nil) then
            return nil
        end
        return arithmetic.round(value, definition.scale)
    end
end

-- The position of a string in a list, from 1. Null if the list lacks the string.
function derivations.rank(field, definition, space)
    local scope = space.catalog
    local operand = find_operand(space, definition.field)
    set_type(field, definition.type)
    local ranks = {}
    for rank, value in ipairs(definition.values) do
        ranks[value] = rank
    end
    function field.derivation.compute(row)
        scope.meter:pause()
        return ranks[row_values.read_valid(space, operand, row)]
    end
end

return derivations
