-- The `values` of a field in a declaration, as in src/records/declaration/declared-values.ts.
local names = require('records.declaration.names')

local declared_values = {}

-- Enough for all countries or currencies.
local MAX_VALUES = 500
local TEXT_KEYS = {'collation', 'lowercase', 'max', 'min', 'multiline', 'pattern', 'trim'}
local GRAPHQL_WORDS = {['true'] = true, ['false'] = true, null = true}

local function graphql_name_of(value)
    return ((value:match('^%d') or GRAPHQL_WORDS[value]) and '_' or '') .. value:gsub('%W', '_')
end

local function problem_with_field(given, is_whole_key)
    if given.references ~= nil or (is_whole_key and names.snake(tostring(given.name)) == 'id') then
        return 'is for strings only, not for references or a key named id'
    elseif given.type ~= 'string' then
        return 'is for strings only'
    elseif #given.values < 1 or #given.values > MAX_VALUES then
        return ('must be a list of 1 to %d texts'):format(MAX_VALUES)
    end
    for _, key in ipairs(TEXT_KEYS) do
        if given[key] ~= nil then
            return 'cannot be combined with ' .. key
        end
    end
    return nil
end

local function problem_with_value(value)
    if type(value) ~= 'string' then
        return 'must be a text: put quotes around yes, no, true, false, null and numbers'
    end
    return not (#value <= 60 and value:match('^%w[%w_ ./:-]*$') and value:match('%w$'))
        and 'must have 1 to 60 ASCII letters and digits, with spaces or _-./: only between them: it becomes a name in GraphQL'
end

-- Returns the list, or nil if it is invalid. `given` is the entry of the field.
function declared_values.parse(given, is_whole_key, path, report)
    local misplaced = problem_with_field(given, is_whole_key)
    if misplaced ~= nil then
        return report(path, misplaced)
    end
    local first, is_valid = {}, true
    for i, value in ipairs(given.values) do
        local problem = problem_with_value(value)
        if not problem then
            local name = graphql_name_of(value)
            problem = first[name] and ('is %s in GraphQL, and so is values[%d]'):format(name, first[name] - 1)
            first[name] = first[name] or i
        end
        report(('%s[%d]'):format(path, i - 1), problem)
        is_valid = is_valid and not problem
    end
    return is_valid and given.values or nil
end

return declared_values
