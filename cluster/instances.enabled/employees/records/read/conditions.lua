-- The conditions of a filter (read/filter.lua) on one field: {operator = operand}. All of them must match.
local collation = require('records.values.collation')
local indexes = require('records.catalog.indexes')
local moments = require('records.moments.moments')
local prechecks = require('records.blocks.prechecks')
local spellings = require('records.read.spellings')
local texts = require('records.values.texts')
local validation = require('records.values.validation')
local values = require('records.values.values')
local verdicts = require('records.blocks.verdicts')

local conditions = {}

-- The gateway has the same limit for custom code, and lower ones for claims and clients. Each value can cost an index lookup.
local MAX_VALUES = 1000

-- A number that the field cannot have, such as -1 for an unsigned one, is kept: it can still be compared.
local function parse_value(field, value)
    local parsed = field.type.parse(value)
    if parsed == nil and (type(value) ~= 'number' or (field.type.stored_as or field.type_name) == 'string') then
        validation.refuse('a value of another type in a filter of %s', field.name)
    end
    return parsed == nil and value or parsed
end

-- A set has every form of a text, so that stored texts need not be normalized for a comparison.
local function key_in_set(value, field_type)
    -- Printing an integer would take longer than reading its row.
    local integer = field_type.number_kind == 'integer' and tonumber(value)
    if integer and math.abs(integer) < 2 ^ 53 then
        return integer
    end
    return field_type.forms and value or field_type.key(value)
end

-- The stored values that equal a value of a filter.
local function forms_of(field, value)
    if values.lack(field, value) then
        return {}
    end
    local parsed = parse_value(field, value)
    return field.type.forms and field.type.forms(parsed) or {parsed}
end

