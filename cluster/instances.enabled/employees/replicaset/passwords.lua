-- Tarantool 3 stores the passwords of config.yaml only when a node leads for the first time. If a node with an older
-- password leads in between, that one would stay in force although no node has it any more.
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')

local passwords = {}

local function store()
    -- An operator changes the replicator's password in the database first.
    local replicator = (members.peers()[1] or {}).login
    for name, user in pairs(members.users()) do
        local row = name ~= replicator and user.password ~= nil and box.space._user.index.name:get(name)
        local hash = row and row.auth['chap-sha1']
        if hash and hash ~= box.schema.user.password(user.password) then
            -- An asynchronous write that the next leader lacks would stop replication.
            box.atomic({is_sync = true}, box.schema.user.passwd, name, user.password)
        end
    end
end

-- Stores the passwords each time this node leads again. Returns a function that ends this.
function passwords.watch()
    local has_led = false
    return leadership.on_writable(function()
        if has_led then
            store()
        end
        has_led = true
        return true
    end)
end

return passwords
