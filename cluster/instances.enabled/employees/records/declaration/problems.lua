-- A problem, {space, path, message}, is a reason why a declaration cannot be applied. It is always reported, never just logged.
local problems = {
    -- Row ids that one message lists.
    MAX_IDS = 10,
}

-- Bytes. The gateway accepts less than 500 for path and message together.
local MAX_PATH_BYTES, MAX_MESSAGE_BYTES = 90, 400

-- Ten UUIDs would leave no room for the rest of a message.
local MAX_IDS_BYTES = 150

-- Cuts at a UTF-8 character boundary.
local function shorten(text, bytes)
    return #text > bytes and text:sub(1, bytes):gsub('[\192-\255][\128-\191]*$', '') .. '...' or text
end

-- `space` is empty if the path names none. The message must not contain values of rows.
function problems.at(path, message)
    path = shorten(path, MAX_PATH_BYTES)
    return {space = path:match('^spaces%.([^.]+)') or '', path = path, message = shorten(message, MAX_MESSAGE_BYTES)}
end

-- A problem of the field that a space of catalog/binding.lua stores at `number`, or of the whole space if that is nil.
function problems.new(space, number, message)
    local place = number and space.fields[number].place
    return problems.at('spaces.' .. space.declared_name .. (place and ('.fields[%d]'):format(place - 1) or ''), message)
end

-- The space in a Lua statement that a message proposes.
function problems.in_lua(space)
    return (space.name:match('^[a-zA-Z][a-zA-Z0-9_]*$') and 'box.space.%s' or "box.space['%s']"):format(space.name)
end

-- `path: message`
function problems.text(problem)
    return ('%s: %s'):format(problem.path, problem.message)
end

function problems.texts(list)
    local texts = {}
    for i, problem in ipairs(list) do
        texts[i] = problems.text(problem)
    end
    return texts
end

-- Formats the first ids of `count` rows: 'row 7', 'rows 7 and 9', or 'rows 1, 2, ..., 10 and 90 more'.
function problems.rows(ids, count)
    local texts, bytes = {}, 0
    for i = 1, math.min(#ids, count, problems.MAX_IDS) do
        bytes = bytes + #tostring(ids[i])
        if bytes > MAX_IDS_BYTES and i > 2 then
            break
        end
        texts[i] = ids[i]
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
