-- A problem, {space, path, message}, is a reason why a declaration cannot be applied. It is always reported, never just logged.
local problems = {
    -- Row ids that one message lists.
    MAX_IDS = 10,
}

-- Bytes. The gateway accepts less than 500 for path and message together.
local MAX_MESSAGE_BYTES = 400

-- A problem of the field `number`, or of the whole space if that is nil. The message must not contain values of rows.
function problems.new(space, number, message)
    local path = 'spaces.' .. space.name .. (number and ('.fields[%d]'):format(number - 1) or '')
    if #message > MAX_MESSAGE_BYTES then
        -- Cuts at a UTF-8 character boundary.
        message = message:sub(1, MAX_MESSAGE_BYTES):gsub('[\192-\255][\128-\191]*$', '') .. '...'
    end
    return {space = space.name, path = path, message = message}
end

-- `path: message`
function problems.text(problem)
    return ('%s: %s'):format(problem.path, problem.message)
end

-- Formats the first ids of `count` rows: 'row 7', 'rows 7 and 9', or 'rows 1, 2, ..., 10 and 90 more'.
function problems.rows(ids, count)
    local texts = {}
    for i = 1, math.min(#ids, count, problems.MAX_IDS) do
        texts[i] = (tostring(ids[i]):gsub('U?LL$', ''))
    end
    if count > #texts then
        table.insert(texts, ('%d more'):format(count - #texts))
    end
    local last = table.remove(texts)
    return count == 1 and 'row ' .. last or ('rows %s and %s'):format(table.concat(texts, ', '), last)
end

-- Merges two lists into a new, sorted list.
function problems.sorted(first, second)
    local all = table.copy(first)
    for _, problem in ipairs(second) do
        table.insert(all, problem)
    end
    table.sort(all, function(a, b) return problems.text(a) < problems.text(b) end)
    return all
end

return problems
