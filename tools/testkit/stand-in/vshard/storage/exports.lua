-- Tarantool creates these functions, and grants them to the role `sharding`.
local exports = {log = {{funcs = {['vshard.storage.serve'] = true, ['vshard.storage._call'] = true}}}}

function exports.compile(version)
    return version
end

function exports.deploy_funcs(version)
    for name in pairs(version.funcs) do
        box.schema.func.create(name, {setuid = true, if_not_exists = true})
    end
end

return exports
