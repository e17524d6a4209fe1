-- Fills `{{ context.<name> }}` in config.yaml with the sources that `config.context` names, as Tarantool 3 does.
-- Passwords come from there, so no error message contains a value.
local fio = require('fio')

local context = {}

local function read(name, path)
    local file, err = fio.open(path, {'O_RDONLY'})
    if file == nil then
        error(('Cannot read %s, the source of context.%s: %s'):format(path, name, err), 0)
    end
    local text = file:read()
    file:close()
    return text
end

local function value_of(name, source)
    local text
    if source.from == 'env' then
        text = os.getenv(source.env)
        if text == nil then
            error(('The environment variable %s, the source of context.%s, is not set'):format(source.env, name), 0)
        end
    elseif source.from == 'file' then
        text = read(name, source.file)
    else
        error(('context.%s has an unknown source, %s: use env or file'):format(name, source.from), 0)
    end
    return source.rstrip and text:match('^(.-)%s*$') or text
end

-- Returns a copy in which `{{ <prefix><name> }}` is replaced in each text. `missing` is the error for an unknown name.
function context.replace(value, prefix, known, missing)
    if type(value) == 'string' then
        return (value:gsub('{{ *' .. prefix .. '([%w_]+) *}}', function(name)
            return known[name] or error(missing:format(name), 0)
        end))
    end
    if type(value) ~= 'table' then
        return value
    end
    local filled = {}
    for key, member in pairs(value) do
        filled[key] = context.replace(member, prefix, known, missing)
    end
    return filled
end

-- Returns a filled copy of the document. Raises a message that says what is missing.
function context.fill(document)
    local known = {}
    for name, source in pairs((document.config or {}).context or {}) do
        known[name] = value_of(name, source)
    end
    return context.replace(document, 'context%.', known, 'config.context has no source for context.%s')
end

return context
