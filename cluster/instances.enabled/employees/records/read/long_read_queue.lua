-- Runs long reads one at a time. A long read needs more than a few milliseconds, and yields after each millisecond of work.
--
-- Each pass of the event loop runs all fibers that are ready, and a write needs several passes. To keep the passes short and the writes
-- fast, only one long read may run in each pass, however many long reads there are.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local long_read_queue = {}

local READS_PER_PASS = 1
-- Limits the memory of long reads, and leaves most of Tarantool's fibers for requests (`net_msg_max`) to others.
local MAX_LONG_READS = 64
-- Seconds. A wait normally ends within a fifth of this time.
local WAIT_TIMEOUT = 1
-- Seconds for which all long reads pause while a write waits, so that the write gets several quick passes.
local WRITE_PAUSE = 1e-3

-- A semaphore: the fiber that has put a value into this channel runs in the next pass.
local next_pass = fiber.channel(READS_PER_PASS)
local long_read_count = 0

-- The gateway retries until the deadline of its request.
local function refuse()
    error({status = 'not_applied', code = 'TRY_AGAIN', message = 'Other long searches are running'}, 0)
end

-- True if a write waits for the confirmation of a majority. Always false on Tarantool 2.6, which has no `box.info.synchro`.
local function is_write_waiting()
    local synchro = box.info.synchro
    return synchro ~= nil and synchro.queue.len > 0
end

local function leave_pass()
    next_pass:get(0)
end

--- Yields until this fiber may continue its read. Raises a reply if that takes too long.
function long_read_queue.wait()
    if not next_pass:put(true, WAIT_TIMEOUT) then
        refuse()
    end
    fibers.finally(leave_pass, fiber.sleep, is_write_waiting() and WRITE_PAUSE or 0)
end

local function end_long_read()
    long_read_count = long_read_count - 1
end

--- Returns the result of a long read. Raises a reply if too many are running.
function long_read_queue.run(read, ...)
    if long_read_count >= MAX_LONG_READS then
        refuse()
    end
    long_read_count = long_read_count + 1
    return fibers.finally(end_long_read, read, ...)
end

return long_read_queue
