-- Plans what the release of a new config.yaml would do to one space of this project, for operator/plan.lua. Changes no data.
--
-- `space` is the newly declared space, bound to what is stored (catalog/binding.lua). Its `name` is the name in Tarantool, `listed`
-- has the declared fields, and `fields` has a field for each stored position, with `is_hidden` if that field is not declared.
-- The `entry` of a field is its entry in the stored format, or nil if the field is new.
-- The functions append to the lists of `plan`: `steps`, `warnings`, and the `obstacles` that prevent the release.
local agreement = require('records.schema.agreement')
local alterations = require('records.schema.alterations')
local comparisons = require('records.catalog.comparisons')
local contradictions = require('records.schema.contradictions')
local format_changes = require('records.schema.format_changes')
local fun = require('fun')
local hiding_plan = require('records.operator.hiding_plan')
local integrity_plan = require('records.operator.integrity_plan')
local layout = require('records.catalog.layout')
local problems = require('records.declaration.problems')
local schema = require('records.schema.schema')
local spaces = require('records.catalog.spaces')
local stored_defaults = require('records.schema.stored_defaults')
local word_indexes = require('records.catalog.word_indexes')

local space_plan = {}

local NULLS_REPLACED = '%s gets its default in place of null in %s; to keep the nulls, declare is_nullable: true'

-- The last argument of comparisons.conflicts(). A plan ignores the conflicts that the release itself resolves, such as a changed type.
local IGNORE_RESOLVABLE = true

---@class Change
---@field text string What the change does.
---@field number integer? The position of the changed field. Nil for a change of the whole space.
---@field stage integer? How far the new file must have spread before the change runs (schema/agreement.lua). By default, it runs at once.
---@field work string? What the change does with each row. With 'pause', writes wait, unless operator/build_plan.lua plans a rebuild.
---@field index_numbers integer[]? The positions of the fields of a new index.
---@field refuses_older_gateways boolean? True if nodes then refuse some writes that the former file allowed.
---@field find_obstacle function? Returns a message about the rows that prevent the change, or nil.

local function is_created(space)
    local box_space = box.space[space.name]
    return box_space ~= nil and box_space.index[0] ~= nil
end

-- Returns the space as the running config.yaml declares it. If that file lacks the space, returns a space without fields.
local function find_running_space(space)
    return spaces.declared()[space.name] or {declared_name = space.declared_name, fields = {}}
end

-- Appends a message about the field at a position to a list. Does nothing without a message.
local function add_problem(list, space, number, message)
    if message then
        table.insert(list, problems.text(problems.new(space, number, message)))
    end
end

-- Returns `space.field` if a declared field has the position, and otherwise the name of the space.
local function format_subject(space, number)
    local field = number and space.fields[number]
    if field and not field.is_hidden then
        return space.declared_name .. '.' .. field.name
    end
    return space.declared_name
end

---@param change Change
local function add_step(plan, space, change)
    local step = {
        subject = format_subject(space, change.number),
        text = change.text,
        stage = change.stage or agreement.AT_ONCE,
        work = change.work,
        rows = 0,
        index_numbers = change.index_numbers,
        refuses_older_gateways = change.refuses_older_gateways,
    }
    if is_created(space) then
        step.rows = box.space[space.name]:len()
    end
    table.insert(plan.steps, step)

    if change.find_obstacle then
        add_problem(plan.obstacles, space, change.number, change.find_obstacle({skips_declared_keys = true}))
    end
end

-- Plans the fields that schema/space_schema.lua would add.
local function plan_new_fields(plan, space)
    local new_fields = fun.filter(function(field) return field.entry == nil end, space.listed):totable()
    -- Writes normally wait while Tarantool checks all rows against the new format. For a large space, a scan can replace that check.
    local format_work = 'pause'
    if #new_fields > 0 and plan.is_measured then
        local can_avoid_pause, reason = format_changes.can_add_checked(box.space[space.name])
        if can_avoid_pause then
            format_work = 'scan'
        elseif reason ~= nil then
            table.insert(plan.warnings, ('%s: its new fields need a check of all rows, because %s'):format(space.declared_name, reason))
        end
    end

    for _, field in ipairs(new_fields) do
        -- A default is normally supplied when a row is read. It must be stored if it is the current time, or if an index sorts by it.
        local needs_backfill = field.defaults_to_now or (field.has_default and field.is_indexed)
        local is_required = not layout.entry_of(field).is_nullable
        local work = needs_backfill and 'rewrite' or format_work
        add_step(plan, space, {number = field.number, text = 'add the field', work = work, refuses_older_gateways = is_required})
    end
end

-- Plans the full-text indexes that schema/word_schema.lua would drop and build.
local function plan_word_index(plan, space)
    local wanted_name = word_indexes.define(space)
    local has_wanted_index = false
    for _, index in ipairs(word_indexes.all()[space.name] or {}) do
        if index.name == wanted_name then
            has_wanted_index = true
        else
            add_step(plan, space, {stage = agreement.ALL_AGREE, text = 'drop the former full-text index'})
        end
    end

    if wanted_name ~= nil and not has_wanted_index then
        add_step(plan, space, {text = 'build the full-text index', work = 'words'})
    end
