-- The declarations in a backup, and what they show of its data. The nodes store them: records/releases/stored.lua.
local catalog = require('records.catalog.catalog')
local declaration = require('records.declaration.declaration')
local layout = require('records.catalog.layout')
local names = require('records.declaration.names')
local ownership = require('records.catalog.ownership')
local stored = require('records.releases.stored')

local declarations = {}

---@class ShownField
---@field name string as declared
---@field given table? its entry in config.yaml

---@class ShownSpace
---@field name string as declared
---@field fields table<integer, ShownField> by stored position

-- Returns `spaces` of the config.yaml that was in use, in a list. A backup from the middle of a release has several
-- declarations: the first stored hash of `likely_hashes` selects one. Without such a hash, the list has all, the newest last.
-- Versions before 0.5.0 stored none.
---@param likely_hashes string[]
---@return table[]
function declarations.in_use(likely_hashes)
    for _, hash in ipairs(likely_hashes) do
        if stored.has(hash) then
            return {stored.read(hash)}
        end
    end
    local all = {}
    for _, entry in ipairs(stored.list()) do
        table.insert(all, stored.read(entry.hash))
    end
    return all
end

-- Returns {stored name -> bound space} for `spaces` of a config.yaml.
---@param given table
---@return table<string, table>
function declarations.bind(given)
    local parsed = declaration.parse(given, layout.has_text_times())
    return (catalog.bind(parsed))
end

---@param shown table<string, ShownSpace>
---@param given table
local function add_declared(shown, given)
    for stored_name, space in pairs(declarations.bind(given)) do
        local fields = shown[stored_name] and shown[stored_name].fields or {}
        for _, field in ipairs(space.listed) do
            fields[field.number] = {name = field.name, given = given[space.declared_name].fields[field.place]}
        end
        shown[stored_name] = {name = space.declared_name, fields = fields}
    end
end

-- Versions that stored no declaration could not hide or rename anything, so the formats tell what they showed.
---@param shown table<string, ShownSpace>
local function add_stored(shown)
    for _, row in box.space._space:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        if not ownership.is_existing({name = row.name, singular = names.old_singular(row.name)}) then
            local fields = {}
            for number, entry in ipairs(row.format) do
                if entry.sharding == nil then
                    fields[number] = {name = entry.name}
                end
            end
            shown[row.name] = {name = row.name, fields = fields}
        end
    end
end

-- Returns {stored name -> space} of all that clients could see when the backup was made.
---@param in_use table[] the result of in_use()
---@return table<string, ShownSpace>
function declarations.find_shown(in_use)
    local shown = {}
    if #in_use == 0 then
        add_stored(shown)
    end
    for _, given in ipairs(in_use) do
        add_declared(shown, given)
    end
    return shown
end

return declarations
