-- Authors are the values of the fields with `on_update: { claim: name }`. Only the gateway knows the token, so it sends them with
-- a write. The node clears every such field that it gets no value for, so no change keeps the former author.
local validation = require('records.values.validation')
local values = require('records.values.values')

local authors = {}

---@alias Authors table<string, table<integer, any>> by the stored name of a space: {field number -> value or box.NULL}

local NONE = {}

local function parse_value(field, value)
    local problem, stored = values.check(field, value)
    if problem ~= nil then
        validation.refuse('this value of %s', field.name)
    elseif stored == nil then
        return box.NULL
    end
    return stored
end

--- Parses `authors` of a request. Skips a field that a release has yet to add, because no row has a value in it.
---@param given {space: string, field: string, value: any}[]
---@return Authors
function authors.parse(given, catalog)
    local parsed = {}
    for _, author in ipairs(given) do
        local space = catalog.served[catalog.stored_names[author.space]]
        local field = space and space.by_name[author.field]
        if field then
            parsed[space.name] = parsed[space.name] or {}
            parsed[space.name][field.number] = parse_value(field, author.value)
        end
    end
    return parsed
end

--- Returns the changes of an update, {field number -> value}, with the authors. Does not modify `changes`.
---@param of_write Authors|nil
function authors.stamp(space, changes, of_write)
    local given = of_write and of_write[space.name] or NONE
    if given == NONE and #space.author_fields == 0 then
        return changes
    end
    local stamped = table.copy(changes)
    for _, field in ipairs(space.author_fields) do
        stamped[field.number] = box.NULL
    end
    for number, value in pairs(given) do
        stamped[number] = value
    end
    return stamped
end

return authors
