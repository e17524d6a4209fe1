-- Identifies the declaration that this node serves as its own. schema/activation.lua keeps it equal to the current declaration of the
-- cluster.
local fiber = require('fiber')

--- All fields are nil until the node has a declaration.
---@class ActiveDeclaration
---@field hash string The hash by which calls name the declaration.
---@field variant string Differs between the declarations with this hash.
---@field digest string Changes with anything that was compiled, also with the settings and the initial rows.
---@field removed_spaces string[]
---@field loaded_at number The time at which the variant last changed, in seconds on the monotonic clock.
local active = {}

---@param entry StoredEntry
function active.set(entry)
    if entry.variant ~= active.variant then
        active.loaded_at = fiber.clock()
    end
    active.hash = entry.hash
    active.variant = entry.variant
    active.digest = entry.compiled.digest
    active.removed_spaces = entry.compiled.removed_spaces
end

return active
