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

local function has_same_targets(space, declaration)
    for _, field in ipairs(space.listed) do
        local target_name = field.origin.references
        if target_name ~= nil and field.references ~= binding.stored_name(declaration[target_name] or {name = target_name}) then
            return false
        end
    end
    return true
end

---@param kept KeptBinding
local function is_valid(kept, declaration)
    local space = kept.space
    return binding.bound_name(space.origin) == space.name
        and revisions.of(space.name) == kept.revision
        and ownership.is_existing(space) == kept.is_existing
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

    local memo = declared.memo
    if memo.binding == nil or not is_valid(memo.binding, declaration) then
        local space = binding.bind(declared, declaration)
        memo.binding = {space = space, revision = revisions.of(space.name), is_existing = ownership.is_existing(space)}
    end
    return memo.binding.space
end

return bound_spaces
