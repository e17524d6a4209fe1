-- Compares a declaration with what this leader stores, for `employee-gateway plan`. Changes nothing. The declared spaces are first bound
-- to the stored spaces (catalog/binding.lua): `name` is then the name in Tarantool, and `declared_name` the name in the file.
-- src/admin/steps/step-results.ts describes the resulting plan.
local agreement = require('records.schema.agreement')
local buckets = require('records.catalog.buckets')
local build_plan = require('records.operator.build_plan')
local catalog = require('records.catalog.catalog')
local constraint_plan = require('records.operator.constraint_plan')
local expiry_plan = require('records.operator.expiry_plan')
local hiding_plan = require('records.operator.hiding_plan')
local integrity_plan = require('records.operator.integrity_plan')
local declarations = require('records.catalog.declarations')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local active = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local plan_warnings = require('records.operator.plan_warnings')
local problems = require('records.declaration.problems')
local referrers = require('records.catalog.referrers')
local removed_spaces = require('records.catalog.removed_spaces')
local slices = require('records.storage.slices')
local space_plan = require('records.operator.space_plan')
local spaces = require('records.catalog.spaces')

---@class PlanContext
---@field new_spaces table<string, BoundSpace>
---@field catalogs_in_use Catalog[] Those of each declaration that is still served.
---@field sent_spaces table<string, table> The command knows that the other spaces are unchanged.
---@field tests_all boolean? True to test the stored rows against the constraints that are not new, too.
---@field is_backup boolean? True if this process has only opened a backup.
---@field integrity IntegrityFindings

-- Marks a table to be encoded as a JSON array, even if it is empty.
local function as_array(items)
    return setmetatable(items, {__serialize = 'seq'})
end

-- Returns the stored and the declared names of a space and of its fields, in their stored order.
local function describe_layout(space)
    local fields = as_array({})
    for number, field in ipairs(space.fields) do
        -- A new field has no entry in the stored format yet, and a hidden field is stored but not declared.
        local entry = field.entry or layout.entry_of(field)
        fields[number] = {stored_name = entry.name, type = entry.type, is_new = field.entry == nil}
        if not field.is_hidden then
            fields[number].name = field.name
        end
    end
    return {name = space.declared_name, stored_name = space.name, fields = fields}
end

-- True if a space and all of its fields are stored with their declared names, and in their declared order.
local function is_stored_as_declared(space)
    for number, field in ipairs(space.listed) do
        if field.entry == nil or field.number ~= number or field.stored_name ~= field.name then
            return false
        end
    end
    return space.name == space.declared_name
end

-- Reports where a space of another program does not fit its declaration. A release never changes such a space.
---@param context PlanContext
local function add_foreign_conflicts(plan, space, context)
    local box_space = box.space[space.name]
    -- A missing space is only a warning, because the other program can create it later.
    local list = box_space == nil and plan.warnings or plan.obstacles
    local conflicts = needs.conflicts(space, box_space)
    for _, conflict in ipairs(conflicts) do
        table.insert(list, problems.text(conflict))
    end
    if #conflicts == 0 then
        integrity_plan.test(context.integrity, space, context)
    end
end

---@param context PlanContext
local function add_space(plan, space, context)
    -- Only the home shard stores the spaces without a sharding key.
    if space.sharding_key == nil and not buckets.is_home() then
        return
    end

    local belongs_to_other_program = ownership.is_existing(space)
    if belongs_to_other_program then
        add_foreign_conflicts(plan, space, context)
        return
    end

    space_plan.add(plan, space, context)
    -- Without a layout, a command matches the fields by their declared positions.
    local needs_layout = context.sent_spaces[space.declared_name] ~= nil or not is_stored_as_declared(space)
    if needs_layout then
        table.insert(plan.layouts, describe_layout(space))
    end
end

-- These are added last, because other tests of the rows are skipped once the plan has an obstacle.
---@param findings IntegrityFindings
local function add_integrity_findings(plan, findings)
    table.move(findings.obstacles, 1, #findings.obstacles, #plan.obstacles + 1, plan.obstacles)
    table.move(findings.warnings, 1, #findings.warnings, #plan.warnings + 1, plan.warnings)
    plan.added_constraints = as_array(findings.added)
end

---@param removals Removals
local function add_removals(plan, removals)
    for _, space in ipairs(removals.spaces) do
        table.insert(plan.steps, {
            subject = space.declared_name,
            text = removed_spaces.STEP_TEXT,
            stage = agreement.ALL_AGREE,
            work = 'drop',
            rows = removed_spaces.count_rows(space),
        })
    end
    for _, obstacle in ipairs(removals.obstacles) do
        table.insert(plan.obstacles, problems.text(obstacle))
    end
    -- A shard that is newer than a hidden space has never stored that space.
    for _, warning in ipairs(buckets.is_home() and removals.warnings or {}) do
        table.insert(plan.warnings, problems.text(warning))
    end
end

---@class PlanOptions
---@field is_backup boolean? True if this process has only opened a backup. The time and memory of the steps are then not estimated,
--- because the process has no peers, and its host can differ from the hosts of the nodes.
---@field tests_all boolean? True to test the stored rows against old constraints too.
---@field settings BuildSettings?

-- Returns the plan for a declaration. It omits the layouts of the spaces that were not sent, if they are stored as declared.
---@param declaration SentDeclaration
---@param options PlanOptions
local function make_plan(declaration, options)
    local pause = slices.new_pause()
    local loaded = declarations.build(declaration.summary, declaration.spaces, pause)
    local mistakes, removed_names = loaded.mistakes, declaration.summary.removed_spaces
    spaces.prepare(loaded.parsed, pause)
    local changed_meanings = spaces.find_changed_meanings(loaded.parsed, declaration.hash)
    local new_spaces, binding_problems = catalog.bind(loaded.parsed, changed_meanings)
    local declaration_problems = problems.sorted(mistakes, binding_problems)

    local plan = {
        steps = as_array({}),
        obstacles = as_array(problems.texts(declaration_problems)),
        warnings = as_array({}),
        layouts = as_array({}),
        is_measured = not options.is_backup,
    }

    -- During a release, gateways can use other declarations than that of this node.
    local catalogs_in_use = {spaces.catalog(active.hash), unpack(spaces.other_catalogs())}
    ---@type PlanContext
    local context = {
        new_spaces = new_spaces,
        catalogs_in_use = catalogs_in_use,
        sent_spaces = declaration.spaces,
        tests_all = options.tests_all,
        is_backup = options.is_backup,
        integrity = integrity_plan.new_findings(),
    }
    local removal_obstacles = referrers.find_removal_obstacles(new_spaces)
    for _, space in pairs(new_spaces) do
        local first_step = #plan.steps + 1
        add_space(plan, space, context)
        if plan.is_measured then
            build_plan.complete(plan, space, {first_step = first_step, settings = options.settings or {}})
        end
        constraint_plan.add(plan, space, new_spaces, options.tests_all)
        expiry_plan.add(plan, space, removal_obstacles)
        pause()
    end
    add_integrity_findings(plan, context.integrity)
    add_removals(plan, removed_spaces.match(removed_names, loaded.all))

    -- A space that this Tarantool cannot serve is missing from `new_spaces` although the file declares it, and would get a false warning.
    if #mistakes == 0 then
        hiding_plan.add_spaces(plan, removed_names, context)
    end
    for _, warning in ipairs(plan_warnings.find(plan.steps)) do
        table.insert(plan.warnings, warning)
    end
    return plan
end

return make_plan
