-- Runs a step: a function of a module in this folder, which a command such as `release` or `backup` calls on a node.
-- src/admin/steps/step-table.ts lists all steps with their types. Only an operator can call them: they are not stored functions.
local fiber = require('fiber')
local json = require('json')
local leadership = require('replicaset.leadership')
local transient_errors = require('replicaset.transient_errors')
local version = require('records.releases.version')

-- Why a step was refused. The command repeats the step after any code but FAILED.
local CODES = {
    -- The step needs a writable leader.
    NOT_LEADER = 'NOT_LEADER',
    -- This node is still applying a configuration.
    RELOADING = 'RELOADING',
    -- A failover, a conflict or an unconfirmed commit has ended the step.
    INTERRUPTED = 'INTERRUPTED',
    -- The step could break a constraint whose index is not built yet.
    CONSTRAINT_PENDING = 'CONSTRAINT_PENDING',
    FAILED = 'FAILED',
}

local POLL_SECONDS = 0.005

local steps = {CODES = CODES}

-- With 17 digits, every double keeps its exact value.
local encoder = json.new()
encoder.cfg({encode_number_precision = 17})

-- {byte -> its two digits}. string.hex() calls snprintf() for each byte, which takes 0.1 s for the plan of 400 spaces.
local HEX_DIGITS = {}
for byte = 0, 255 do
    HEX_DIGITS[string.char(byte)] = ('%02x'):format(byte)
end

-- The metatable of the errors that steps.refuse() raises.
local Refusal = {__tostring = function(refusal) return refusal.message end}

-- Ends the running step with one of CODES, and a message for the operator.
function steps.refuse(code, message)
    error(setmetatable({code = code, message = message}, Refusal))
end

-- The metatable of the results of steps.plain().
local PlainResult = {}

-- Marks a string in Base64url as a result that is sent unchanged. The usual encoding takes too long for a large result.
function steps.plain(text)
    return setmetatable({text = text}, PlainResult)
end

-- True for an error of Tarantool that comes from a failover, a concurrent write or a full disk.
local function is_transient_error(err)
    return type(err) == 'cdata' and transient_errors[err.code] ~= nil
end

-- Wraps a step so that only a writable leader runs it.
function steps.on_leader(step)
    return function(argument)
        if not leadership.may_write() then
            steps.refuse(CODES.NOT_LEADER, 'Not the leader, or read-only')
        end
        return step(argument)
    end
end

-- Wraps a step that runs transactions on the leader. The step must be idempotent: the command repeats it after a conflict or an
-- unconfirmed commit.
function steps.writing_on_leader(step)
    return steps.on_leader(function(argument)
        local ok, result = pcall(step, argument)
        box.rollback()
        if ok then
            return result
        end

        local err = result
        if getmetatable(err) == Refusal then
            error(err)
        elseif is_transient_error(err) or not leadership.may_write() then
            steps.refuse(CODES.INTERRUPTED, 'A failover or a concurrent write has interrupted the step')
        end
        -- Code that also serves gateways fails by raising a table, the reply for the gateway. The operator needs only its message.
        if type(err) == 'table' and err.message then
            error(err.message, 0)
        end
        error(err, 0)
    end)
end

-- Waits until condition() is true. After `timeout` seconds, raises `message_format` with the timeout in place of its %d.
function steps.wait_until(condition, timeout, message_format)
    local deadline = fiber.clock() + timeout
    while not condition() do
        if fiber.clock() > deadline then
            error(message_format:format(timeout), 0)
        end
        fiber.sleep(POLL_SECONDS)
    end
end

-- Returns the code for the error of a step. `at_start` has the term and the writability from before the step.
local function classify_error(err, at_start)
    if getmetatable(err) == Refusal then
        return err.code
    end
    -- Modules outside of this folder raise this constant.
    if err == leadership.NOT_LEADER then
        return CODES.NOT_LEADER
    end

    -- A failover can surface as any error of Tarantool or vshard.
    local has_leadership_changed = leadership.term() ~= at_start.term or leadership.may_write() ~= at_start.may_write
    if has_leadership_changed or is_transient_error(err) then
        return CODES.INTERRUPTED
    end
    return CODES.FAILED
end

local function call_step(name, argument)
    local module_name, function_name = name:match('^(.+)%.(.+)$')
    local step = require('records.operator.' .. module_name)[function_name]
    if step == nil then
        -- A newer command calls no step of this node.
        steps.refuse(CODES.FAILED, ('This command is older than the nodes; use that of version %s'):format(version))
    end
    return step(argument)
end

-- Runs the step `module.function`, and returns {result} or {refusal = message, code}. A result of nil or false becomes null.
-- The argument and the reply are JSON in hexadecimal, which a console leaves unchanged.
function steps.run(name, encoded_argument)
    local at_start = {term = leadership.term(), may_write = leadership.may_write()}
    local argument = json.decode(encoded_argument:fromhex())

    local ok, result = pcall(call_step, name, argument)
    if ok and getmetatable(result) == PlainResult then
        return 'plain_' .. result.text
    end

    local reply
    if ok then
        reply = {result = result or box.NULL}
    else
        box.rollback()
        reply = {refusal = tostring(result), code = classify_error(result, at_start)}
    end
    -- The prefix lets the command find the reply among the other output of a console (src/admin/steps/step-protocol.ts).
    return 'reply_' .. encoder.encode(reply):gsub('.', HEX_DIGITS)
end

return steps
