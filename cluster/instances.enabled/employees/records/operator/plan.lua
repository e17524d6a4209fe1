-- Compares a declaration with the spaces of this leader, for `employee-gateway plan`. Changes nothing.
local alterations = require('records.schema.alterations')
local agreement = require('records.schema.agreement')
local buckets = require('records.catalog.buckets')
local catalog = require('records.catalog.catalog')
local contradictions = require('records.schema.contradictions')
local declaration = require('records.declaration.declaration')
local estimates = require('records.operator.estimates')
local format_changes = require('records.schema.format_changes')
local fun = require('fun')
local hash = require('records.declaration.hash')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local own_file = require('records.releases.own_file')
local ownership = require('records.catalog.ownership')
local plan_warnings = require('records.operator.plan_warnings')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local word_indexes = require('records.catalog.word_indexes')

local function list()
    return setmetatable({}, {__serialize = 'seq'})
end

-- Returns functions that add to the lists of `plan`: a step of schema/alterations.lua, and problems.
local function reporter(plan, space)
    local existing = box.space[space.name]
    local function report(problems_list, number, message)
        problems_list[#problems_list + 1] = message and problems.text(problems.new(space, number, message)) or nil
    end
    local function add(step)
        local field = step.number and space.fields[step.number]
        local estimate
        if step.work == 'pause' and plan.is_measured then
            estimate = estimates.measure(space, step.index_numbers)
        end
        table.insert(plan.steps, {
            subject = space.declared_name .. (field and not field.is_hidden and '.' .. field.name or ''), text = step.text,
            stage = step.stage or agreement.AT_ONCE, work = step.work, rows = existing and existing.index[0] and existing:len() or 0,
            refuses_older_gateways = step.refuses_older_gateways, estimate = estimate,
        })
        report(plan.obstacles, step.number, step.find_obstacle and step.find_obstacle())
    end
    return add, report
end

-- This function and the next one list what schema/space_schema.lua would do.
local function plan_fields(plan, space, add)
    local new_fields = fun.filter(function(field) return field.entry == nil end, space.listed):totable()
    local work = 'pause'
    if #new_fields > 0 and plan.is_measured then
        local can_add_checked, obstacle = format_changes.can_add_checked(box.space[space.name])
        if can_add_checked then
            work = 'scan'
        elseif obstacle ~= nil then
            table.insert(plan.warnings, ('%s: writes wait for its new fields, because %s'):format(space.declared_name, obstacle))
        end
    end
    for _, field in ipairs(new_fields) do
        local is_filled = field.defaults_to_now or field.has_default and field.is_indexed
        local is_required = not layout.entry_of(field).is_nullable
        add({number = field.number, text = 'add the field', work = is_filled and 'rewrite' or work, refuses_older_gateways = is_required})
    end
end

local function plan_indexes(space, add)
    local existing = box.space[space.name]
    local missing = fun.filter(function(index) return layout.find_index(existing, index) == nil end, layout.indexes_of(space)):totable()
    if #missing > 0 and format_changes.delays_indexes(existing) then
        add({text = 'store the types of added fields', work = 'pause'})
    end
    for _, index in ipairs(missing) do
        add({text = 'build the index ' .. index.name, work = 'pause', index_numbers = index.numbers})
    end
end

-- What schema/word_schema.lua would do.
local function plan_words(space, add)
    local wanted, has_it = word_indexes.define(space), false
    for _, index in ipairs(word_indexes.all()[space.name] or {}) do
        has_it = has_it or index.name == wanted
        if index.name ~= wanted then
            add({stage = agreement.ALL_AGREE, text = 'drop the former index of words'})
        end
    end
    if wanted ~= nil and not has_it then
        add({text = 'build the index of words', work = 'words'})
    end
end

local function is_stored(fields)
    for _, field in ipairs(fields) do
        if field.entry == nil or field.is_incompatible then
            return false
        end
    end
    return true
end

local function drops_values(before, field)
    return before.values == nil or fun.any(function(value) return not field.has_value[value] end, before.values)
end

-- Rows that contradict a new reference or unique key stay as they are. Those outside an enum could not be read.
local function check_rows(plan, space, add, report)
    local existing, current = box.space[space.name], spaces.declared()[space.name] or {fields = {}}
    for _, field in ipairs(space.listed) do
        local before = current.fields[field.number] or {}
        if is_stored({field}) and field.values ~= nil and drops_values(before, field) then
            add({number = field.number, text = 'check its values', work = 'scan', refuses_older_gateways = true})
            report(plan.obstacles, field.number, contradictions.in_values(space, field))
        end
        if is_stored({field}) and field.references ~= nil and field.references ~= field.entry.references then
            add({number = field.number, text = 'check its references', work = 'scan'})
            report(plan.warnings, field.number, box.space[field.references] and contradictions.in_reference(space, field))
        end
    end
    for _, fields in ipairs(space.unique) do
        if is_stored(fields) and layout.find_index(existing, layout.unique_index(fields)) == nil then
            report(plan.warnings, fields[1].number, contradictions.in_unique_by_scan(space, fields))
        end
    end
end

local function list_missing(plan, space)
    local current = spaces.declared()[space.name] or {fields = {}}
    local is_namesake = {}
    for _, field in ipairs(space.listed) do
        if field.namesake ~= nil then
            is_namesake[field.namesake] = true
        end
    end
    for number, field in ipairs(space.fields) do
        local before = current.fields[number] or {is_hidden = true}
        if field.is_hidden and not before.is_hidden and not is_namesake[number] and not alterations.is_removed(space, number) then
            local text = 'spaces.%s: %s is no longer declared, and keeps its values. '
                .. 'To rename it, add "renamed_from: %s" to the new field. To erase its values, add "removed: [%s]" to the space'
            table.insert(plan.warnings, text:format(space.declared_name, before.name, before.name, before.name))
        end
    end
end

-- From the declarations: the format keeps every name, so a rollback changes nothing there.
local function list_names(space, add)
    local current = spaces.declared()[space.name] or {declared_name = space.declared_name, fields = {}}
    if current.declared_name ~= space.declared_name then
        add({text = ('rename %s to %s'):format(current.declared_name, space.declared_name)})
    end
    for _, field in ipairs(space.listed) do
        local before = field.entry and current.fields[field.number]
        if before and (before.is_hidden or before.name ~= field.name) then
            local text = before.is_hidden and 'show its stored values again' or ('rename %s to %s'):format(before.name, field.name)
            add({number = field.number, text = text})
        end
    end
end

local function plan_own(plan, space, earlier)
    local add, report = reporter(plan, space)
    local steps = alterations.of(space, earlier)
    local is_dropped = steps[1] ~= nil and steps[1].is_drop
    for _, conflict in ipairs(is_dropped and {} or catalog.conflicts(space, true)) do
        table.insert(plan.obstacles, problems.text(conflict))
    end
    list_names(space, add)
    for _, step in ipairs(steps) do
        if not step.is_name then
            add(step)
        end
        if step.next_text ~= nil then
            add({stage = agreement.ALL_AGREE, number = step.number, work = step.work, text = step.next_text})
        end
    end
    if is_dropped or box.space[space.name] == nil or box.space[space.name].index[0] == nil then
        add({text = 'create the space'})
    elseif #catalog.conflicts(space, true) == 0 then
        plan_fields(plan, space, add)
        plan_indexes(space, add)
        plan_words(space, add)
        check_rows(plan, space, add, report)
        list_missing(plan, space)
    end
end

local function layout_of(space)
    local fields = list()
    for number, field in ipairs(space.fields) do
        local entry = field.entry or layout.entry_of(field)
        local name = not field.is_hidden and field.name or nil
        fields[number] = {stored_name = entry.name, type = entry.type, name = name, is_new = field.entry == nil}
    end
    return {name = space.declared_name, stored_name = space.name, fields = fields}
end

local function plan_space(plan, space, earlier)
    if space.sharding_key == nil and not buckets.is_home() then
        return
    elseif ownership.is_existing(space) then
        for _, conflict in ipairs(needs.conflicts(space, box.space[space.name])) do
            -- Its owner can create it later.
            table.insert(box.space[space.name] and plan.obstacles or plan.warnings, problems.text(conflict))
        end
    else
        plan_own(plan, space, earlier)
        table.insert(plan.layouts, layout_of(space))
    end
end

-- `given` is `spaces` of a config.yaml. The result also has the `current` one of this node. With `options.is_backup`, the spaces
-- are those of an opened backup, which has no peers, and whose host says nothing about theirs.
return function(given, options)
    local parsed, mistakes = declaration.parse(given, layout.has_text_times())
    local bound, left_out = catalog.bind(parsed, spaces.find_changed_meanings(parsed, hash.of(given)))
    local plan = {steps = list(), warnings = list(), layouts = list(), current = hash.essence_of(own_file.given)}
    plan.is_measured = options == nil or not options.is_backup
    plan.obstacles = setmetatable(problems.texts(problems.sorted(mistakes, left_out)), getmetatable(list()))
    local earlier = {spaces.catalog(own_file.hash), unpack(spaces.other_catalogs())}
    local is_kept = {}
    for name, space in pairs(bound) do
        plan_space(plan, space, earlier)
        is_kept[name] = true
        is_kept[space.declared_name] = true
    end
    for name, space in pairs(spaces.declared()) do
        plan.warnings[#plan.warnings + 1] = not is_kept[name] and #mistakes == 0 and not ownership.is_existing(space) and buckets.is_home()
            and ('spaces: %s is no longer declared, and keeps its rows. To rename it, add "renamed_from: %s" to the new space')
                :format(space.declared_name, space.declared_name) or nil
    end
    for _, warning in ipairs(plan_warnings.find(plan.steps)) do
        table.insert(plan.warnings, warning)
    end
    return plan
end
