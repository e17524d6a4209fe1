-- Finds the fields and spaces that a new config.yaml hides, for operator/plan.lua. Changes no data.
--
-- Hidden values stay stored, so hiding is only a warning. But a release that also adds a field or space to which those values could
-- belong looks exactly like a rename without `renamed_from`. Clients would lose the values, and after their first write to the new field
-- or space, no rename can bring the values back. So such a release is refused until the file says which it means.
-- A restore is not refused here, because it needs the operator's consent to everything that it hides: backup/comparison.lua.
local alterations = require('records.schema.alterations')
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local contradictions = require('records.schema.contradictions')
local conversions = require('records.values.conversions')
local fun = require('fun')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')

local hiding_plan = {}

local FIELD_IS_HIDDEN = 'spaces.%s: %s is no longer declared, and keeps its values. '
    .. 'To rename it, add "renamed_from: %s" to the new field. To erase its values, add "removed: [%s]" to the space'
local FIELD_MAY_BE_RENAMED = '%s: %s is new, and could have the values of %s, which is no longer declared. '
    .. 'To rename, add "renamed_from: %s" to %s. To erase the values, add "removed: [%s]" to the space. '
    .. 'To hide them, keep %s declared until the next release'
local SPACE_IS_HIDDEN = 'spaces: %s is no longer declared, and keeps its rows. To rename it, add "renamed_from: %s" to the new space. '
    .. 'To drop it, add "removed_spaces: [%s]" beside "spaces"'
local SPACE_MAY_BE_RENAMED = 'spaces.%s: is new, and could have the rows of %s, which is no longer declared. '
    .. 'To rename, add "renamed_from: %s" to %s. To drop the rows, add "removed_spaces: [%s]" beside "spaces". '
    .. 'To hide them, keep %s declared until the next release'

-- True if a new field could show a value of a hidden field. One such value is enough: the operator can have overlooked the others.
---@param hidden BoundField
---@param field BoundField
local function could_have_values(space, hidden, field)
    local stored_as = conversions.common_type(hidden.entry.type, field.type_name)
    if stored_as == nil then
        return false
    end
    local convert = conversions.variant(field.type_name, field.type, stored_as).convert
    local has_same_type = hidden.type_name == field.type_name
    local function fits(row)
        local value = row[hidden.number]
        if value == nil then
            value = hidden.implied
        end
        if value == nil then
            return false
        elseif field.values ~= nil then
            return field.has_value[value]
        end
        return has_same_type or convert == nil or convert(value) ~= nil
    end
    return contradictions.has_row(space, fits)
end

-- Returns {position -> the name in the running file} of the fields that the new file leaves out without removing them.
---@param space BoundSpace
local function collect_hidden_names(space)
    -- A namesake is a stored field that has the new name of a renamed field. The release removes the namesake.
    local is_namesake = {}
    for _, field in ipairs(space.listed) do
        if field.namesake ~= nil then
            is_namesake[field.namesake] = true
        end
    end

    local running_fields = (spaces.declared()[space.name] or {fields = {}}).fields
    local names = {}
    for number, field in ipairs(space.fields) do
        local running_field = running_fields[number]
        local becomes_hidden = field.is_hidden and running_field ~= nil and not running_field.is_hidden
        if becomes_hidden and not is_namesake[number] and not alterations.is_removed(space, number) then
            names[number] = running_field.name
        end
    end
    return names
end

--- Adds a warning or obstacles for each field of a stored space that the release hides.
---@param space BoundSpace The newly declared space.
---@param context PlanContext
function hiding_plan.add_fields(plan, space, context)
    for number, name in pairs(collect_hidden_names(space)) do
        local obstacle_count = #plan.obstacles
        for _, field in ipairs(space.listed) do
            if field.entry == nil and not context.is_backup and could_have_values(space, space.fields[number], field) then
                local path = ('spaces.%s.fields[%d]'):format(space.declared_name, field.place - 1)
                table.insert(plan.obstacles, FIELD_MAY_BE_RENAMED:format(path, field.name, name, name, field.name, name, name))
            end
        end
        if #plan.obstacles == obstacle_count then
            table.insert(plan.warnings, FIELD_IS_HIDDEN:format(space.declared_name, name, name, name))
        end
    end
end

-- True if a new space has at least half of the fields of a hidden space that has rows. Keys do not count: most are named `id`.
---@param hidden BoundSpace
---@param space BoundSpace
local function could_have_rows(hidden, space)
    local stored_space = box.space[hidden.name]
    if stored_space == nil or stored_space:len() == 0 then
        return false
    end
    local function is_in_new_space(former)
        return fun.any(function(field) return field.name == former.name or field.renamed_from == former.name end, space.listed)
    end
    local compared = fun.filter(function(field) return not field.is_key end, hidden.listed):totable()
    if #compared == 0 then
        compared = hidden.listed
    end
    return 2 * fun.filter(is_in_new_space, compared):length() >= #compared
end

-- Returns the spaces of this project that the running declaration has, and the new declaration neither has nor removes.
---@return BoundSpace[]
local function list_hidden_spaces(new_spaces, removed_names)
    local is_named = {}
    for _, name in ipairs(removed_names) do
        is_named[binding.stored_name({name = name})] = true
    end
    for stored_name, space in pairs(new_spaces) do
        is_named[stored_name] = true
        is_named[space.declared_name] = true
    end

    local hidden = {}
    for stored_name, space in pairs(spaces.declared()) do
        if not is_named[stored_name] and not ownership.is_existing(space) then
            table.insert(hidden, space)
        end
    end
    return hidden
end

--- Adds a warning or obstacles for each space that the release hides.
---@param removed_names string[]
---@param context PlanContext
function hiding_plan.add_spaces(plan, removed_names, context)
    for _, hidden in ipairs(list_hidden_spaces(context.new_spaces, removed_names)) do
        local name = hidden.declared_name
        local obstacle_count = #plan.obstacles
        for stored_name, space in pairs(context.new_spaces) do
            -- Only the home shard stores all spaces, so another shard also asks the running declaration.
            local is_new = box.space[stored_name] == nil and spaces.declared()[stored_name] == nil and not ownership.is_existing(space)
            if is_new and not context.is_backup and could_have_rows(hidden, space) then
                local new_name = space.declared_name
                table.insert(plan.obstacles, SPACE_MAY_BE_RENAMED:format(new_name, name, name, new_name, name, name))
            end
        end
        if #plan.obstacles == obstacle_count and buckets.is_home() then
            table.insert(plan.warnings, SPACE_IS_HIDDEN:format(name, name, name))
        end
    end
end

return hiding_plan
