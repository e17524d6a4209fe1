-- The modes of a write, as in src/records/query/write.ts. Each has a function for its work, which returns the reply.
local attempts = require('records.write.attempts')
local backlogs = require('records.tasks.backlogs')
local dry_runs = require('records.write.dry_runs')
local given_ids = require('records.write.given_ids')
local large_reads = require('records.write.large_reads')
local repeated_reads = require('records.write.repeated_reads')
local rule_memory = require('records.read.rule_memory')
local steps = require('records.write.steps')
local task_turns = require('records.write.task_turns')
local tasks_in_write = require('records.tasks.in_write')
local transactions = require('records.write.transactions')
local turns = require('records.write.turns')

local modes = {}

-- The position of the operation in the author of a write. For a task, that is the name of its kind.
local AUTHOR_OPERATION = 2

---@class Write: SentWrite
---@field step table The parsed request (write/steps.lua).
---@field expires_at number On the monotonic clock.
---@field is_vinyl boolean
---@field given_ids table write/given_ids.lua.
---@field turn WantedTurn? Of a mutation or a route.
---@field task_turn WantedTurn? Of a task.
---@field apply fun(): table Does the work of the mode.
---@field new_ids any[]? Set by write/dry_runs.lua if the steps have got these ids.
---@field time_left number? Seconds from the start of the current attempt until the deadline.
---@field stage string? How far the current attempt has come.
---@field is_verified boolean? True once an attempt has verified the reads of code. A stored outcome is returned without that.
---@field large_reads LargeReads? Set by write/large_reads.lua.
---@field bucket integer? Set by write/placement.lua.
---@field claim RowClaim? Set by write/placement.lua if a reference of the write can cross buckets.

---@class WriteMode
---@field apply fun(write: Write): table
---@field run fun(write: Write): table Calls `write.apply`, and decides what becomes of its changes.

--- True for a batch of an import, or of a task with `each`.
---@param request table
---@return boolean
function modes.is_bulk(request)
    local completed = request.tasks and request.tasks.completed
    return request.omits_rows == true or (completed ~= nil and completed.batch ~= nil)
end

-- Evaluates the relations of the caller's rules. Returns a rejection, or a false value.
local function authorize(write)
    return write.step.authorize and write.step.authorize()
end

local function new_read_verifier(write)
    local verify = repeated_reads.new_verifier(write)
    if not write.step.catalog.have_rules then
        return verify
    end
    return function(step_count) return rule_memory.between_steps(verify, step_count) end
end

local function apply_client_write(write)
    return authorize(write) or steps.apply_whole(write.step, {})
end

local function verify_and_apply(write)
    local verify_reads = new_read_verifier(write)
    local rejection = verify_reads(0) or authorize(write)
    local new_tasks
    if not rejection and write.request.tasks ~= nil then
        rejection, new_tasks = tasks_in_write.apply(write.request.tasks, write.bucket)
    end
    if rejection then
        return rejection
    end

    local reply
    if write.step.transaction then
        local rows = write.request.batch_rows
        local is_refused = {}
        reply = transactions.apply(write.step.transaction, verify_reads, rows and {rows = rows, is_refused = is_refused, write = write})
        if reply.status == 'ok' and next(is_refused) ~= nil then
            reply.refused = tasks_in_write.take_back_refused(write.request.tasks.completed, new_tasks or {}, rows, is_refused)
        end
    else
        reply = steps.apply_whole(write.step, {})
    end
    if reply.status == 'ok' then
        reply.response = write.request.response
        tasks_in_write.store_starts(new_tasks or {}, write.request.task_starts or {})
    end
    return reply
end

local function apply_code_write(write)
    turns.check(write)
    local reply = verify_and_apply(write)
    -- A step can have been refused only because such a read is outdated.
    large_reads.stop_if_put_off(write)
    write.is_verified = true
    return reply
end

-- Runs only if no outcome is stored. Verifies the reads, and raises its reply, so that the reply is not stored.
local function apply_probe(write)
    local verify_reads = new_read_verifier(write)
    verify_reads(0)
    if write.step.transaction and not authorize(write) then
        transactions.apply_steps(write.step.transaction, verify_reads)
    end
    large_reads.stop_if_put_off(write)
    error({status = 'rejected', code = 'KEY_UNUSED'}, 0)
end

local function apply_dry_run(write)
    return authorize(write) or dry_runs.apply(write)
end

local function apply_import(write)
    local reply = authorize(write) or steps.apply_whole(write.step, {omits_rows = true})
    if reply.status == 'ok' then
        -- The rows of an import would push the outcomes of other clients out of memory.
        reply.rows = {}
        if write.request.advances_ids then
            given_ids.advance_sequences(write.given_ids)
        end
    end
    return reply
end

local function apply_trial(write)
    local reply = authorize(write) or steps.apply(write.step, {omits_rows = true})
    if reply.status == 'ok' then
        return {status = 'rejected', code = 'TRIAL_PASSED'}
    end
    return reply
end

-- Raises the rejection, so that it is not stored as the outcome, and a retry can succeed.
---@param space_names table<string, true>
local function respect_backlogs(write, space_names)
    local is_by_task = write.request.tasks ~= nil and write.request.tasks.completed ~= nil
    local writer = {is_bulk = modes.is_bulk(write.request), task = is_by_task and write.author and write.author[AUTHOR_OPERATION] or nil}
    local rejection = backlogs.find_rejection(space_names, writer)
    if rejection then
        error(rejection, 0)
    end
end

local function list_spaces_of_new_rows(write)
    local names = {}
    for _, target in ipairs(write.step.targets) do
        if target.is_new then
            names[target.space.name] = true
        end
    end
    return names
end

-- For the modes that change rows.
local function committing(apply)
    local function apply_in_turn(write)
        return turns.respect(write, apply)
    end

    return function(write)
        local changed_spaces = not write.is_vinyl and backlogs.watch_transaction()
        if not changed_spaces then
            return task_turns.respect(write, apply_in_turn)
        end

        -- An import that waits would otherwise use up generated ids with each attempt.
        respect_backlogs(write, list_spaces_of_new_rows(write))
        local reply = task_turns.respect(write, apply_in_turn)
        if reply.status == 'ok' then
            respect_backlogs(write, changed_spaces)
        end
        return reply
    end
end

local function with_large_reads(run)
    return function(write)
        return large_reads.run(write, run)
    end
end

local CLIENT = {apply = committing(apply_client_write), run = attempts.commit}
local CODE = {apply = committing(apply_code_write), run = with_large_reads(attempts.commit)}
local PROBE = {apply = apply_probe, run = with_large_reads(attempts.commit)}
local DRY_RUN = {apply = apply_dry_run, run = with_large_reads(attempts.roll_back)}
local IMPORT = {apply = committing(apply_import), run = attempts.commit}
local TRIAL = {apply = apply_trial, run = attempts.check}

---@param request table
---@return WriteMode
function modes.choose(request)
    if request.dry_run ~= nil then
        return DRY_RUN
    elseif request.is_trial then
        return TRIAL
    elseif request.is_probe then
        return PROBE
    elseif request.omits_rows then
        return IMPORT
    elseif request.reads ~= nil or request.transaction ~= nil or request.tasks ~= nil or request.response ~= nil then
        return CODE
    end
    return CLIENT
end

return modes
