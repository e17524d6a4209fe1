-- The replies to writes that a rule refuses: a declared one, or a format, index, constraint or trigger of the space.
local transient_errors = require('replicaset.transient_errors')
local utf8 = require('utf8')
local values = require('records.values.values')
local wire = require('records.values.wire')
local written_bytes = require('records.write.written_bytes')

local rejections = {}

-- Characters.
local MAX_MESSAGE_LENGTH = 400
-- In one reply: `maxInputErrors` of the gateway.
local MAX_REJECTIONS = 100
-- Like the transient ones, these errors say nothing about the row, or write/attempts.lua has a reply for them.
local IS_PASSED_ON = {}
for name in ('TIMEOUT MEMORY_ISSUE TRANSACTION_TIMEOUT MEMTX_MAX_TUPLE_SIZE VINYL_MAX_TUPLE_SIZE'):gmatch('%S+') do
    IS_PASSED_ON[box.error[name] or name] = true
end
-- A trigger raises one of the last two.
local REFUSING_TYPES = {ClientError = true, CustomError = true, LuajitError = true}

-- Returns a rejection with a code such as EMPLOYEE_EXISTS, for the space `employees`.
function rejections.of_row(space, suffix, details)
    details.status, details.code = 'rejected', space.singular:upper() .. suffix
    return details
end

-- `referrer` is the name of a space that refers to the row; or true, if the gateway has found that on another shard.
function rejections.in_use(space, id, referrer)
    return rejections.of_row(space, '_IN_USE', {id = id, referrer = referrer ~= true and referrer or nil})
end

function rejections.invalid(message)
    message = utf8.len(message) and utf8.sub(message, 1, MAX_MESSAGE_LENGTH) or 'the space has refused the write'
    return {status = 'rejected', code = 'INVALID_WRITE', message = message}
end

-- Returns the first rejection, with the second and its `others` added to its own `others`. Each can be nil. `place` is
-- that of the second one's row in the request, from 0; it is added to the places that these have within a step.
function rejections.join(first, second, place)
    if second == nil then
        return first
    end
    local added = {second, unpack(second.others or {})}
    second.others = nil
    for _, each in ipairs(added) do
        each.place = place and place + (each.place or 0)
        if first == nil then
            first = each
        elseif #(first.others or {}) < MAX_REJECTIONS - 1 then
            first.others = first.others or {}
            table.insert(first.others, {
                code = each.code, field = each.field, constraint = each.constraint, message = each.message, place = each.place,
            })
        end
    end
    return first
end

-- The problem of an invalid value, for parse() of write/steps.lua. A value that only this Tarantool lacks is an error of the
-- input, and gets a rejection. Any other is a sign of another declaration, and gets a text for validation.refuse().
function rejections.of_value(field, problem, value, place)
    local lack = values.lack(field, value)
    if lack then
        return rejections.join(nil, rejections.invalid(('%s cannot be %s: %s'):format(field.name, value, lack)), place or 0)
    end
    return ('this %s: it %s'):format(field.name, problem)
end

local function of_error(space, err, id)
    if type(err) ~= 'cdata' or not REFUSING_TYPES[err.base_type] or transient_errors[err.code] or IS_PASSED_ON[err.code] then
        error(err, 0)
    elseif err.code == box.error.TUPLE_FOUND then
        -- Without Tarantool's message, which has both rows.
        return rejections.of_row(space, '_EXISTS', {})
    elseif err.code ~= nil and err.code == box.error.FOREIGN_KEY_INTEGRITY then
        return rejections.of_row(space, '_IN_USE', {id = id})
    end
    -- Without the file and the line of a trigger.
    return rejections.invalid((err.message:gsub('^.-%.lua:%d+: ', ''):gsub('^%[string .-%]:%d+: ', ''):gsub('^eval:%d+: ', '')))
end

-- Calls change(space, write), which returns a row, or nil and a rejection. Makes a rejection of a refusal by the space.
-- An update returns the former row as a third result.
function rejections.catch(change, space, write)
    local done, row, rejection, former_row = pcall(change, space, write)
    if not done then
        return nil, of_error(space, row, write.id)
    elseif not row then
        return nil, rejection or rejections.invalid(('a trigger of %s has skipped the write'):format(space.name))
    end
    return row, nil, former_row
end

-- Like catch(), for one row of a step. Raises like written_bytes.charge().
function rejections.change_one(change, space, write, progress)
    if space.has_ranges then
        write.deferred_rows = progress.deferred_rows
    end
    local row, rejection, former_row = rejections.catch(change, space, write)
    written_bytes.charge(progress, row, former_row)
    return row, rejection
end

-- Returns the reply for several rows. Continues after a rejection, to report all of them. The caller then rolls back.
function rejections.change_all(change, space, writes, progress)
    local rows, first = {}, nil
    for i, write in ipairs(writes) do
        local row, rejection = rejections.change_one(change, space, write, progress)
        rows[i], first = row, rejections.join(first, rejection, i - 1)
    end
    return first or {status = 'ok', rows = progress.omits_rows and rows or wire.rows(space, rows)}
end

return rejections
