-- Lists the names that the fields of each declared space had earlier: fields that are now renamed, hidden or erased. Only the stored
-- formats remember these names. A gateway needs them to stop custom code that still reads such a field.
local binding = require('records.catalog.binding')
local formats = require('records.catalog.formats')
local own_file = require('records.releases.own_file')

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

---@param given table The space as config.yaml has it.
---@return string[]
local function list_undeclared_names(space_name, given)
    local is_declared = {}
    for _, field in ipairs(given.fields) do
        is_declared[field.name] = true
    end

    local stored_name = space_name
    if given.existing ~= true then
        stored_name = binding.stored_name({name = space_name, renamed_from = given.renamed_from})
    end
    local names = {}
    for _, entry in ipairs(formats.read(stored_name)) do
        for _, name in ipairs(list_names(entry)) do
            if not is_declared[name] then
                table.insert(names, name)
            end
        end
    end
    return names
end

local function collect()
    local spaces = {}
    local count = 0
    for space_name, given in pairs(own_file.given) do
        local names = list_undeclared_names(space_name, given)
        if #names > 0 and count + #names <= MAX_NAMES then
            count = count + #names
            table.insert(spaces, {space = space_name, names = names})
        end
    end
    return #spaces > 0 and spaces or nil
end

--- Returns the spaces that have former names of fields, or nil if there are none.
---@return {space: string, names: string[]}[]?
function former_fields.list()
    local schema_version = binding.schema_version()
    if cache.schema_version ~= schema_version or cache.hash ~= own_file.hash then
        cache = {schema_version = schema_version, hash = own_file.hash, spaces = collect()}
    end
    return cache.spaces
end

return former_fields
