-- Compiles one entry of `checks` in config.yaml: a filter on the fields of a row. The gateway has validated it
-- (src/records/declaration/declared-checks.ts). As in SQL, a test has three results: true, false, and nil for "unknown". A comparison with
-- null is unknown, and a row violates a check only if the result is false.
local conditions = require('records.read.conditions')
local entries = require('records.declaration.entries')
local field_values = require('records.constraints.field_values')

local checks = {}

---@alias RowTest fun(row: table): boolean?

-- The operators that can compare two fields. `type` is an entry of values/types.lua.
local COMPARISONS = {
    eq = function(a, b, type) return type.key(a) == type.key(b) end,
    ne = function(a, b, type) return type.key(a) ~= type.key(b) end,
    gt = function(a, b, type) return type.less(b, a) end,
    gte = function(a, b, type) return not type.less(a, b) end,
    lt = function(a, b, type) return type.less(a, b) end,
    lte = function(a, b, type) return not type.less(b, a) end,
}

-- Returns a test whose result is `decisive` if any of the tests has that result: false for AND, and true for OR.
---@param tests RowTest[]
---@param decisive boolean
---@return RowTest
local function combine(tests, decisive)
    if #tests == 1 then
        return tests[1]
    end
    return function(row)
        local combined = not decisive
        for _, test in ipairs(tests) do
            local result = test(row)
            if result == decisive then
                return decisive
            elseif result == nil then
                combined = nil
            end
        end
        return combined
    end
end

local function all_of(tests)
    return combine(tests, false)
end

local function any_of(tests)
    return combine(tests, true)
end

---@param test RowTest
---@return RowTest
local function negate(test)
    return function(row)
        local result = test(row)
        if result == nil then
            return nil
        end
        return not result
    end
end

---@return RowTest
local function compare_fields(field, operator, other_field)
    local compare = COMPARISONS[operator] or error(('%s cannot compare two fields'):format(operator), 0)
    return function(row)
        local value = field_values.get(row, field)
        local other_value = field_values.get(row, other_field)
        -- Null has no type, and another program can have stored a value of any type.
        if not field.type.has(value) or not other_field.type.has(other_value) then
            return nil
        end
        return compare(value, other_value, field.type)
    end
end

---@return RowTest
local function compare_with_constant(space, field, operator, operand)
    if operator == 'in' and type(operand) ~= 'table' then
        operand = {operand}
    end
    local compiled = conditions.compile(space, field, {[operator] = operand})
    local tests_null = operator == 'is_null'
    return function(row)
        local value = field_values.get(row, field)
        if value == nil and not tests_null then
            return nil
        end
        return conditions.matches(compiled, value)
    end
end

---@class CheckScope
---@field space table
---@field find_field fun(name: string): table? Returns the field with a declared name.
---@field fields table[] Collects the fields that the check reads.

---@param scope CheckScope
local function use_field(scope, name)
    local field = scope.find_field(name) or error(('%s is not a field'):format(name), 0)
    table.insert(scope.fields, field)
    return field
end

-- Compiles the conditions on one field, such as {gt = 0, lt = {field = 'total'}}.
---@return RowTest
local function compile_conditions(scope, name, given)
    local field = use_field(scope, name)
    local tests = {}
    for given_operator, operand in pairs(given) do
        -- An operator can be written as in GraphQL, such as startsWith.
        local operator = given_operator:gsub('%u', '_%0'):lower()
        if entries.is_map(operand) then
            table.insert(tests, compare_fields(field, operator, use_field(scope, operand.field)))
        else
            table.insert(tests, compare_with_constant(scope.space, field, operator, operand))
        end
    end
    return all_of(tests)
end

local function compile_filter(scope, given)
    local function compile_each(filters)
        local tests = {}
        for i, filter in ipairs(filters) do
            tests[i] = compile_filter(scope, filter)
        end
        return tests
    end

    local tests = {}
    for key, value in pairs(given) do
        if key == 'and' then
            table.insert(tests, all_of(compile_each(value)))
        elseif key == 'or' then
            table.insert(tests, any_of(compile_each(value)))
        elseif key == 'not' then
            table.insert(tests, negate(compile_filter(scope, value)))
        else
            table.insert(tests, compile_conditions(scope, key, value))
        end
    end
    return all_of(tests)
end

--- Returns the test of a check, and the fields that the test reads. Raises an error if the check is invalid.
---@param find_field fun(name: string): table?
---@return RowTest test
---@return table[] fields
function checks.compile(space, given, find_field)
    local scope = {space = space, find_field = find_field, fields = {}}
    return compile_filter(scope, given), scope.fields
end

return checks
