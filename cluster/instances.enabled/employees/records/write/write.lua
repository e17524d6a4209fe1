-- records.write: one call is one synchronous transaction, which stores the change, the request id and the reply. A
-- retry with the same id gets the stored reply, "ok" or "rejected", from this leader or the next. A late duplicate of a
-- finished request therefore changes nothing.
local admission = require('replicaset.joins.admission')
local authors = require('records.values.authors')
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local dry_runs = require('records.write.dry_runs')
local fiber = require('fiber')
local fingerprint_of = require('records.write.fingerprints')
local given_ids = require('records.write.given_ids')
local guards = require('records.write.guards')
local leadership = require('replicaset.leadership')
local long_writes = require('records.storage.long_writes')
local memory_limit = require('replicaset.memory_limit')
local outcomes = require('records.storage.outcomes')
local ownership = require('records.catalog.ownership')
local placement = require('records.write.placement')
local presets = require('records.write.presets')
local readiness = require('replicaset.readiness')
local recorder = require('records.changes.recorder')
local repeated_reads = require('records.write.repeated_reads')
local reserved_ids = require('records.write.reserved_ids')
local senders = require('records.write.senders')
local spaces = require('records.catalog.spaces')
local steps = require('records.write.steps')
local task_storage = require('records.tasks.storage')
local tasks_in_write = require('records.tasks.in_write')
local transactions = require('records.write.transactions')
local transient_errors = require('replicaset.transient_errors')
local translation = require('records.write.translation')
local validation = require('records.values.validation')
local vinyl_writes = require('records.write.vinyl_writes')

local OPTIONS = validation.set({'expires_at'})
-- Every key except `request_id`, `deadline`, `access`, `reads`, `omits_rows`, `is_probe`, `is_trial`, `is_constrained`, `tasks`,
-- `response`, `transaction`, `dry_run`, `authors` and those of sharding must be part of the fingerprint. `is_constrained` only makes a node
-- without constraints refuse the write. `response` is the HTTP response of a route, which a retry gets again.
local REQUEST = validation.set({
    'request_id', 'deadline', 'space', 'operation', 'arguments', 'repeatable_by', 'identity', 'bucket', 'findings', 'access', 'reads',
    'given', 'omits_rows', 'is_probe', 'is_trial', 'is_constrained', 'tasks', 'response', 'transaction', 'dry_run', 'authors',
})
-- Bytes.
local MAX_KEY_BYTES = 128
-- Seconds.
local PENDING_PAUSE = 0.001
-- Seconds for which a dry run can wait for other writes. A late one does no harm, so it needs no deadline from the gateway.
local DRY_RUN_TIMEOUT = 5
-- With more rows, a write yields between validation and insertion: each takes about 2 ms with the longest texts.
local MANY_ROWS = 20

local function parse(request, options, hash)
    validation.check_keys(request, REQUEST, 'a write')
    validation.check_keys(options, OPTIONS, 'the options of a write')
    if readiness.problem() then
        validation.lack(readiness.problem())
    elseif request.bucket ~= nil and not buckets.is_on() then
        validation.explain('The config.yaml of this node has no sharding')
    end
    if request.reads ~= nil then
        repeated_reads.check_keys(request.reads)
    end
    if request.tasks ~= nil then
        tasks_in_write.check_keys(request.tasks)
    end
    local catalog = spaces.catalog(hash)
    local columns = catalog.is_translated and translation.reorder(request, catalog) or nil
    local step = steps.parse(request, hash, request.is_trial)
    if step.problem ~= nil then
        error(step.problem, 0)
    end
    -- Not looked up in the transaction: building a catalog reads memtx, which a transaction in vinyl cannot.
    step.catalog = spaces.catalog(hash)
    step.authorize = (request.access ~= nil or catalog.have_rules) and guards.parse(request.access, steps.targets(step, {}))
    step.authors = request.authors and authors.parse(request.authors, step.catalog)
    step.transaction = request.transaction and transactions.parse(request.transaction, step, step.catalog)
    if request.dry_run ~= nil then
        dry_runs.check(request.dry_run, step.catalog)
        return step
    end
    step.fingerprint, step.columns = fingerprint_of(request, step.catalog), columns
    return step
