-- Applies `sharding` of config.yaml, as Tarantool 3 does. For tests only: vshard does not wait for the majority of
-- commitment.lua, so a failover would lose the rows that it moves.
local sharding = {}

function sharding.apply(configuration)
    if configuration.sharding == nil then
        return
    end
    local is_found, vshard = pcall(require, 'vshard')
    if not is_found or not vshard.is_stand_in then
        error('sharding needs Tarantool 3 and vshard: docs/sharding.md', 0)
    end
    rawset(_G, 'vshard', vshard)
    vshard.storage.cfg(configuration.sharding, configuration.name)
end

return sharding
