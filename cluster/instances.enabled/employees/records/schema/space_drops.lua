-- Drops the spaces that the declaration lists under `removed_spaces`, on the leader, as the last step of a release. The earlier
-- declarations are gone by then, so the spaces are neither served nor recorded, and have no word indexes.
--
-- The copies of the rows are erased first. Then one transaction drops the space with its sequence and its marks. So no progress is
-- stored: as long as the space exists, the next leader begins again, and a later space with the same name meets no unfinished erasure.
local agreement = require('records.schema.agreement')
local attempts = require('records.schema.attempts')
local buckets = require('records.catalog.buckets')
local ids = require('records.write.ids')
local leadership = require('replicaset.leadership')
local log = require('log')
local active = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local recorded_spaces = require('records.changes.recorded_spaces')
local removed_spaces = require('records.catalog.removed_spaces')
local space_copies = require('records.schema.space_copies')
local space_schema = require('records.schema.space_schema')
local spaces = require('records.catalog.spaces')

local space_drops = {}

--- Returns what the declaration of this node has left to drop.
---@return Removals
function space_drops.find_pending()
    return removed_spaces.match(active.removed_spaces, spaces.all)
end

-- Tarantool also revokes the privileges on the space, and frees its rows in the background.
---@param space RemovedSpace
local function drop_with_marks(space)
    box.begin({is_sync = true, txn_isolation = 'read-committed'})
    if box.space[space.name] ~= nil then
        box.space[space.name]:drop()
    end
    ids.drop_sequence(space)
    space_schema.forget_first_rows(space)
    ownership.disclaim(space.name)
    leadership.commit()
end

-- Returns the reason why the space stays, or nil.
---@param space RemovedSpace
---@param is_agreed fun(): boolean
---@return string?
local function drop(space, is_agreed)
    -- No move begins while a step remains. But an earlier move could bring outcomes and tasks that the erasure misses.
    if buckets.are_moving() then
        return 'buckets are moving; the leader drops the space when they have arrived'
    end
    log.info('Dropping %s', space.declared_name)
    recorded_spaces.update()
    space_copies.erase(space)
    ids.forget_buckets(space)
    if not is_agreed() then
        return 'was not dropped, because the declaration or the leader has changed'
    end
    drop_with_marks(space)

    -- A late `renamed_from` has replaced an empty space with this name, and left its marks. The entry now matches those marks.
    if box.space[space.declared_name] == nil and ownership.is_claimed(space.declared_name) then
        return drop({name = space.declared_name, declared_name = space.declared_name}, is_agreed)
    end
    return nil
end

--- Drops the spaces, and appends the failures to `found_problems`. Returns false if there was a failure. Yields.
---@param removals Removals
---@param found_problems table[]
---@param is_agreed fun(): boolean False once the declaration or the term differs from that in which all shards and gateways agreed.
---@return boolean
function space_drops.run(removals, found_problems, is_agreed)
    for _, space in ipairs(removals.spaces) do
        if is_agreed() and not attempts.run(found_problems, space, nil, 'drop', function() return drop(space, is_agreed) end) then
            return false
        end
    end
    return true
end

--- Returns the steps that remain, as in schema.remaining().
---@param options {has_failed: boolean}
---@return {stage: integer, text: string, has_failed: boolean}[]
function space_drops.list_remaining(options)
    local steps = {}
    for i, space in ipairs(space_drops.find_pending().spaces) do
        local text = ('%s: %s'):format(space.declared_name, removed_spaces.STEP_TEXT)
        steps[i] = {stage = agreement.ALL_AGREE, text = text, has_failed = options.has_failed}
    end
    return steps
end

return space_drops
