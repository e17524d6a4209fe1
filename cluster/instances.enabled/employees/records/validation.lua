-- What a request says and this version does not know. It is refused, never dropped: the client of a newer gateway would take its value
-- for stored, or its filter for applied.
local validation = {}

-- Makes a set of names, for check_keys().
function validation.set(names)
    local set = {}
    for _, name in ipairs(names) do
        set[name] = true
    end
    return set
end

-- Ends parse() below.
function validation.refuse(what, ...)
    error(what:format(...), 0)
end

-- Ends parse() below with a message that says why something known cannot be served.
function validation.explain(message)
    error({message = message}, 0)
end

-- Refuses a key of `given` that is not in the set `known`. `given` may be nil or null.
function validation.check_keys(given, known, where)
    for key in pairs(given ~= nil and given or {}) do
        if not known[key] then
            validation.refuse('%s in %s', tostring(key), where)
        end
    end
end

-- Returns what parse(...) returns; or nil and the reply to what it refuses.
function validation.parse(parse, ...)
    local done, parsed = pcall(parse, ...)
    if done then
        return parsed
    end
    local message = type(parsed) == 'table' and parsed.message or ('This version does not take %s'):format(parsed)
    return nil, {status = 'not_applied', code = 'UNSUPPORTED', message = message}
end

return validation
