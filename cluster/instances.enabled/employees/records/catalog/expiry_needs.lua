-- What `expires` needs from the database. A `space` is a bound space (catalog/binding.lua) that has `expires`.
local indexes = require('records.catalog.indexes')

local expiry_needs = {}

--- Returns why one transaction of the leader cannot remove an expired row and record that removal; nil if it can.
---@param space BoundSpace
---@param removal_obstacles table<BoundSpace, string> From catalog/referrers.lua, for the same declaration.
---@return string?
function expiry_needs.find_obstacle(space, removal_obstacles)
    local stored_space = box.space[space.name]
    if stored_space ~= nil and stored_space.engine == 'vinyl' then
        return 'expires is not for a space in vinyl, whose removals the change log cannot record; remove the rows with a schedule'
    end
    local obstacle = removal_obstacles[space]
    if obstacle ~= nil then
        return ('expires needs one transaction for a row and its referrers, but %s; remove the rows with a schedule'):format(obstacle)
    end
    return nil
end

--- Returns a Tarantool index that has the rows in the order of their times, or nil.
---@param space BoundSpace
---@return table?
function expiry_needs.find_index(space)
    local field = space.expires
    for _, handle in ipairs(indexes.handles(box.space[space.name])) do
        local first = handle.parts[1]
        local begins_with_time = first.fieldno == field.number and first.type == indexes.stored_type(field)
        if handle.type == 'TREE' and begins_with_time and indexes.is_plain(handle, 1) then
            return handle
        end
    end
    return nil
end

return expiry_needs
