-- Lists the replicated spaces of this node with their numbers of rows, for comparison.lua.
local ownership = require('records.catalog.ownership')
local row_versions = require('records.storage.row_versions')
local spaces = require('records.catalog.spaces')

local row_counts = {}

---@class CountedSpace
---@field name string The stored name.
---@field declared_name string?
---@field is_vinyl boolean Vinyl knows its number of rows only roughly.
---@field is_readable boolean The result of is_readable().
---@field count integer? Nil in vinyl, and while counting would block the node.

--- True if the user of the gateway may learn the keys of a space: false for the undeclared spaces of other programs.
---@param name string The stored name.
---@return boolean
function row_counts.is_readable(name)
    return ownership.is_internal(name) or spaces.declared()[name] ~= nil or ownership.is_claimed(name)
end

---@return CountedSpace
local function describe(space)
    local declared = spaces.declared()[space.name]
    local described = {
        name = space.name,
        declared_name = declared and declared.declared_name,
        is_vinyl = space.engine == 'vinyl',
        is_readable = row_counts.is_readable(space.name),
    }
    if not described.is_vinyl and not row_versions.are_many(space.index[0]) then
        described.count = space:len()
    end
    return described
end

--- Leaves out the system spaces. Does not yield.
---@return CountedSpace[]
function row_counts.list()
    local list = setmetatable({}, {__serialize = 'seq'})
    for _, definition in box.space._space:pairs({box.schema.SYSTEM_ID_MAX}, {iterator = 'GT'}) do
        local space = box.space[definition.id]
        -- A view has no index, and neither has a space that is being created.
        local has_rows = space ~= nil and space.index[0] ~= nil
        if has_rows and not space.is_local and not space.temporary then
            table.insert(list, describe(space))
        end
    end
    return list
end

return row_counts
