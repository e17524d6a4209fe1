-- Holds the declaration from the config.yaml of this node. Other nodes and gateways can have other files during a release.
local fiber = require('fiber')
local hash = require('records.declaration.hash')
local variant = require('records.declaration.variant')

--- All fields are nil until configure() is called.
---@class OwnFile
---@field given table The key `spaces` as the file has it, not parsed.
---@field access table? The key `access`, which only gateways and commands interpret. Nil if the file has none.
---@field removed_spaces string[]? The key `removed_spaces`. Nil if the file has none.
---@field hash string The hash of the declaration.
---@field variant string Differs between the declarations with this hash.
---@field loaded_at number The time at which the variant last changed, in seconds on the monotonic clock.
local own_file = {}

-- Sets the declaration, at the start of the node and at each reload of config.yaml.
---@param declaration table
---@param access any
---@param removed_spaces any
function own_file.configure(declaration, access, removed_spaces)
    own_file.hash = hash.compute(declaration, access, removed_spaces)
    local new_variant = variant.compute(declaration, own_file.hash)
    if new_variant ~= own_file.variant then
        own_file.variant = new_variant
        own_file.loaded_at = fiber.clock()
    end
    own_file.given = declaration
    own_file.access = type(access) == 'table' and access or nil
    own_file.removed_spaces = type(removed_spaces) == 'table' and removed_spaces or nil
end

return own_file
