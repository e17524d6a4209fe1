-- Compares a backup with the declaration that the restored nodes will have. Changes no data. src/admin/backup/comparison.ts has the type
-- of the result, and decides whether the restore may go on.
--
-- `shown` has the spaces and fields that clients could see when the backup was made. `bound` has the newly declared spaces, matched
-- with the stored data (records/catalog/binding.lua). Both are keyed by the name in Tarantool. In a bound space, `listed` has the
-- declared fields, and `fields` has a field for each stored position. A field without an `entry` in the stored format is new, and a
-- field with `is_hidden` is stored but not declared. An "existing" space belongs to another program.
local alterations = require('records.schema.alterations')
local declarations = require('backup.declarations')
local garbage = require('records.storage.garbage')
local loader = require('records.catalog.declarations')
local make_plan = require('records.operator.plan')
local active = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local removed_spaces = require('records.catalog.removed_spaces')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')

local comparison = {}

---@class Loss stored values that the new declaration would not show
---@field kind 'hide'|'erase'
---@field space string for a field, the new name of its space
---@field field string? nil for a whole space
---@field rows integer
---@field given table? the entry of the field in the config.yaml of the backup
---@field new_names string[] the spaces or fields that only the new declaration has: candidates for a rename

local function has_primary_index(stored_name)
    return box.space[stored_name] ~= nil and box.space[stored_name].index[0] ~= nil
end

-- Counts the rows that have a value in the field at a position.
local function count_values(stored_name, number)
    local box_space = box.space[stored_name]
    local entry = box_space:format()[number] or {}
    -- `implied` is a default that is supplied when a row is read, so even the rows that store no value show that default.
    if entry.implied ~= nil then
        return box_space:count()
    end

    local count = 0
    local yield_if_due = garbage.pacer()
    for _, row in box_space:pairs() do
        if row[number] ~= nil then
            count = count + 1
        end
        yield_if_due()
    end
    return count
end

local function list_new_fields(space)
    local names = {}
    for _, field in ipairs(space.listed) do
        if field.entry == nil and not ownership.is_existing(space) then
            table.insert(names, field.name)
        end
    end
    return names
end

local function list_new_spaces(bound)
    local names = {}
    for stored_name, space in pairs(bound) do
        if box.space[stored_name] == nil and not ownership.is_existing(space) then
            table.insert(names, space.declared_name)
        end
    end
    table.sort(names)
    return names
end

-- Returns what a bound space does to the stored field at a position, or nil if nothing changes for clients.
---@return 'hide'|'erase'|nil
local function classify_field(space, number, was_shown)
    local field = space.fields[number]
    if field ~= nil and not field.is_hidden then
        return nil
    elseif field ~= nil and alterations.is_removed(space, number) then
        return 'erase'
    elseif was_shown then
        return 'hide'
    end
    return nil
end

-- Appends a loss for each field of a space that has values, and would be hidden or erased.
---@param losses Loss[]
---@param shown_fields table<integer, ShownField>
local function add_field_losses(losses, space, shown_fields)
    local last_number = math.max(#space.fields, table.maxn(shown_fields))
    for number = 1, last_number do
        local kind = classify_field(space, number, shown_fields[number] ~= nil)
        local rows = kind and count_values(space.name, number) or 0
        if rows > 0 then
            local field = shown_fields[number] or {name = space.fields[number].name}
            table.insert(losses, {
                kind = kind,
                space = space.declared_name,
                field = field.name,
                rows = rows,
                given = field.given,
                new_names = list_new_fields(space),
            })
        end
    end
end

-- Returns the spaces with rows that are no longer declared, and the lost fields of the other spaces.
---@param shown table<string, ShownSpace>
---@param removed RemovedSpace[]
---@return Loss[]
local function find_losses(shown, bound, removed)
    local losses = {}
    local is_removed = {}
    for _, space in ipairs(removed) do
        is_removed[space.name] = true
        local rows = removed_spaces.count_rows(space)
        if rows > 0 then
            table.insert(losses, {kind = 'erase', space = space.declared_name, rows = rows, new_names = {}})
        end
    end

    for stored_name, space in pairs(shown) do
        local is_left_out = bound[stored_name] == nil and not is_removed[stored_name] and has_primary_index(stored_name)
        local rows = is_left_out and box.space[stored_name]:count() or 0
        if rows > 0 then
            table.insert(losses, {kind = 'hide', space = space.name, rows = rows, new_names = list_new_spaces(bound)})
        end
    end

    for stored_name, space in pairs(bound) do
        if has_primary_index(stored_name) then
            local shown_space = shown[stored_name] or {fields = {}}
            add_field_losses(losses, space, shown_space.fields)
        end
    end
    return losses
end

-- Plans the change to a declaration. An error of the planner must not make a backup useless, so it becomes an obstacle: a reason to
-- stop the restore, which an operator can overrule.
---@param declaration SentDeclaration
local function try_plan(declaration)
    local ok, result = pcall(make_plan, declaration, {is_backup = true})
    if ok then
        return result
    end
    return {steps = {}, warnings = {}, obstacles = {('spaces: cannot be compared with the backup: %s'):format(result)}}
end

-- Plans the change from the declaration of the backup to the new declaration. A backup can lack its declaration.
---@param entry StoredEntry?
---@param new_declaration SentDeclaration
local function plan_release(entry, new_declaration)
    if entry == nil then
        return try_plan(new_declaration)
    end
    -- A plan starts from a node that serves the former declaration.
    active.set(entry)
    spaces.configure(loader.load(entry), {})
    local plan = try_plan(new_declaration)
    if #plan.obstacles == 0 then
        return plan
    end

    -- The obstacles that the original cluster already had become warnings: the restore does not cause them.
    local existed_before = validation.set(try_plan({hash = entry.hash, summary = entry.compiled, spaces = {}}).obstacles)
    local new_obstacles = {}
    for _, text in ipairs(plan.obstacles) do
        if existed_before[text] then
            table.insert(plan.warnings, text)
        else
            table.insert(new_obstacles, text)
        end
    end
    plan.obstacles = new_obstacles
    return plan
end

---@param in_use StoredEntry[] the declarations of the backup, the newest last: backup/declarations.lua
---@param declaration SentDeclaration that of the new config.yaml
---@param loaded LoadedDeclaration the same
---@return {steps: table[], obstacles: string[], warnings: string[], losses: Loss[]} comparison
---@return table[]? layouts how the new declaration maps to the stored spaces: operator/plan.lua
function comparison.compare(in_use, declaration, loaded)
    local plan = plan_release(in_use[#in_use], declaration)
    local removals = removed_spaces.match(declaration.summary.removed_spaces, loaded.all)
    local losses = find_losses(declarations.find_shown(in_use), declarations.bind(loaded), removals.spaces)
    return {steps = plan.steps, obstacles = plan.obstacles, warnings = plan.warnings, losses = losses}, plan.layouts
end

return comparison
