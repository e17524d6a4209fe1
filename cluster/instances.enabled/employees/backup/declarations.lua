-- Reads the declarations in an opened backup, and finds the spaces and fields that they showed to clients. The nodes store each
-- declaration under its hash (records/releases/stored.lua). The stored name of a space is its name in Tarantool, which differs from the
-- declared name after a rename.
local binding = require('records.catalog.binding')
local catalog = require('records.catalog.catalog')
local declaration = require('records.declaration.declaration')
local entries = require('records.declaration.entries')
local layout = require('records.catalog.layout')
local ownership = require('records.catalog.ownership')
local stored = require('records.releases.stored')

local declarations = {}

---@class DeclaredFile the keys of a config.yaml, not parsed
---@field spaces table
---@field access table?
---@field removed_spaces string[]? not stored in a backup

---@class ShownField
---@field name string the declared name
---@field given table? its entry in config.yaml

---@class ShownSpace
---@field name string the declared name
---@field fields table<integer, ShownField> by stored position

---@return DeclaredFile
local function read_file(hash)
    return {spaces = stored.read(hash), access = stored.read_access(hash)}
end

-- Returns a list of the declarations that were in use when the backup was made. A backup from the middle of a release stores several
-- declarations. If one of `likely_hashes` is stored, the list has only the declaration of the first such hash. Otherwise it has all
-- stored declarations, the newest last. The list is empty if the backup stores none.
---@param likely_hashes string[]
---@return DeclaredFile[]
function declarations.find_in_use(likely_hashes)
    for _, hash in ipairs(likely_hashes) do
        if stored.has(hash) then
            return {read_file(hash)}
        end
    end

    local all = {}
    for _, entry in ipairs(stored.list()) do
        table.insert(all, read_file(entry.hash))
    end
    return all
end

-- Returns the name by which users knew a space when the backup was made.
---@param in_use DeclaredFile[] the result of find_in_use()
---@param stored_name string
---@return string
function declarations.find_name(in_use, stored_name)
    local newest = in_use[#in_use]
    for name, space in pairs(entries.table_of(newest and newest.spaces)) do
        if binding.stored_name({name = name, renamed_from = entries.table_of(space).renamed_from}) == stored_name then
            return name
        end
    end
    return binding.newest_name(stored_name)
end

-- Matches a declaration with the stored data. Returns {stored name -> space}, where each field has its stored position as `number`.
---@param given table
---@return table<string, table>
function declarations.bind(given)
    local parsed = declaration.parse(given, layout.has_text_times())
    local bound = catalog.bind(parsed)
    return bound
end

-- Adds the spaces and fields of a declaration to `shown`. Keeps the fields that an earlier declaration has added.
---@param shown table<string, ShownSpace>
---@param given table
local function add_declared(shown, given)
    for stored_name, space in pairs(declarations.bind(given)) do
        local fields = shown[stored_name] and shown[stored_name].fields or {}
        local given_fields = given[space.declared_name].fields
        for _, field in ipairs(space.listed) do
            fields[field.number] = {name = field.name, given = given_fields[field.place]}
        end
        shown[stored_name] = {name = space.declared_name, fields = fields}
    end
end

-- Adds all stored spaces of this project to `shown`. Data without a stored declaration has nothing hidden or renamed, so its
-- formats tell what clients saw.
---@param shown table<string, ShownSpace>
local function add_stored(shown)
    for _, row in box.space._space:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        if ownership.is_claimed(row.name) then
            local fields = {}
            for number, entry in ipairs(row.format) do
                local is_bucket_field = entry.sharding ~= nil
                if not is_bucket_field then
                    fields[number] = {name = entry.name}
                end
            end
            shown[row.name] = {name = row.name, fields = fields}
        end
    end
end

-- Returns {stored name -> space} of all that clients could see when the backup was made.
---@param in_use DeclaredFile[] the result of find_in_use()
---@return table<string, ShownSpace>
function declarations.find_shown(in_use)
    local shown = {}
    if #in_use == 0 then
        add_stored(shown)
    end
    for _, file in ipairs(in_use) do
        add_declared(shown, file.spaces)
    end
    return shown
end

return declarations
