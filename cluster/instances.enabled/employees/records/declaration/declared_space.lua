-- One space of a declaration (declaration/declaration.lua): {name, singular, plural, existing, is_read_only, is_sync, fields, key,
-- sorted_by, unique, rows, has_rules, renamed_from, removed}. `key` is a list of fields. `sorted_by` has such a list for each secondary
-- index, `unique` for each unique key, whether the space or a field declares it. `existing` can be nil: catalog/ownership.lua decides then.
-- The unique keys with `where` are in `conditional_keys` instead, and their columns in `sorted_by`: declaration/conditional_columns.lua.
-- `entry` is the space as config.yaml has it, from which constraints/compilation.lua builds the constraints if it `has_constraints`.
-- `source` is all that the parser has read for the space: {given, outlines of other spaces, has_text_times}.
-- `memo` is what the node has found out about the space since: declaration/memos.lua.
-- `search` is a list of fields, or nil. `expires` is a field, or nil.
-- A sharded space also has `sharding_key`, a list of fields; `is_sharded_by_id` if that is a generated id or a reference to
-- one; and `bucket_field` if it is an existing one.
local are_same = require('records.values.same_values')
local conditional_columns = require('records.declaration.conditional_columns')
local declared_expiry = require('records.declaration.declared_expiry')
local declared_field = require('records.declaration.declared_field')
local declared_sharding = require('records.declaration.declared_sharding')
local entries = require('records.declaration.entries')
local memos = require('records.declaration.memos')
local names = require('records.declaration.names')
local space_versions = require('records.declaration.space_versions')
local validation = require('records.values.validation')
local values = require('records.values.values')

local declared_space = {}

local SPACE_KEYS = {
    add = 'any', checks = 'any', description = 'string', existing = 'boolean', expires = 'string', fields = 'any', indexes = 'list',
    is_sync = 'boolean', key = 'list', label = 'list', mutations = 'boolean', plural = 'string', read = 'any', read_only = 'boolean',
    remove = 'any', removed = 'list', renamed_from = 'string', rows = 'list', search = 'list', sharding_key = 'list', singular = 'string',
    unique = 'list', update = 'any', write = 'any', derived = 'any', rules = 'any',
}
local CONDITIONAL_KEY_KEYS = {fields = 'any', where = 'any'}
-- Used by permissions, JavaScript objects, and an internal space.
local RESERVED_SPACES = validation.set({'cluster', 'constructor', 'election_terms'})
-- Of payloads and inputs.
local RESERVED_FIELDS = validation.set({'bookmark', 'changes', 'idempotency_key'})
local MAX_FIELDS = 100
-- Tarantool's limit per space.
local MAX_INDEXES = 128

-- The numbers of the named fields. Nil unless `list` has different fields of the space.
local function numbers_of(list, given)
    local unused, numbers = {}, {}
    for number, field in ipairs(entries.table_of(given.fields)) do
        local name = entries.table_of(field).name or ''
        unused[name] = unused[name] or number
    end
    for i, name in ipairs(entries.table_of(list)) do
        if unused[name] == nil then
            return nil
        end
        numbers[i], unused[name] = unused[name], nil
    end
    return numbers[1] and numbers
end

-- Returns the problem of a list of stored fields that names a derived field, or nil.
local function problem_with_derived(list, given)
    for _, name in ipairs(entries.table_of(list)) do
        if entries.table_of(given.derived)[name] ~= nil and numbers_of({name}, given) == nil then
            return ('%s is a derived field, which is computed for each caller and never stored; use a stored field'):format(name)
        end
    end
    return nil
end

local function problem_with_list(list, given)
    return problem_with_derived(list, given) or 'must be a list of different fields of the space'
end

