-- Runs a step of a command for src/admin/node-steps.ts. Only an operator can call it: it is no stored function.
local fiber = require('fiber')
local json = require('json')
local leadership = require('replicaset.leadership')
local transient_errors = require('replicaset.transient_errors')

local steps = {
    -- A refusal after which the command repeats the step on the same node.
    RELOADING = 'It is still applying a configuration',
}

local encoder = json.new()
encoder.cfg({encode_number_precision = 17})

local function is_transient_error(err)
    return type(err) == 'cdata' and transient_errors[err.code] ~= nil
end

-- Makes a step that other nodes refuse, so that the command repeats it on the leader.
function steps.on_leader(step)
    return function(argument)
        return leadership.may_write() and step(argument) or error(leadership.NOT_LEADER, 0)
    end
end

-- The same for an idempotent step with transactions. The command also repeats it after a conflict or an unconfirmed commit.
function steps.writing(step)
    return steps.on_leader(function(argument)
        local done, result = pcall(step, argument)
        box.rollback()
        if done and result then
            return result
        end
        if is_transient_error(result) or not leadership.may_write() then
            error(leadership.NOT_LEADER, 0)
        end
        -- A table is the reply that a gateway would get.
        if type(result) == 'table' and result.message then
            error(result.message, 0)
        end
        error(result, 0)
    end)
end

-- Raises `problem`, a format for the `timeout` in seconds, unless the condition holds by then.
function steps.wait_until(condition, timeout, problem)
    local deadline = fiber.clock() + timeout
    while not condition() do
        if fiber.clock() > deadline then
            error(problem:format(timeout), 0)
        end
        fiber.sleep(0.005)
    end
end

-- `before` has the term and the writability at the start of the step. A failover can surface as any error of Tarantool or vshard.
local function is_transient(err, before)
    if err == leadership.NOT_LEADER or err == steps.RELOADING or is_transient_error(err) then
        return true
    end
    return leadership.term() ~= before.term or leadership.may_write() ~= before.may_write
end

-- `name` is `module.function`, of this folder. Takes an argument, and returns {result} or {refusal, is_transient}. Both are JSON
-- in hexadecimal, which a console leaves unchanged.
function steps.run(name, argument)
    local module, step = name:match('^(.+)%.(.+)$')
    local before = {term = leadership.term(), may_write = leadership.may_write()}
    local done, result = pcall(require('records.operator.' .. module)[step], json.decode(argument:fromhex()))
    local reply = {result = result or box.NULL}
    if not done then
        box.rollback()
        reply = {refusal = tostring(result), is_transient = is_transient(result, before)}
    end
    return 'reply_' .. encoder.encode(reply):hex()
end

return steps
