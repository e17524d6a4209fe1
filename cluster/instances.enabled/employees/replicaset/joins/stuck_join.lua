-- Starts a join over if it hangs: the side of the new node (Tarantool 3).
--
-- A copy that ends between a write and its confirmation leaves that write in the synchronous queue. The first snapshot waits for
-- the queue, and replication begins only after that snapshot. The node has stored nothing yet, so it can simply start again.
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local process = require('replicaset.process')

local stuck_join = {}

-- Seconds. A copy in progress delivers rows all the time.
local CHECK_INTERVAL = 0.25
local STUCK_AFTER = 2
-- Each attempt copies all data. If this many have failed, the writers must pause.
local MAX_ATTEMPTS = 10
-- Environment variable: the number of the attempt that this process makes.
local ATTEMPT = 'REPLICASET_JOIN_ATTEMPT'

local CAUSE = 'the copy of the data has ended while a write of another program was waiting for its quorum'

local function start_over()
    local attempt = tonumber(os.getenv(ATTEMPT)) or 1
    if attempt >= MAX_ATTEMPTS then
        log.error('This node cannot join: %s, %d times. Pause such programs, and start this node again', CAUSE, attempt)
        -- os.exit() would wait for the start to end.
        require('ffi').C._exit(1)
    end
    os.setenv(ATTEMPT, tostring(attempt + 1))
    process.restart(('join again (attempt %d of %d): %s'):format(attempt + 1, MAX_ATTEMPTS, CAUSE))
end

-- Watches the first box.cfg() of a node without data. Returns a function that ends this.
---@return fun()
function stuck_join.watch()
    pcall(require('ffi').cdef, 'void _exit(int status);')
    local position
    local advanced_at = clock.monotonic()
    return fibers.loop('stuck_join', function()
        fiber.sleep(CHECK_INTERVAL)
        local is_waiting = box.info.status == 'loading' and box.info.synchro.queue.len > 0
        if not is_waiting or box.info.signature ~= position then
            position = box.info.signature
            advanced_at = clock.monotonic()
        elseif clock.monotonic() > advanced_at + STUCK_AFTER then
            start_over()
        end
    end)
end

return stuck_join
