-- Keeps a node without data off the network while a user has a default password, on both engines. A node with data always starts.
-- src/config/access-mode.ts has the same passwords.
local uri = require('uri')

local exposure = {}

local PUBLIC_PASSWORDS = {admin = 'admin', replicator = 'topsecret', gateway = 'gateway', storage = 'storage'}
-- A password of `init`, which is committed with the project.
local GENERATED_PASSWORD = '^development%-' .. ('[0-9a-f]'):rep(12) .. '$'

local function is_default_password(user, password)
    if type(password) ~= 'string' then
        return false
    end
    return PUBLIC_PASSWORDS[user] == password or password:match(GENERATED_PASSWORD) ~= nil
end

-- An address without a host stands for all interfaces.
local function is_local(address)
    local parsed = uri.parse(address) or {}
    local host = (parsed.host or ''):lower():gsub('^::ffff:', '')
    return host == 'unix/' or host == 'localhost' or host == '::1' or host:match('^127%.%d+%.%d+%.%d+$') ~= nil
end

--- Raises an error if other machines could log in with a default password.
---@param listen {uri: string}[]
---@param users table<string, {password: string?}>
function exposure.assert_private(listen, users)
    local names = {}
    for name, user in pairs(users) do
        if type(user) == 'table' and is_default_password(name, user.password) then
            table.insert(names, name)
        end
    end
    if #names == 0 then
        return
    end

    table.sort(names)
    for _, entry in ipairs(listen) do
        if not is_local(entry.uri) then
            local text = 'Refusing to listen on %s: change the default passwords of %s (docs/operations.md), or listen on 127.0.0.1'
            error(text:format(entry.uri, table.concat(names, ', ')), 0)
        end
    end
end

return exposure