-- Omits invalid fields.
local function fields_at(numbers, fields)
    local found = {}
    for _, number in ipairs(numbers) do
        for _, field in ipairs(fields) do
            found[#found + 1] = field.number == number and field or nil
        end
    end
    return found
end

local function default_key(fields)
    for number, field in ipairs(fields) do
        if entries.table_of(field).generated == true then
            return {number}
        end
    end
    return {1}
end

-- What fields need to know about their space, and about those that they refer to, before these are checked.
local function outline_of(given)
    local fields, is_existing = entries.table_of(given.fields), given.existing == true
    local key = numbers_of(given.key, given) or default_key(fields)
    local first = entries.table_of(fields[key[1]])
    local key_type, is_generated = first.type, first.generated == true or (first.generated ~= false and key[1] == 1)
    local is_serial = not is_existing and #key == 1 and key_type == 'unsigned' and is_generated
    return {
        key = key, is_key = validation.set(key), key_type = key_type, is_existing = is_existing, is_serial = is_serial,
        is_read_only = given.read_only == true, expires = given.expires,
    }
end

-- The values of a row that is a map. Nil if it has a name that is no field.
local function list_of(fields, map)
    local list, rest = {}, table.copy(map)
    for number, field in ipairs(fields) do
        list[number], rest[field.name] = map[field.name], nil
    end
    return next(rest) == nil and list or nil
end

-- Returns a copy of a row in which each omitted nullable field has its default. An explicit null is box.NULL, and stays.
local function with_initial_values(fields, row)
    local filled = table.copy(row)
    for number, field in ipairs(fields) do
        if rawequal(row[number], nil) then
            filled[number] = field.initial
        end
    end
    return filled
end

-- Returns the rows, with false in place of each invalid one.
local function parse_rows(fields, given, path, report)
    local rows = {}
    for i, row_values in ipairs(given) do
        local row_path = ('%s[%d]'):format(path, i - 1)
        rows[i] = false
        if entries.is_map(row_values) then
            row_values = list_of(fields, row_values)
        end
        if type(row_values) ~= 'table' or #row_values > #fields then
            report(row_path, ('must be a list of up to %d values, or a map with names of fields'):format(#fields))
        else
            local row, row_problems = values.parse_row(fields, with_initial_values(fields, row_values), values.check_declared)
            row_problems = row_problems or {}
            for number = 1, #fields do
                local problem = row_problems[number]
                if problem == 'must not be null' then
                    problem = ('%s: add a value for %s, or give that field a default or is_nullable'):format(problem, fields[number].name)
                end
                report(('%s[%d]'):format(row_path, number - 1), problem)
            end
            rows[i] = next(row_problems) == nil and row
        end
    end
    return rows
end

local RESERVED_NAME = 'is a reserved name; use another name, such as `%s`'

-- `remedy` is the line of config.yaml that would replace a reserved name.
local function problem_with_name(name, remedy)
    if not entries.is_name(name) then
        return entries.NAME_RULE
    elseif RESERVED_SPACES[name] or RESERVED_FIELDS[name] then
        return RESERVED_NAME:format(remedy)
    end
    return nil
end

-- Only with `singular` and `plural` does GraphQL not need the name. It is still a part of paths, permissions and printed statements.
local function problem_with_space_name(name, given)
    local remedy = ('app_%s:'):format(name)
    -- The outcomes of writes are in `requests`, unless another program was there first.
    if RESERVED_SPACES[name] or (name == 'requests' and given.existing ~= true) then
        return RESERVED_NAME:format(remedy)
    elseif given.existing ~= true or given.singular == nil or given.plural == nil then
        return problem_with_name(name, remedy)
    end
    local is_valid = #name <= 60 and name:match('^[%w_ :\128-\255-]+$') and not name:startswith('_')
    return not is_valid and 'must have up to 60 bytes of letters, digits, spaces and -:_, and not begin with _' or nil
end

-- Returns the singular and the plural in snake case, or nil.
local function parse_names(name, given, report)
    local word = names.snake(name)
    local singular = given.singular or (given.existing and not names.has_certain_singular(word) and word or names.singular(word))
    local plural = given.plural or (names.snake(singular) == word and names.plural(word) or word)
    local singular_problem = problem_with_name(singular, ('singular: %s_row'):format(singular))
    local plural_problem = problem_with_name(plural, ('plural: %s_rows'):format(plural))
    if names.snake(plural) == names.snake(singular) then
        plural_problem = 'must differ from the singular'
    end
    report(('spaces.%s.singular'):format(name), singular_problem)
    report(('spaces.%s.plural'):format(name), plural_problem)
    if singular_problem == nil and plural_problem == nil then
        return names.snake(singular), names.snake(plural)
    end
end

-- Returns the valid fields.
local function parse_fields(given, place, path, report)
    local list, fields = entries.table_of(given.fields), {}
    if #list < 1 or #list > MAX_FIELDS then
        report(path, ('must be a list of 1 to %d fields'):format(MAX_FIELDS))
        return fields
    end
    for number, field in ipairs(list) do
        place.number, place.path = number, ('%s[%d]'):format(path, number - 1)
        fields[#fields + 1] = declared_field.parse(field, place, report)
    end
    return fields
end

local function report_unfit_fields(kind, fields, place, report)
    for _, field in ipairs(fields) do
        report(place, declared_field.problem_with_index_on(field))
        report(place, kind == 'unique' and field.is_author
            and 'cannot have a field with a claim in on_update: a repeated author would block updates')
    end
end

local function add_composite_index(space, kind, list, place, report)
    local numbers = numbers_of(list, space.entry) or {}
    report(place, problem_with_derived(list, space.entry) or #numbers < 2 and 'must be a list of 2 or more different fields of the space')
    local fields = fields_at(numbers, space.fields)
    report_unfit_fields(kind, fields, place, report)
    space.sorted_by[#space.sorted_by + 1] = fields[1] and fields
    space.unique[#space.unique + 1] = kind == 'unique' and fields[1] and fields or nil
end

local function add_conditional_key(space, name, entry, place, report)
    local given = entries.check_keys(entry, CONDITIONAL_KEY_KEYS, place, report)
    local numbers = numbers_of(given.fields, space.entry)
    local has_condition = entries.is_map(given.where)
    report(place .. '.fields', numbers == nil and problem_with_list(given.fields, space.entry))
    report(place .. '.where', not has_condition and 'must be a filter, such as { deleted_at: { is_null: true } }')
    local fields = fields_at(numbers or {}, space.fields)
    if fields[1] == nil or not has_condition then
        return
    end
    local key = conditional_columns.new_key({name = name, fields = fields, where = given.where}, space.fields)
    report_unfit_fields('unique', key.columns, place, report)
    table.insert(space.conditional_keys, key)
    table.insert(space.sorted_by, key.columns)
end

local function add_indexes(space, given, path, report)
    report(path .. '.key', given.key and not numbers_of(given.key, given) and problem_with_list(given.key, given))
    space.key, space.sorted_by, space.unique = fields_at(outline_of(given).key, space.fields), {}, {}
    for _, field in ipairs(space.fields) do
        space.sorted_by[#space.sorted_by + 1] = field.is_indexed and {field} or nil
        space.unique[#space.unique + 1] = field.is_unique and {field} or nil
    end
    space.conditional_keys = {}
    for _, kind in ipairs({'indexes', 'unique'}) do
        for i, entry in ipairs(given[kind] or {}) do
            local name = ('%s[%d]'):format(kind, i - 1)
            if kind == 'unique' and entries.is_map(entry) then
                add_conditional_key(space, name, entry, path .. '.' .. name, report)
            else
                add_composite_index(space, kind, entry, path .. '.' .. name, report)
            end
        end
    end
    local count = 1 + #space.sorted_by + #space.unique
    report(path .. '.fields', count > MAX_INDEXES
        and ('need %d indexes, but a space can have %d: index: true needs one, unique: true two'):format(count, MAX_INDEXES))
end

local function add_search(space, given, report)
    local numbers, are_texts = numbers_of(given.search, given), true
    space.search = fields_at(numbers or {}, space.fields)
    for _, field in ipairs(space.search) do
        are_texts = are_texts and field.type_name == 'string'
    end
    local texts = {}
    for _, field in ipairs(space.fields) do
        texts[#texts + 1] = field.type_name == 'string' and field.name or nil
    end
    local known = texts[1] and table.concat(texts, ', ') or 'none'
    local problem = problem_with_derived(given.search, given) or 'must be a list of different fields of type string; the space has ' .. known
    report(('spaces.%s.search'):format(space.name), not (numbers and are_texts) and problem)
end

local function add_sharding(space, given, place, report)
    local numbers = numbers_of(given.sharding_key, given)
    report(('spaces.%s.sharding_key'):format(space.name), not numbers and problem_with_list(given.sharding_key, given))
    if numbers ~= nil then
        local key = fields_at(numbers, space.fields)
        local owner = key[1].references and place.outline_of(key[1].references) or key[1]
        space.is_sharded_by_id = not space.existing and #key == 1 and owner.is_serial
        declared_sharding.add(space, key, report)
    end
end

-- Only the gateway reads rules (src/records/declaration/declared-rules.ts). A node must know whether there are any but `true`.
local function has_rules(given)
    for _, entry in ipairs({given, unpack(given.fields)}) do
        for _, kind in ipairs({'read', 'write', 'add', 'update', 'remove'}) do
            local rule = entries.table_of(entry)[kind]
            if type(rule) ~= 'nil' and rule ~= true then
                return true
            end
        end
    end
    return false
end

local function has_constraints(given)
    for _, field in ipairs(given.fields) do
        local entry = entries.table_of(field)
        local limits_changes = entry.immutable == true or entry.transitions ~= nil
        local limits_values = entry.tree == true or entry.same ~= nil or entry.scale ~= nil
        if limits_changes or limits_values then
            return true
        end
    end
    return given.checks ~= nil
end

-- Returns what the spaces of one declaration need to know of each other. `all` has the entries of all spaces.
function declared_space.new_context(all, has_text_times)
    local function get_outline(name)
        local version = space_versions.of(name, all[name])
        version.outline = version.outline or outline_of(entries.table_of(all[name]))
        return version.outline
    end
    return {all = all, has_text_times = has_text_times, outline_of = get_outline}
end

local function has_same_source(space, context)
    local source = space.source
    if source.has_text_times ~= context.has_text_times or source.version ~= space_versions.of(space.name, context.all[space.name]) then
        return false
    end
    for name, outline in pairs(source.outlines) do
        local current = context.outline_of(name)
        if current ~= outline and not are_same(outline, current) then
            return false
        end
    end
    return true
end

-- Returns a space of `earlier_results`, each a ParseResult, that parse() would only make again; or nil.
function declared_space.find_unchanged(name, context, earlier_results)
    for _, earlier in ipairs(earlier_results) do
        local space = earlier.parsed[name]
        if space ~= nil and space.source ~= nil and has_same_source(space, context) then
            return space
        end
    end
    return nil
end

-- Returns nil if the space has no valid names or no valid field.
function declared_space.parse(name, context, report)
    local all, has_text_times = context.all, context.has_text_times
    local path = 'spaces.' .. name
    local name_problem = problem_with_space_name(name, entries.table_of(all[name]))
    report(path, name_problem)
    if not entries.is_map(all[name]) then
        return report(path, 'must be a map with fields')
    end
    local given = entries.check_keys(all[name], SPACE_KEYS, path, report)
    local space = {name = name, existing = given.existing, is_read_only = given.read_only == true, is_sync = given.is_sync ~= false}
    if name_problem == nil then
        space.singular, space.plural = parse_names(name, given, report)
    end
    report(path .. '.is_sync', not space.is_sync and not space.existing and 'can be false only with existing: true')
    report(path .. '.rows', #(given.rows or {}) > 0 and space.existing and 'is not for an existing space')
    local place = {space = outline_of(given), has_text_times = has_text_times}
    space.source = {version = space_versions.of(name, all[name]), outlines = {}, has_text_times = has_text_times}
    place.outline_of = function(other)
        space.source.outlines[other] = context.outline_of(other)
        return space.source.outlines[other]
    end
    space.fields = parse_fields(given, place, path .. '.fields', report)
    if #space.fields == 0 then
        return nil
    end
    space.has_rules, space.renamed_from, space.removed = has_rules(given), given.renamed_from, given.removed or {}
    space.entry = given
    space.memo = memos.new()
    space.has_constraints = has_constraints(given)
    add_indexes(space, given, path, report)
    if given.search ~= nil then
        add_search(space, given, report)
    end
    -- Only gateways use a label.
    report(path .. '.label', given.label ~= nil and not numbers_of(given.label, given) and problem_with_list(given.label, given))
    local is_complete = #space.fields == #given.fields
    if is_complete and given.sharding_key ~= nil then
        add_sharding(space, given, place, report)
    end
    if is_complete and given.expires ~= nil then
        local problem = problem_with_derived({given.expires}, given)
        report(path .. '.expires', problem)
        if problem == nil then
            space.expires = declared_expiry.parse(space, given.expires, report)
        end
    end
    space.rows = is_complete and parse_rows(space.fields, given.rows or {}, path .. '.rows', report) or {}
    return space.singular and space
end

-- Returns a copy with copies of its fields, each of which change(copy, field) has edited.
function declared_space.copy(declared, change)
    local space, copies = table.copy(declared), {}
    for _, field in ipairs(declared.fields) do
        copies[field] = table.copy(field)
        change(copies[field], field)
    end
    local function copy_of(list)
        local copy = {}
        for i, item in ipairs(list) do
            copy[i] = copies[item] or copy_of(item)
        end
        return copy
    end
    for _, key in ipairs({'fields', 'listed', 'key', 'sorted_by', 'unique', 'search', 'sharding_key'}) do
        space[key] = declared[key] and copy_of(declared[key])
    end
    space.conditional_keys = {}
    for i, key in ipairs(declared.conditional_keys) do
        space.conditional_keys[i] = conditional_columns.replace(key, copy_of(key.columns))
    end
    space.expires = copies[declared.expires]
    return space
end

return declared_space
