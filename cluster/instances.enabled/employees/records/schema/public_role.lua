-- Every user has the role `public`, even without a login. By default it can read the catalog and write to _collation
-- and _truncate. On Tarantool 2.6 it can also run any Lua code as admin, through the SQL function LUA.
local ownership = require('records.catalog.ownership')

local public_role = {}

-- Revokes all privileges of the role, but only in a new cluster of this project alone: other applications may rely on them.
function public_role.revoke_public_privileges(declared)
    if next(declared) == nil or ownership.has_spaces(declared) then
        return
    end
    local public = box.space._user.index.name:get('public').id
    box.begin()
    for _, grant in ipairs(box.space._priv:select({public})) do
        box.space._priv:delete({public, grant.object_type, grant.object_id})
    end
    box.commit()
    box.schema.user.revoke('guest', 'public', nil, nil, {if_exists = true})
end

-- The role's {privileges, object, name}, except read access to the system views, which show users only their own objects.
function public_role.excess_privileges()
    local found = {}
    for _, grant in ipairs(box.schema.role.info('public')) do
        local privileges, object, name = unpack(grant)
        if not (privileges == 'read' and object == 'space' and tostring(name):match('^_v')) then
            table.insert(found, {privileges = privileges, object = object, name = tostring(name)})
        end
    end
    return found
end

return public_role
