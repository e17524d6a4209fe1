-- Matches `removed_spaces` of a declaration with the stored spaces, and finds the reasons why a space must not be dropped. Changes
-- nothing. schema/space_drops.lua drops the spaces.
local binding = require('records.catalog.binding')
local foreign_keys = require('records.catalog.foreign_keys')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')

local removed_spaces = {
    -- The step of a release, for operators.
    STEP_TEXT = 'drop the space, its history and its change tasks',
}

---@class RemovedSpace
---@field name string The stored name.
---@field declared_name string The name in `removed_spaces`.

---@class Removals
---@field spaces RemovedSpace[] The spaces to drop. None of them may be dropped while there is an obstacle.
---@field obstacles table[] A problem for each refused entry.
---@field warnings table[] A problem for each entry that matches nothing.

local DECLARED = '%s is a name of the declared space %s; delete this entry'
local FOREIGN = '%s belongs to another program; delete this entry, or first release the space with "existing: false"'
local REFERENCED = '%s refers to %s; first release that space without the reference, or remove both spaces'
local FOREIGN_KEY = '%s has a foreign key to %s; first drop that key in Tarantool'
local NOT_STORED = 'no stored space has the name %s; if the space was dropped, you can delete this entry'

---@param name string?
---@return string?
local function find_stored_name(name)
    return name and binding.stored_name({name = name})
end

-- Returns {stored name -> declared name}.
local function collect_declared_names(declared)
    local declared_names = {}
    for name, space in pairs(declared) do
        declared_names[find_stored_name(name)] = name
        local former_name = find_stored_name(space.renamed_from)
        if former_name ~= nil then
            declared_names[former_name] = name
        end
    end
    return declared_names
end

-- `existing: true` can also give a space away that this project has created.
---@param name string
local function belongs_to_other_program(name)
    for _, declaration in ipairs({spaces.parsed, unpack(spaces.other_declarations())}) do
        if declaration[name] ~= nil and declaration[name].existing then
            return true
        end
    end
    return not ownership.is_claimed(name) or ownership.is_existing({name = name})
end

---@param fields table[] Declared fields, or a stored format.
---@param name string
local function has_reference(fields, name)
    for _, field in ipairs(fields) do
        if find_stored_name(field.references) == name then
            return true
        end
    end
    return false
end

---@class RemovingFile
---@field declared table<string, table>
---@field declared_names table<string, string> By stored name.
---@field is_removed table<string, boolean> By stored name.

---@param space RemovedSpace
---@param file RemovingFile
---@return string?
local function describe_referrer(space, file)
    local target = box.space[space.name]
    for _, row in box.space._space:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        local declared_name = file.declared_names[row.name]
        local fields = row.format
        if declared_name ~= nil then
            -- The release drops each stored reference that the declaration lacks.
            fields = file.declared[declared_name].fields
        end

        if not file.is_removed[row.name] and has_reference(fields, space.name) then
            return REFERENCED:format(declared_name or row.name, space.declared_name)
        elseif target ~= nil and row.id ~= target.id and foreign_keys.find_targets(row)[target.id] then
            return FOREIGN_KEY:format(row.name, space.declared_name)
        end
    end
    return nil
end

-- A space that was dropped by hand has left its claim, and copies of its rows.
---@param name string
local function has_remains(name)
    return box.space[name] ~= nil or ownership.is_claimed(name)
end

---@param space RemovedSpace
---@param file RemovingFile
---@return string?
local function find_obstacle(space, file)
    if file.declared_names[space.name] ~= nil then
        return DECLARED:format(space.declared_name, file.declared_names[space.name])
    elseif not has_remains(space.name) then
        return nil
    elseif belongs_to_other_program(space.name) then
        return FOREIGN:format(space.declared_name)
    end
    return describe_referrer(space, file)
end

--- Returns what a declaration would drop on this shard. An entry can be any name that its space has had. Does not yield.
---@param names string[]? The key `removed_spaces`.
---@param declared table<string, table> All spaces of the declaration, also those that this Tarantool cannot serve.
---@return Removals
function removed_spaces.match(names, declared)
    local removals = {spaces = {}, obstacles = {}, warnings = {}}
    if names == nil or #names == 0 then
        return removals
    end

    local file = {declared = declared, declared_names = collect_declared_names(declared), is_removed = {}}
    for _, name in ipairs(names) do
        file.is_removed[binding.stored_name({name = name})] = true
    end

    local is_matched = {}
    for i, name in ipairs(names) do
        local space = {name = binding.stored_name({name = name}), declared_name = name}
        local path = ('removed_spaces[%d]'):format(i - 1)
        local obstacle = find_obstacle(space, file)
        if obstacle ~= nil then
            table.insert(removals.obstacles, problems.at(path, obstacle))
        elseif not has_remains(space.name) then
            table.insert(removals.warnings, problems.at(path, NOT_STORED:format(name)))
        elseif not is_matched[space.name] then
            is_matched[space.name] = true
            table.insert(removals.spaces, space)
        end
    end
    return removals
end

---@param space RemovedSpace
---@return integer
function removed_spaces.count_rows(space)
    local stored_space = box.space[space.name]
    return stored_space and stored_space:len() or 0
end

return removed_spaces
