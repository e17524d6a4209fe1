-- Lets the second run of a serializable task commit. A task has outside effects, such as a mail, so it must not run until it is lucky, as a
-- mutation does in write/turns.lua. When its commit is refused because its reads have changed, it gets a turn for the next run.
--
--   state     meaning                                                              next
--   waiting   the refused commit has no reply yet                                  running; gone before the deadline of that commit
--   running   a write that would change what the task has read must wait           resting, at the next commit or after `seconds`
--   resting   the writes that have waited go first, before the next such turn      gone
--
-- A write waits in its gateway, which sends it again. Shortly before its deadline it goes on, so no client fails because of a task. The
-- task then loses in spite of its turn, as it does to a write in Lua: src/tasks/task-turn.ts. Turns need not survive a failover.
local clock = require('clock')
local fiber = require('fiber')
local held_rows = require('records.write.held_rows')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local repeated_reads = require('records.write.repeated_reads')
local turn_waits = require('records.write.turn_waits')
local turns = require('records.write.turns')
local validation = require('records.values.validation')

local task_turns = {}

-- Each waiting turn takes one of the 256 write slots of a gateway.
local MAX_WAITING_TURNS = 64
-- Further writes do not wait.
local MAX_WAITING_WRITES = turn_waits.MAX_WAITS
-- Seconds that a waiting write or turn leaves before its deadline; at most half of its time.
local DEADLINE_RESERVE = 1
-- After a turn, the rows are free for this share of its time, so that a stream of tasks cannot starve the clients.
local REST_SHARE = 1 / 2
-- Seconds. The longest pause before a gateway sends a write again, and the time for sending it.
local MAX_PAUSE, SENDING_TIME = turn_waits.MAX_PAUSE, turn_waits.SENDING_TIME
-- The rows that a write examines for the held queries of one turn: about 2 ms, before and after its steps.
local MAX_EXAMINED_ROWS = 2000

---@class HeldQuery A read that a row can enter: a list, a count, an aggregation, or the read of a missing row.
---@field space_name string The stored name.
---@field read table As in write/repeated_reads.lua.
---@field used UsedFields?

---@class TaskTurn
---@field wanted WantedTurn Its `gateway` is unique to one task.
---@field catalog table
---@field rows HeldRows
---@field queries HeldQuery[]
---@field expires_at number The deadline of the refused commit. On the monotonic clock, like the other times.
---@field began_at number? Nil while the turn waits.
---@field ends_at number?
---@field waits table<string, number> By the request id of a write that has had to wait: when it goes on.
---@field wait_count integer
---@field is_broken boolean? True after a write has gone on. The turn then holds nothing.
---@field is_committing boolean? True if the commit of the task waits for another turn.

---@type TaskTurn[] In the order of their arrival.
local queue = {}
local has_changed = fiber.cond()

local function find_end_of_wait(write)
    return write.expires_at - math.min(DEADLINE_RESERVE, (write.expires_at - clock.monotonic()) / 2)
end

---@param turn TaskTurn
local function is_running(turn, now)
    return turn.ends_at ~= nil and turn.ends_at > now
end

---@param turn TaskTurn Has begun.
local function find_end_of_rest(turn)
    if turn.wait_count == 0 then
        return turn.ends_at
    end
    local seconds = turn.ends_at - turn.began_at
    return turn.ends_at + REST_SHARE * seconds + math.min(seconds, MAX_PAUSE) + SENDING_TIME
end

local function remove_where(is_removed)
    for position = #queue, 1, -1 do
        if is_removed(queue[position]) then
            table.remove(queue, position)
        end
    end
end

local function remove_ended(now)
    remove_where(function(turn) return (turn.began_at and find_end_of_rest(turn) or turn.expires_at) <= now end)
end

---@param turn TaskTurn
local function finish(turn)
    turn.ends_at = math.min(turn.ends_at, clock.monotonic())
    has_changed:broadcast()
end

---@return TaskTurn?
local function find_running(id)
    local now = clock.monotonic()
    for _, turn in ipairs(queue) do
        if turn.wanted.gateway == id and is_running(turn, now) then
            return turn
        end
    end
    return nil
end

---@param first TaskTurn
---@param second TaskTurn
local function hold_the_same(first, second)
    for _, claim in ipairs(first.wanted.claims) do
        if turns.is_claimed(second.wanted, claim.read) then
            return true
        end
    end
    return held_rows.have_common_row(first.rows, second.rows)
end

-- Tasks that only read the same rows run side by side. But none joins them while writes wait, or these would wait for ever.
---@param turn TaskTurn
local function may_begin(turn, now)
    local is_earlier = true
    for _, other in ipairs(queue) do
        if other == turn then
            is_earlier = false
        elseif other.wait_count > 0 and hold_the_same(turn, other) then
            return false
        elseif is_running(other, now) or (is_earlier and other.began_at == nil) then
            if turns.exclude_each_other(turn.wanted, other.wanted) then
                return false
            end
        end
    end
    return true
end

-- Returns when a turn next changes its state without a signal, or `limit` if that is earlier.
local function find_next_change(limit, now)
    for _, turn in ipairs(queue) do
        if turn.ends_at ~= nil then
            limit = math.min(limit, is_running(turn, now) and turn.ends_at or find_end_of_rest(turn))
        end
    end
    return limit
end

