-- Builds the test for a check or a condition: a filter on the fields of a row. As in SQL, a test has three results: true, false, and nil
-- for "unknown". A comparison with null is unknown, and a row violates a check only if the result is false.
local conditions = require('records.read.conditions')
local field_values = require('records.constraints.field_values')

local checks = {}

---@alias RowTest fun(row: table): boolean?

--- From src/records/declaration/compile-checks.ts.
---@class CompiledCheck
---@field kind 'and'|'or'|'not'|'comparison'
---@field checks CompiledCheck[] The parts, unless it is a comparison.
---@field field string
---@field operator string
---@field operand any
---@field other_field string? In place of `operand`.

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

---@param check CompiledCheck
---@return RowTest
local function compile_filter(scope, check)
    if check.kind == 'comparison' then
        local field = use_field(scope, check.field)
        if check.other_field ~= nil then
            return compare_fields(field, check.operator, use_field(scope, check.other_field))
        end
        return compare_with_constant(scope.space, field, check.operator, check.operand)
    end

    local tests = {}
    for i, part in ipairs(check.checks) do
        tests[i] = compile_filter(scope, part)
    end
    if check.kind == 'not' then
        return negate(tests[1])
    end
    return combine(tests, check.kind == 'or')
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
