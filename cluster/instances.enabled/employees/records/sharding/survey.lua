-- Reads from the nodes of the other shards, as vshard's user. Its role includes `replication`, which may read every space.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local net_box = require('net.box')
local vshard = require('records.catalog.vshard')

local survey = {}

-- Seconds.
local TIMEOUT = 1

-- Calls `read(connection)` for each node, in parallel. Returns {shard -> {results, has_majority, error}}, without the nodes
-- that fail or take longer than `timeout` seconds. `error` says why a connection has failed.
function survey.ask(read, timeout)
    local by_shard, connections, pending, ended = {}, {}, 0, fiber.cond()
    for name, shard in pairs(vshard.shards()) do
        local found, size = {results = {}, has_majority = false}, 0
        for _, replica in pairs(name ~= vshard.shard_name() and shard.replicas or {}) do
            local connection = net_box.connect(replica.uri, {wait_connected = false})
            table.insert(connections, connection)
            by_shard[name], size, pending = found, size + 1, pending + 1
            fibers.start('survey', function()
                local done, result = pcall(function() return connection:wait_connected(TIMEOUT) and read(connection) end)
                found.results[#found.results + 1] = done and result or nil
                found.error = connection.error or found.error
                found.has_majority, pending = #found.results > size / 2, pending - 1
                ended:signal()
            end)
        end
    end
    local deadline = fiber.clock() + (timeout or TIMEOUT)
    while pending > 0 and fiber.clock() < deadline do
        ended:wait(deadline - fiber.clock())
    end
    for _, connection in ipairs(connections) do
        connection:close()
    end
    return by_shard
end

return survey