end

local function not_applied(code, message)
    return {status = 'not_applied', code = code, message = message}
end

local function unconfirmed(message)
    return {status = 'unknown', code = 'QUORUM_UNCONFIRMED', message = message}
end

-- Returns the reply for a failed transaction, and true to retry it on this node. `stage` is 'request', 'row' or 'commit'.
local function reply_to_error(err, stage)
    local code, kind
    if type(err) == 'cdata' then
        code, kind = err.code, err.type
    elseif type(err) == 'table' and err.status ~= nil then
        return err, err == long_writes.DISTURBED
    end
    local reason = transient_errors[code] or 'NODE_FAILURE'
    -- A duplicate key that get() did not find belongs to an unconfirmed transaction, which MVCC hides on Tarantool 3.
    if code == box.error.TUPLE_FOUND and stage == 'request' then
        return unconfirmed('An earlier attempt at this request is not confirmed yet'), true
    elseif code == box.error.TUPLE_FOUND and stage == 'row' then
        return not_applied('TRY_AGAIN', 'Another request for the same row is not confirmed yet'), true
    elseif code == box.error.MEMTX_MAX_TUPLE_SIZE then
        return {status = 'rejected', code = 'ROW_TOO_LARGE', max = box.cfg.memtx_max_tuple_size}, false
    elseif code == box.error.VINYL_MAX_TUPLE_SIZE then
        return {status = 'rejected', code = 'ROW_TOO_LARGE', max = box.cfg.vinyl_max_tuple_size}, false
    elseif kind == 'OutOfMemory' or err == outcomes.NO_ROOM then
        -- Matched by type: OutOfMemory is not a ClientError, so its code is 0 or missing.
        return not_applied('OUT_OF_MEMORY', tostring(err)), false
    elseif reason == 'NODE_FAILURE' and stage == 'commit' then
        -- Mostly 216 (SYNC_QUORUM_TIMEOUT) and 217 (SYNC_ROLLBACK): the write is in the WAL, and a later leader can confirm it.
        return unconfirmed(tostring(err)), false
    end
    return not_applied(reason, tostring(err)), false
end

-- Returns the reply that an earlier attempt stored, but only after a quorum has confirmed it. Nil if there is none.
local function stored_reply(write)
    local stored = outcomes.find(write.id, write.bucket)
    if stored == nil then
        return nil
    elseif not leadership.confirm_reads() then
        return unconfirmed('The stored outcome is not confirmed yet')
    end
    local is_retry = stored.fingerprint == write.fingerprint or senders.is_own_retry(write, stored)
    if not is_retry or presets.differ(stored.reply.presets, write.presets) then
        return {status = 'rejected', code = 'IDEMPOTENCY_KEY_REUSED'}
    end
    return outcomes.reply_of(stored)
end

-- Applies the write and stores its outcome, in the open transaction. A rejection changes no rows, but is stored too.
local function apply(write, applied_at)
    local before = box.savepoint()
    local reply = write.apply()
    if reply.status ~= 'ok' then
        box.rollback_to_savepoint(before)
    end
    reply.applied_at = applied_at
    if not outcomes.store(write, reply) then
        box.rollback_to_savepoint(before)
        reply = {status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES, applied_at = applied_at}
        outcomes.store(write, reply)
    end
    return reply
end

