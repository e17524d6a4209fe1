-- Tells the leader the stage of a release: how far the new declaration has spread, and so which schema changes may run. Changes that only
-- allow more run at once. Other changes wait, because a leader with another config.yaml would undo them, or because they cannot be
-- undone.
--
-- Each node publishes the hash of its declaration in a temporary space, which the other nodes can read with the privileges of replication.
-- This module is also a background job: storage/sweeper.lua calls sweep() regularly.
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local gateways = require('records.releases.gateways')
local leadership = require('replicaset.leadership')
local own_file = require('records.releases.own_file')
local survey = require('records.sharding.survey')

local agreement = {
    -- The first stage: only this node is known to have the declaration.
    AT_ONCE = 1,
    -- Every node of every shard has the same declaration.
    NODES_AGREE = 2,
    -- Every node and every gateway has the same declaration.
    ALL_AGREE = 3,
    -- A signal ends the pause before the next sweep().
    condition = fiber.cond(),
}

-- The temporary space has one row: {HASH_ROW_ID, hash}.
local HASH_SPACE = 'records.node'
local HASH_ROW_ID = 1
-- After this time, the hashes of the other nodes must be read again.
local CONFIRMATION_SECONDS = 3

-- Called when a later stage begins. Nil while no change waits.
local on_stage_change
-- {hash, at}: the hash that all nodes had at the last check, and the time of that check. Empty if the nodes did not agree.
local confirmation = {}
-- The latest stage whose changes the leader has run, or has been told to run by on_stage_change().
local reported_stage = agreement.AT_ONCE

-- Returns the current stage.
function agreement.stage()
    local nodes_agree = confirmation.hash == own_file.hash and fiber.clock() <= confirmation.at + CONFIRMATION_SECONDS
    if not nodes_agree then
        return agreement.AT_ONCE
    end
    return gateways.all_agree() and agreement.ALL_AGREE or agreement.NODES_AGREE
end

-- Publishes the hash of this node, once the leader has created the space for it. Runs on every node.
function agreement.publish()
    local space = box.space[HASH_SPACE]
    if space == nil or space.index[0] == nil then
        return
    end
    local row = space:get(HASH_ROW_ID)
    local published_hash = row and row[2]
    if published_hash ~= own_file.hash then
        space:replace({HASH_ROW_ID, own_file.hash})
    end
end

-- Makes sweep() check the other nodes regularly, and call `callback` when a stage after `handled_stage` begins. `handled_stage` is the
-- stage whose changes the caller has just run. A nil callback ends the watch. Runs on the leader.
function agreement.watch(callback, handled_stage)
    local was_watching = on_stage_change ~= nil
    local is_confirmed = was_watching and confirmation.hash == own_file.hash
    local needs_check = callback ~= nil and not is_confirmed
    on_stage_change = callback
    reported_stage = handled_stage

    -- With sharding, the space is always needed. A new shard has no changes that wait, so it needs no check itself. But the leaders
    -- of other shards can be waiting to read the hashes of its nodes.
    if needs_check or buckets.is_on() then
        local space = box.schema.space.create(HASH_SPACE, {temporary = true, if_not_exists = true})
        space:create_index('id', {if_not_exists = true})
    end
    if needs_check then
        agreement.condition:signal()
    end
end

-- True if every other node has published this hash. An error, such as for a missing row, counts as false. Yields.
local function all_nodes_have(hash)
    return survey.holds_everywhere(function(connection)
        local row = connection.space[HASH_SPACE]:get(HASH_ROW_ID)
        return row[2] == hash
    end)
end

-- Checks the hashes of all nodes, and calls on_stage_change() if a later stage has begun. Always returns false, so the sweeper pauses.
function agreement.sweep()
    if on_stage_change == nil or not leadership.may_write() then
        confirmation = {}
        reported_stage = agreement.AT_ONCE
        return false
    end

    local hash = own_file.hash
    local asked_at = fiber.clock()
    if all_nodes_have(hash) then
        confirmation = {hash = hash, at = asked_at}
    else
        confirmation = {}
    end

    -- The watch can have ended while the nodes were asked.
    if agreement.stage() > reported_stage and on_stage_change ~= nil then
        reported_stage = agreement.stage()
        on_stage_change()
    end
    return false
end

return agreement
