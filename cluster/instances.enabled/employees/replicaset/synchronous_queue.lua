-- Keeps transactions from waiting for room in the synchronous queue of Tarantool 3, which holds the writes that lack their quorum.
--
-- Above `replication.synchro_queue_max_size`, Tarantool lets a transaction wait after its changes are made and before they are logged.
-- Three bugs follow from that state:
--
--   A snapshot or a join loses rows: log_order.lua.
--   A leader that is elected again never becomes writable (tarantool/tarantool#12353).
--   box.backup.start() waits without a limit (tarantool/tarantool#12827).
--
-- So this file lifts the limit, unless config.yaml sets one. The writes of this application wait for room before they begin instead.
local box_options = require('replicaset.box_options')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')

local synchronous_queue = {}

local IS_SUPPORTED = not _TARANTOOL:startswith('2.')
local OPTION = 'replication_synchro_queue_max_size'
local DEFAULT_LIMIT_BYTES = 16 * 2 ^ 20
local NO_LIMIT = 0
-- No write of this application begins while the queue has more. That is room for thousands of ordinary writes, and a follower
-- receives as much within a heartbeat. src/config/options/unsafe-options.ts relies on this number.
local ROOM_BYTES = 8 * 2 ^ 20
-- Reading the size of the queue creates two tables. In this time, a node adds at most one large write.
local ROOM_LASTS_SECONDS = 0.001
local POLL_SECONDS = 0.01

local is_started = false
local has_room_until = 0

local function lift_default_limit(bytes)
    local config = require('config')
    -- config:get() would return the default for a missing key.
    local is_in_file = config._configdata:get('replication.synchro_queue_max_size') ~= nil
    -- At any other time, a program has chosen the value.
    local is_reading_file = config:info().status:endswith('_in_progress')
    if bytes == DEFAULT_LIMIT_BYTES and is_reading_file and not is_in_file then
        return NO_LIMIT
    end
    return bytes
end

--- Returns Tarantool's limit in bytes, or nil if there is none.
---@return number?
function synchronous_queue.get_limit()
    local bytes = box.cfg[OPTION]
    if bytes == nil or bytes == NO_LIMIT then
        return nil
    end
    return tonumber(bytes)
end

--- True if transactions can be waiting inside Tarantool. That needs a limit, which only an operator sets.
---@return boolean
function synchronous_queue.is_at_limit()
    local limit = synchronous_queue.get_limit()
    if limit == nil then
        return false
    end
    -- The limit does not apply to replicated transactions.
    local queue = box.info.synchro.queue
    return queue.owner == box.info.id and queue.size >= limit
end

--- True if a further write may begin.
---@return boolean
function synchronous_queue.has_room()
    if not IS_SUPPORTED then
        return true
    end
    local now = clock.monotonic()
    if now >= has_room_until and box.info.synchro.queue.size < ROOM_BYTES then
        has_room_until = now + ROOM_LASTS_SECONDS
    end
    return now < has_room_until and not synchronous_queue.is_at_limit()
end

---@return boolean
local function is_taking_over()
    local election = box.info.election
    return election.state == 'leader' and box.info.synchro.queue.term < election.term
end

-- A new leader confirms the whole queue at once, and so cannot make room for the transactions that wait at its end.
local function suspend_limit_during_takeover()
    local limit = box.cfg[OPTION]
    log.warn('The synchronous queue is full: replication.synchro_queue_max_size is suspended until this leader is writable')
    box.cfg({[OPTION] = NO_LIMIT})
    -- Setting this option wakes the waiting transactions.
    box.cfg({replication_synchro_timeout = box.cfg.replication_synchro_timeout})
    while is_taking_over() do
        fiber.sleep(POLL_SECONDS)
    end
    if box.cfg[OPTION] == NO_LIMIT then
        box.cfg({[OPTION] = limit})
    end
end

local function on_election()
    if is_taking_over() and synchronous_queue.is_at_limit() then
        fibers.start('queue_limit', suspend_limit_during_takeover)
    end
end

--- Lifts Tarantool's default limit. Idempotent. Must be called by a role, and can yield.
function synchronous_queue.start()
    if is_started or not IS_SUPPORTED then
        return
    end
    is_started = true
    require('trigger').set('box.ctl.on_election', 'replicaset.synchronous_queue', on_election)
    box_options.intercept(OPTION, lift_default_limit)
    box.cfg({[OPTION] = box.cfg[OPTION]})
end

return synchronous_queue
