-- Empties the synchronous queue of a node for a moment, for local_writes.lua (Tarantool 3). Under load, that never happens by itself.
--
-- The node asks the leader, which holds back the new writes of this application until that node has received the confirmation of all
-- earlier ones. The writes of other programs go on.
local early_election = require('replicaset.early_election')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local members = require('replicaset.members')

local queue_drain = {}

-- A node that is too slow for this limit asks again.
local MAX_PAUSE_SECONDS = 0.25
-- Writes then flow for this multiple of the pause. So they wait for at most a fifth of the time, however often the nodes ask.
local FLOW_FACTOR = 4
local POLL_SECONDS = 0.001
-- The node that has asked polls its queue, and must find it empty.
local LINGER_SECONDS = 0.003
local REQUEST_INTERVAL_SECONDS = 0.02

local is_paused = false
local pause_ended = fiber.cond()
local next_pause_at = 0
local next_request_at = 0

---@param node string
---@return boolean
local function is_drained(node)
    if box.info.synchro.queue.size > 0 then
        return false
    elseif node == members.self() then
        return true
    end
    local downstream = (members.replica_of(node) or {}).downstream
    local vclock = downstream and downstream.vclock or {}
    return (vclock[box.info.id] or 0) >= box.info.lsn
end

---@param node string
local function wait_until_drained(node)
    local deadline = fiber.clock() + MAX_PAUSE_SECONDS
    repeat
        fiber.sleep(POLL_SECONDS)
    until is_drained(node) or fiber.clock() > deadline
    fiber.sleep(LINGER_SECONDS)
end

--- Called on the leader by a node that needs an empty queue. Returns at once.
---@param request {node: string}
---@return {status: 'ok'}
function queue_drain.drain_queue(request)
    local started_at = fiber.clock()
    local function end_pause()
        next_pause_at = fiber.clock() + FLOW_FACTOR * math.min(fiber.clock() - started_at, MAX_PAUSE_SECONDS)
        is_paused = false
        pause_ended:broadcast()
    end
    if not is_paused and started_at >= next_pause_at then
        is_paused = true
        fibers.start('queue_drain', fibers.finally, end_pause, wait_until_drained, request.node)
    end
    return {status = 'ok'}
end

--- Asks the leader to empty the queue of this node, unless this node has just asked. Does not yield.
function queue_drain.request()
    if fiber.clock() < next_request_at then
        return
    end
    next_request_at = fiber.clock() + REQUEST_INTERVAL_SECONDS

    local request = {op = 'drain_queue', node = members.self()}
    local election = box.info.election
    local leader = early_election.peers[election.leader_name]
    if election.state == 'leader' then
        queue_drain.drain_queue(request)
    elseif leader ~= nil then
        fibers.start('queue_drain', leader.call, leader, 'replicaset.can_take_over', {request}, MAX_PAUSE_SECONDS)
    end
end

--- Returns when a write may begin. Must not be called in a transaction.
function queue_drain.wait()
    if is_paused then
        pause_ended:wait(MAX_PAUSE_SECONDS + LINGER_SECONDS)
    end
end

return queue_drain
