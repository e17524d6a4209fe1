-- Tells the leader which steps of a release may run. Those that only allow more run at once: any leader makes them for its own
-- config.yaml. The others would be undone by a leader with another file, or cannot be undone at all, so they wait.
--
-- Each node puts the hash of its declaration into a temporary space, which the other nodes may read: no config.yaml needs
-- another privilege for that.
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local gateways = require('records.releases.gateways')
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')
local survey = require('records.sharding.survey')

local agreement = {
    AT_ONCE = 1,
    -- Every node of every shard has the same declaration.
    NODES_AGREE = 2,
    -- So has every gateway.
    ALL_AGREE = 3,
    -- For storage/sweeper.lua.
    condition = fiber.cond(),
}

local NODE = 'records.node'
-- Seconds after which the hashes of the other nodes must be read again.
local VALID_FOR = 3

-- What to call when a later stage begins; nil while no step waits.
local on_change
-- {hash, at}: the last time at which all nodes had that hash.
local seen = {}
-- The stage whose steps have run.
local reported = agreement.AT_ONCE

function agreement.stage()
    if seen.hash ~= own_file.hash or fiber.clock() > seen.at + VALID_FOR then
        return agreement.AT_ONCE
    end
    return gateways.all_agree() and agreement.ALL_AGREE or agreement.NODES_AGREE
end

-- On every node.
function agreement.publish()
    local space = box.space[NODE]
    if space ~= nil and space.index[0] ~= nil and (space:get(1) or {})[2] ~= own_file.hash then
        space:replace({1, own_file.hash})
    end
end

-- On the leader: keeps stage() current, and calls back when it is beyond `stage`. Nil ends that.
function agreement.watch(callback, stage)
    local is_new = callback ~= nil and (on_change == nil or seen.hash ~= own_file.hash)
    on_change, reported = callback, stage
    -- A new shard has had no other declaration, but the others can wait for it.
    if is_new or buckets.is_on() then
        box.schema.space.create(NODE, {temporary = true, if_not_exists = true}):create_index('id', {if_not_exists = true})
    end
    if is_new then
        agreement.condition:signal()
    end
end

local function all_nodes_have(hash)
    local function has_it(connection)
        return connection.space[NODE]:get(1)[2] == hash
    end
    return survey.holds_everywhere(has_it)
end

function agreement.sweep()
    if on_change == nil or not leadership.may_write() then
        seen, reported = {}, agreement.AT_ONCE
        return false
    end
    local hash, asked_at = own_file.hash, fiber.clock()
    seen = all_nodes_have(hash) and {hash = hash, at = asked_at} or {}
    if agreement.stage() > reported and on_change ~= nil then
        reported = agreement.stage()
        on_change()
    end
    return false
end

return agreement
