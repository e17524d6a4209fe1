-- records.write: one call, one synchronous transaction, which holds the effect, the request id and the stored reply.
-- A repetition with the same id gets that reply again, on this leader or the next, be it "ok" or "rejected": so that an
-- attempt that is still on its way, when a later one has been answered, finds that answer and does nothing.
local clock = require('clock')
local digest = require('digest')
local fiber = require('fiber')
local json = require('json')
local leadership = require('replicaset.leadership')
local operations = require('records.operations')
local outcomes = require('records.outcomes')
local spaces = require('records.spaces')
local validation = require('records.validation')

local write = {}

-- errcode.h
local TUPLE_FOUND, MAX_TUPLE_SIZE = 3, 110
local OPTIONS = validation.set({'expires_at'})
-- All of it but the id and the deadline must be in the fingerprint, too.
local REQUEST = validation.set({'request_id', 'deadline', 'space', 'operation', 'arguments', 'repeatable_by', 'identity'})
-- Bytes.
local MAX_KEY = 128
-- Seconds.
local PENDING_PAUSE = 0.001
-- More rows are looked at in one turn of Tarantool's thread, and added in the next: each is some 2 ms with the longest texts.
local MANY_ROWS = 20

local function parse(request, options)
    validation.check_keys(request, REQUEST, 'a write')
    validation.check_keys(options, OPTIONS, 'the options of a write')
    return operations.parse(request)
end

local function not_applied(code, message)
    return {status = 'not_applied', code = code, message = message}
end

local function unconfirmed(message)
    return {status = 'unknown', code = 'QUORUM_UNCONFIRMED', message = message}
end

-- What makes two requests the same, as one short text. Lists only: a table's keys come in no fixed order. Required fields have a place each,
-- others are named when they are given: so a field that is added later changes no fingerprint, and version 0.2 makes the same ones.
local function fingerprint_of(request)
    local a = request.arguments
    local parts = {request.operation, a.rows or box.NULL, a.id or box.NULL}
    local optional = {}
    local space = spaces.find(request.space)
    for _, values in ipairs(space and {a.changes or {}, a.expected or {}} or {}) do
        for number = 2, #space.fields do
            local field = space.fields[number]
            local value = values[field.name]
            if not field.is_nullable and field.default == nil then
                table.insert(parts, value == nil and box.NULL or value)
            elseif type(value) ~= 'nil' then
                table.insert(optional, {field.name, value, values == a.expected})
            end
        end
    end
    if #optional > 0 then
        table.insert(parts, optional)
    end
    -- What the client has asked for, where the arguments were computed from it.
    if request.identity ~= nil then
        parts = {request.operation, request.identity}
    elseif a.writes ~= nil then
        local writes = {}
        for i, write in ipairs(a.writes) do
            writes[i] = {write.space, fingerprint_of(write)}
        end
        table.insert(parts, writes)
    end
    -- Version 0.2 had one space, and did not name it.
    if request.space ~= nil and request.space ~= spaces.FIRST then
        table.insert(parts, {'space', request.space})
    end
    -- Who alone may repeat it. From others it is another request, so that the answer does not tell what it was.
    if request.repeatable_by ~= nil then
        table.insert(parts, request.repeatable_by)
    end
    return digest.base64_encode(digest.sha1(json.encode(parts)), {nowrap = true})
end

-- Errors that leave nothing behind, by their numbers (errcode.h): the node could not, another may.
local NOT_APPLIED = {
    [7] = 'READ_ONLY',    -- READONLY
    [40] = 'TRY_AGAIN',   -- WAL_IO
    [97] = 'TRY_AGAIN',   -- TRANSACTION_CONFLICT
    [134] = 'TRY_AGAIN',  -- CASCADE_ROLLBACK
    [214] = 'READ_ONLY',  -- UNCOMMITTED_FOREIGN_SYNC_TXNS
    [225] = 'TRY_AGAIN',  -- TXN_ROLLBACK
    [227] = 'READ_ONLY',  -- SYNC_QUEUE_UNCLAIMED
    [228] = 'READ_ONLY',  -- SYNC_QUEUE_FOREIGN
}

