-- Reads the spaces that config.yaml declares under roles_cfg['roles.records'].spaces. The gateway reads the same declaration
-- (src/records/declaration.ts) and reports the same problems.
--
-- A space is {name, singular, fields, rows}; a field is {name, number, type_name, type, is_nullable, is_indexed, is_unique, is_multiline,
-- min, max, references, default}. `type` is an entry of records/types.lua.
local first_rows = require('records.first_rows')
local names = require('records.names')
local types = require('records.types')
local validation = require('records.validation')

local declaration = {}

local SPACE_KEYS = {description = 'string', fields = 'any', rows = 'list', singular = 'string'}
local FIELD_KEYS = {
    default = 'any', description = 'string', index = 'boolean', is_nullable = 'boolean', max = 'number', min = 'number',
    multiline = 'boolean', name = 'any', permission = 'string', references = 'string', type = 'any', unique = 'boolean',
}
local PRIMARY_KEY_KEYS = {description = 'string', name = 'any', type = 'any'}
-- Used by internal spaces, permissions, and fields of payloads and inputs.
local RESERVED_NAMES = validation.set({
    'bookmark', 'changes', 'cluster', 'constructor', 'election_terms', 'idempotency_key', 'requests',
})
local NAME_RULE = 'must have lower-case letters, digits and single underscores, and begin with a letter'
local MAX_FIELDS = 100
-- Each field costs the gateway memory for its schema.
local MAX_FIELDS_IN_ALL = 5000
-- Tarantool's limit per space.
local MAX_INDEXES = 128
-- The gateway has ids as doubles, which are exact up to here.
local MAX_ID = 2 ^ 53 - 1

local function is_name(name)
    return type(name) == 'string' and #name <= 60 and name:match('^%l[%l%d_]*$') ~= nil and not (name .. '_'):match('__')
end

-- A list may begin with null, which is cdata.
local function is_map(value)
    return type(value) == 'table' and next(value) ~= nil and type(value[1]) == 'nil'
end

local function sorted_keys(map)
    local keys = {}
    for key in pairs(map) do
        table.insert(keys, tostring(key))
    end
    table.sort(keys)
    return keys
end

local function has_type(value, wanted)
    if wanted == 'list' then
        return type(value) == 'table' and not is_map(value)
    end
    return wanted == 'any' or type(value) == wanted or (wanted == 'number' and tonumber(value) ~= nil and type(value) == 'cdata')
end

-- Returns a copy without unknown keys and values of a wrong type, which are reported.
local function check_keys(map, known, path, report)
    local valid = {}
    for _, key in ipairs(sorted_keys(map)) do
        if known[key] == nil then
            report(path .. '.' .. key, 'is unknown; use ' .. table.concat(sorted_keys(known), ', '))
        elseif has_type(map[key], known[key]) then
            valid[key] = map[key]
        else
            report(path .. '.' .. key, known[key] == 'boolean' and 'must be true or false, in lower case' or 'must be a ' .. known[key])
        end
    end
    return valid
end

local function type_problem(field)
    return ('must be of type %s%s'):format(field.type_name, field.type.example and (', such as "%s"'):format(field.type.example) or '')
end

-- Returns why a field cannot have this value, or nil; and the value as it is stored.
function declaration.check_value(field, value)
    if value == nil then
        return not field.is_nullable and 'must not be null' or nil, nil
    end
    local parsed = field.type.parse(value)
    if parsed == nil then
        return type_problem(field), nil
    elseif field.type.check ~= nil then
        return field.type.check(field, parsed)
    end
    local min, max = field.min, field.max
    if (min ~= nil and field.type.less(parsed, min)) or (max ~= nil and field.type.less(max, parsed)) then
        return 'is outside its limits', nil
    end
    return nil, parsed
end

-- Like check_value(), for a value in config.yaml.
local function check_declared(field, value)
    if value ~= nil and field.type.is_declarable ~= nil and not field.type.is_declarable(value) then
        return type_problem(field), nil
    end
    return declaration.check_value(field, value)
end

-- Returns the row to store, and the problems of its values by field number.
function declaration.parse_row(fields, given, check)
    check = check or declaration.check_value
    local row, problems = {}, {}
    for number, field in ipairs(fields) do
        local stored = field.default
        if given[number] ~= nil or stored == nil then
            problems[number], stored = check(field, given[number])
        end
        row[number] = stored == nil and box.NULL or stored
    end
    return row, problems
end

-- Returns why a field cannot have its type, or nil.
local function problem_with_type(given, is_primary_key)
    local type_name = given.type
    if is_primary_key or given.references ~= nil then
        local reason = is_primary_key and ': the first field is the primary key' or ', as the primary key that it refers to'
        return type_name ~= 'unsigned' and 'must be unsigned' .. reason or nil
    elseif types[type_name] ~= nil then
        return types[type_name].unavailable
    end
    for name, field_type in pairs(types) do
        if type_name ~= nil and field_type.alias == type_name then
            return ('must be %s, not %s'):format(name, type_name)
        end
    end
    return 'must be one of ' .. table.concat(sorted_keys(types), ', ')
end

