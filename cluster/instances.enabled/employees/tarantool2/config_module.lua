-- What this application uses of Tarantool 3's require('config').
local options = require('tarantool2.options')

local DEFAULTS = {['sharding.bucket_count'] = 3000, ['sharding.weight'] = 1, ['sharding.shard_index'] = 'bucket_id'}

-- `configuration` is a result of config.load(), which `reload` updates.
return function(configuration, reload)
    local module = {reload = reload}

    local function instance_of(where)
        return configuration.instances[where and where.instance or configuration.name]
    end

    function module.instances()
        return configuration.instances
    end

    function module.get(_, path, where)
        local value = options.get(instance_of(where).scope, path)
        if value == nil then
            return DEFAULTS[path]
        end
        return value
    end

    -- `purpose`: 'peer' or 'sharding'.
    function module.instance_uri(_, purpose, where)
        local instance = instance_of(where)
        local advertise = instance.scope.iproto.advertise
        local login = (advertise[purpose] or advertise.peer).login
        return {uri = instance.uri, login = login, password = instance.scope.credentials.users[login].password}
    end

    return module
end
