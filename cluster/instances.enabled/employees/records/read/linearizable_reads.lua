-- Answers the reads of a linearizable batch. No further call can continue such a list, so it is answered whole or not at all. A list that
-- exceeds the limits of a short read is deferred. The answer to one that also exceeds those of a long read has `exceeded` and `max`.
local answers = require('records.read.answers')
local calls = require('records.read.calls')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local long_reads = require('records.storage.long_reads')

local linearizable_reads = {}

---@type table<'short'|'long', ListLimits>
local LIMITS = {
    short = {rows = 500, seconds = 2e-3, bytes = calls.BYTES},
    -- About 10 ms.
    long = {rows = 10000, seconds = 0.2, bytes = calls.MAX_LIST_BYTES},
}
-- Seconds. The gateway retries until the deadline of its request.
local LOCK_TIMEOUT = 1

local long_read_lock = fiber.channel(1)

---@param query Query
---@param length 'short'|'long'
---@param options AnswerOptions
---@return Answer
function linearizable_reads.answer(query, length, options)
    if query.kind == 'rows' then
        return answers.build_rows(query, options)
    end

    local limits = LIMITS[length]
    local answer = long_reads.run_with_pauses(answers.build_whole, query, limits)
    if answer.exceeded == nil then
        return answer
    elseif length == 'short' then
        return {results = {}, is_deferred = true, bytes = 0, examined = 0}
    end
    answers.refuse_if_slowed(answer)
    answer.max = limits[answer.exceeded]
    return answer
end

local function release_lock()
    long_read_lock:get()
end

--- Returns the reply of serve(...), and lets only one such call run at a time. Each first waits for a majority of the nodes, which
--- lets the event loop run between two reads. A hundred long reads without a break would delay the leader's heartbeats until it is deposed.
---@param serve fun(...): table
function linearizable_reads.run_alone(serve, ...)
    if not long_read_lock:put(true, LOCK_TIMEOUT) then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'Other linearizable lists are being read'}
    end
    return fibers.finally(release_lock, serve, ...)
end

return linearizable_reads
