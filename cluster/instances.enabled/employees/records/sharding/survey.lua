-- Reads from other nodes: from other shards as vshard's user, from peers as the replicator. The role `replication` of both
-- may read every space.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local net_box = require('net.box')
local vshard = require('records.catalog.vshard')

local survey = {}

-- Seconds.
local TIMEOUT = 1

-- {shard -> list of {uri, login, password}}. This one has the name ''.
local function other_nodes(peers)
    local by_shard = {[''] = peers}
    for name, shard in pairs(vshard.is_on() and vshard.shards() or {}) do
        by_shard[name] = name ~= vshard.shard_name() and shard.replicas or nil
    end
    return by_shard
end

-- Calls `read(connection)` for each node of the other shards, and for any `options.peers`, in parallel. Returns {shard -> {results,
-- size, has_majority, error}}, without the nodes that fail or take longer than `options.timeout` seconds. `error` says why a connection
-- has failed. With `options.fetch_schema = false`, a connection does not load all spaces first, and so cannot tell which exist.
function survey.ask(read, options)
    options = options or {}
    local by_shard, connections, pending, ended = {}, {}, 0, fiber.cond()
    for name, nodes in pairs(other_nodes(options.peers)) do
        local found = {results = {}, size = 0, has_majority = false}
        for _, node in pairs(nodes) do
            local connection = net_box.connect(node.uri, {
                wait_connected = false, user = node.login, password = node.password, fetch_schema = options.fetch_schema,
            })
            table.insert(connections, connection)
            by_shard[name], found.size, pending = found, found.size + 1, pending + 1
            fibers.start('survey', function()
                local done, result = pcall(function() return connection:wait_connected(TIMEOUT) and read(connection) end)
                found.results[#found.results + 1] = done and result or nil
                found.error = connection.error or found.error
                found.has_majority, pending = #found.results > found.size / 2, pending - 1
                ended:signal()
            end)
        end
    end
    local deadline = fiber.clock() + (options.timeout or TIMEOUT)
    while pending > 0 and fiber.clock() < deadline do
        ended:wait(deadline - fiber.clock())
    end
    for _, connection in ipairs(connections) do
        connection:close()
    end
    return by_shard
end

return survey
