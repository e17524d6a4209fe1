-- Tells the leader the stage of a release, and so which schema changes may run. Most changes run at once. Those that cannot be undone,
-- or that would break a gateway with the former declaration, wait until all shards and all gateways have the new one.
--
-- This module is also a background job: storage/sweeper.lua calls sweep() regularly.
local active = require('records.releases.active')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local gateways = require('records.releases.gateways')
local leadership = require('replicaset.leadership')
local storage = require('records.releases.storage')
local survey = require('records.sharding.survey')

local agreement = {
    AT_ONCE = 1,
    -- Every shard and every gateway has the same declaration.
    ALL_AGREE = 2,
    -- A signal ends the pause before the next sweep().
    condition = fiber.cond(),
}

-- After this time, the declarations of the other shards must be read again.
local CONFIRMATION_SECONDS = 3

-- Called when all agree. Nil unless the leader waits for that.
local on_agreement
-- {variant, at}: the variant that all shards had at the last check, and the time of that check. Empty if they did not agree.
local confirmation = {}
local is_watching = false

--- True if every shard has stored the declaration of this node as its current one. A command stores it on one shard after the other.
function agreement.do_shards_agree()
    if not buckets.is_on() then
        return true
    end
    local is_recent = confirmation.at ~= nil and fiber.clock() <= confirmation.at + CONFIRMATION_SECONDS
    return is_recent and confirmation.variant == active.variant
end

function agreement.stage()
    if agreement.do_shards_agree() and gateways.all_agree() then
        return agreement.ALL_AGREE
    end
    return agreement.AT_ONCE
end

--- Makes sweep() check the other shards regularly, and call `callback` once when all agree, unless they did at `handled_stage`.
---@param callback fun()? Nil ends the watch.
---@param handled_stage integer The stage whose changes the caller has just run.
function agreement.watch(callback, handled_stage)
    if callback ~= nil and not is_watching then
        agreement.condition:signal()
    end
    is_watching = callback ~= nil
    on_agreement = handled_stage < agreement.ALL_AGREE and callback or nil
end

-- True if a majority of each other shard has this variant. Yields.
local function do_all_shards_have(variant)
    local function has_variant(connection)
        local list = connection.space._schema:get(storage.LIST_KEY)[2]
        return storage.find_current(list).variant == variant
    end
    for _, shard in pairs(survey.ask(has_variant, {fetch_schema = false})) do
        if not shard.has_majority then
            return false
        end
    end
    return true
end

-- Always returns false, so the sweeper pauses.
function agreement.sweep()
    if not is_watching or not leadership.may_write() then
        confirmation = {}
        return false
    end

    local check = {variant = active.variant, at = fiber.clock()}
    confirmation = do_all_shards_have(check.variant) and check or {}

    local callback = on_agreement
    if callback ~= nil and agreement.stage() == agreement.ALL_AGREE then
        on_agreement = nil
        callback()
    end
    return false
end

return agreement