-- Returns the declared min and max of a field, or the defaults of its type.
local function parse_limits(given, limits, path, report)
    if limits == nil or given.references ~= nil then
        report(path, (given.min or given.max) and 'min and max are for strings and numbers only, not for references')
        return given.references and 1, given.references and MAX_ID
    end
    local min, max = tonumber(given.min) or limits.min, tonumber(given.max) or limits.max
    report(path, min and max and min > max and 'min is greater than max')
    local problem = limits.check and (min and limits.check(min) or max and limits.check(max))
    report(path, problem and 'min and max ' .. problem)
    if limits.convert ~= nil then
        return limits.convert(min, max)
    end
    return min, max
end

local function parse_field(given, number, path, report)
    if not is_map(given) then
        return report(path, 'must be a map with name and type')
    end
    local is_primary_key = number == 1
    given = check_keys(given, is_primary_key and PRIMARY_KEY_KEYS or FIELD_KEYS, path, report)
    report(path .. '.name', not is_name(given.name) and NAME_RULE)
    local type_name, wrong_type = given.type, problem_with_type(given, is_primary_key)
    report(path .. '.type', wrong_type)
    local is_permission = given.permission == nil or given.permission:match('^[%w_-]+:[%w_-]+$')
    report(path .. '.permission', not is_permission and 'must have the form salaries:read')
    -- Checks of limits and values would report the same mistake again.
    if wrong_type ~= nil then
        return nil
    end
    local min, max = parse_limits(given, types[type_name].limits, path, report)
    report(path .. '.multiline', given.multiline and type_name ~= 'string' and 'is for strings only')
    local field = {
        name = given.name,
        number = number,
        type = types[type_name],
        type_name = type_name,
        -- A missing id is generated.
        is_nullable = given.is_nullable == true or is_primary_key,
        is_unique = given.unique == true,
        is_multiline = given.multiline == true,
        is_indexed = given.index == true or given.unique == true or given.references ~= nil,
        references = given.references,
        min = is_primary_key and 1 or min,
        max = is_primary_key and MAX_ID or max,
    }
    if given.default ~= nil then
        local problem, default = check_declared(field, given.default)
        report(path .. '.default', problem)
        report(path .. '.default', (field.is_nullable or field.is_unique) and 'is not for a nullable or unique field')
        field.default = default
    end
    return is_name(given.name) and field or nil
end

-- Returns the rows, with false in place of each invalid one.
local function parse_rows(fields, given, path, report)
    local rows = {}
    for i, values in ipairs(given) do
        local row_path = ('%s[%d]'):format(path, i - 1)
        rows[i] = false
        if type(values) ~= 'table' or is_map(values) or #values > #fields then
            report(row_path, ('must be a list of up to %d values'):format(#fields))
        else
            local row, row_problems = declaration.parse_row(fields, values, check_declared)
            for number = 1, #fields do
                report(('%s[%d]'):format(row_path, number - 1), row_problems[number])
            end
            rows[i] = next(row_problems) == nil and row
        end
    end
    return rows
end

local function problem_with_name(name)
    return not is_name(name) and NAME_RULE or (RESERVED_NAMES[name] and 'is a reserved name' or nil)
end

local function parse_space(name, given, path, report)
    local name_problem = problem_with_name(name)
    report(path, name_problem)
    if not is_map(given) then
        return report(path, 'must be a map with fields')
    end
    given = check_keys(given, SPACE_KEYS, path, report)
    local space = {name = name, singular = given.singular or names.singular(name), fields = {}}
    local singular_problem = space.singular == name and 'must be set to a name for one row that differs from ' .. name
        or problem_with_name(space.singular)
    report(path .. '.singular', name_problem == nil and singular_problem)
    local fields = type(given.fields) == 'table' and given.fields or {}
    if #fields < 2 or #fields > MAX_FIELDS then
        return report(path .. '.fields', ('must be a list of 2 to %d fields'):format(MAX_FIELDS))
    end
    for i, field in ipairs(fields) do
        table.insert(space.fields, (parse_field(field, i, ('%s.fields[%d]'):format(path, i - 1), report)))
    end
    local indexes = 1
    for _, field in ipairs(space.fields) do
        indexes = indexes + (field.is_indexed and 1 or 0) + (field.is_unique and 1 or 0)
    end
    report(path .. '.fields', indexes > MAX_INDEXES
        and ('need %d indexes, but a space can have %d: index: true needs one, unique: true two'):format(indexes, MAX_INDEXES))
    if #space.fields == #fields then
        space.rows = parse_rows(space.fields, given.rows or {}, path .. '.rows', report)
    end
    return name_problem == nil and singular_problem == nil and #space.fields > 0 and space or nil
end

-- Returns the spaces in the order of their names, and all problems as texts that begin with the path of an entry.
function declaration.parse(given)
    local problems, spaces = {}, {}
    -- Ignores nil and false.
    local function report(path, problem)
        if problem then
            table.insert(problems, ('%s: %s'):format(path, problem))
        end
    end
    if not is_map(given) then
        report('spaces', 'must be a map with at least one space')
        return {}, problems
    end
    for _, name in ipairs(sorted_keys(given)) do
        table.insert(spaces, (parse_space(name, given[name], 'spaces.' .. name, report)))
    end
    local count = 0
    for _, space in ipairs(spaces) do
        count = count + #space.fields
    end
    report('spaces', count > MAX_FIELDS_IN_ALL
        and ('must have up to %d fields together, not %d'):format(MAX_FIELDS_IN_ALL, count))
    names.check(spaces, given, report)
    first_rows.check(spaces, report)
    return spaces, problems
end

return declaration