end

-- True if the field is already stored, with a type that fits its declaration.
local function is_stored(field)
    return field.entry ~= nil and not field.is_incompatible
end

-- Plans the indexes that schema/space_schema.lua would build. `is_prevented` is the set of the names of those that duplicates prevent.
local function plan_new_indexes(plan, space, is_prevented)
    for _, index in ipairs(layout.list_missing_indexes(space)) do
        if not is_prevented[index.name] then
            add_step(plan, space, {text = 'build the index ' .. index.name, work = 'pause', index_numbers = index.numbers})
        end
    end
end

-- True if the field is an enum that forbids a value which the running declaration allows.
local function narrows_enum(field, running_field)
    if field.values == nil then
        return false
    elseif running_field == nil or running_field.values == nil then
        return true
    end
    return fun.any(function(value) return not field.has_value[value] end, running_field.values)
end

-- Plans the checks of a new enum or reference. A value outside an enum could not be read, so it is an obstacle.
local function plan_field_constraints(plan, space, field, running_field)
    if narrows_enum(field, running_field) then
        add_step(plan, space, {number = field.number, text = 'check its values', work = 'scan', refuses_older_gateways = true})
        add_problem(plan.obstacles, space, field.number, contradictions.in_values(space, field))
    end

    local has_new_reference = field.references ~= nil and field.references ~= field.entry.references
    if has_new_reference then
        add_step(plan, space, {number = field.number, text = 'check its references', work = 'scan'})
    end
end

-- Warns if a nullable field becomes a required field with a default, which then replaces the nulls.
local function plan_replaced_nulls(plan, space, field, running_field)
    if not field.has_default or running_field == nil or running_field.is_hidden or not running_field.is_nullable then
        return
    end
    local row_names = contradictions.find_rows(space, function(row) return row[field.number] == nil end)
    if row_names == nil then
        return
    end
    add_problem(plan.warnings, space, field.number, NULLS_REPLACED:format(field.name, row_names))
    if field.is_indexed or stored_defaults.needs_scan(space, field) then
        add_step(plan, space, {number = field.number, text = 'store the default in the rows without a value', work = 'rewrite'})
    end
end

-- Checks the stored rows against the new constraints of single fields.
local function plan_constraints(plan, space)
    local running = find_running_space(space)
    for _, field in ipairs(space.listed) do
        if is_stored(field) then
            plan_field_constraints(plan, space, field, running.fields[field.number])
            plan_replaced_nulls(plan, space, field, running.fields[field.number])
        end
    end
end

-- Finds renames by comparing the running declaration with the new declaration. The stored format cannot be used for that: it keeps
-- every name that a field has had, so it would not show the return to a former name.
local function plan_renames(plan, space)
    local running = find_running_space(space)
    if running.declared_name ~= space.declared_name then
        add_step(plan, space, {text = ('rename %s to %s'):format(running.declared_name, space.declared_name)})
    end

    for _, field in ipairs(space.listed) do
        local running_field = field.entry and running.fields[field.number]
        if running_field and running_field.is_hidden then
            add_step(plan, space, {number = field.number, text = 'show its stored values again'})
        elseif running_field and running_field.name ~= field.name then
            add_step(plan, space, {number = field.number, text = ('rename %s to %s'):format(running_field.name, field.name)})
        end
    end
end

-- Plans the changes that schema/alterations.lua would make to what is already stored.
local function plan_alterations(plan, space, changes)
    for _, change in ipairs(changes) do
        -- plan_renames() covers the changes that only record a name.
        if not change.is_name then
            add_step(plan, space, change)
        end
        -- Some changes have a second pass, when all gateways have the file.
        if change.next_text ~= nil then
            add_step(plan, space, {stage = agreement.ALL_AGREE, number = change.number, work = change.work, text = change.next_text})
        end
    end
end

--- Adds all changes of a space to the plan.
---@param context PlanContext
function space_plan.add(plan, space, context)
    if schema.is_settled(space) and not context.tests_all then
        -- The leader builds full-text indexes apart from the other changes.
        plan_word_index(plan, space)
        return
    end

    local changes = alterations.list_steps(space, function() return context.catalogs_in_use end)
    local is_recreated = changes[1] ~= nil and changes[1].is_drop
    if not is_recreated then
        for _, conflict in ipairs(comparisons.conflicts(space, IGNORE_RESOLVABLE)) do
            table.insert(plan.obstacles, problems.text(conflict))
        end
    end

    plan_renames(plan, space)
    plan_alterations(plan, space, changes)

    if is_recreated or not is_created(space) then
        add_step(plan, space, {text = 'create the space'})
    elseif #comparisons.conflicts(space, IGNORE_RESOLVABLE) == 0 then
        plan_new_fields(plan, space)
        plan_new_indexes(plan, space, integrity_plan.test(context.integrity, space, context))
        plan_word_index(plan, space)
        plan_constraints(plan, space)
        hiding_plan.add_fields(plan, space, context)
    end
end

return space_plan
