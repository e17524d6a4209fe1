-- The operation `write`: one call is one synchronous transaction, which stores the change, the request id and the reply. A
-- retry with the same id gets the stored reply, "ok" or "rejected", from this leader or the next. A late duplicate of a
-- finished request therefore changes nothing.
local announcements = require('records.write.announcements')
local attempts = require('records.write.attempts')
local authors = require('records.values.authors')
local backlogs = require('records.tasks.backlogs')
local binding = require('records.catalog.binding')
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local dry_runs = require('records.write.dry_runs')
local fiber = require('fiber')
local fingerprint_of = require('records.write.fingerprints')
local given_ids = require('records.write.given_ids')
local guards = require('records.write.guards')
local long_parses = require('records.write.long_parses')
local modes = require('records.write.modes')
local open_runs = require('records.write.open_runs')
local outcomes = require('records.storage.outcomes')
local ownership = require('records.catalog.ownership')
local placement = require('records.write.placement')
local readiness = require('replicaset.readiness')
local repeated_reads = require('records.write.repeated_reads')
local reserved_ids = require('records.write.reserved_ids')
local spaces = require('records.catalog.spaces')
local steps = require('records.write.steps')
local task_storage = require('records.tasks.storage')
local task_turns = require('records.write.task_turns')
local tasks_in_write = require('records.tasks.in_write')
local transactions = require('records.write.transactions')
local translation = require('records.write.translation')
local turns = require('records.write.turns')
local validation = require('records.values.validation')
local write_gate = require('records.storage.write_gate')

-- `WriteRequest` in src/records/protocol/writes.ts describes the keys.
local REQUEST = validation.set({
    -- What is written, and by whom. Only these keys make up the fingerprint (write/fingerprints.lua).
    'space', 'operation', 'arguments', 'given', 'identity', 'repeatable_by',
    -- The attempt.
    'op', 'hash', 'request_id', 'expires_at', 'author', 'presets',
    -- Modes (write/modes.lua).
    'is_probe', 'is_trial', 'omits_rows', 'dry_run',
    -- Rules, constraints and sharding.
    'access', 'authors', 'is_constrained', 'bucket', 'findings', 'announced',
    -- Custom code and tasks.
    'reads', 'used_fields', 'transaction', 'response', 'turn', 'open_run', 'closes_run', 'tasks', 'task_starts', 'traversal_id', 'batch_rows',
    -- Imports and restores.
    'advances_ids', 'keeps_times', 'keeps_unchanged_authors', 'skips_transitions', 'completes_references',
})
-- The keys of a request that the steps read from the state of a row.
local ROW_SETTINGS = {'is_trial', 'keeps_times', 'keeps_unchanged_authors', 'skips_transitions', 'completes_references', 'traversal_id'}
-- Seconds for which a dry run can wait for other writes. A late one does no harm, so it needs no deadline from the gateway.
local DRY_RUN_TIMEOUT = 5
-- With more rows, a write yields between validation and insertion: each takes about 2 ms with the longest texts.
local MANY_ROWS = 20
local SCHEMA_CHANGED = 'The schema has changed during the write'

-- Sets only the keys of `step` that a write needs. Even a nil takes a slot, and the table is allocated again for a ninth one.
local function parse(request)
    local hash = request.hash
    validation.check_keys(request, REQUEST, 'a write')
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
    step.targets = steps.targets(step, {})
    if request.access ~= nil then
        step.authorize = guards.parse(request.access, step.targets)
    elseif catalog.have_rules then
        guards.refuse_spaces_with_rules(step.targets)
    end
    if request.authors then
        step.authors = authors.parse(request.authors, step.catalog)
    end
    if request.transaction then
        step.transaction = transactions.parse(request.transaction, step, step.catalog)
    end
    if request.announced ~= nil then
        step.claim = announcements.parse(request.announced, step.catalog)
    end
    if request.dry_run ~= nil then
        dry_runs.check(request.dry_run, step.catalog)
        return step
    end
    step.fingerprint = fingerprint_of(request, step.catalog)
    if columns ~= nil then
        step.columns = columns
    end
    return step
end

local function not_applied(code, message)
    return {status = 'not_applied', code = code, message = message}
end

local function refuse_if_late(expires_at)
    return clock.monotonic() > expires_at and not_applied('DEADLINE_PASSED', 'The write reached the node after its deadline') or nil
end

-- Returns why the write must not go on, or nil.
local function pass_gate(expires_at)
    local may_write = write_gate.pass({deadline = expires_at})
    local refusal = refuse_if_late(expires_at)
    if refusal == nil and not (may_write and ownership.requests() ~= nil) then
        return not_applied('READ_ONLY', 'This node may not write now')
    end
    return refusal
end

-- Returns the parsed write, or nil and a reply. Yields if the write is large, or follows large writes.
local function parse_in_turn(request, expires_at)
    local gate_refusal = write_gate.is_crowded() and pass_gate(expires_at)
    if gate_refusal then
        return nil, gate_refusal
    end

    local schema_version = binding.schema_version()
    local step, refusal, has_yielded = long_parses.run(expires_at, validation.parse, parse, request)
    if not has_yielded then
        return step, refusal
    elseif binding.schema_version() ~= schema_version then
        return nil, not_applied('TRY_AGAIN', SCHEMA_CHANGED)
    end
    return step, refuse_if_late(expires_at) or refusal