-- Returns the reply, and true if an unconfirmed transaction is in the way, so that a retry can succeed soon.
local function attempt(write)
    local stored = stored_reply(write)
    if stored ~= nil then
        return stored, false
    end
    if outcomes.is_full() then
        return not_applied('OUT_OF_MEMORY', outcomes.NO_ROOM), false
    elseif memory_limit.is_exceeded() and not steps.only_removes(write.step) then
        return not_applied('OUT_OF_MEMORY', 'memtx.memory is full'), false
    end
    local applied_at = outcomes.next_applied_at()
    local time_left = math.max(0, write.expires_at - clock.monotonic())
    local stage = 'request'
    local transaction = recorder.begin(write.author)
    local done, reply = pcall(function()
        -- Inserted first, so that a concurrent attempt at the same request fails here.
        outcomes.reserve(write, applied_at, time_left)
        stage = 'row'
        local outcome = long_writes.apply(write, apply, applied_at)
        stage = 'commit'
        if outcome.status == 'ok' then
            recorder.commit(transaction, time_left)
        else
            leadership.commit(time_left)
        end
        return outcome
    end)
    if done then
        return reply, false
    end
    box.rollback()
    return reply_to_error(reply, stage)
end

-- Like attempt(), in the two transactions of write/vinyl_writes.lua.
local function attempt_in_vinyl(write)
    local stage, err = vinyl_writes.apply(write)
    if stage == nil then
        return stored_reply(write), false
    elseif stage == 'request' or stage == 'outcome' then
        -- A duplicate outcome is the sweeper's copy, which is not confirmed yet.
        return unconfirmed(tostring(err)), stage == 'request' or type(err) == 'cdata' and err.code == box.error.TUPLE_FOUND
    end
    local reply = reply_to_error(err, stage)
    return reply, reply.code == 'TRY_AGAIN'
end

-- Like attempt(), for write/dry_runs.lua.
local function attempt_dry_run(write)
    local done, reply = dry_runs.roll_back_after(write)
    if done then
        return reply, false
    end
    return reply_to_error(reply, 'row')
end

local function wait_for_turn()
    admission.wait()
    long_writes.wait()
end

-- `write` is {id, request, step, fingerprint, apply, expires_at, is_vinyl, is_dry_run, space, author}, and with sharding {targets, bucket}.
local function run(write)
    local attempt_once = attempt
    if write.is_dry_run then
        attempt_once = attempt_dry_run
    elseif write.is_vinyl then
        attempt_once = attempt_in_vinyl
    end
    local reply, is_pending
    repeat
        reply, is_pending = attempt_once(write)
        if is_pending then
            fiber.sleep(PENDING_PAUSE)
            wait_for_turn()
        end
    until not is_pending or clock.monotonic() > write.expires_at or not leadership.may_write()
    return reply
end

-- Like run(), for a write whose steps only check their rows. Needs no transaction, and stores no outcome.
local function run_trial(write)
    local done, reply = pcall(write.apply)
    if not done then
        return (reply_to_error(reply, 'row'))
    elseif reply.status == 'ok' then
        return {status = 'rejected', code = 'TRIAL_PASSED'}
    end
    return reply
end

-- Returns why a write with tasks cannot run now, or nil.
local function prepare_tasks(is_vinyl)
    if is_vinyl then
        return validation.not_available('A task cannot be enqueued or completed in a transaction with a space in vinyl')
    end
    return task_storage.open()
end

-- Raises the reply to a probe that has found no outcome, so that it is not stored. First verifies the reads that follow steps.
local function end_probe(step, verify_reads)
    local rejection = step.transaction and step.authorize and step.authorize()
    if step.transaction and not rejection then
        transactions.apply_steps(step.transaction, verify_reads)
    end
    error({status = 'rejected', code = 'KEY_UNUSED'}, 0)
end

-- Copies the settings of a write to the state of each row. Leaves out nil and false, which would only enlarge these tables.
local function share_settings(targets, settings)
    for name, value in pairs(settings) do
        for i = 1, value and #targets or 0 do
            targets[i].write[name] = value
        end
    end
end

