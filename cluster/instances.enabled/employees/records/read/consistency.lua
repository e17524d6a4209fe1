-- How fresh a read must be. Two keys of a request say that:
--
--   consistency  'leader'        this node leads, and a majority has the rows that it returns
--                'linearizable'  the same, and a majority confirms the leader after the call has arrived
--                'any'           the rows of this node, however stale; the default
--   bookmark     {request_id, applied_at} of a write that the reply must include; the node waits briefly for it
--
-- A node that cannot meet these demands, or does not know one, replies `not_applied`: the gateway then tries another
-- node. The leader rejects a bookmark that it does not know.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local outcomes = require('records.storage.outcomes')
local ownership = require('records.catalog.ownership')
local readiness = require('replicaset.readiness')
local validation = require('records.values.validation')

local consistency = {}

---@class Freshness
---@field consistency 'leader'|'linearizable'|'any'|nil
---@field bookmark {request_id: string, applied_at: number}?

-- Seconds. Replication takes milliseconds; if a follower lags for this long, another node should serve the read.
local BOOKMARK_TIMEOUT = 0.25
-- Seconds between two checks for the bookmark, doubled each time.
local SHORTEST_PAUSE, LONGEST_PAUSE = 0.0005, 0.016
-- Seconds. A leader without a quorum becomes read-only within this time.
local CONFIRMATION_TIMEOUT = 1

local LEVELS = {
    leader = leadership.read_as_leader,
    linearizable = leadership.read_linearizable,
    any = leadership.read_here,
}

local BOOKMARK = validation.set({'request_id', 'applied_at'})

--- Refuses an unknown consistency, and one that this cluster lacks.
---@param freshness Freshness
function consistency.check(freshness)
    validation.check_keys(freshness.bookmark, BOOKMARK, 'a bookmark')
    if freshness.consistency ~= nil and LEVELS[freshness.consistency] == nil then
        validation.refuse('the consistency %s', freshness.consistency)
    elseif freshness.consistency == 'linearizable' and readiness.problem() then
        validation.lack(readiness.problem())
    end
end

-- Refuses a read of a space whose rows on this node can be unconfirmed, or missing.
function consistency.check_space(space)
    if not space.is_existing and readiness.problem() then
        validation.lack(readiness.problem())
    elseif not space.is_replicated and not leadership.may_write() then
        error({status = 'not_applied', code = 'READ_ONLY', message = 'Only the leader has the rows of ' .. space.name}, 0)
    end
end

-- Waits until this node has the bookmark's write. Returns nil, or an error reply.
local function wait_for_bookmark(bookmark)
    local function is_applied()
        return outcomes.has(bookmark.request_id, bookmark.applied_at)
    end
    if is_applied() then
        return nil
    end
    -- A leader has every acknowledged write. If `requests` is empty, any bookmark is accepted: stored data can have lost all outcomes.
    -- With sharding, too: the outcome can have left with its bucket.
    local is_known = leadership.read_as_leader(function()
        return is_applied() or buckets.is_on() or ownership.requests() == nil or ownership.requests():len() == 0
    end, CONFIRMATION_TIMEOUT)
    if is_known ~= nil then
        return not is_known and {status = 'rejected', code = 'BOOKMARK_UNKNOWN'} or nil
    end
    local deadline = clock.monotonic() + BOOKMARK_TIMEOUT
    local pause = SHORTEST_PAUSE
    while not is_applied() do
        if clock.monotonic() >= deadline then
            return {status = 'not_applied', code = 'BEHIND', message = 'This node does not have the write of the bookmark yet'}
        end
        fiber.sleep(pause)
        pause = math.min(2 * pause, LONGEST_PAUSE)
    end
    return nil
end

-- Returns the result of `read`, which yields only as read/meters.lua describes; or an error reply if this node is not fresh enough.
---@param freshness Freshness
function consistency.read(read, freshness)
    local refusal = freshness.bookmark ~= nil and wait_for_bookmark(freshness.bookmark)
    if refusal then
        return refusal
    end
    local reply, code, message = LEVELS[freshness.consistency or 'any'](read, CONFIRMATION_TIMEOUT)
    return reply or {status = 'not_applied', code = code, message = message}
end

return consistency
