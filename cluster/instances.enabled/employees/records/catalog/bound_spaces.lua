-- Keeps the bound space (catalog/binding.lua) of each declared space for as long as it is valid. The identity of a bound space
-- thus tells other modules that neither the declaration of the space nor its stored definition has changed.
local binding = require('records.catalog.binding')
local ownership = require('records.catalog.ownership')
local revisions = require('records.catalog.revisions')

local bound_spaces = {}

---@class KeptBinding
---@field space BoundSpace
---@field revision Revision
---@field is_existing boolean

--- By declared name. During a release, a changed space has one entry for each declaration, the newest first.
---@type table<string, KeptBinding[]>
local kept = {}
local MAX_KEPT_PER_NAME = 3

local function has_same_targets(space, declaration)
    for _, field in ipairs(space.listed) do
        local target_name = field.origin.references
        if target_name ~= nil and field.references ~= binding.stored_name(declaration[target_name] or {name = target_name}) then
            return false
        end
    end
    return true
end

---@param entry KeptBinding
local function is_valid(entry, declaration)
    local space = entry.space
    return binding.bound_name(space.origin) == space.name
        and revisions.of(space.name) == entry.revision
        and ownership.is_existing(space) == entry.is_existing
        and has_same_targets(space, declaration)
end

--- Like binding.bind(), but the result is shared, and must not be changed.
---@param declaration table All spaces of the declaration, by name.
---@return BoundSpace
function bound_spaces.get(declared, declaration)
    -- The binding of a renamed space also depends on the space with its other name, and on the rows of that space.
    if declared.renamed_from ~= nil then
        return binding.bind(declared, declaration)
    end

    local entries = kept[declared.name] or {}
    for position, entry in ipairs(entries) do
        if entry.space.origin == declared then
            if is_valid(entry, declaration) then
                return entry.space
            end
            table.remove(entries, position)
            break
        end
    end

    local space = binding.bind(declared, declaration)
    table.insert(entries, 1, {space = space, revision = revisions.of(space.name), is_existing = ownership.is_existing(space)})
    entries[MAX_KEPT_PER_NAME + 1] = nil
    kept[declared.name] = entries
    return space
end

return bound_spaces
