-- Lists the names that the fields of each declared space had earlier: fields that are now renamed, hidden or erased. Only the stored
-- formats remember these names. Only gateways up to version 0.8.0 use them, to warn of custom code that still reads such a field.
local binding = require('records.catalog.binding')
local formats = require('records.catalog.formats')
local revisions = require('records.catalog.revisions')
local spaces = require('records.catalog.spaces')

local former_fields = {}

-- The names are part of each status reply. This many take about 15 kB.
local MAX_NAMES = 1000

local cache = {}

---@param entry FormatEntry
---@return string[]
local function list_names(entry)
    if entry.sharding ~= nil then
        return {}
    elseif entry.is_removed then
        return entry.erased_names or {}
    end
    return {entry.name, unpack(entry.names or {})}
end

---@param space table A parsed space (declaration/declared_space.lua).
---@param format FormatEntry[]
---@return string[]
local function list_undeclared_names(space, format)
    local is_declared = {}
    for _, field in ipairs(space.fields) do
        is_declared[field.name] = true
    end

    local names = {}
    for _, entry in ipairs(format) do
        for _, name in ipairs(list_names(entry)) do
            if not is_declared[name] then
                table.insert(names, name)
            end
        end
    end
    return names
end

local function get_undeclared_names(space)
    local stored_name = binding.bound_name(space)
    local revision = revisions.of(stored_name)
    local memo = space.memo
    if memo.former_names == nil or memo.former_names.revision ~= revision then
        memo.former_names = {revision = revision, names = list_undeclared_names(space, formats.read_shared(stored_name))}
    end
    return memo.former_names.names
end

local function collect()
    local found = {}
    local count = 0
    for _, space in pairs(spaces.parsed) do
        local names = get_undeclared_names(space)
        if #names > 0 and count + #names <= MAX_NAMES then
            count = count + #names
            table.insert(found, {space = space.name, names = names})
        end
    end
    return #found > 0 and found or nil
end

--- Returns the spaces that have former names of fields, or nil if there are none.
---@return {space: string, names: string[]}[]?
function former_fields.list()
    local schema_version = binding.schema_version()
    if cache.schema_version ~= schema_version or cache.parsed ~= spaces.parsed then
        cache = {schema_version = schema_version, parsed = spaces.parsed, found = collect()}
    end
    return cache.found
end

return former_fields
