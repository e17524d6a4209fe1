-- Tests the stored rows against the unique keys and the references of a new config.yaml, for operator/plan.lua. Changes no data.
--
-- A release adds such a constraint if the running file lacks it, or if the rows get other values in its fields, as by a new default.
-- Rows that violate an added constraint prevent the release. A restart, a restore or another program can bring rows that violate a
-- constraint of the running file. These rows are only a warning, so that they stop no other change.
local collated_fields = require('records.catalog.collated_fields')
local conditional_keys = require('records.constraints.conditional_keys')
local contradictions = require('records.schema.contradictions')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local orders = require('records.rebuild.orders')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local released_rows = require('records.schema.released_rows')
local space_schema = require('records.schema.space_schema')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local stored_overlaps = require('records.schema.stored_overlaps')
local values = require('records.values.values')

local integrity_plan = {}

local CORRECT_FIRST = '%s; first correct or remove such rows'
local INDEX_WAITS = '%s. `check` fails until you correct them. Only then the leader builds the index %s%s'
local ROWS_STAY = '%s; such rows stay until you correct or remove them'
local NOT_TESTED = 'the stored rows were not tested against %s, because they are in vinyl'

--- What the tests of all spaces have found.
---@class IntegrityFindings
---@field obstacles string[]
---@field warnings string[]
---@field added string[] For each added constraint, how the problem begins that the leader reports if rows violate it.

---@class IntegrityTest
---@field findings IntegrityFindings
---@field space BoundSpace The newly declared space.
---@field running BoundSpace? The same space in the running file.
---@field new_spaces table<string, BoundSpace>
---@field tests_all boolean? True to test the constraints that are not new, too.

local function format_problem(space, field, message)
    return problems.text(problems.new(space, field.number, message))
end

---@param test IntegrityTest
local function warn(test, field, message)
    table.insert(test.findings.warnings, format_problem(test.space, field, message))
end

--- Records an added constraint, whose problems begin with `subject`. `violation` is a message about its rows, or nil.
---@param test IntegrityTest
local function add_constraint(test, field, subject, violation)
    table.insert(test.findings.added, format_problem(test.space, field, subject))
    if violation ~= nil then
        table.insert(test.findings.obstacles, format_problem(test.space, field, CORRECT_FIRST:format(violation)))
    end
end

-- Returns the field that the running file declares at the same position, or nil.
---@param test IntegrityTest
local function find_running_field(test, field)
    local running_field = test.running and test.running.fields[field.number]
    return running_field ~= nil and not running_field.is_hidden and running_field or nil
end

local function list_positions(fields)
    return table.concat(fun.map(function(field) return field.number end, fields):totable(), ' ')
end

