-- Restarts a new node whose join to the replica set hangs (Tarantool 3). For Tarantool's own join: that of learner.lua cannot hang so.
--
-- A new node gets a copy of the leader's data. A copy that ends between a write and its confirmation leaves that write in the
-- synchronous queue. That is a deadlock: the first snapshot waits for the queue, and replication, which would bring the
-- confirmation, begins only after that snapshot. The node has stored nothing yet, so it can simply start again.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local process = require('replicaset.process')

local stuck_join = {}

local CHECK_INTERVAL_SECONDS = 0.25
-- A copy in progress delivers rows all the time, so a join without a new row for this long is stuck.
local STUCK_AFTER_SECONDS = 2
-- Each attempt copies all data. After this many failed attempts the node exits, and an operator must pause the programs that write.
local MAX_ATTEMPTS = 10
-- Environment variable: the number of the attempt that this process makes.
local ATTEMPT_VARIABLE = 'REPLICASET_JOIN_ATTEMPT'

local CAUSE = 'the copy of the data has ended while a write of another program was waiting for its quorum'

local function restart_or_give_up()
    local attempt = tonumber(os.getenv(ATTEMPT_VARIABLE)) or 1
    if attempt >= MAX_ATTEMPTS then
        log.error('This node cannot join: %s, %d times. Pause such programs, and start this node again', CAUSE, attempt)
        -- os.exit() would wait for the start to end.
        require('ffi').C._exit(1)
    end
    os.setenv(ATTEMPT_VARIABLE, tostring(attempt + 1))
    process.restart(('join again (attempt %d of %d): %s'):format(attempt + 1, MAX_ATTEMPTS, CAUSE))
end

-- Watches the first box.cfg() of a node without data. Returns a function that stops watching.
---@return fun()
function stuck_join.watch()
    -- Declares _exit() for restart_or_give_up().
    pcall(require('ffi').cdef, 'void _exit(int status);')
    local last_signature
    local advanced_at = clock.monotonic()
    return fibers.loop('stuck_join', function()
        fiber.sleep(CHECK_INTERVAL_SECONDS)
        -- box.info.signature grows with each row that arrives.
        local has_unconfirmed_write = box.info.status == 'loading' and box.info.synchro.queue.len > 0
        if not has_unconfirmed_write or box.info.signature ~= last_signature then
            last_signature = box.info.signature
            advanced_at = clock.monotonic()
        elseif clock.monotonic() > advanced_at + STUCK_AFTER_SECONDS then
            restart_or_give_up()
        end
    end)
end

return stuck_join