---@param write Write
---@return TaskTurn
local function new_turn(write)
    local wanted, catalog = assert(write.task_turn), write.step.catalog
    local queries = {}
    for position, read in ipairs(write.request.reads) do
        local has_row = read.kind == 'row' and #(wanted.rows[position] or {ids = {}}).ids > 0
        local space = not has_row and validation.parse(catalog.find, catalog, read.request.space)
        if space then
            table.insert(queries, {space_name = space.name, read = read, used = (write.request.used_fields or {})[position]})
        end
    end
    local rows = held_rows.parse(wanted.rows, catalog)
    return {wanted = wanted, catalog = catalog, rows = rows, queries = queries, expires_at = write.expires_at, waits = {}, wait_count = 0}
end

local function count_waiting()
    local count = 0
    for _, turn in ipairs(queue) do
        count = count + (turn.began_at == nil and 1 or 0)
    end
    return count
end

-- Returns false if the turn has not begun in time. The gateway then sends the same commit again.
---@param write Write
local function wait_for_turn(write)
    if count_waiting() >= MAX_WAITING_TURNS then
        return false
    end
    local turn = new_turn(write)
    table.insert(queue, turn)
    local give_up_at = find_end_of_wait(write)
    local now = clock.monotonic()
    remove_ended(now)
    while now >= give_up_at or not may_begin(turn, now) do
        if now >= give_up_at then
            remove_where(function(other) return other == turn end)
            has_changed:broadcast()
            return false
        end
        has_changed:wait(find_next_change(give_up_at, now) - now)
        now = clock.monotonic()
        remove_ended(now)
    end

    turn.began_at, turn.ends_at = now, write.expires_at + turn.wanted.seconds
    -- The next run must see the writes that have begun before the turn, or it would lose to them.
    long_writes.wait()
    leadership.read_linearizable(function() end, math.max(0, write.expires_at - clock.monotonic()))
    turn.ends_at = math.min(turn.ends_at, clock.monotonic() + turn.wanted.seconds)
    has_changed:broadcast()
    return true
end

-- Raises the reply by which a write waits for a turn, unless the write must go on.
---@param write Write
---@param turn TaskTurn
---@param own TaskTurn? That of the write.
local function wait_for_holder(write, turn, own)
    if turn.waits[write.id] == nil and turn.wait_count < MAX_WAITING_WRITES then
        turn.waits[write.id] = find_end_of_wait(write)
        turn.wait_count = turn.wait_count + 1
    end
    if clock.monotonic() >= (turn.waits[write.id] or 0) then
        turn.is_broken = true
        return
    end

    if own ~= nil and turn.is_committing then
        -- The two tasks could wait for each other.
        finish(turn)
    elseif own ~= nil then
        own.is_committing = true
    end
    error({status = 'not_applied', code = 'TRY_AGAIN', message = 'A task has its turn on a row', pending_turn = true}, 0)
end

---@param write Write
local function can_change(write, space_name)
    for _, target in ipairs(write.step.targets) do
        if target.space.name == space_name or (target.is_removed and target.space.has_dependents) then
            return true
        end
    end
    return false
end

-- Returns a string that changes with the results of the held queries that a write can concern. Returns nil if they are too expensive.
---@param turn TaskTurn
---@return string?
local function summarize_queries(write, turn)
    local scope = repeated_reads.new_scope(turn.catalog, write.is_vinyl)
    scope.rows_left = MAX_EXAMINED_ROWS
    local summaries = {}
    for _, query in ipairs(turn.queries) do
        if can_change(write, query.space_name) then
            -- A release can have made the read invalid. That must not fail the write of another client.
            local is_valid, summary = pcall(repeated_reads.summarize, query.read, scope, query.used)
            if is_valid and summary == nil then
                return nil
            end
            table.insert(summaries, is_valid and summary or '')
        end
    end
    return table.concat(summaries, '\0')
end

--- Returns the reply of `apply(write)`. Raises a reply with `pending_turn` if the write must wait. The caller then rolls back.
---@param write Write
---@param apply fun(write: Write): table
function task_turns.respect(write, apply)
    if queue[1] == nil or write.is_vinyl then
        return apply(write)
    end
    local now = clock.monotonic()
    remove_ended(now)
    local own = write.task_turn and find_running(write.task_turn.gateway)
    local holders = {}
    for _, turn in ipairs(queue) do
        if turn ~= own and is_running(turn, now) and not turn.is_broken then
            -- Saves the work of a write that is sent again.
            if turn.waits[write.id] ~= nil then
                wait_for_holder(write, turn, own)
            end
            table.insert(holders, turn)
        end
    end

    local summaries = {}
    for _, turn in ipairs(holders) do
        summaries[turn] = summarize_queries(write, turn)
    end
    local reply, disturbed = held_rows.watch(holders, apply, write)
    for _, turn in ipairs(reply.status == 'ok' and holders or {}) do
        if disturbed[turn] or summaries[turn] == nil or summaries[turn] ~= summarize_queries(write, turn) then
            wait_for_holder(write, turn, own)
        end
    end
    return reply
end

--- Ends the turn of a task whose commit has got its reply. If the task must run again, waits for its next turn, and sets `reply.turn`.
---@param write Write
---@param reply table
function task_turns.finish(write, reply)
    if write.task_turn == nil or (reply.status ~= 'ok' and reply.status ~= 'rejected') then
        return
    end
    local own = find_running(write.task_turn.gateway)
    if own ~= nil then
        finish(own)
    end
    if reply.code == 'READS_CHANGED' and write.task_turn.rows ~= nil then
        reply.turn = {was_held = own ~= nil, is_granted = wait_for_turn(write)}
    end
end

--- Ends a turn that will get no commit, because the function of its task has failed.
---@param request {id: string}
function task_turns.release(request)
    local turn = find_running(request.id)
    if turn ~= nil then
        finish(turn)
    end
    return {status = 'ok'}
end

return task_turns
