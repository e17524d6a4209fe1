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

-- Aborts parse() below. The arguments, as for string.format(), name what this version does not support.
function validation.refuse(what, ...)
    error(what:format(...), 0)
end

-- Aborts parse() below with a complete message, for a valid request that cannot be served.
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

-- Returns the result of parse(...), or nil and an UNSUPPORTED reply if it raises an error.
function validation.parse(parse, ...)
    local done, parsed = pcall(parse, ...)
    if done then
        return parsed
    end
    local message = type(parsed) == 'table' and parsed.message or ('This version does not take %s'):format(parsed)
    return nil, {status = 'not_applied', code = 'UNSUPPORTED', message = message}
end

return validation
