-- Tells apart the declarations with one hash. src/records/declaration/variant.ts explains why, and must compute the same value.
local digest = require('digest')
local entries = require('records.declaration.entries')
local hash = require('records.declaration.hash')
local space_versions = require('records.declaration.space_versions')

local variant = {}

local SUFFIX_LENGTH = 8
local IS_VALUE_KEY = {
    default = true, eq = true, ne = true, gt = true, gte = true, lt = true, lte = true, starts_with = true, contains = true,
}

-- Adds the hash of the path of each empty default, operand and list item.
---@param path_hashes string[]
---@param collection table
---@param path string
local function add_empty_values(path_hashes, collection, path)
    for key, item in pairs(collection) do
        local name = tostring(key)
        if type(item) == 'table' then
            add_empty_values(path_hashes, item, path .. '.' .. name)
        elseif item == '' and (IS_VALUE_KEY[name] or name:match('^%d+$')) then
            table.insert(path_hashes, digest.sha1_hex(path .. '.' .. name))
        end
    end
end

local function list_empty_values(name, space)
    local version = space_versions.of(name, space)
    if version.empty_values == nil then
        local path_hashes = {}
        add_empty_values(path_hashes, hash.extract_space_essence(space), tostring(name))
        version.empty_values = path_hashes
    end
    return version.empty_values
end

-- Returns the variant for the value of `spaces`: its hash with a suffix.
---@param declaration table
---@param declaration_hash string
---@return string
function variant.compute(declaration, declaration_hash)
    local path_hashes = {}
    for name, space in pairs(entries.table_of(declaration)) do
        for _, path_hash in ipairs(list_empty_values(name, space)) do
            table.insert(path_hashes, path_hash)
        end
    end
    table.sort(path_hashes)
    return declaration_hash .. '-' .. digest.sha1_hex(table.concat(path_hashes)):sub(1, SUFFIX_LENGTH)
end

return variant