-- True if a unique index of Tarantool has exactly these fields.
local function is_enforced(stored_space, fields)
    return indexes.beginning_with(stored_space, fields, function(handle) return handle.unique and #handle.parts == #fields end) ~= nil
end

-- Returns a message that names rows with equal values in a key, or nil. `index` begins with the fields of the key, or is nil.
---@param test IntegrityTest
local function find_duplicates(test, key, index)
    local matches = key.where and conditional_keys.compile_condition(test.space, key)
    local columns = key.columns or key.fields
    -- An index has the rows under their present values. Vinyl is on disk, and never scanned.
    local is_vinyl = box.space[test.space.name].engine == 'vinyl'
    if index ~= nil and (is_vinyl or not released_rows.changes_any(test.running, columns)) then
        return contradictions.in_unique(test.space, key.fields, index, matches)
    elseif is_vinyl then
        warn(test, key.fields[1], NOT_TESTED:format(key.name or 'the unique key'))
        return nil
    end
    local duplicates = contradictions.in_unique_by_scan(test.space, key.fields, matches)
    local converted = fun.filter(released_rows.awaits_lowercase, columns):totable()
    if duplicates == nil or #converted == 0 then
        return duplicates
    end
    return ('%s with %s in lower case'):format(duplicates, indexes.names_of(converted, ' and '))
end

-- Like find_duplicates(), for a key with `without_overlaps`.
---@param test IntegrityTest
---@param key ConditionalKey
local function find_overlaps(test, key, index)
    if index ~= nil and not released_rows.changes_any(test.running, key.columns) then
        return stored_overlaps.find_by_index(test.space, key, index)
    end
    return stored_overlaps.find_by_scan(test.space, key)
end

-- Returns true if rows violate the key.
---@param test IntegrityTest
local function test_plain_key(test, fields)
    local space = test.space
    local stored_space = box.space[space.name]
    local function is_same_key(other)
        return list_positions(other) == list_positions(fields)
    end
    local has_same_values = not released_rows.changes_any(test.running, fields)
    local is_added = not has_same_values or not fun.any(is_same_key, test.running.unique)
    local is_foreign = ownership.is_existing(space)
    if is_enforced(stored_space, fields) and (has_same_values or is_foreign) then
        return false
    elseif is_foreign and not is_added and not test.tests_all then
        return false
    end

    local index = indexes.beginning_with(stored_space, fields, function(handle) return handle.type == 'TREE' end)
    local duplicates = find_duplicates(test, {fields = fields}, index)
    if is_added then
        add_constraint(test, fields[1], contradictions.describe_key(fields), duplicates)
    elseif duplicates ~= nil and is_foreign then
        warn(test, fields[1], ROWS_STAY:format(duplicates))
    elseif duplicates ~= nil then
        local consequence = orders.is_large_here(stored_space) and ', which takes a rebuild of its own' or ''
        warn(test, fields[1], INDEX_WAITS:format(duplicates, layout.unique_index(fields).name, consequence))
    end
    return duplicates ~= nil
end

---@param test IntegrityTest
---@param key ConditionalKey
local function test_conditional_key(test, key)
    local running_keys = test.running and test.running.conditional_keys or {}
    local is_declared = fun.any(function(other) return other.signature == key.signature end, running_keys)
    local is_added = not is_declared or released_rows.changes_any(test.running, key.columns)
    if not is_added and not test.tests_all then
        return
    elseif key.range ~= nil and ownership.is_existing(test.space) then
        local obstacle = 'without_overlaps is not for a space that another program has created'
        return table.insert(test.findings.obstacles, format_problem(test.space, key.fields[1], obstacle))
    end

    local find_violation = key.range and find_overlaps or find_duplicates
    local duplicates = find_violation(test, key, indexes.find_for_conditional_key(box.space[test.space.name], key))
    if is_added then
        local subject = key.range and stored_overlaps.describe_key(key) or contradictions.describe_key(key.fields)
        add_constraint(test, key.fields[1], subject, duplicates)
    elseif duplicates ~= nil then
        warn(test, key.fields[1], ROWS_STAY:format(duplicates))
    end
end

-- Returns the set of the ids of the initial rows that the release inserts into a space, as results of values.key_of().
---@param target BoundSpace?
local function collect_first_ids(target)
    local has_id = {}
    if target == nil or ownership.is_existing(target) or not space_schema.awaits_first_rows(target) then
        return has_id
    end
    local key_field, last_id = target.key[1], 0
    for _, row in ipairs(target.rows) do
        local id = row[key_field.place]
        if key_field.is_serial then
            id = id == nil and last_id + 1 or id
            last_id = math.max(last_id, tonumber(id))
        end
        has_id[values.key_of({key_field}, {[key_field.number] = id})] = true
    end
    return has_id
end

-- Returns a message that names the rows which would refer to no row after the release, or nil.
---@param test IntegrityTest
local function find_dangling_rows(test, field)
    local target = test.new_spaces[field.references]
    local is_first_id = collect_first_ids(target)
    -- A sharded space that the release creates is empty on all shards.
    local is_new_on_all_shards = target ~= nil and target.sharding_key ~= nil and box.space[target.name] == nil
    return contradictions.find_dangling(test.space, field, function(id)
        local is_missing = is_new_on_all_shards or contradictions.lacks_target(field, id)
        return is_missing and not is_first_id[values.key_of({field}, {[field.number] = id})]
    end)
end

---@param test IntegrityTest
local function test_reference(test, field)
    local former = find_running_field(test, field)
    local is_added = former == nil or former.references ~= field.references or released_rows.changes_field(test.running, field)
    local is_unchecked = field.entry ~= nil and (field.entry.references ~= field.references or field.entry.has_unchecked_rows)
    local is_empty = field.entry == nil and not ownership.is_existing(test.space) and stamps.choose_default(field) == nil
    if is_empty or not (is_added or is_unchecked or test.tests_all) then
        return
    end

    local dangling = find_dangling_rows(test, field)
    if is_added then
        add_constraint(test, field, field.name .. ' of row', dangling)
    elseif dangling ~= nil then
        warn(test, field, ROWS_STAY:format(dangling))
    end
end

---@return IntegrityFindings
function integrity_plan.new_findings()
    return {obstacles = {}, warnings = {}, added = {}}
end

--- Tests a stored space that fits its new declaration. Returns the set of the names of the unique indexes that duplicates prevent.
---@param findings IntegrityFindings
---@param declared BoundSpace
---@param options {new_spaces: table<string, BoundSpace>, tests_all: boolean?}
---@return table<string, boolean>
function integrity_plan.test(findings, declared, options)
    local has_keys = #declared.unique > 0 or #declared.conditional_keys > 0
    local space = has_keys and collated_fields.copy_as_declared(declared) or declared
    local running = spaces.declared()[space.name]
    ---@type IntegrityTest
    local test = {findings = findings, space = space, running = running, new_spaces = options.new_spaces, tests_all = options.tests_all}

    local is_prevented = {}
    for _, fields in ipairs(space.unique) do
        is_prevented[layout.unique_index(fields).name] = test_plain_key(test, fields)
    end
    for _, key in ipairs(space.conditional_keys) do
        test_conditional_key(test, key)
    end
    for _, field in ipairs(space.listed) do
        if field.references ~= nil then
            test_reference(test, field)
        end
    end
    return is_prevented
end

return integrity_plan
