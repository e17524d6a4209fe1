-- What the comparison of nodes reads of Tarantool's system spaces.
local system_spaces = require('replicaset.system_spaces')

local system_rows = {}

local USER_FIELDS_BEFORE_PASSWORD = 4

--- True for a system space that all nodes of a replica set must have alike.
---@return boolean
function system_rows.is_compared(space)
    return system_spaces.OF_SCHEMA[space.id] ~= nil or space.id == system_spaces.CLUSTER
end

--- Returns the part of a row that is compared, or nil if the row exists only on this node.
---@return table?
function system_rows.to_compared(space, row)
    if space.name == '_user' then
        -- With a checksum of the whole row, the user of the gateway could test guesses of a password.
        return box.tuple.new({row:unpack(1, USER_FIELDS_BEFORE_PASSWORD)})
    end
    local describes_space = space.id == system_spaces.SPACE or space.id == system_spaces.INDEX
    local described = describes_space and box.space[row[1]]
    if described and described.type == 'temporary' then
        return nil
    end
    return row
end

return system_rows
