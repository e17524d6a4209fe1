-- Holds the declaration (`spaces`) from the config.yaml of this node. Other nodes and gateways can have other files during a release.
local fiber = require('fiber')
local hash = require('records.declaration.hash')

--- All fields are nil until configure() is called.
---@class OwnFile
---@field given table The declaration as the file has it, not parsed.
---@field hash string The hash of the declaration.
---@field loaded_at number The time at which the hash last changed, in seconds on the monotonic clock.
local own_file = {}

-- Sets the declaration, at the start of the node and at each reload of config.yaml.
function own_file.configure(declaration)
    local new_hash = hash.compute(declaration)
    if new_hash ~= own_file.hash then
        own_file.hash = new_hash
        own_file.loaded_at = fiber.clock()
    end
    own_file.given = declaration
end

return own_file
