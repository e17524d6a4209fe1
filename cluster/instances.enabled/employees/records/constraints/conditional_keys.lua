-- Unique keys with a condition: no two rows that match `where` have the same values in `fields`.
--
-- Such a key is stored as an ordinary index of all rows, by its columns (declaration/declared_space.lua). Tarantool does not enforce
-- it. The transaction of a write searches that index instead, as for a plain key whose stored duplicates prevent its unique index. Two
-- writes cannot both pass: in memtx, a write sees all earlier writes, even unconfirmed ones, and no other write commits before it ends
-- (storage/long_writes.lua). Vinyl aborts a transaction if another writes into a range that it has read.
--
-- The index has three groups of columns. For `fields: [email]` with `where: {deleted_at: {is_null: true}, rank: {gt: 0}}`, they are:
--
--   key      email        The search looks up the values of the written row.
--   fixed    deleted_at   The condition allows only one value, which the search looks up. So it never reads the deleted rows.
--   other    rank         The search tests one row for each distinct value: rows with equal columns all match, or none does.
local binary = require('records.values.binary')
local checks = require('records.constraints.checks')
local conditions = require('records.read.conditions')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local validation = require('records.values.validation')
local yield_points = require('records.values.yield_points')

local conditional_keys = {}

---@class KeySearch
---@field handle table The index of Tarantool.
---@field equal string Its iterator type for equal keys.
---@field matches fun(row: table): boolean
---@field fixed_values table<integer, any[]> By the position of a fixed column in the index: the stored values that can match.
---@field by_prefix table The key_def of the key columns and the fixed columns.
---@field by_columns table The key_def of all columns.

--- Returns the test whether a row matches the condition. Unlike in a check, "unknown" does not pass. Raises an error if it is invalid.
---@param key ConditionalKey
---@return fun(row: table): boolean
function conditional_keys.compile_condition(space, key)
    local function find_column(name)
        return key.columns[fun.index(name, key.column_names)]
    end
    local test = checks.compile(space, key.where, find_column)
    return function(row) return test(row) == true end
end

-- Returns the forms in which a part of an index can store the one value that `test` allows: the value itself, null, or both.
---@param test {eq: any}|{is_null: true}
local function list_stored_values(space, field, test, part)
    local compiled = conditions.compile(space, field, test)
    local found = {}
    for _, value in pairs(compiled.bounds.values) do
        -- An index refuses a value that it cannot have, such as -1 in an unsigned part.
        local is_possible = value ~= nil and (type(value) ~= 'number' or field.type.parse(value) ~= nil)
        if is_possible then
            table.insert(found, value)
        end
    end
    -- A stored null can also stand for the default.
    if part.is_nullable and conditions.matches(compiled, nil) then
        table.insert(found, box.NULL)
    end
    return found
end

---@param key ConditionalKey
---@return KeySearch
local function new_search(space, key, handle, matches)
    local fixed_values = {}
    for i, test in ipairs(key.fixing_tests) do
        local position = #key.fields + i
        fixed_values[position] = list_stored_values(space, key.columns[position], test, handle.parts[position])
    end
    return {
        handle = handle,
        equal = indexes.equal_of(handle),
        matches = matches,
        fixed_values = fixed_values,
        by_prefix = indexes.definition_of(handle, #key.fields + #key.fixing_tests),
        by_columns = indexes.definition_of(handle, #key.columns),
    }
end

---@class CompiledKey
---@field matches fun(row: table): boolean
---@field search KeySearch? Nil while the key is pending.

---@type table<table, CompiledKey> By the entry in `unique_keys`, with which it ends.
local compiled_keys = setmetatable({}, {__mode = 'k'})

--- Takes an entry of `unique_keys` of a served space. Raises a reply that refuses the write if the condition is invalid.
---@return CompiledKey
function conditional_keys.compile(space, unique)
    if compiled_keys[unique] == nil then
        local key = unique.conditional
        local is_valid, matches = pcall(conditional_keys.compile_condition, space, key)
        if not is_valid then
            validation.explain(('spaces.%s.%s has an invalid condition: %s'):format(space.declared_name, key.name, matches))
        end
        compiled_keys[unique] = {matches = matches, search = unique.handle and new_search(space, key, unique.handle, matches)}
    end
    return compiled_keys[unique]
end

---@param search KeySearch
local function select_first(search, index_key, iterator)
    return indexes.select(search.handle, index_key, {iterator = iterator, limit = 1})[1]
end

-- Searches the rows that begin with `prefix`, which has values for the key columns and the fixed columns.
---@param search KeySearch
local function search_other_columns(search, prefix, is_ignored)
    local row = select_first(search, prefix, 'GE')
    while row ~= nil and search.by_prefix:compare_with_key(row, prefix) == 0 do
        local group = search.by_columns:extract_key(row)
        if search.matches(row) then
            for _, member in search.handle:pairs(group, {iterator = search.equal}) do
                if not is_ignored(member) then
                    return member
                end
            end
        end
        yield_points.pass()
        row = select_first(search, group, 'GT')
    end
    return nil
end

--- Returns a stored row that matches the condition and begins with these values in the index, or nil.
---@param search KeySearch
---@param values any[] The values of the key columns. Each level of the recursion appends the value of one fixed column.
---@param is_ignored fun(row: table): boolean True for a row that is no duplicate, such as the written row itself.
function conditional_keys.find_row(search, values, is_ignored)
    local prefix = binary.pack(values)
    if select_first(search, prefix, search.equal) == nil then
        return nil
    end
    local next_values = search.fixed_values[#values + 1]
    if next_values == nil then
        return search_other_columns(search, prefix, is_ignored)
    end
    for _, value in ipairs(next_values) do
        local longer = {unpack(values)}
        longer[#values + 1] = value
        local row = conditional_keys.find_row(search, longer, is_ignored)
        if row ~= nil then
            return row
        end
    end
    return nil
end

return conditional_keys
