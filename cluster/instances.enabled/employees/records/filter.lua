-- Filters, as the gateway sends them: {field = {test = argument}}. All tests must hold.
local texts = require('records.texts')
local validation = require('records.validation')

local filter = {}

-- What the gateway allows. Each value may cost a look into an index, so no call takes more.
local MAX_VALUES = 100

-- Tests of a value that is not null, by the type of its field.
local TESTS = {
    eq = function(value, wanted, type) return not type.less(value, wanted) and not type.less(wanted, value) end,
    ['in'] = function(value, set, type) return set[type.key(value)] ~= nil end,
    gt = function(value, bound, type) return type.less(bound, value) end,
    gte = function(value, bound, type) return not type.less(value, bound) end,
    lt = function(value, bound, type) return type.less(value, bound) end,
    lte = function(value, bound, type) return not type.less(bound, value) end,
}

local function is_member(value, set)
    return set[value] ~= nil
end

-- Equal texts can be stored in several forms. So the argument is a set of texts, or a list of parts.
local TEXT_TESTS = {
    eq = is_member,
    ['in'] = is_member,
    starts_with = function(value, prefixes)
        for _, prefix in ipairs(prefixes) do
            if value:sub(1, #prefix) == prefix then
                return true
            end
        end
        return false
    end,
    contains = function(value, parts)
        for _, part in ipairs(parts) do
            if value:find(part, 1, true) ~= nil then
                return true
            end
        end
        return false
    end,
}

-- The tests that a field has, by its type.
local EQUALITY = validation.set({'eq', 'in', 'is_null'})
local RANGE = validation.set({'eq', 'in', 'is_null', 'gt', 'gte', 'lt', 'lte'})
local TEXT = validation.set({'eq', 'in', 'is_null', 'starts_with', 'contains'})

local function tests_of(field)
    return field.type.has_range and RANGE or field.type_name == 'string' and TEXT or EQUALITY
end

-- A value of the filter as the field has it. What the field cannot have, such as 1.5 for an integer, equals none of its values.
local function parse(field, value)
    local parsed = field.type.parse(value)
    if parsed == nil and type(value) ~= 'number' then
        validation.refuse('a value of another type in a filter of %s', field.name)
    end
    return parsed == nil and value or parsed
end

local function check_length(list)
    if #list > MAX_VALUES then
        validation.refuse('a list of %d values in a filter: %d are the most', #list, MAX_VALUES)
    end
end

-- {key of a value -> value}
local function parse_set(field, list)
    check_length(list)
    local set = {}
    for _, value in ipairs(list) do
        local parsed = parse(field, value)
        set[field.type.key(parsed)] = parsed
    end
    return set
end

local function parse_text(field, argument, test)
    if test == 'starts_with' or test == 'contains' then
        return texts.forms(parse(field, argument), true)
    end
    local set, list = {}, test == 'in' and argument or {argument}
    check_length(list)
    for _, value in ipairs(list) do
        local forms, normal = texts.forms(parse(field, value))
        for _, form in ipairs(forms) do
            set[form] = form
        end
        for _, form in ipairs({normal .. ' ', ' ' .. normal}) do
            set[form] = form
        end
    end
    return set
end

-- The filter of one field.
local function compile(field, given)
    validation.check_keys(given, tests_of(field), 'a filter of ' .. field.name)
    local compiled = {field = field, arguments = {}, tests = {}}
    local is_text = field.type_name == 'string'
    for name, argument in pairs(given) do
        if argument == nil then
            -- Null is no test.
        elseif name == 'is_null' then
            compiled.is_null = argument
        else
            local parsed = (is_text and parse_text or name == 'in' and parse_set or parse)(field, argument, name)
            compiled.arguments[name] = parsed
            table.insert(compiled.tests, {holds = (is_text and TEXT_TESTS or TESTS)[name], argument = parsed})
        end
    end
    return compiled
end

local function holds(compiled, value)
    local field = compiled.field
    if value == nil then
        value = field.default
    end
    if value == nil then
        return compiled.is_null ~= false and #compiled.tests == 0
    end
    if compiled.is_null then
        return false
    end
    for _, test in ipairs(compiled.tests) do
        if not test.holds(value, test.argument, field.type) then
            return false
        end
    end
    return true
end

local function range_of_one(value)
    return {low = {value = value}, high = {value = value}, is_one_value = true}
end

-- Version 0.3 stored texts with a space at an end, too. They are rare, and each range costs more than this look-up.
local function may_have(index, value)
    return type(value) ~= 'string' or not value:match('^ .') and not value:match('. $') or #index:select({value}, {limit = 1}) > 0
end

local function ranges_of_values(compiled, candidates, index)
    local field_type = compiled.field.type
    local values, ranges = {}, {}
    for _, value in pairs(candidates) do
        -- An index takes no key that its field cannot have.
        local is_storable = field_type.text ~= nil or field_type.parse(value) ~= nil
        if is_storable and holds(compiled, value) and may_have(index, value) then
            table.insert(values, value)
        end
    end
    table.sort(values, field_type.less)
    for i, value in ipairs(values) do
        ranges[i] = range_of_one(value)
    end
    return ranges
end

local function ranges_of_prefixes(prefixes)
    local ranges = {}
    for i, prefix in ipairs(prefixes) do
        -- UTF-8 has no such byte. It has no '\255' either, but LuaJIT of Tarantool 2.6 crashes when it compiles that.
        ranges[i] = {low = {value = prefix}, high = {value = prefix .. '\254'}}
    end
    table.sort(ranges, function(a, b) return a.low.value < b.low.value end)
    return ranges
end

local function bound_of(inclusive, exclusive)
    if exclusive ~= nil then
        return {value = exclusive, is_exclusive = true}
    end
    return inclusive ~= nil and {value = inclusive} or nil
end

-- The ranges of a field's index (records/rows.lua) that have all matches, in ascending order: {} when there can be none, nil when all
-- rows can match.
local function ranges_of(compiled, index)
    local field, arguments = compiled.field, compiled.arguments
    if compiled.is_null then
        return #compiled.tests == 0 and {range_of_one(box.NULL)} or {}
    end
    -- That of a text is a set already.
    local is_one = arguments.eq ~= nil and field.type_name ~= 'string'
    local candidates = is_one and {arguments.eq} or arguments.eq or arguments['in']
    if candidates ~= nil then
        return ranges_of_values(compiled, candidates, index)
    end
    if arguments.starts_with ~= nil then
        return ranges_of_prefixes(arguments.starts_with)
    end
    local low, high = bound_of(arguments.gte, arguments.gt), bound_of(arguments.lte, arguments.lt)
    if field.type_name == 'unsigned' then
        if high ~= nil and high.value < 0 then
            return {}
        end
        low = low ~= nil and not (low.value < 0) and low or nil
    end
    if low == nil and field.is_nullable and (compiled.is_null == false or #compiled.tests > 0) then
        low = {value = box.NULL, is_exclusive = true}
    end
    return (low ~= nil or high ~= nil) and {{low = low, high = high}} or nil
end

-- Does a row pass every test?
function filter.matches(compiled, row)
    for _, one in ipairs(compiled.fields) do
        if not holds(one, row[one.field.number]) then
            return false
        end
    end
    return true
end

-- For matches(): {fields, ranges, is_empty}. `ranges` are by the name of an indexed field; `is_empty` is true when no row can pass.
function filter.compile(space, given)
    validation.check_keys(given, space.by_name, 'a filter')
    local compiled = {fields = {}, ranges = {}, is_empty = false}
    for name, tests in pairs(given ~= nil and given or {}) do
        local one = compile(space.by_name[name], tests)
        table.insert(compiled.fields, one)
        local ranges = one.field.is_indexed and ranges_of(one, box.space[space.name].index[name]) or nil
        compiled.ranges[name] = ranges
        compiled.is_empty = compiled.is_empty or (ranges ~= nil and #ranges == 0)
    end
    return compiled
end

return filter
