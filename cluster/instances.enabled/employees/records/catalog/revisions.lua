-- Tells whether the definition of one stored space has changed. The schema version cannot: it changes with any space.
local revisions = {}

--- The definition of a space during some time. Only the identity of this table matters, for example as the key of a weak cache.
---@class Revision
---@field row userdata? The row in `_space`, which has the format.
---@field parts table? The parts of the primary index. Tarantool makes this table anew after each change of the space or of any index.

local ABSENT = {}

---@type table<string, Revision>
local latest = {}

--- Returns the same table as the last time, unless the space has been created, altered or dropped since.
---@param name string The stored name of a space.
---@return Revision
function revisions.of(name)
    local stored_space = box.space[name]
    if stored_space == nil then
        latest[name] = nil
        return ABSENT
    end

    local primary = stored_space.index[0]
    local parts = primary and primary.parts
    local row = box.space._space:get(stored_space.id)
    local revision = latest[name]
    if revision == nil or revision.parts ~= parts or revision.row ~= row then
        revision = {row = row, parts = parts}
        latest[name] = revision
    end
    return revision
end

return revisions
