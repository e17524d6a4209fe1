-- Validates requests. Unknown keys are refused, never ignored: otherwise the client of a newer gateway would believe
-- that its value was stored, or its filter applied.
local validation = {}

-- Makes a set of names, for check_keys().
function validation.set(names)
    local set = {}
    for _, name in ipairs(names) do
        set[name] = true
    end
    return set
end

-- The reply to a request that this version does not know.
function validation.unsupported(message)
    return {status = 'not_applied', code = 'UNSUPPORTED', message = message}
end

-- Aborts parse() below. The arguments, as for string.format(), name what this version does not support.
function validation.refuse(what, ...)
    error(what:format(...), 0)
end

-- Aborts parse() below with a complete message, for a valid request that cannot be served.
function validation.explain(message)
    error(validation.unsupported(message), 0)
end

-- The reply to a request that needs something which only the owner of the cluster can add. The message says how, and goes to the
-- gateway's log. A client gets only `client_message`, which says what it can do, or else is told to ask the operator.
function validation.not_available(message, client_message)
    return {status = 'rejected', code = 'NOT_AVAILABLE', message = message, client_message = client_message}
end

-- Like not_available(), if the request itself must change. Clients get the message.
function validation.not_possible(message)
    return validation.not_available(message, message)
end

-- Aborts parse() below with the reply of not_available().
function validation.lack(message, client_message)
    error(validation.not_available(message, client_message), 0)
end

-- Refuses a key of `given` that is not in the set `known`. `given` may be nil or null.
function validation.check_keys(given, known, where)
    if given == nil or given == false then
        return
    end
    for key in pairs(given) do
        if not known[key] then
            validation.refuse('%s in %s', tostring(key), where)
        end
    end
end

-- Returns the result of parse(...), or nil and a reply if it raises an error.
function validation.parse(parse, ...)
    local done, parsed = pcall(parse, ...)
    if done then
        return parsed
    end
    return nil, type(parsed) == 'table' and parsed or validation.unsupported(('This version does not take %s'):format(parsed))
end

-- Like parse(), but it raises the reply.
function validation.parse_or_raise(parse, ...)
    local parsed, refusal = validation.parse(parse, ...)
    if refusal ~= nil then
        error(refusal, 0)
    end
    return parsed
end

return validation
