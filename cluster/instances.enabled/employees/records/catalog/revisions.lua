-- Keeps one record for each stored space, and replaces it when the definition of that space changes. The schema version cannot tell
-- that: it changes with any space. catalog/spaces.lua explains what else a node remembers.
local revisions = {}

--- The definition of a space during some time. Other modules keep here what they have derived from it alone.
---@class Revision
---@field row userdata? The row in `_space`, which has the format.
---@field parts table? The parts of the primary index. Tarantool makes this table anew after each change of the space or of any index.
---@field format FormatEntry[]? Of catalog/formats.lua.
---@field first_indexes table<string, table|false>? Of catalog/referrers.lua.

---@type Revision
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