-- Applies one write. Refuses it after its deadline, so that a request that waited in the socket of a frozen leader is
-- not applied when the leader resumes. `options.expires_at` is the deadline on this node's monotonic clock, in seconds.
-- Older gateways send only `request.deadline`: wall clock, in milliseconds. `hash` is that of the gateway's declaration.
-- `author` is {subject, operation, depth of a task}: an argument, because older nodes ignore those, and refuse unknown keys. So is
-- `extras`: {presets, advances_ids, keeps_times, keeps_unchanged_authors, skips_transitions, completes_references}, which
-- src/records/query/write.ts describes.
local function serve(request, options, hash, author, extras)
    extras = extras or {}
    local expires_at = options ~= nil and options.expires_at
        or clock.monotonic() + request.deadline / 1000 - clock.time()
    if request.dry_run ~= nil then
        expires_at = clock.monotonic() + DRY_RUN_TIMEOUT
    end
    local step, refusal = validation.parse(parse, request, options, hash)
    if refusal ~= nil then
        return refusal
    end
    local key = request.request_id
    if type(key) ~= 'string' or #key < 1 or #key > MAX_KEY_BYTES then
        return not_applied('NODE_FAILURE', ('The request id must have 1 to %d bytes'):format(MAX_KEY_BYTES))
    end
    if #step.parsed > MANY_ROWS then
        fiber.yield()
    end
    local targets = steps.targets(step, {})
    local chosen_ids = reserved_ids.prepare(targets)
    wait_for_turn()
    if clock.monotonic() > expires_at then
        return not_applied('DEADLINE_PASSED', 'The write reached the node after its deadline')
    end
    if not leadership.may_write() or ownership.requests() == nil then
        return not_applied('READ_ONLY', 'This node may not write now')
    end
    local reads = request.reads
    local is_vinyl = step.first_space ~= nil and step.first_space.is_vinyl
        or step.first_space == nil and reads ~= nil and repeated_reads.are_in_vinyl(reads)
    local tasks = request.tasks
    local task_refusal = tasks ~= nil and prepare_tasks(is_vinyl)
    if task_refusal then
        return task_refusal
    end
    local ids_of_write = given_ids.collect(targets)
    share_settings(targets, {
        authors = step.authors, is_trial = request.is_trial, keeps_times = extras.keeps_times,
        keeps_unchanged_authors = extras.keeps_unchanged_authors,
        skips_transitions = extras.skips_transitions, completes_references = extras.completes_references,
    })
    local write
    write = {
        id = key, request = request, step = step, fingerprint = step.fingerprint, expires_at = expires_at, is_vinyl = is_vinyl,
        space = step.space and step.space.name, author = author, presets = extras.presets,
        is_dry_run = request.dry_run ~= nil,
        can_be_forwarded = request.dry_run ~= nil or tasks ~= nil and tasks.completed ~= nil and not tasks.completed.is_forwarded,
        apply = function()
            local read_scope = repeated_reads.new_scope(step.catalog, is_vinyl)
            reserved_ids.mark(chosen_ids)
            if write.is_dry_run then
                return step.authorize and step.authorize() or dry_runs.apply(request, step.transaction, read_scope)
            end
            local verify_reads = repeated_reads.new_verifier(reads or {}, read_scope)
            local read_rejection = verify_reads(0)
            if request.is_probe then
                end_probe(step, verify_reads)
            end
            local outcome = read_rejection
                or step.authorize and step.authorize()
                or tasks ~= nil and tasks_in_write.apply(tasks, write.bucket)
                or step.transaction and transactions.apply(step.transaction, verify_reads)
                or steps.apply(step, {omits_rows = request.omits_rows})
            -- The rows of an import would push the outcomes of other clients out of memory.
            outcome.rows = request.omits_rows and outcome.rows and {} or outcome.rows
            outcome.presets = extras.presets
            outcome.sender = senders.mark(write)
            if outcome.status == 'ok' then
                outcome.response = request.response
            end
            if extras.advances_ids and outcome.status == 'ok' then
                given_ids.advance_sequences(ids_of_write)
            end
            return outcome
        end,
        targets = buckets.is_on() and targets,
    }
    local run_write = request.is_trial and run_trial or run
    local reply = write.targets and placement.run(request, write, run_write, stored_reply) or run_write(write)
    reply.sender = nil
    if reply.status == 'ok' then
        reply.columns = step.columns
        reply.quoted_rows = nil
    end
    if tasks ~= nil then
        task_storage.changed:broadcast()
    end
    return reply
end

return {write = serve}
