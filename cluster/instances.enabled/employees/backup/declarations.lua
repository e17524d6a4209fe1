-- Reads the declarations in an opened backup, and finds the spaces and fields that they showed to clients. The nodes store each
-- declaration under its hash (records/releases/storage.lua). The stored name of a space is its name in Tarantool, which differs from the
-- declared name after a rename.
local binding = require('records.catalog.binding')
local catalog = require('records.catalog.catalog')
local entries = require('records.declaration.entries')
local loader = require('records.catalog.declarations')
local ownership = require('records.catalog.ownership')
local storage = require('records.releases.storage')

local declarations = {}

---@class ShownField
---@field name string the declared name
---@field given table? its entry in config.yaml

---@class ShownSpace
---@field name string the declared name
---@field fields table<integer, ShownField> by stored position

-- Returns a list of the declarations that were in use when the backup was made. A backup from the middle of a release stores several
-- declarations. If one of `likely_hashes` is stored, the list has only the declaration of the first such hash. Otherwise it has all
-- stored declarations, the newest last. The list is empty if the backup stores none.
---@param likely_hashes string[]
---@return StoredEntry[]
function declarations.find_in_use(likely_hashes)
    local all = storage.read_list()
    for _, hash in ipairs(likely_hashes) do
        for _, entry in ipairs(all) do
            if entry.hash == hash then
                return {entry}
            end
        end
    end
    return all
end

-- Returns {stored name -> the name by which users knew the space when the backup was made}, for the spaces of a declaration.
---@param source {spaces: table} Not the compiled form, which the backups of earlier releases lack.
---@return table<string, string>
function declarations.list_declared_names(source)
    local declared_names = {}
    for name, space in pairs(source.spaces) do
        declared_names[binding.stored_name({name = name, renamed_from = entries.table_of(space).renamed_from})] = name
    end
    return declared_names
end

-- Matches a declaration with the stored data. Returns {stored name -> space}, where each field has its stored position as `number`.
---@param loaded LoadedDeclaration
---@return table<string, table>
function declarations.bind(loaded)
    local bound = catalog.bind(loaded.parsed)
    return bound
end

-- Adds the spaces and fields of a declaration to `shown`. Keeps the fields that an earlier declaration has added.
---@param shown table<string, ShownSpace>
---@param entry StoredEntry
local function add_declared(shown, entry)
    local given = storage.read_source(entry).spaces
    for stored_name, space in pairs(declarations.bind(loader.load(entry))) do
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
---@param in_use StoredEntry[] the result of find_in_use()
---@return table<string, ShownSpace>
function declarations.find_shown(in_use)
    local shown = {}
    if #in_use == 0 then
        add_stored(shown)
    end
    for _, entry in ipairs(in_use) do
        add_declared(shown, entry)
    end
    return shown
end

return declarations
