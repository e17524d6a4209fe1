-- One space of a declaration. src/records/declaration/compile-space.ts has checked it, and explains its keys. Loading only replaces
-- positions by fields, and names and constants by the types and values of this Tarantool.
local json = require('json')
local lowercase = require('records.values.lowercase')
local memos = require('records.declaration.memos')
local problems = require('records.declaration.problems')
local types = require('records.values.types')
local validation = require('records.values.validation')
local values = require('records.values.values')

local declared_space = {}

--- One entry of `unique` that has `where` or `without_overlaps` (constraints/conditional_keys.lua).
---@class ConditionalKey
---@field name string Its place in config.yaml, such as `unique[0]`.
---@field where CompiledCheck
---@field fields table[] `equal_fields`, followed by the start and the end of the range, if there is one.
---@field equal_fields table[] The fields in which two conflicting rows have equal values.
---@field columns table[] The fields of the index, which begin with `equal_fields`: src/records/declaration/compile-checks.ts.
---@field range {name: string, start_column: integer}? For `without_overlaps`. The column of the end follows that of the start.
---@field column_names string[] The names by which `where` refers to the columns.
---@field fixing_tests ({eq: any}|{is_null: true})[] For each fixed column, the test by which the condition allows only one value.
---@field signature string Changes with everything in config.yaml that decides which stored rows violate the key.
---@field is_newer boolean? True if only a newer declaration than that of the gateway has the key: catalog/catalog.lua.

-- The keys of a space that have a field, a list of fields, or a list of such lists.
local FIELD_KEYS = {'fields', 'listed', 'key', 'sorted_by', 'unique', 'search', 'sharding_key', 'expires'}

local function choose_type(space, field, has_text_times)
    local field_type = types[field.type_name] or error(('This node has no type %s; upgrade the nodes'):format(field.type_name), 0)
    if not space.existing and (has_text_times or field_type.unavailable) then
        field_type = field_type.as_text or field_type
    end
    if field.is_key or space.existing or field.references ~= nil then
        field_type = field_type.verbatim or field_type
    elseif field.keeps_ends then
        field_type = field_type.untrimmed or field_type
    end
    return field.is_lowercase and lowercase.storing_type(field_type) or field_type
end

local function load_limit(field, limit)
    if limit == nil then
        return nil
    end
    -- JSON gives a large integer as cdata.
    return field.type.number_kind == 'decimal' and field.type.parse(tonumber(limit)) or tonumber(limit)
end

-- Returns why this Tarantool cannot have the field, or nil.
local function load_field(space, field, has_text_times)
    field.type = choose_type(space, field, has_text_times)
    if field.type.unavailable then
        return field.type.unavailable
    end
    field.accepts_now = field.type.at ~= nil and field.is_nullable
    field.has_value = field.values and validation.set(field.values)
    field.min = load_limit(field, field.min)
    field.max = load_limit(field, field.max)
    if field.given_default == nil then
        return nil
    end

    local problem
    problem, field.default = values.check(field, field.given_default)
    if field.is_lowercase then
        field.given_default = lowercase.convert(field.given_default)
    end
    return problem and 'its default ' .. (values.lack(field, field.given_default) or problem)
end

local function load_rows(space, report)
    for i, given in ipairs(space.rows) do
        local row, row_problems = values.parse_row(space.fields, given)
        space.rows[i] = row
        for number, problem in pairs(row_problems or {}) do
            report(('rows[%d][%d]'):format(i - 1, number - 1), values.lack(space.fields[number], given[number]) or problem)
        end
    end
end

--- Returns a copy of a key with other columns.
---@param key ConditionalKey
---@param columns table[]
---@return ConditionalKey
function declared_space.copy_key(key, columns)
    local copy = table.copy(key)
    copy.columns = columns
    copy.fields = {unpack(columns, 1, #key.fields)}
    copy.equal_fields = copy.fields
    if key.range ~= nil then
        local equal_count = #key.fields - 2
        copy.equal_fields = {unpack(columns, 1, equal_count)}
        copy.fields[equal_count + 1] = columns[key.range.start_column]
        copy.fields[equal_count + 2] = columns[key.range.start_column + 1]
    end
    return copy
end

-- Returns a copy of a space in which each mention of a field is replaced by its entry in `replacements`.
local function replace_fields(space, replacements)
    local function replace(mention)
        if replacements[mention] ~= nil then
            return replacements[mention]
        end
        local list = {}
        for i, item in ipairs(mention) do
            list[i] = replace(item)
        end
        return list
    end

    local copy = table.copy(space)
    for _, key in ipairs(FIELD_KEYS) do
        copy[key] = space[key] and replace(space[key])
    end
    copy.conditional_keys = {}
    for i, key in ipairs(space.conditional_keys) do
        copy.conditional_keys[i] = declared_space.copy_key(key, replace(key.columns))
    end
    return copy
end

--- Returns a space, and the problems that keep this Tarantool from serving it. Raises an error if `text` is no compiled space.
---@param text string
---@param has_text_times boolean From catalog/layout.lua.
---@return table space
---@return table[] problems
function declared_space.load(text, has_text_times)
    local compiled = json.decode(text)
    local found = {}
    local function report(path, message)
        found[#found + 1] = message and problems.at(('spaces.%s.%s'):format(compiled.name, path), message)
    end

    local by_mention = {}
    for number, field in ipairs(compiled.fields) do
        report(('fields[%d]'):format(number - 1), load_field(compiled, field, has_text_times))
        by_mention[number] = field
        by_mention[field] = field
    end
    local space = replace_fields(compiled, by_mention)
    space.bucket_field = by_mention[compiled.bucket_field]
    space.memo = memos.new()
    load_rows(space, report)
    return space, found
end

-- Returns a copy with copies of its fields, each of which change(copy, field) has edited.
function declared_space.copy(declared, change)
    local copies = {}
    for _, field in ipairs(declared.fields) do
        copies[field] = table.copy(field)
        change(copies[field], field)
    end
    return replace_fields(declared, copies)
end

return declared_space
