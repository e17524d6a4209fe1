-- Plans the constraints that a new config.yaml adds to a space, for operator/plan.lua. Stored rows that contradict a new constraint
-- can stay, so they are only a warning. `immutable` and `transitions` are about changes, so no stored row can contradict them.
local agreement = require('records.schema.agreement')
local are_same = require('records.values.same_values')
local buckets = require('records.catalog.buckets')
local compilation = require('records.constraints.compilation')
local contradictions = require('records.schema.contradictions')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local kinds = require('records.constraints.kinds')
local limit_plan = require('records.operator.limit_plan')
local problems = require('records.declaration.problems')
local released_rows = require('records.schema.released_rows')
local spaces = require('records.catalog.spaces')
local tree_depth = require('records.values.tree_depth')
local trees = require('records.constraints.trees')
local write_pause = require('records.storage.write_pause')

local constraint_plan = {}

local NO_WRITE = {}
local MAX_NAMED_CYCLES = 10

-- Returns a key that a rename does not change. A check has a name of its own, and any other constraint is named after its field.
local function identify(constraint)
    if constraint.is_check then
        return constraint.name
    end
    return constraint.fields[1].number .. constraint.name:match('%.%a+$')
end

-- True if a `same` compares all stored fields that the `same` of another declaration compares.
local function has_pairs_of(constraint, other)
    return fun.all(function(wanted)
        return fun.any(function(pair)
            return pair.own.number == wanted.own.number and pair.target.number == wanted.target.number
        end, constraint.pairs_of_fields)
    end, other.pairs_of_fields)
end

local function is_unchanged(running, wanted)
    if running.reference == nil then
        return are_same(running.given, wanted.given)
    end
    return has_pairs_of(running, wanted) and has_pairs_of(wanted, running)
end

-- Returns {key -> constraint} of a bound space, which can be nil; and an error message if a constraint is invalid.
local function compile_by_key(space, bound_spaces)
    if space == nil or not space.has_constraints then
        return {}
    end
    local is_valid, result = pcall(compilation.compile, space, bound_spaces)
    if not is_valid then
        return {}, tostring(result)
    end
    local by_key = {}
    for _, constraint in ipairs(result) do
        by_key[identify(constraint)] = constraint
    end
    return by_key
end

local function warn(plan, space, message)
    table.insert(plan.warnings, problems.text(problems.new(space, nil, message)))
end

local function warn_of_rows(plan, space, constraint_name, rows)
    if rows ~= nil then
        warn(plan, space, ('%s is violated by %s; such rows stay until you correct or remove them'):format(constraint_name, rows))
    end
end

-- True if the release changes a field that a constraint reads, also in the row that `same` compares.
local function reads_changed_field(space, constraint)
    local running_spaces = spaces.declared()
    for _, pair in ipairs(constraint.pairs_of_fields or {}) do
        if released_rows.changes_field(running_spaces[constraint.reference.references], pair.target) then
            return true
        end
    end
    return released_rows.changes_any(running_spaces[space.name], constraint.fields)
end

-- Warns of the stored rows that will contradict a check, `scale` or `same`, and of the rows that could not be tested.
local function test_stored_rows(plan, space, constraint)
    if box.space[space.name].engine == 'vinyl' then
        return warn(plan, space, ('the stored rows were not tested against %s, because they are in vinyl'):format(constraint.name))
    end

    local untested_count = 0
    local read_released = released_rows.new_reader(space)
    local rows = contradictions.find_rows(space, function(stored_row)
        local row = read_released(stored_row)
        local reference = constraint.reference
        if reference ~= nil and row[reference.number] ~= nil and kinds.find_local_target(space, reference, row) == nil then
            untested_count = untested_count + 1
            return false
        end
        return constraint.is_violated(row, nil, NO_WRITE)
    end)

    warn_of_rows(plan, space, constraint.name, rows)
    if untested_count > 0 then
        local place = buckets.is_on() and 'on another shard' or 'in vinyl'
        local text = '%s was not tested for %d of the rows, because the row that they refer to is missing or %s'
        warn(plan, space, text:format(constraint.name, untested_count, place))
    end
end