-- Returns {key -> value}; with a collation, a sorted list.
local function parse_set(field, list)
    if #list > MAX_VALUES then
        validation.refuse('a list of %d values in a filter: %d are the most', #list, MAX_VALUES)
    end
    local set = {}
    for _, value in ipairs(list) do
        for _, form in ipairs(forms_of(field, value)) do
            if field.collation ~= nil then
                collation.add_operand(set, form)
            else
                set[key_in_set(form, field.type)] = form
            end
        end
    end
    return set
end

local function parse_single(field, value)
    return parse_set(field, {value})
end

local function is_in_set(value, set, field)
    if field.collation ~= nil then
        return collation.is_among(set, value)
    end
    return set[key_in_set(value, field.type)] ~= nil
end

-- The parse() of an operator on a part of a text. `exact(part)` and `collated(part)` return the test of a stored text.
-- The operand becomes {forms, tests}: the different Unicode forms of the part, and the test for each.
local function parse_part(exact, collated)
    return function(field, given)
        local text, part = parse_value(field, given), {forms = {}, tests = {}}
        local add = field.collation and collation.add_operand or table.insert
        for _, form in ipairs(field.type.forms and texts.forms(text, true) or {text}) do
            add(part.forms, form)
        end
        for i, form in ipairs(part.forms) do
            part.tests[i] = field.collation and collation.tolerant(collated, form) or exact(form)
        end
        return part
    end
end

local function has_part(text, part)
    for _, test in ipairs(part.tests) do
        if test(text) then
            return true
        end
    end
    return false
end

local function precheck_member(field, set)
    return prechecks.outside(field, set, verdicts.NO)
end

local function precheck_above(field, low)
    return prechecks.compare(field, low, {less = verdicts.NO, greater = verdicts.YES})
end

local function precheck_below(field, high)
    return prechecks.compare(field, high, {less = verdicts.YES, greater = verdicts.NO})
end

-- The filter operators. A new one is an entry here, and one in src/records/values/filter-operators.ts for the gateway.
--
--   group                          the types with this group have the operator (values/types.lua); without one, all types do
--   parse(field, operand)          converts the operand; the default is one value of the field
--   matches(value, operand, field) for a value that is not null
--   precheck(field, operand)       returns a faster test for the clear cases in a block of rows (blocks/prechecks.lua)
--   matches_null(operand)          the default is false
--   matches_other(operand)         for NaN and a value of another type; the default is false
--   narrow(bounds, operand)        lets an index serve the condition: sets `values`, `prefixes`, `low` or `high`; optional
--   is_interval                    true if all values between two matches in one range of narrow() match too
local OPERATORS = {
    eq = {
        group = 'equality',
        parse = parse_single,
        matches = is_in_set,
        precheck = precheck_member,
        is_interval = true,
        narrow = function(bounds, set) bounds.values = set end,
    },
    ['in'] = {
        group = 'list',
        parse = parse_set,
        matches = is_in_set,
        precheck = precheck_member,
        is_interval = true,
        narrow = function(bounds, set) bounds.values = set end,
    },
    ne = {
        group = 'equality',
        parse = parse_single,
        matches = function(value, set, field) return not is_in_set(value, set, field) end,
        precheck = function(field, set) return prechecks.outside(field, set, verdicts.YES) end,
        matches_null = function() return true end,
        matches_other = function() return true end,
    },
    gt = {
        group = 'range',
        matches = function(value, low, field) return field.type.less(low, value) end,
        precheck = precheck_above,
        is_interval = true,
        narrow = function(bounds, low) bounds.low = {value = low, is_exclusive = true} end,
    },
    gte = {
        group = 'range',
        matches = function(value, low, field) return not field.type.less(value, low) end,
        precheck = precheck_above,
        is_interval = true,
        narrow = function(bounds, low) bounds.low = bounds.low or {value = low} end,
    },
    lt = {
        group = 'range',
        matches = function(value, high, field) return field.type.less(value, high) end,
        precheck = precheck_below,
        is_interval = true,
        narrow = function(bounds, high) bounds.high = {value = high, is_exclusive = true} end,
    },
    lte = {
        group = 'range',
        matches = function(value, high, field) return not field.type.less(high, value) end,
        precheck = precheck_below,
        is_interval = true,
        narrow = function(bounds, high) bounds.high = bounds.high or {value = high} end,
    },
    starts_with = {
        group = 'text',
        parse = parse_part(function(prefix) return function(text) return text:sub(1, #prefix) == prefix end end, collation.starting_with),
        matches = has_part,
        precheck = function(field, part) return prechecks.starts_with(field, part.forms) end,
        is_interval = true,
        narrow = function(bounds, part) bounds.prefixes = part.forms end,
    },
    contains = {
        group = 'text',
        parse = parse_part(function(part) return function(text) return text:find(part, 1, true) ~= nil end end, collation.containing),
        matches = has_part,
        precheck = function(field, part) return prechecks.contains(field, part.forms) end,
    },
    is_null = {
        parse = function(_, is_null) return is_null end,
        matches = function(_, is_null) return not is_null end,
        precheck = function(_, is_null) return prechecks.not_null(verdicts.of(not is_null)) end,
        matches_null = function(is_null) return is_null end,
        matches_other = function(is_null) return not is_null end,
        is_interval = true,
        narrow = function(bounds, is_null) bounds.values = is_null and {box.NULL} or bounds.values end,
    },
}
conditions.OPERATORS = OPERATORS

-- Replaces a bound that this Tarantool lacks by its nearest value, which the range then includes or excludes.
local function restate(field, name, operand)
    if OPERATORS[name].group ~= 'range' or field.type.nearest == nil or not values.lack(field, operand) then
        return OPERATORS[name], operand
    end
    local nearest, is_smaller = field.type.nearest(operand)
    return OPERATORS[name:startswith('gt') and (is_smaller and 'gt' or 'gte') or (is_smaller and 'lte' or 'lt')], nearest
end

-- Compiles the conditions of one field. Null operands are ignored. `searches_text` is for read/advice.lua.
function conditions.compile(space, field, given)
    local compiled = {field = field, conditions = {}, bounds = {}, matches_null = true, matches_other = true}
    compiled.is_untyped = space.is_existing or field.type.convert ~= nil
    for name, operand in pairs(given) do
        local operator = OPERATORS[name]
        if operator == nil or (operator.group ~= nil and not field.type.operators[operator.group]) then
            validation.refuse('%s in a filter of %s', tostring(name), field.name)
        elseif operand ~= nil then
            operator, operand = restate(field, name, operand)
            local parsed = (operator.parse or parse_value)(field, operand)
            table.insert(compiled.conditions, {matches = operator.matches, precheck = operator.precheck, operand = parsed})
            compiled.matches_null = compiled.matches_null and operator.matches_null ~= nil and operator.matches_null(parsed)
            compiled.matches_other = compiled.matches_other and operator.matches_other ~= nil and operator.matches_other(parsed)
            compiled.searches_text = compiled.searches_text or operator.group == 'text'
            if operator.narrow ~= nil then
                operator.narrow(compiled.bounds, parsed)
            end
        end
    end
    return compiled
end

-- True if a stored value, which can be null, matches.
function conditions.matches(compiled, value)
    local field = compiled.field
    if value == nil then
        value = field.default
    end
    if value == nil then
        return compiled.matches_null
    elseif (type(value) == 'number' and value ~= value) or (compiled.is_untyped and not field.type.has(value)) then
        return compiled.matches_other
    end
    for _, condition in ipairs(compiled.conditions) do
        if not condition.matches(value, condition.operand, field) then
            return false
        end
    end
    return true
end

local function is_untrimmed(text)
    return #text > 1 and (text:startswith(' ') or text:endswith(' '))
end

-- False if the column cannot have this value. An untrimmed text is looked up: it is rare, and a range costs more than the lookup.
local function can_have(index, column, value)
    if value == nil then
        return column.is_nullable
    elseif column.field.type.forms and column == index.columns[1] and index.is_tree and is_untrimmed(value) then
        return #indexes.select(index.handle, {value}, {limit = 1}) > 0 or moments.has_changed(index.handle.space_id)
    end
    return type(value) ~= 'number' or column.field.type.parse(value) ~= nil
end

-- With a collation, different values can be one range.
local function sort_distinct(ranges, compare)
    table.sort(ranges, function(a, b) return compare(a.low.value, b.low.value) < 0 end)
    for i = #ranges, 2, -1 do
        if compare(ranges[i - 1].low.value, ranges[i].low.value) == 0 then
            table.remove(ranges, i)
        end
    end
    return ranges
end

-- True if `gte` and `lte` leave one value, which matches. An upsert looks up its key in this way, which needs no other spellings.
local function has_one_value(compiled)
    local low, high = compiled.bounds.low, compiled.bounds.high
    return low ~= nil and high ~= nil and low.value == high.value and conditions.matches(compiled, low.value)
end

-- The ascending ranges (read/paths.lua) of a column of an index that contain all matches: {} if no row can match, nil if
-- any row can. The list has `are_values` if each range is one value. `prefixes` has the values of the columns before it.
function conditions.ranges(compiled, index, column, prefixes)
    local bounds, ranges = compiled.bounds, {}
    local is_spelled = column.field.collation ~= nil and (bounds.values or bounds.prefixes or {})[1] ~= nil
    if is_spelled and column.collation == column.field.collation and has_one_value(compiled) then
        bounds = {values = {bounds.low.value}}
    elseif is_spelled then
        bounds = spellings.of_bounds(bounds, {index = index, column = column, prefixes = prefixes})
    end
    if bounds.values ~= nil then
        ranges.are_values = true
        for _, value in pairs(bounds.values) do
            if (is_spelled or conditions.matches(compiled, value)) and can_have(index, column, value) then
                table.insert(ranges, {low = {value = value}, high = {value = value}})
            end
        end
    elseif column.collation ~= column.field.collation then
        -- The filter compares bytes, and the index does not.
        return nil
    elseif bounds.prefixes ~= nil then
        for i, prefix in ipairs(bounds.prefixes) do
            -- No UTF-8 text has this byte. With '\255', LuaJIT of Tarantool 2.6 crashes when it compiles the concatenation.
            ranges[i] = {low = {value = prefix}, high = {value = prefix .. (column.field.collation and collation.LAST or '\254')}}
        end
    else
        local low, high, lowest = bounds.low, bounds.high, column.field.type.lowest
        if lowest ~= nil and high ~= nil and high.value < lowest then
            return {}
        elseif low == nil or (lowest ~= nil and low.value < lowest) then
            low = column.is_nullable and not compiled.matches_null and {value = box.NULL, is_exclusive = true} or nil
        end
        return (low or high) and {{low = low, high = high}}
    end
    return #ranges > 1 and sort_distinct(ranges, column.compare) or ranges
end

return conditions
