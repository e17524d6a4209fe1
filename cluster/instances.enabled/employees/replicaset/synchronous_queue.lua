-- Keeps transactions from waiting for room in the synchronous queue of Tarantool 3, which holds the writes that lack their quorum.
--
-- Above `replication.synchro_queue_max_size`, Tarantool lets a transaction wait after its changes are made and before they are logged.
-- Two bugs follow from that state:
--
--   A leader that is elected again never becomes writable (tarantool/tarantool#12353).
--   box.backup.start() waits without a limit (tarantool/tarantool#12827).
--
-- So default_options.lua lifts the limit. The writes of this application wait for room before they begin instead.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')

local synchronous_queue = {}

local IS_SUPPORTED = not _TARANTOOL:startswith('2.')
local OPTION = 'replication_synchro_queue_max_size'
local NO_LIMIT = 0
-- No write of this application begins while the queue has more. That is room for thousands of ordinary writes, and a follower
-- receives as much within a heartbeat. src/config/options/unsafe-options.ts relies on this number.
local ROOM_BYTES = 8 * 2 ^ 20
-- Reading the size of the queue creates two tables. In this time, a node adds at most one large write.
local ROOM_LASTS_SECONDS = 0.001
local POLL_SECONDS = 0.01

local has_room_until = 0

-- True if transactions can be waiting inside Tarantool. That needs a limit, which only an operator sets.
---@return boolean
local function is_at_limit()
    local limit = box.cfg[OPTION]
    if limit == NO_LIMIT then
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
    return now < has_room_until and not is_at_limit()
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
    if is_taking_over() and is_at_limit() then
        fibers.start('queue_limit', suspend_limit_during_takeover)
    end
end

--- Lets a new leader take over despite a limit in config.yaml. Idempotent.
function synchronous_queue.start()
    if IS_SUPPORTED then
        require('trigger').set('box.ctl.on_election', 'replicaset.synchronous_queue', on_election)
    end
end

return synchronous_queue