-- What to answer when a transaction fails; and whether it may soon succeed. `part` is the one that failed: 'request', 'row' or 'commit'.
local function reply_to_error(err, part)
    local code, kind
    if type(err) == 'cdata' then
        code, kind = err.code, err.type
    end
    -- The key exists, but what stands behind it is not confirmed yet: on Tarantool 3, MVCC hides it.
    if code == TUPLE_FOUND and part == 'request' then
        return unconfirmed('An earlier attempt at this request is not confirmed yet'), true
    elseif code == TUPLE_FOUND and part == 'row' then
        return not_applied('TRY_AGAIN', 'Another request for the same row is not confirmed yet'), true
    elseif code == MAX_TUPLE_SIZE then
        return {status = 'rejected', code = 'ROW_TOO_LARGE', max = box.cfg.memtx_max_tuple_size}, false
    elseif kind == 'OutOfMemory' or err == outcomes.NO_ROOM then
        -- An error of the system, not of the client: its number is 0 or missing.
        return not_applied('OUT_OF_MEMORY', tostring(err)), false
    elseif NOT_APPLIED[code] == nil and part == 'commit' then
        -- 216 and 217 above all: the row is in the log, and a later leader may confirm it.
        return unconfirmed(tostring(err)), false
    end
    return not_applied(NOT_APPLIED[code] or 'NODE_FAILURE', tostring(err)), false
end

-- What an earlier attempt stored counts only once its quorum has confirmed it.
local function repeated(stored, fingerprint)
    if not leadership.confirm_reads() then
        return unconfirmed('The stored outcome is not confirmed yet')
    end
    if stored.fingerprint ~= fingerprint then
        return {status = 'rejected', code = 'IDEMPOTENCY_KEY_REUSED'}
    end
    return outcomes.reply_of(stored)
end

-- The effect and its outcome, in the open transaction. A rejection leaves no effect, but is an outcome as well.
local function apply(request_id, apply_operation, applied_at)
    local before = box.savepoint()
    local reply = apply_operation()
    if reply.status ~= 'ok' then
        box.rollback_to_savepoint(before)
    end
    reply.applied_at = applied_at
    if not outcomes.store(request_id, reply) then
        box.rollback_to_savepoint(before)
        reply = {status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES, applied_at = applied_at}
        outcomes.store(request_id, reply)
    end
    return reply
end

-- Returns the reply, and whether another attempt may soon have another one.
local function attempt(request_id, fingerprint, apply_operation, expires_at)
    local requests = box.space.requests
    local stored = requests:get(request_id)
    if stored ~= nil then
        return repeated(stored, fingerprint), false
    end
    if outcomes.is_full() then
        return not_applied('OUT_OF_MEMORY', outcomes.NO_ROOM), false
    end
    local applied_at = outcomes.next_applied_at()
    local time_left = math.max(0, expires_at - clock.monotonic())
    local part = 'request'
    box.begin()
    local done, reply = pcall(function()
        -- First, so that of two attempts at one request the later one meets the earlier one here.
        requests:insert({request_id, fingerprint, {}, applied_at, applied_at + math.floor(1000 * time_left)})
        part = 'row'
        local outcome = apply(request_id, apply_operation, applied_at)
        part = 'commit'
        leadership.commit(time_left)
        return outcome
    end)
    if done then
        return reply, false
    end
    box.rollback()
    return reply_to_error(reply, part)
end

-- Applies one write, or says why not. Refused past its deadline, so that a request that slept in the socket of a frozen leader does
-- nothing when the leader wakes. `options.expires_at` is that deadline by this node's monotonic clock, in seconds. A gateway of the
-- version before sends only `request.deadline`: wall clock, milliseconds.
function write.write(request, options)
    local expires_at = options ~= nil and options.expires_at
        or clock.monotonic() + request.deadline / 1000 - clock.time()
    local apply_operation, refusal = validation.parse(parse, request, options)
    if refusal ~= nil then
        return refusal
    end
    local key = request.request_id
    if type(key) ~= 'string' or #key < 1 or #key > MAX_KEY then
        return not_applied('NODE_FAILURE', ('The request id must have 1 to %d bytes'):format(MAX_KEY))
    end
    local fingerprint = fingerprint_of(request)
    if #(request.arguments.rows or {}) > MANY_ROWS then
        fiber.yield()
    end
    if clock.monotonic() > expires_at then
        return not_applied('DEADLINE_PASSED', 'The write reached the node after its deadline')
    end
    if not leadership.may_write() then
        return not_applied('READ_ONLY', 'This node may not write now')
    end
    local reply, is_pending
    repeat
        reply, is_pending = attempt(key, fingerprint, apply_operation, expires_at)
        if is_pending then
            fiber.sleep(PENDING_PAUSE)
        end
    until not is_pending or clock.monotonic() > expires_at or not leadership.may_write()
    return reply
end

return write
