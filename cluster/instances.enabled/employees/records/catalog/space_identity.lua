-- Tells whether a space still has the same rows. A drop or a truncation replaces them. A rebuild (rebuild/rebuild.lua) keeps them,
-- but gives the space another id, so the first entry of its format keeps the former identity.
local formats = require('records.catalog.formats')

local space_identity = {}

---@class SpaceIdentity
---@field id integer The id that the space had before its first rebuild.
---@field truncations integer How often the space was truncated.

---@param space table A space of Tarantool.
---@return SpaceIdentity
function space_identity.read(space)
    local first_entry = formats.read_shared(space.name)[1] or {}
    local former = first_entry.rebuilt_from or {id = space.id, truncations = 0}
    local truncation = box.space._truncate:get(space.id)
    return {id = former.id, truncations = former.truncations + (truncation and truncation[2] or 0)}
end

return space_identity
