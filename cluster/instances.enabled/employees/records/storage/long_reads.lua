-- Lets a long read yield, so that it does not block the node. Most reads simply stop at a limit, and the gateway continues them in
-- its next call. That is impossible in the middle of one long string, and anywhere in a linearizable read.
--
-- yield_points.pcall(handler, read, limits) runs the read, and calls the handler after each slice of CPU time. The handler can yield,
-- or end the read by raising a reply: a table that is thrown as an error.
local binding = require('records.catalog.binding')
local fiber = require('fiber')
local transient_errors = require('replicaset.transient_errors')
local yield_points = require('records.values.yield_points')

local long_reads = {}

local function build_retry_reply(message)
    return {status = 'not_applied', code = 'TRY_AGAIN', message = message}
end

--- Lets other requests run by calling `wait`. Raises a reply if the schema or the leader has changed meanwhile, because the result
--- could be wrong: the iterator of a dropped index ends without an error, and a former leader can have read unconfirmed rows.
---@param wait fun(argument: any)
function long_reads.pause(wait, argument)
    local schema_version = binding.schema_version()
    local was_read_only = box.info.ro
    wait(argument)
    if box.info.ro ~= was_read_only or binding.schema_version() ~= schema_version then
        error(build_retry_reply('The leader or the schema has changed during the read'), 0)
    end
end

--- Returns the reply that read(...) returns or raises. A transient error of Tarantool becomes the reply TRY_AGAIN. Any other error
--- is raised again.
function long_reads.catch_reply(read, ...)
    local succeeded, result = pcall(read, ...)
    if succeeded or type(result) == 'table' then
        return result
    elseif type(result) == 'cdata' and transient_errors[result.code] ~= nil then
        return build_retry_reply(tostring(result))
    end
    error(result, 0)
end

local function pause_briefly()
    long_reads.pause(fiber.sleep, 0)
end

--- Returns the result of read(...), which yields after each slice of CPU time. To read rows, it needs a moment (moments/moments.lua).
function long_reads.run_with_pauses(read, ...)
    local succeeded, result = yield_points.pcall(pause_briefly, read, ...)
    if not succeeded then
        error(result, 0)
    end
    return result
end

return long_reads
