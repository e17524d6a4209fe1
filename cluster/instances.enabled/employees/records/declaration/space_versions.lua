-- Recognizes the entry of a space that has not changed. Each reload of config.yaml, each plan and each stored declaration decodes all
-- entries into new tables, although a release mostly changes one of them.
local are_same = require('records.values.same_values')

local space_versions = {}

--- One content of the entry of a space. Other modules keep here what they have derived from it. It lives as long as a parsed space has it.
---@class SpaceVersion
---@field name any
---@field given any The entry as config.yaml has it.
---@field outline table? Of declared_space.lua.
---@field hash string? Of hash.lua.
---@field empty_values string[]? Of variant.lua.

---@type table<any, table<SpaceVersion, true>>
local by_name = {}
---@type table<table, SpaceVersion>
local by_table = setmetatable({}, {__mode = 'kv'})

local function find_or_add(name, given)
    by_name[name] = by_name[name] or setmetatable({}, {__mode = 'k'})
    for version in pairs(by_name[name]) do
        if are_same(version.given, given) then
            return version
        end
    end
    local version = {name = name, given = given}
    by_name[name][version] = true
    return version
end

--- Returns the same table for equal entries with the same name. The entry must not be changed afterward.
---@return SpaceVersion
function space_versions.of(name, given)
    if type(given) ~= 'table' then
        return {name = name, given = given}
    end
    local version = by_table[given]
    -- With an alias of YAML, two spaces have the same table.
    if version == nil or version.name ~= name then
        version = find_or_add(name, given)
        by_table[given] = version
    end
    return version
end

return space_versions
