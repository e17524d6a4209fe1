-- How fresh a read must be. Each reading function takes, as its second argument, a map of options:
--
--   consistency  'leader'        this node leads, and what it shows stands on a majority
--                'linearizable'  the same, proved by a majority that is asked after the call
--                'any'           what this node has; also when there are no options
--   bookmark     {request_id, applied_at} of a write that the answer must include; waited for a short while
--
-- A node that cannot answer so says `not_applied`, and the gateway asks another; so does one that does not know an option. A
-- bookmark that the leader does not know is rejected.
local clock = require('clock')
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local outcomes = require('records.outcomes')
local validation = require('records.validation')

local consistency = {}

-- Seconds. A follower gets its rows within milliseconds; one that does not for this long is not the one to ask.
local BOOKMARK_TIMEOUT = 0.25
-- Between two looks; doubled each time up to the longest.
local SHORTEST_PAUSE, LONGEST_PAUSE = 0.0005, 0.016
-- Within which a leader that cannot confirm has turned read-only.
local CONFIRMATION_TIMEOUT = 1

local LEVELS = {
    leader = leadership.read_as_leader,
    linearizable = leadership.read_linearizable,
    any = leadership.read_here,
}

-- Gateways of the version before send a deadline, which is not used.
local OPTIONS = validation.set({'consistency', 'bookmark', 'deadline'})
local BOOKMARK = validation.set({'request_id', 'applied_at'})

-- Refuses what this version does not know.
function consistency.check(options)
    validation.check_keys(options, OPTIONS, 'the options of a read')
    validation.check_keys(options and options.bookmark, BOOKMARK, 'a bookmark')
    if options ~= nil and options.consistency ~= nil and LEVELS[options.consistency] == nil then
        validation.refuse('the consistency %s', options.consistency)
    end
end

local function not_applied(code, message)
    return {status = 'not_applied', code = code, message = message}
end

-- Returns nothing when this node has the write of the bookmark; else the reply that says why not.
local function wait_for(bookmark)
    local function is_here()
        return outcomes.has(bookmark.request_id, bookmark.applied_at)
    end
    if is_here() then
        return nil
    end
    -- A leader has every write that was acknowledged. Without any record it cannot tell: those of the version before removed all.
    local is_known = leadership.read_as_leader(function()
        return is_here() or box.space.requests:len() == 0
    end, CONFIRMATION_TIMEOUT)
    if is_known ~= nil then
        return not is_known and {status = 'rejected', code = 'BOOKMARK_UNKNOWN'} or nil
    end
    local deadline = clock.monotonic() + BOOKMARK_TIMEOUT
    local pause = SHORTEST_PAUSE
    while not is_here() do
        if clock.monotonic() >= deadline then
            return not_applied('BEHIND', 'This node does not have the write of the bookmark yet')
        end
        fiber.sleep(pause)
        pause = math.min(2 * pause, LONGEST_PAUSE)
    end
    return nil
end

-- Returns what `read` returns, which must not yield, or why it cannot be as fresh as these options say.
function consistency.read(read, options)
    options = options or {}
    local refusal = options.bookmark ~= nil and wait_for(options.bookmark)
    if refusal then
        return refusal
    end
    local reply, code, message = LEVELS[options.consistency or 'any'](read, CONFIRMATION_TIMEOUT)
    return reply or not_applied(code, message)
end

return consistency
