-- All that a node needs only for a rolling upgrade from version 0.10.0. It translates the calls of that version's gateways, commands
-- and peers into operations (operations.lua), and the replies back. Such a call has no `op`, and can have several arguments.
--
-- The next version deletes this file, peers.translate_with(), upgrades.on_complete(), and the grant of `records.count`.
local clock = require('clock')
local leadership = require('replicaset.leadership')
local operations = require('records.operations')
local peers = require('replicaset.peers')
local protocol = require('records.releases.protocol')
local upgrades = require('records.upgrades.upgrades')
local validation = require('records.values.validation')
local word_indexes = require('records.catalog.word_indexes')
local word_upgrade = require('records.upgrades.3_word_indexes')

local previous_version = {}

local serve = operations.functions

-- Seconds. A read outside a batch names no timeout.
local LONG_READ_TIMEOUT = 10
local MAX_REPLY_BYTES = 6 * 2 ^ 20
local READ_OPTIONS = {'consistency', 'bookmark', 'digests', 'logs', 'timeout', 'explain'}
local RESULT_KEYS = {page = 'rows', merge = 'merged', count = 'count'}
local NONE = {}
-- For a read without the hash of a declaration, and a write without an author. The poll of such a gateway does not show its version.
local TOO_OLD = validation.not_available(protocol.describe_too_old('This gateway'))

local function or_none(map)
    return type(map) == 'table' and map or NONE
end

local function name_operation(request, op)
    request.op = op
    return request
end

local function add_read_options(request, options, hash)
    for _, name in ipairs(READ_OPTIONS) do
        request[name] = or_none(options)[name]
    end
    request.hash = hash
    return request
end

local function read_batch(reads, options, hash)
    return serve['records.pages'](add_read_options({op = 'read', reads = reads}, options, hash))
end

-- Like read_batch(), but it repeats a deferred first read as a long one, which the gateway does only for a batch.
local function read_at_least_one(reads, options, hash)
    local reply = read_batch(reads, options, hash)
    if reply.status ~= 'ok' or reply.answers[1] == nil or not reply.answers[1].is_deferred then
        return reply
    end
    local long_options = table.copy(or_none(options))
    long_options.timeout = LONG_READ_TIMEOUT
    return read_batch({reads[1]}, long_options, hash)
end

-- Results can be packed (read/packing.lua).
local function list_results(answer)
    return type(answer.results) == 'table' and answer.results or answer.results:decode()
end

local function read_rows(request, options, hash)
    request.kind = 'rows'
    local reply = read_at_least_one({request}, options, hash)
    if reply.status ~= 'ok' then
        return reply
    end
    local answer = reply.answers[1]
    local results = list_results(answer)
    if #results < #request.ids then
        -- The gateway then asks for half of the ids.
        return {status = 'rejected', code = 'REPLY_TOO_LARGE', max = MAX_REPLY_BYTES}
    end

    local rows = {}
    for _, row in ipairs(results) do
        if row ~= nil then
            table.insert(rows, row)
        end
    end
    return {
        status = 'ok', rows = rows, digests = answer.digests, columns = answer.columns, buckets = answer.buckets, bytes = answer.bytes,
        stamp = reply.stamp,
    }
end

local function reject_exceeded(answer)
    local code = answer.exceeded == 'bytes' and 'REPLY_TOO_LARGE' or 'TOO_MANY_EXAMINED'
    return {status = 'rejected', code = code, max = answer.max, examined = answer.examined, missing_index = answer.missing_index}
end

local function to_list_reply(read, answer)
    answer[read.groups ~= nil and 'groups' or RESULT_KEYS[read.kind]] = list_results(answer)[1]
    answer.results = nil
    answer.has_skipped = answer.has_skipped and answer.has_skipped[1]
    if answer.spent ~= nil then
        answer.steps = answer.examined
        answer.examined = answer.spent
    end
    if answer.is_timed_out then
        answer.too_expensive = {space = read.space, fields = {}, can_index = false}
    end
    return answer
end

local function read_pages(reads, options, hash)
    for _, read in ipairs(reads) do
        read.kind = read.merge ~= nil and 'merge' or 'page'
    end
    local reply = read_at_least_one(reads, options, hash)
    if reply.status ~= 'ok' then
        return reply
    end

    local pages = {}
    for i, answer in ipairs(reply.answers) do
        if answer.exceeded ~= nil then
            return reject_exceeded(answer)
        elseif answer.is_deferred then
            break
        end
        pages[i] = to_list_reply(reads[i], answer)
    end
    return {status = 'ok', pages = pages, positions = reply.positions, stamp = reply.stamp}
end

local function read_count(read, options, hash)
    read.kind = 'count'
    local reply = read_at_least_one({read}, options, hash)
    if reply.status ~= 'ok' then
        return reply
    elseif reply.answers[1].exceeded ~= nil then
        return reject_exceeded(reply.answers[1])
    end
    local count_reply = to_list_reply(read, reply.answers[1])
    count_reply.status = 'ok'
    count_reply.stamp = reply.stamp
    return count_reply
end

local function read_changes(request, hash)
    local changes = request.changes
    local op = 'read_changes'
    if changes.tests ~= nil then
        op = 'test_texts'
    elseif changes.history ~= nil then
        op = 'search_changes'
    end
    changes.space = request.space
    changes.buckets = request.buckets
    changes.access = request.access
    changes.hash = hash
    return serve['records.get'](name_operation(changes, op))