end

-- Copies a setting of a write to the state of each row. Leaves out nil and false, which would only enlarge these tables.
local function share_setting(targets, name, value)
    for i = 1, value and #targets or 0 do
        targets[i].write[name] = value
    end
end

-- Returns the `Write` of write/modes.lua, still without `apply`. Returns nil and a reply if its tasks cannot be stored now.
local function new_write(request, step, expires_at)
    local targets, reads, tasks = step.targets, request.reads, request.tasks
    local is_vinyl = step.first_space ~= nil and step.first_space.is_vinyl
        or step.first_space == nil and reads ~= nil and repeated_reads.are_in_vinyl(reads)
    if tasks ~= nil and is_vinyl then
        return nil, validation.not_possible('A task cannot be enqueued or completed in a transaction with a space in vinyl')
    end
    local task_refusal = tasks ~= nil and task_storage.open()
    if task_refusal then
        return nil, task_refusal
    end
    share_setting(targets, 'authors', step.authors)
    share_setting(targets, 'is_import', request.omits_rows)
    for _, name in ipairs(ROW_SETTINGS) do
        share_setting(targets, name, request[name])
    end
    local write = {
        id = request.request_id, request = request, step = step, fingerprint = step.fingerprint, expires_at = expires_at,
        is_vinyl = is_vinyl, space = step.space and step.space.name, author = request.author, presets = request.presets,
        given_ids = given_ids.collect(targets),
        can_be_forwarded = request.dry_run ~= nil or tasks ~= nil and tasks.completed ~= nil and not tasks.completed.is_forwarded,
        targets = buckets.is_on() and targets,
    }
    if tasks ~= nil and tasks.completed ~= nil then
        write.task_turn = request.turn
    elseif request.turn ~= nil then
        write.turn = request.turn
    end
    return write
end

-- Returns the reply as the gateway gets it. `schema_version` is that from before the write was parsed.
local function complete_reply(write, reply, schema_version)
    if reply.status == 'not_applied' and reply.code == 'NODE_FAILURE' and binding.schema_version() ~= schema_version then
        -- The write has waited since it was parsed, and a rebuild can have replaced its indexes.
        return not_applied('TRY_AGAIN', SCHEMA_CHANGED)
    end
    reply.sender = nil
    reply.is_verified = write.is_verified
    if reply.status == 'ok' then
        reply.columns = write.step.columns
        reply.quoted_rows = nil
    end
    if write.request.tasks ~= nil then
        task_storage.changed:broadcast()
    end
    return reply
end

-- The steps of a write, in order. `serve_write` of operations.lua has checked the gateway's declaration, and the Lua memory.
local function serve(request)
    -- 1. Take the deadline. A request that has waited in the socket of a frozen leader must not be applied when the leader resumes.
    local expires_at = request.dry_run ~= nil and clock.monotonic() + DRY_RUN_TIMEOUT or request.expires_at
    if type(expires_at) ~= 'number' then
        return validation.unsupported('A write needs expires_at: its deadline on the monotonic clock of this node, in seconds')
    end
    if request.closes_run ~= nil then
        open_runs.close(request.closes_run)
    end
    if modes.is_bulk(request) then
        -- Between two sweeps, bulk work could use up the room that is meant for other writes.
        backlogs.update()
    end

    -- 2. Parse and validate the rows, the caller's rules and the idempotency key.
    local schema_version = binding.schema_version()
    local step, refusal = parse_in_turn(request, expires_at)
    local key = request.request_id
    if refusal ~= nil then
        return refusal
    elseif type(key) ~= 'string' or #key < 1 or #key > outcomes.MAX_KEY_BYTES then
        return not_applied('NODE_FAILURE', ('The request id must have 1 to %d bytes'):format(outcomes.MAX_KEY_BYTES))
    elseif #step.parsed > MANY_ROWS then
        fiber.yield()
    end
    local chosen_ids = reserved_ids.prepare(step.targets)

    -- 3. Wait while writes are paused. Refuse if the deadline has passed, or this node is not writable.
    refusal = pass_gate(expires_at)
    if refusal ~= nil then
        return refusal
    end

    -- 4. Choose the work of the transaction. For a mutation of a client: evaluate the rules, and write the rows.
    local write, task_refusal = new_write(request, step, expires_at)
    if write == nil then
        return task_refusal
    end
    local mode = modes.choose(request)
    function write.apply()
        reserved_ids.mark(chosen_ids)
        return mode.apply(write)
    end

    -- 5. Return the stored reply of the key, or else commit that work with its reply (attempts.commit). A shard first holds the bucket.
    local reply = write.targets and placement.run(request, write, mode.run, attempts.find_stored_reply) or mode.run(write)

    -- 6. Pass on the turns on contended rows, and reply.
    turns.finish(write, reply)
    task_turns.finish(write, reply)
    return complete_reply(write, reply, schema_version)
end

return {write = serve}