local function warn_of_tree_faults(plan, space, constraint)
    local reference = constraint.fields[1]
    local faults = trees.find_faults(space, reference)
    for i = 1, math.min(#faults.cycles, MAX_NAMED_CYCLES) do
        local rows = problems.rows(faults.cycles[i], #faults.cycles[i])
        local text = '%s is violated by a cycle of %s; reads of the tree can fail until you change one %s in it'
        warn(plan, space, text:format(constraint.name, rows, reference.name))
    end
    if #faults.cycles > MAX_NAMED_CYCLES then
        warn(plan, space, ('%s is violated by %d cycles in all'):format(constraint.name, #faults.cycles))
    end
    if #faults.too_deep > 0 then
        local text = '%s is violated by %s, with more than %d ancestors; reads of the tree can fail until you move such rows up'
        warn(plan, space, text:format(constraint.name, problems.rows(faults.too_deep, #faults.too_deep), tree_depth.MAX))
    end
end

---@param options {tests_all: boolean?}
local function test_tree(plan, space, constraint, options)
    if box.space[space.name].engine == 'vinyl' and not options.tests_all then
        warn(plan, space, ('only plan --all-constraints tests the rows against %s, because they are in vinyl'):format(constraint.name))
    elseif #plan.obstacles == 0 then
        -- With an obstacle, the primary index may not fit the declared ids.
        warn_of_tree_faults(plan, space, constraint)
    end
end

local function test_limits(plan, space, tests_all)
    local running = spaces.declared()[space.name]
    local can_scan = box.space[space.name].engine ~= 'vinyl'
    for _, field in ipairs(space.listed) do
        if can_scan and limit_plan.needs_test(field, running, tests_all) then
            warn_of_rows(plan, space, 'min or max of ' .. field.name, limit_plan.find_rows(space, field))
        end
    end
end

-- The leader reads the rows of a large space for these only once: schema/verified_fields.lua.
local function test_enums_and_times(plan, space)
    local running = spaces.declared()[space.name] or {fields = {}}
    for _, field in ipairs(space.listed) do
        local running_field = running.fields[field.number] or {}
        if field.values ~= nil and running_field.values ~= nil then
            local message = contradictions.in_values(space, field)
            if message ~= nil then
                warn(plan, space, message)
            end
        elseif field.defaults_to_now and running_field.defaults_to_now and field.entry ~= nil then
            local rows = contradictions.find_rows(space, function(row) return row[field.number] == nil end)
            warn_of_rows(plan, space, 'default: now of ' .. field.name, rows)
        end
    end
end

-- Returns the unique keys with a condition that one bound space has, and another lacks. Each space can be nil.
local function list_other_keys(space, other_space)
    local is_shared = {}
    for _, key in ipairs(other_space and other_space.conditional_keys or {}) do
        is_shared[key.signature] = true
    end
    return fun.filter(function(key) return not is_shared[key.signature] end, space and space.conditional_keys or {}):totable()
end

---@param key ConditionalKey
local function name_key(key)
    return ('the unique key %s %s'):format(indexes.names_of(key.fields, ', '), key.range and 'without overlaps' or 'with its condition')
end

-- operator/space_plan.lua plans the indexes of these keys, and operator/integrity_plan.lua tests the rows. A changed condition can need
-- no other index.
local function plan_conditional_keys(space, add_step)
    local running = spaces.declared()[space.name]
    local new_keys = list_other_keys(space, running)
    local is_replaced = {}
    for _, key in ipairs(new_keys) do
        is_replaced[indexes.stored_names_of(key.fields, ' ')] = true
        add_step('enforce ' .. name_key(key))
    end
    for _, key in ipairs(list_other_keys(running, space)) do
        if not is_replaced[indexes.stored_names_of(key.fields, ' ')] then
            add_step('drop ' .. name_key(key))
        end
    end
end

--- Adds a step for each constraint that is new, changed or dropped.
---@param space BoundSpace The newly declared space.
---@param new_spaces table<string, BoundSpace> All spaces of the new declaration.
---@param tests_all boolean? True to test the stored rows against the constraints that are not new, too.
function constraint_plan.add(plan, space, new_spaces, tests_all)
    local wanted, problem = compile_by_key(space, new_spaces)
    local stored_space = box.space[space.name]
    if problem ~= nil then
        return table.insert(plan.obstacles, ('spaces.%s has an invalid constraint: %s'):format(space.declared_name, problem))
    elseif stored_space == nil or stored_space.index[0] == nil then
        return
    end

    local function add_step(text)
        local step = {subject = space.declared_name, text = text, stage = agreement.AT_ONCE, rows = stored_space:len()}
        table.insert(plan.steps, step)
    end

    local running = compile_by_key(spaces.declared()[space.name], spaces.declared())
    for key, constraint in pairs(wanted) do
        local is_new = running[key] == nil or not is_unchanged(running[key], constraint)
        if is_new then
            add_step('enforce the constraint ' .. constraint.name)
        end
        local is_about_rows = constraint.is_check or constraint.is_scale or constraint.reference ~= nil
        local is_due = is_new or tests_all or reads_changed_field(space, constraint)
        local is_small = not write_pause.has_many_rows(stored_space)
        if is_about_rows and is_due then
            test_stored_rows(plan, space, constraint)
        elseif constraint.is_tree and (is_due or is_small) then
            test_tree(plan, space, constraint, {tests_all = tests_all})
        end
    end
    for key, constraint in pairs(running) do
        local name = constraint.name
        if wanted[key] == nil then
            add_step('drop the constraint ' .. name)
            if constraint.reference ~= nil then
                warn(plan, space, ('without %s, a row can refer to a row with other values, such as that of another tenant'):format(name))
            end
        end
    end
    plan_conditional_keys(space, add_step)
    test_limits(plan, space, tests_all)
    if tests_all then
        test_enums_and_times(plan, space)
    end
end

return constraint_plan
