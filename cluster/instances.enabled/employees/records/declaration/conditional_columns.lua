-- Chooses the columns of the index for a unique key with a condition (constraints/conditional_keys.lua), from its `where` in config.yaml.
-- Only the gateway explains mistakes in a condition (src/records/declaration/declared-conditional-keys.ts), so they are skipped here.
local digest = require('digest')
local encode_canonically = require('records.values.canonical_encoding')
local entries = require('records.declaration.entries')

local conditional_columns = {}

--- The test by which a condition allows only one value in a field.
---@alias FixingTest {eq: any}|{is_null: true}

--- One entry of `unique` that has `where`. A bound or served space has copies with its own fields.
---@class ConditionalKey
---@field name string Its place in config.yaml, such as `unique[0]`.
---@field where table The condition, as config.yaml has it.
---@field fields table[] The fields whose values must be unique.
---@field columns table[] `fields`, then the fields that the condition fixes to one value, then its other fields.
---@field column_names string[] The names by which `where` refers to the columns.
---@field fixing_tests FixingTest[] One for each fixed column.
---@field signature string Changes with everything in config.yaml that decides which stored rows violate the key.
---@field is_newer boolean? True if only a newer declaration than that of the gateway has the key: catalog/catalog.lua.

-- Adds the names of all fields that a filter reads to the set `names`.
local function collect_names(filter, names)
    for key, value in pairs(entries.table_of(filter)) do
        if key == 'and' or key == 'or' then
            for _, part in ipairs(entries.table_of(value)) do
                collect_names(part, names)
            end
        elseif key == 'not' then
            collect_names(value, names)
        else
            names[key] = true
            for _, operand in pairs(entries.table_of(value)) do
                if entries.is_map(operand) and operand.field ~= nil then
                    names[operand.field] = true
                end
            end
        end
    end
end

---@return FixingTest?
local function find_fixing_test(filter, field)
    local tests = entries.table_of(entries.table_of(filter)[field.name])
    if tests.is_null == true or tests.isNull == true then
        return {is_null = true}
    end
    -- With a collation, `eq` also matches spellings that an index tells apart.
    if tests.eq ~= nil and type(tests.eq) ~= 'table' and field.collation == nil then
        return {eq = tests.eq}
    end
    for _, part in ipairs(entries.table_of(entries.table_of(filter)['and'])) do
        local test = find_fixing_test(part, field)
        if test ~= nil then
            return test
        end
    end
    return nil
end

---@param key ConditionalKey
local function compute_signature(key)
    local columns = {}
    for i, field in ipairs(key.columns) do
        columns[i] = {field.name, field.type_name, field.collation, field.is_lowercase, field.is_nullable, field.given_default}
    end
    return digest.sha1_hex(encode_canonically({#key.fields, columns, key.where}))
end

--- Returns the key for an entry of `unique`.
---@param given {name: string, fields: table[], where: table}
---@param space_fields table[] All declared fields of the space.
---@return ConditionalKey
function conditional_columns.new_key(given, space_fields)
    local key = {name = given.name, where = given.where, fields = given.fields, columns = table.copy(given.fields), fixing_tests = {}}
    local is_tested = {}
    collect_names(given.where, is_tested)
    for _, field in ipairs(given.fields) do
        is_tested[field.name] = nil
    end

    local other_columns = {}
    for _, field in ipairs(space_fields) do
        local fixing_test = is_tested[field.name] and find_fixing_test(given.where, field)
        if fixing_test then
            table.insert(key.columns, field)
            table.insert(key.fixing_tests, fixing_test)
        elseif is_tested[field.name] then
            table.insert(other_columns, field)
        end
    end
    table.move(other_columns, 1, #other_columns, #key.columns + 1, key.columns)

    key.column_names = {}
    for i, field in ipairs(key.columns) do
        key.column_names[i] = field.name
    end
    key.signature = compute_signature(key)
    return key
end

--- Returns a copy of a key with other copies of its columns.
---@param key ConditionalKey
---@param columns table[]
---@return ConditionalKey
function conditional_columns.replace(key, columns)
    local copy = table.copy(key)
    copy.columns = columns
    copy.fields = {unpack(columns, 1, #key.fields)}
    return copy
end

return conditional_columns
