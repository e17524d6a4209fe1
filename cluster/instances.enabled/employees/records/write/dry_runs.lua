-- A dry run shows custom code its own writes. In one call, the leader applies the steps of a write, answers its `reads`, and rolls back.
-- It stores no outcome, and the change log does not see it. A dry run can also draw ids (write/drawn_ids.lua).
-- With `open_run`, the rollback is put off, so that the next call can build on these steps (write/open_runs.lua).
local calls = require('records.read.calls')
local drawn_ids = require('records.write.drawn_ids')
local fibers = require('replicaset.fibers')
local large_reads = require('records.write.large_reads')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local open_runs = require('records.write.open_runs')
local repeated_reads = require('records.write.repeated_reads')
local stamps = require('records.values.stamps')
local transactions = require('records.write.transactions')
local triggers = require('records.catalog.triggers')
local validation = require('records.values.validation')

local dry_runs = {}

-- The keys of `dry_run` in a request. `new_ids` has the name of a space for each id to draw.
local KEYS = validation.set({'new_ids'})
local UNCONFIRMED = {status = 'not_applied', code = 'TRY_AGAIN', message = 'No majority has confirmed the rows that were read'}

function dry_runs.check(given, catalog)
    validation.check_keys(given, KEYS, 'a dry run')
    for _, name in ipairs(given.new_ids) do
        if catalog:find(name) == nil then
            validation.refuse('the space %s', name)
        end
    end
end

local function has_search(value)
    if type(value) ~= 'table' then
        return false
    end
    for key, item in pairs(value) do
        if key == '$search' or has_search(item) then
            return true
        end
    end
    return false
end

-- Returns the answers to as many reads as fit into a reply, or nil and a rejection.
local function answer_reads(reads, scope)
    local answers = {}
    local bytes = 0
    for i, read in ipairs(reads) do
        local answer, rejection = repeated_reads.answer(read, scope)
        if rejection ~= nil then
            return nil, rejection
        end
        answers[i] = answer
        bytes = bytes + (answer and answer.bytes or 0)
        if bytes >= calls.BYTES then
            break
        end
    end
    return answers, nil
end

---@param write Write
local function draw_ids(write)
    local new_ids = {}
    for i, name in ipairs(write.request.dry_run.new_ids) do
        new_ids[i] = drawn_ids.draw(write.step.catalog:find(name), write.request.bucket)
    end
    return new_ids
end

-- Draws the ids of a call, and gives them to its steps. That needs a transaction of its own: a sequence would abort the open run.
---@param write Write
---@param places integer[]
local function complete_steps(write, places)
    box.begin({txn_isolation = 'read-committed'})
    write.new_ids = fibers.finally(box.rollback, draw_ids, write)
    for i, place in ipairs(places) do
        drawn_ids.assign(write.step.transaction.targets[place + 1], write.new_ids[i])
    end
end

---@param write Write
local function uses_open_run(write)
    return write.request.open_run ~= nil and not write.is_vinyl and open_runs.are_supported()
end

--- Does the work of a dry run in the open transaction, and returns the reply.
---@param write Write
function dry_runs.apply(write)
    local request, transaction = write.request, write.step.transaction
    -- A large read needs all steps, and a call of an open run has only the latest.
    local scope = uses_open_run(write) and repeated_reads.new_scope(write.step.catalog, false) or repeated_reads.begin(write)
    local has_steps = #transaction.targets > 0 or write.request.open_run ~= nil
    if not triggers.is_observed_at_once() and has_steps and has_search(request.reads) then
        return validation.not_possible('While a space has a trigger of another program, code cannot search after it has written')
    end
    transaction.given.now = transaction.given.now or stamps.now_ms()
    local written = transactions.apply_steps(transaction)
    if written.status ~= 'ok' then
        return written
    end
    local answers, rejection = answer_reads(request.reads or {}, scope)
    if rejection ~= nil then
        return rejection
    end
    large_reads.stop_if_put_off(write)

    local new_ids = write.new_ids or draw_ids(write)
    return {status = 'ok', answers = answers, new_ids = new_ids, issuer = drawn_ids.get_issuer(), now = transaction.given.now}
end

-- Like pcall(write.apply), in the open transaction.
local function apply_unrecorded(write)
    if write.is_vinyl then
        return pcall(write.apply)
    end
    -- The triggers know only one transaction at a time, so each call of an open run tells them again.
    long_writes.disturb()
    triggers.skip_transaction()
    triggers.observe_at_once()
    return pcall(long_writes.apply, write, write.apply)
end

local function apply_and_roll_back(write)
    -- Like the commit, a dry run sees the writes that wait for their quorum. They would otherwise abort it.
    box.begin({txn_isolation = 'read-committed'})
    local is_done, reply = apply_unrecorded(write)
    box.rollback()
    return is_done, reply
end

-- Does the work of a call in an open run: see OpenRunWork.
local function apply_and_count_rows(write)
    local earlier_statements = triggers.count()
    local is_done, reply = apply_unrecorded(write)
    if not is_done or reply.status ~= 'ok' then
        return is_done, reply, nil
    end
    local examined = 0
    for _, answer in ipairs(reply.answers) do
        examined = examined + answer.examined
    end
    -- The statements include cascades, but only on observed spaces. A loop mostly reads the rows that it writes.
    return true, reply, math.max(#write.step.transaction.targets, triggers.count() - earlier_statements, examined)
end

-- If the run is lost, the call is an ordinary dry run. The reply then says that its answers lack the earlier steps.
---@param place OpenRunPlace
local function apply_in_open_run(write, place)
    if place.id_places ~= nil and write.new_ids == nil then
        local is_completed, err = pcall(complete_steps, write, place.id_places)
        if not is_completed then
            return false, err
        end
    end

    local run = open_runs.take(place)
    local is_done, reply
    if run ~= nil then
        is_done, reply = open_runs.continue(run, place, function() return apply_and_count_rows(write) end)
    end
    local is_open = is_done ~= nil and open_runs.is_open(place.id)
    if is_done == nil then
        is_done, reply = apply_and_roll_back(write)
    end
    if is_done and reply.status == 'ok' then
        reply.is_open = is_open
    end
    return is_done, reply
end

--- Like pcall(write.apply), in a transaction that never commits.
---@param write Write
function dry_runs.roll_back_after(write)
    local is_done, reply
    if uses_open_run(write) then
        is_done, reply = apply_in_open_run(write, write.request.open_run)
    else
        is_done, reply = apply_and_roll_back(write)
    end
    if not leadership.confirm_reads() then
        return true, table.copy(UNCONFIRMED)
    end
    return is_done, reply
end

return dry_runs
