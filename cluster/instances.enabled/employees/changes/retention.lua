-- Limits the change log by age, rows and bytes: the leader removes the oldest entries. An entry is the position from which
-- the next one is read, so it has the age of the next one, and the newest entry of a space stays.
local fiber = require('fiber')
local leadership = require('replicaset.leadership')
local log = require('changes.log')

local retention = {}

local SETTINGS = {max_bytes = true, max_rows = true, ttl = true}
-- Seconds. A laptop that slept overnight can continue, and a leader whose clock is hours ahead removes nothing recent.
local DEFAULT_TTL = 86400
-- About 20 MB with the rows of the example; 20 s of the fastest writes through a gateway.
local DEFAULT_MAX_ROWS = 200000
-- Of memtx.memory.
local DEFAULT_SHARE = 1 / 16

-- Entries per transaction; 100 take about 0.2 ms. More are removed at once only to keep up with a bulk load.
local MIN_BATCH, MAX_BATCH = 100, 10000
-- Seconds.
local IDLE_PAUSE, COMMIT_TIMEOUT = 1, 1

local settings = {}

-- Validates the setting `changes`. Returns a list of messages, each starting with a path.
function retention.validate(given)
    if given == nil or type(given) == 'boolean' then
        return {}
    elseif type(given) ~= 'table' or given[1] ~= nil then
        return {'changes: must be false, or a map with max_bytes, max_rows, ttl'}
    end
    local problems = {}
    for name, value in pairs(given) do
        if not SETTINGS[name] then
            table.insert(problems, ('changes.%s: is unknown; use max_bytes, max_rows, ttl'):format(name))
        elseif type(value) ~= 'number' or value < 1 or value ~= math.floor(value) then
            table.insert(problems, ('changes.%s: must be an integer from 1 on, not %s'):format(name, tostring(value)))
        end
    end
    return problems
end

function retention.configure(given)
    given = type(given) == 'table' and given or {}
    settings = {
        ttl = given.ttl or DEFAULT_TTL,
        max_rows = given.max_rows or DEFAULT_MAX_ROWS,
        max_bytes = given.max_bytes or DEFAULT_SHARE * tonumber(box.cfg.memtx_memory),
    }
end

-- The space with the oldest entry that can be removed, or nil.
local function oldest_space()
    local oldest
    for name in log.names() do
        local second = log.index():select(name, {offset = 1, limit = 1})[1]
        if second ~= nil and (oldest == nil or second.at < oldest.at) then
            oldest = second
        end
    end
    return oldest and oldest.space
end

-- The numbers of the first entries of a space that are beyond a limit.
local function expired(name)
    local space = box.space[log.NAME]
    -- Above the limits.
    local rows, bytes = space:len() - settings.max_rows, tonumber(space:bsize()) - settings.max_bytes
    local batch = math.min(MAX_BATCH, math.max(MIN_BATCH, rows, bytes / settings.max_bytes * (rows + settings.max_rows)))
    local expired_at = 1e6 * (fiber.time() - settings.ttl)
    local numbers, previous = {}, nil
    for _, entry in log.index():pairs(name) do
        if previous ~= nil then
            if #numbers >= batch or (rows <= 0 and bytes <= 0 and tonumber(entry.at) > expired_at) then
                break
            end
            table.insert(numbers, previous[2])
            rows, bytes = rows - 1, bytes - previous:bsize()
        end
        previous = entry
    end
    return numbers
end

-- Returns true if more entries may have expired.
local function sweep()
    local name = leadership.may_write() and log.index() ~= nil and oldest_space()
    local numbers = name and expired(name) or {}
    if #numbers == 0 then
        return false
    end
    box.begin()
    for _, number in ipairs(numbers) do
        box.space[log.NAME]:delete({name, number})
    end
    leadership.commit(COMMIT_TIMEOUT)
    return #numbers >= MIN_BATCH or oldest_space() ~= name
end

function retention.sweep_forever()
    while true do
        local done, more = pcall(sweep)
        if not done then
            box.rollback()
        end
        log.has_grown:wait(done and more and 0 or IDLE_PAUSE)
        fiber.testcancel()
    end
end

return retention
