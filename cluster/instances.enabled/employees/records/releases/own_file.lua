-- Holds the declaration from the config.yaml of this node. Other nodes and gateways can have other files during a release.
local fiber = require('fiber')
local hash = require('records.declaration.hash')

--- All fields are nil until configure() is called.
---@class OwnFile
---@field given table The key `spaces` as the file has it, not parsed.
---@field access table? The key `access`, which only gateways and commands interpret. Nil if the file has none.
---@field hash string The hash of the declaration.
---@field loaded_at number The time at which the hash last changed, in seconds on the monotonic clock.
local own_file = {}

-- Sets the declaration, at the start of the node and at each reload of config.yaml.
---@param declaration table
---@param access any
function own_file.configure(declaration, access)
    local new_hash = hash.compute(declaration, access)
    if new_hash ~= own_file.hash then
        own_file.hash = new_hash
        own_file.loaded_at = fiber.clock()
    end
    own_file.given = declaration
    own_file.access = type(access) == 'table' and access or nil
end

return own_file