end

local function get(request, options, hash)
    if request.snapshot ~= nil then
        local snapshot = {op = 'read_snapshot', reads = request.snapshot, bucket = request.bucket}
        return serve['records.get'](add_read_options(snapshot, options, hash))
    elseif request.changes ~= nil then
        return read_changes(request, hash)
    elseif request.spaces ~= nil then
        -- The gateway reads each space that this reply lacks with a call of its own.
        return {status = 'ok', spaces = {}}
    end
    return read_rows(request, options, hash)
end

local function pages(reads, options, hash)
    local is_batch = or_none(reads[1]).kind ~= nil
    return (is_batch and read_batch or read_pages)(reads, options, hash)
end

local function write(request, options, hash, author, extras)
    if request.queue ~= nil then
        return serve['records.write'](name_operation(request, 'tasks'))
    elseif request.failed_keys ~= nil then
        return serve['records.write'](name_operation(request.failed_keys, 'failed_keys'))
    elseif author == nil then
        return TOO_OLD
    end
    for name, value in pairs(or_none(extras)) do
        request[name] = value
    end
    request.expires_at = or_none(options).expires_at or clock.monotonic() + request.deadline / 1000 - clock.time()
    request.deadline = nil
    request.hash = hash
    request.author = author
    return serve['records.write'](name_operation(request, 'write'))
end

local function status(poll, tunnel_request, hold_seconds, is_command)
    if type(tunnel_request) == 'table' then
        return serve['replicaset.status'](name_operation(tunnel_request, 'tunnel'))
    end
    local request = type(poll) == 'table' and poll or {}
    request.protocol = request.version == '0.10.0' and protocol.MINIMUM or nil
    request.hold_seconds = hold_seconds
    request.is_command = request.is_command or is_command
    return serve['replicaset.status'](name_operation(request, 'status'))
end

local function diagnose(request)
    local is_comparison = or_none(request).compare ~= nil
    return serve['records.diagnosis'](is_comparison and name_operation(request, 'compare') or {op = 'diagnose'})
end

local function is_leader_down(leader)
    local reply = serve['replicaset.is_leader_down']({op = 'is_leader_down', leader = leader})
    reply.clock = serve['replicaset.is_leader_down']({op = 'report_clock'}).clock
    return reply
end

local function can_take_over(request)
    local op = 'can_take_over'
    if request.sickness ~= nil then
        op = request.successor == nil and 'report_fitness' or 'prepare_election'
    else
        -- The call is also the announcement of a transfer or a shutdown, and does not say which.
        request.handover = 'transferred'
    end
    return serve['replicaset.can_take_over'](name_operation(request, op))
end

-- For a function that has only one operation.
local function always(function_name, op)
    return function(request)
        return serve[function_name](name_operation(request, op))
    end
end

local function with_hash(read)
    return function(request, options, hash)
        if hash == nil then
            return TOO_OLD
        end
        return read(request, options, hash)
    end
end

local TRANSLATIONS = {
    ['replicaset.status'] = status,
    ['replicaset.transfer_leadership'] = always('replicaset.transfer_leadership', 'transfer_leadership'),
    ['records.get'] = with_hash(get),
    ['records.pages'] = with_hash(pages),
    ['records.count'] = with_hash(read_count),
    ['records.write'] = write,
    ['records.diagnosis'] = diagnose,
    ['replicaset.is_leader_down'] = is_leader_down,
    ['replicaset.yield_candidacy'] = always('replicaset.yield_candidacy', 'yield_candidacy'),
    ['replicaset.can_take_over'] = can_take_over,
    ['replicaset.start_election'] = always('replicaset.start_election', 'start_election'),
    ['replicaset.is_transferring'] = always('replicaset.is_transferring', 'is_transferring'),
}

-- Version 0.10.0 does not know RULES_REPLACED. It must not take the refusal of a write as final, because an earlier attempt can have been
-- applied. But it would repeat a read of the change log for good, even after it has loaded the new file.
local function translate_refusal(function_name, reply)
    if reply.code ~= 'RULES_REPLACED' then
        return reply
    elseif function_name == 'records.write' then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = reply.message}
    end
    return validation.not_available(reply.message)
end

--- The stored functions of operations.lua, which here also take the calls of version 0.10.0.
---@type table<string, fun(...): table>
previous_version.functions = {}
for function_name, translate in pairs(TRANSLATIONS) do
    local serve_operation = serve[function_name]
    previous_version.functions[function_name] = function(request, ...)
        if serve_operation ~= nil and type(request) == 'table' and request.op ~= nil then
            return serve_operation(request)
        end
        return translate_refusal(function_name, translate(request, ...))
    end
end

-- A peer of version 0.10.0 understands all other requests as they are.
peers.translate_with(function(arguments)
    local request = or_none(arguments[1])
    return request.op == 'is_leader_down' and {request.leader} or arguments
end)

-- A peer of version 0.10.0 uses the word indexes only if each leader has stored its term. Otherwise it builds them again.
upgrades.on_complete(function()
    local row = box.space._schema:get(word_upgrade.TERM_KEY)
    local term = leadership.led_terms()
    if #word_indexes.names() > 0 and (row == nil or row[2] ~= term) then
        box.begin({is_sync = true})
        box.space._schema:replace({word_upgrade.TERM_KEY, term})
        leadership.commit()
    end
end)

return previous_version
