-- Reads the spaces that config.yaml declares under roles_cfg['roles.records'].spaces. The gateway reads the same declaration
-- (src/records/declaration.ts) and reports the same problems.
--
-- A space is {name, singular, fields, rows}; a field is {name, number, type_name, type, is_nullable, is_indexed, is_unique, is_multiline,
-- min, max, references, default}. `type` is an entry of records/types.lua.
local first_rows = require('records.first_rows')
local names = require('records.names')
local texts = require('records.texts')
local types = require('records.types')
local validation = require('records.validation')
local utf8 = require('utf8')

local declaration = {}

local TYPE_NAMES = {'string', 'unsigned', 'integer', 'number', 'double', 'boolean', 'uuid', 'decimal', 'datetime'}
local SPACE_KEYS = {description = 'string', fields = 'any', rows = 'list', singular = 'string'}
local FIELD_KEYS = {
    default = 'any', description = 'string', index = 'boolean', is_nullable = 'boolean', max = 'number', min = 'number',
    multiline = 'boolean', name = 'any', permission = 'string', references = 'string', type = 'any', unique = 'boolean',
}
local PRIMARY_KEY_KEYS = {description = 'string', name = 'any', type = 'any'}
-- Names that other programs have for a type.
local OTHER_NAMES = {bool = 'boolean', float = 'double', int = 'integer', text = 'string'}
-- Of other spaces, of permissions, and of what payloads and inputs have beside the rows.
local RESERVED_NAMES = validation.set({
    'bookmark', 'changes', 'cluster', 'constructor', 'election_terms', 'idempotency_key', 'requests',
})
local NAME_RULE = 'must have lower-case letters, digits and single underscores, and begin with a letter'
local MAX_FIELDS = 100
-- More than people declare: each field costs memory for the schema.
local MAX_FIELDS_IN_ALL = 5000
-- Of a space, in Tarantool.
local MAX_INDEXES = 128
-- Doubles have all integers up to here: the gateway's ids, and the numbers that it reads in YAML.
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
            report(path .. '.' .. key, 'must be a ' .. known[key])
        end
    end
    return valid
end

-- As check_value() below.
local function check_text(field, given)
    local text = texts.normal(given)
    local length = utf8.len(text)
    if text == '' and given ~= '' and field.min > 0 then
        return 'must not be blank', nil
    elseif length < field.min or length > field.max then
        return ('must be %d to %d characters long'):format(field.min, field.max), nil
    end
    local problem = texts.problem(text, field.is_multiline)
    return problem, problem == nil and text or nil
end

local function type_problem(field)
    return ('must be of type %s%s'):format(field.type_name, field.type.notation or '')
end

-- Returns why a field cannot have this value, or nil; and the value as it is stored.
function declaration.check_value(field, value)
    if value == nil then
        return not field.is_nullable and 'must not be null' or nil, nil
    end
    local parsed = field.type.parse(value)
    if parsed == nil then
        return type_problem(field), nil
    end
    if field.type_name == 'string' then
        return check_text(field, parsed)
    end
    local min, max = field.min, field.max
    if (min ~= nil and field.type.less(parsed, min)) or (max ~= nil and field.type.less(max, parsed)) then
        return 'is outside its limits', nil
    end
    return nil, parsed
end

-- Is a number of config.yaml the one that was written? isExactNumber() in src/records/exact-number.ts does the same.
local function is_exact(value)
    local number = type(value) ~= 'string' and tonumber(value) or math.huge
    return math.abs(number) <= MAX_ID and (number == math.floor(number) or tonumber(('%.15g'):format(number)) == number)
end

-- As check_value(), for what config.yaml has. Only the gateway sends integers as text.
local function check_declared(field, value)
    local is_integer = field.type_name == 'unsigned' or field.type_name == 'integer'
    local must_be_exact = is_integer or (field.type_name == 'decimal' and type(value) ~= 'string')
    if value ~= nil and must_be_exact and not is_exact(value) then
        return type_problem(field), nil
    end
    return declaration.check_value(field, value)
end

-- Returns a row as it is stored, from {number -> value}; and what is wrong with its values, by their numbers.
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
    local type_name, meant = given.type, OTHER_NAMES[given.type]
    if is_primary_key or given.references ~= nil then
        local reason = is_primary_key and ': the first field is the primary key' or ', as the primary key that it refers to'
        return type_name ~= 'unsigned' and 'must be unsigned' .. reason or nil
    elseif types[type_name] ~= nil then
        return nil
    elseif type_name == 'datetime' then
        return 'datetime needs Tarantool 2.10 or later'
    end
    return meant and ('must be %s, not %s'):format(meant, type_name) or 'must be one of ' .. table.concat(TYPE_NAMES, ', ')
end

-- The limits of a field: those that are declared, or those of its type.
local function parse_limits(given, type_name, path, report)
    local field_type = types[type_name]
    local is_decimal = type_name == 'decimal'
    local has_fraction = is_decimal or field_type == types.number
    if given.references ~= nil or not (has_fraction or field_type.max) then
        report(path, (given.min or given.max) and 'min and max are for strings and numbers only, not for references')
        return given.references and 1, given.references and MAX_ID
    end
    -- As the gateway reads them: rounded beyond 2^53. Such a limit means all that the type can have.
    local min, max = tonumber(given.min) or field_type.min, tonumber(given.max) or field_type.max
    report(path, min and max and min > max and 'min is greater than max')
    local lowest = type_name == 'integer' and -math.huge or 0
    if not has_fraction and (min ~= math.floor(min) or max ~= math.floor(max) or math.min(min, max) < lowest) then
        report(path, 'min and max must be whole numbers' .. (lowest == 0 and ' from 0 on' or ''))
    end
    if is_decimal then
        report(path, not (is_exact(min or 0) and is_exact(max or 0)) and 'min and max must have up to 15 digits')
        return min and field_type.parse(min), max and field_type.parse(max)
    elseif has_fraction or type_name == 'string' then
        return min, max
    end
    return min >= -MAX_ID and min or nil, max <= MAX_ID and max or nil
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
    -- Limits and values of another type would only be reported for the same mistake.
    if wrong_type ~= nil then
        return nil
    end
    local min, max = parse_limits(given, type_name, path, report)
    report(path .. '.multiline', given.multiline and type_name ~= 'string' and 'is for strings only')
    local field = {
        name = given.name,
        number = number,
        type = types[type_name],
        type_name = type_name,
        -- The cluster numbers what has no id.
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

-- Has false for invalid rows.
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
    local singular_problem = space.singular == name and 'must be a name that differs from ' .. name or problem_with_name(space.singular)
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
    -- Does nothing without a problem.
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
