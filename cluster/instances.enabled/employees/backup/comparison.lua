-- Compares a backup with the declaration that the restored nodes will have. Changes nothing.
-- src/admin/backup/comparison.ts has the type of the result, and decides whether the restore may go on.
local alterations = require('records.schema.alterations')
local declaration = require('records.declaration.declaration')
local declarations = require('backup.declarations')
local garbage = require('records.storage.garbage')
local layout = require('records.catalog.layout')
local make_plan = require('records.operator.plan')
local own_file = require('records.releases.own_file')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')

local comparison = {}

---@class Loss stored values that the new declaration would not show
---@field kind 'hide'|'erase'
---@field space string for a field, the new name of its space
---@field field string? nil for a whole space
---@field rows integer
---@field given table? the entry of the field in the config.yaml of the backup
---@field new_names string[] the spaces or fields that the backup lacks: one can be the same under another name

local function has_primary_index(stored_name)
    return box.space[stored_name] ~= nil and box.space[stored_name].index[0] ~= nil
end

local function count_values(stored_name, number)
    local existing = box.space[stored_name]
    local entry = existing:format()[number] or {}
    if entry.implied ~= nil then
        return existing:count()
    end
    local count = 0
    local pace = garbage.pacer()
    for _, row in existing:pairs() do
        if row[number] ~= nil then
            count = count + 1
        end
        pace()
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
    end
    return was_shown and 'hide' or nil
end

---@param losses Loss[]
---@param shown_fields table<integer, ShownField>
local function add_field_losses(losses, space, shown_fields)
    for number = 1, math.max(#space.fields, table.maxn(shown_fields)) do
        local kind = classify_field(space, number, shown_fields[number] ~= nil)
        local rows = kind and count_values(space.name, number) or 0
        if rows > 0 then
            local field = shown_fields[number] or {name = space.fields[number].name}
            table.insert(losses, {
                kind = kind, space = space.declared_name, field = field.name, rows = rows, given = field.given,
                new_names = list_new_fields(space),
            })
        end
    end
end

---@param shown table<string, ShownSpace>
---@return Loss[]
local function find_losses(shown, bound)
    local losses = {}
    for stored_name, space in pairs(shown) do
        local is_left_out = bound[stored_name] == nil and has_primary_index(stored_name)
        local rows = is_left_out and box.space[stored_name]:count() or 0
        if rows > 0 then
            table.insert(losses, {kind = 'hide', space = space.name, rows = rows, new_names = list_new_spaces(bound)})
        end
    end
    for stored_name, space in pairs(bound) do
        if has_primary_index(stored_name) then
            add_field_losses(losses, space, shown[stored_name] and shown[stored_name].fields or {})
        end
    end
    return losses
end

-- A plan that fails is an obstacle, which an operator can overrule: it must not make a backup useless.
local function try_plan(given)
    local done, plan = pcall(make_plan, given, {is_backup = true})
    if done then
        return plan
    end
    return {steps = {}, warnings = {}, obstacles = {('spaces: cannot be compared with the backup: %s'):format(plan)}}
end

-- The obstacles that the cluster of the backup had already become warnings: the restore does not cause them.
local function plan_release(current, given)
    own_file.configure(current or {})
    spaces.configure(current and declaration.parse(current, layout.has_text_times()) or {}, {})
    local plan = try_plan(given)
    if current == nil or #plan.obstacles == 0 then
        return plan
    end
    local is_older = validation.set(try_plan(current).obstacles)
    local new_obstacles = {}
    for _, text in ipairs(plan.obstacles) do
        table.insert(is_older[text] and plan.warnings or new_obstacles, text)
    end
    plan.obstacles = new_obstacles
    return plan
end

---@param in_use table[] the declarations of the backup: backup/declarations.lua
---@param given table `spaces` of the new config.yaml
---@return {steps: table[], obstacles: string[], warnings: string[], losses: Loss[]} comparison
---@return table[]? layouts how the new declaration maps to the stored spaces: operator/plan.lua
function comparison.compare(in_use, given)
    local plan = plan_release(in_use[#in_use], given)
    local losses = find_losses(declarations.find_shown(in_use), declarations.bind(given))
    return {steps = plan.steps, obstacles = plan.obstacles, warnings = plan.warnings, losses = losses}, plan.layouts
end

return comparison
