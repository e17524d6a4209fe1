-- Custom code can need the id of a new row before its commit. A dry run then draws the id, and the write gives it like a chosen id.
-- Until that commit, only the memory of this leader keeps the id from being generated again.
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local new_rows = require('records.write.new_rows')
local uuid = require('uuid')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local drawn_ids = {}

---@class DrawnId
---@field place integer The step whose new row has the id, from 0.
---@field issuer string The result of drawn_ids.get_issuer() when the id was drawn.

local KEYS = validation.set({'place', 'issuer'})
local PROCESS_ID = uuid.str():sub(1, 8)

--- Returns a string that changes whenever drawn ids can have been forgotten.
function drawn_ids.get_issuer()
    return ('%s %d'):format(PROCESS_ID, leadership.term())
end

--- Returns a new id as the gateway gets it, or raises the rejection. Must run in a transaction.
---@param bucket integer? Where a row of a sharded space is to be stored.
function drawn_ids.draw(space, bucket)
    local id
    if space.has_serial_ids then
        id = ids.draw(space, space.sharding_key and bucket)
    else
        -- The sequence writes to a system space, after which a yield would abort the transaction.
        yield_points.disable()
        id = validation.parse_or_raise(new_rows.require_sequence, space):next()
    end
    if id == nil then
        error({status = 'rejected', code = 'IDS_EXHAUSTED'}, 0)
    end
    return wire.value(space.key[1].type, id)
end

--- Sets `write.id_issuer` of the targets whose ids were drawn.
---@param given DrawnId[]
function drawn_ids.mark(given, targets)
    for _, drawn in ipairs(given) do
        validation.check_keys(drawn, KEYS, 'a drawn id')
        targets[drawn.place + 1].write.id_issuer = drawn.issuer
    end
end

--- Gives an id that was just drawn to the new row of a target, in a space with serial ids.
function drawn_ids.assign(target, id)
    target.values[target.space.key[1].number] = id
    target.write.id_issuer = drawn_ids.get_issuer()
end

local function get_id(target)
    return target.values[target.space.key[1].number]
end

local function is_taken(target)
    local space = target.space
    if indexes.get(space.name, {get_id(target)}) ~= nil then
        return true
    end
    -- Another leader can have generated the id for a row that was removed since.
    local is_forgotten = target.write.id_issuer ~= drawn_ids.get_issuer()
    return is_forgotten and space.has_serial_ids and ids.may_be_generated(space, tonumber(get_id(target)))
end

--- Raises ID_TAKEN if another row has got the drawn id of a target. That is not stored as the outcome, so the code can run again.
function drawn_ids.check_unused(target, position)
    if target.write.id_issuer ~= nil and is_taken(target) then
        error({status = 'rejected', code = 'ID_TAKEN', place = position - 1}, 0)
    end
end

--- Keeps later leaders from generating the drawn ids. The sequence of an index advances by itself.
function drawn_ids.store(targets)
    for _, target in ipairs(targets) do
        if target.write.id_issuer ~= nil and target.space.has_serial_ids then
            ids.store_drawn(target.space, tonumber(get_id(target)))
        end
    end
end

return drawn_ids
