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
--
-- A key with `without_overlaps` has further columns, by which constraints/ranges.lua searches each group of rows.
local binary = require('records.values.binary')
local checks = require('records.constraints.checks')
local conditions = require('records.read.conditions')
local field_values = require('records.constraints.field_values')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local ranges = require('records.constraints.ranges')
local validation = require('records.values.validation')
local values = require('records.values.values')
local yield_points = require('records.values.yield_points')

local conditional_keys = {}

---@class KeySearch
---@field key ConditionalKey
---@field handle table The index of Tarantool.
---@field equal string Its iterator type for equal keys.
---@field matches fun(row: table): boolean
---@field fixed_values table<integer, any[]> By the position of a fixed column in the index: the stored values that can match.
---@field by_prefix table? The key_def of the key columns and the fixed columns. Nil if there are none.
---@field by_group table? The key_def of all three groups of columns. Nil if there are none.
---@field has_other_columns boolean

---@class WantedRow What a search looks for: a conflict with `row`.
---@field row table
---@field is_ignored fun(row: table): boolean True for a row that is no conflict, such as the written row itself.
---@field tests_all_ranges boolean? True if the stored ranges can overlap.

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

local function define_first_columns(handle, count)
    return count > 0 and indexes.definition_of(handle, count) or nil
end

---@param key ConditionalKey
---@return KeySearch
local function new_search(space, key, handle, matches)
    local fixed_values = {}
    for i, test in ipairs(key.fixing_tests) do
        local position = #key.equal_fields + i
        fixed_values[position] = list_stored_values(space, key.columns[position], test, handle.parts[position])
    end
    local prefix_length = #key.equal_fields + #key.fixing_tests
    local group_length = key.range and key.range.start_column - 1 or #key.columns
    return {
        key = key,
        handle = handle,
        equal = indexes.equal_of(handle),
        matches = matches,
        fixed_values = fixed_values,
        by_prefix = define_first_columns(handle, prefix_length),
        by_group = define_first_columns(handle, group_length),
        has_other_columns = group_length > prefix_length,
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

-- Searches the matching rows that have these values in all three groups of columns.
---@param search KeySearch
---@param wanted WantedRow
local function search_group(search, group, wanted)
    if search.key.range ~= nil then
        return ranges.search_group(search, group, wanted)
    end
    for _, member in search.handle:pairs(group, {iterator = search.equal}) do
        if not wanted.is_ignored(member) then
            return member
        end
    end
    return nil
end

-- Searches the rows that begin with `prefix`, which has values for the key columns and the fixed columns.
---@param search KeySearch
---@param wanted WantedRow
local function search_other_columns(search, prefix, wanted)
    if search.key.range ~= nil and not search.has_other_columns then
        -- The condition can test columns after the start, so one row does not tell whether the others match.
        return ranges.search_group(search, prefix, wanted)
    end
    local row = select_first(search, prefix, 'GE')
    while row ~= nil and (search.by_prefix == nil or search.by_prefix:compare_with_key(row, prefix) == 0) do
        local group = search.by_group:extract_key(row)
        local found = search.matches(row) and search_group(search, group, wanted)
        if found then
            return found
        end
        yield_points.pass()
        row = select_first(search, group, 'GT')
    end
    return nil
end

-- Searches the rows that begin with these values in the index.
---@param search KeySearch
---@param first_values any[] The values of the key columns. Each level of the recursion appends the value of one fixed column.
---@param wanted WantedRow
local function search_fixed_columns(search, first_values, wanted)
    local prefix = binary.pack(first_values)
    if select_first(search, prefix, search.equal) == nil then
        return nil
    end
    local next_values = search.fixed_values[#first_values + 1]
    if next_values == nil then
        return search_other_columns(search, prefix, wanted)
    end
    for _, value in ipairs(next_values) do
        local longer = {unpack(first_values)}
        longer[#first_values + 1] = value
        local row = search_fixed_columns(search, longer, wanted)
        if row ~= nil then
            return row
        end
    end
    return nil
end

local function keep_as_list(index_key)
    return index_key
end

--- Returns a stored row that the key does not allow beside the wanted row, or nil. The wanted row must match the condition.
---@param search KeySearch
---@param wanted WantedRow
function conditional_keys.find_conflict(search, wanted)
    local key = search.key
    local has_null = #key.equal_fields > 0 and values.key_of(key.equal_fields, wanted.row) == nil
    if has_null or (key.range ~= nil and ranges.is_empty(key, wanted.row)) then
        return nil
    end
    for _, key_values in ipairs(field_values.list_index_keys(key.equal_fields, wanted.row, keep_as_list)) do
        local other = search_fixed_columns(search, key_values, wanted)
        if other ~= nil then
            return other
        end
    end
    return nil
end

return conditional_keys
