-- The operation `tasks`: {queue = name of an action on the queue of tasks, arguments, bucket}. Each action is idempotent.
local admin = require('records.tasks.admin')
local buckets = require('records.catalog.buckets')
local declared_kinds = require('records.tasks.declared_kinds')
local fiber = require('fiber')
local followers = require('records.tasks.followers')
local forwarding = require('records.tasks.forwarding')
local inspection = require('records.tasks.inspection')
local later_rows = require('records.tasks.later_rows')
local leadership = require('replicaset.leadership')
local leases = require('records.tasks.leases')
local ownership = require('records.catalog.ownership')
local progress = require('records.tasks.progress')
local readiness = require('replicaset.readiness')
local schedules = require('records.tasks.schedules')
local storage = require('records.tasks.storage')
local tracked_calls = require('records.tasks.tracked_calls')
local transient_errors = require('replicaset.transient_errors')
local validation = require('records.values.validation')
local write_gate = require('records.storage.write_gate')

local calls = {}

local REQUEST = validation.set({'op', 'queue', 'arguments', 'bucket'})
-- A waiting gateway does not notice a bucket that arrives, or a clock that is set, until it asks again.
local MAX_WAIT_SECONDS = 1
local NOT_LEADER = {status = 'not_applied', code = 'READ_ONLY', message = 'This node may not write now'}

-- Each runs as one transaction, and returns the fields of its reply.
local TRANSACTIONS = {
    claim = leases.claim,
    renew = leases.renew,
    fail = leases.fail,
    schedule = schedules.advance,
    note_forwarding = forwarding.note,
    resolve = forwarding.resolve,
    forget = forwarding.forget,
    finish = forwarding.finish,
    advance = progress.advance,
    find_later_rows = later_rows.find,
    release_later_rows = later_rows.release,
    start = admin.start,
    change_one = admin.change_one,
    change_batch = admin.change_batch,
    set_pause = admin.set_pause,
    skip_backlog = followers.skip,
    cancel_tracked = tracked_calls.cancel,
    confirm_canceled = tracked_calls.confirm,
}

-- Each changes nothing, and returns the fields of its reply.
local READS = {
    summarize = inspection.summarize,
    list = inspection.list,
    find = inspection.find,
    watch = inspection.watch,
    find_unrecorded = inspection.find_unrecorded,
    list_followers = followers.list,
    find_log_end = later_rows.find_log_end,
    find_tracked = tracked_calls.find,
}

-- The transactions of operators, which must not create the spaces in a project without tasks.
local NEEDS_NO_SPACES = validation.set({'change_one', 'change_batch', 'set_pause', 'skip_backlog'})

-- Returns when a claim would change something, or after a while. Taking no tasks itself, it cannot give them to a gateway that has
-- frozen or stopped meanwhile.
---@param request KindsRequest
local function wait_for_work(request)
    declared_kinds.note(request)
    local deadline = fiber.clock() + MAX_WAIT_SECONDS
    while leadership.may_write() and fiber.clock() < deadline do
        local seconds = leases.find_time_until_work(request) / 1000
        if seconds <= 0 then
            return {status = 'ok', has_work = true}
        end
        storage.changed:wait(math.min(seconds, deadline - fiber.clock()))
    end
    return {status = 'ok', has_work = false}
end

local function run_transaction(request)
    if not write_gate.pass() then
        return NOT_LEADER
    end

    -- This isolation level sees the writes that wait for their quorum. If they are rolled back, so is this transaction.
    box.begin({txn_isolation = 'read-committed'})
    if request.bucket ~= nil and not storage.has_bucket(request.bucket) then
        box.rollback()
        return buckets.wrong_bucket()
    end
    local reply = TRANSACTIONS[request.queue](request.arguments)
    leadership.commit()
    storage.changed:broadcast()
    reply.status = 'ok'
    return reply
end

local function serve(request)
    validation.check_keys(request, REQUEST, 'a request about tasks')
    if readiness.problem() then
        validation.lack(readiness.problem())
    elseif request.queue ~= 'wait' and TRANSACTIONS[request.queue] == nil and READS[request.queue] == nil then
        validation.refuse('the operation %s on tasks', request.queue)
    elseif not leadership.may_write() or ownership.requests() == nil then
        return NOT_LEADER
    end

    if READS[request.queue] ~= nil then
        if request.bucket ~= nil and not storage.has_bucket(request.bucket) then
            return buckets.wrong_bucket()
        end
        local reply = READS[request.queue](request.arguments)
        reply.status = 'ok'
        return reply
    elseif NEEDS_NO_SPACES[request.queue] and storage.tasks() == nil then
        return run_transaction(request)
    end

    local refusal = storage.open()
    if refusal ~= nil then
        return refusal
    elseif request.queue == 'wait' then
        return wait_for_work(request.arguments)
    end
    return run_transaction(request)
end

local function reply_to_error(err)
    if type(err) == 'table' and err.status ~= nil then
        return err
    elseif type(err) == 'cdata' and err.type == 'OutOfMemory' then
        return {status = 'not_applied', code = 'OUT_OF_MEMORY', message = tostring(err)}
    end
    local code = type(err) == 'cdata' and transient_errors[err.code]
    return {status = 'not_applied', code = code or 'NODE_FAILURE', message = tostring(err)}
end

function calls.serve(request)
    local done, reply = pcall(serve, request)
    if done then
        return reply
    end
    box.rollback()
    return reply_to_error(reply)
end

return calls
