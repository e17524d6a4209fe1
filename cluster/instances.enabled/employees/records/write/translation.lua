-- Translates a write whose declaration has other names, positions or types than are stored (catalog/catalog.lua).
local json = require('json')
local validation = require('records.values.validation')

local translation = {}

local BY_NAME = {'changes', 'expected', 'increment'}
local IS_SENT_AS_NUMBER = validation.set({'unsigned', 'integer', 'number', 'double'})

-- The `identity` of an own operation ends in the names of its spaces.
local NAMES_IN_IDENTITY = '(%[[^%[%]]*%])(%]%])$'

local function in_stored_order(space, given)
    local row = {}
    for place, value in ipairs(given) do
        local number = space.columns[place] or 0
        if value ~= nil and number == 0 then
            validation.refuse('%s in a write', (space.listed[place] or {}).name or place)
        end
        for gap = #row + 1, value ~= nil and number or 0 do
            row[gap] = box.NULL
        end
        row[number] = value == nil and row[number] or value
    end
    return row
end

local function reorder(step, catalog, columns)
    local space, given = catalog:find(step.space), step.arguments
    for _, write in ipairs(given.writes or {}) do
        reorder(write, catalog, columns)
    end
    if space ~= nil and space.columns ~= nil then
        columns[step.space] = space.columns
        for i, row in ipairs(given.rows or {}) do
            given.rows[i] = in_stored_order(space, row)
        end
    end
end

-- Puts the new rows of a request into their stored order. Returns {name -> columns} for the rows of its reply, or nil.
function translation.reorder(request, catalog)
    local columns = {}
    for _, step in ipairs({request, request.given}) do
        reorder(step, catalog, columns)
    end
    -- A retry of an own operation can lack the steps whose rows it gets.
    local names = request.identity ~= nil and request.identity:match(NAMES_IN_IDENTITY)
    for _, name in ipairs(names and json.decode(names) or {}) do
        columns[name] = (catalog:find(name) or {}).columns
    end
    return next(columns) and columns
end

-- A value as a gateway with the first type of the field would send it.
local function first_form(field, value)
    return IS_SENT_AS_NUMBER[(field.entry or {}).first_type] and type(value) == 'string' and tonumber(value) or value
end

local function with_stored_names(space, given)
    local copy = table.copy(given)
    for _, key in ipairs(BY_NAME) do
        copy[key] = given[key] ~= nil and {} or given[key]
        for name, value in pairs(given[key] ~= nil and given[key] or {}) do
            local field = space.by_name[name] or {stored_name = name}
            copy[key][field.stored_name] = first_form(field, value)
        end
    end
    return copy
end

local function map(list, change)
    local changed = list and {}
    for i, item in ipairs(list or {}) do
        changed[i] = change(item, i)
    end
    return changed
end

local function stored_arguments(space, given)
    local function row_of(row)
        return map(row, function(value, place)
            return first_form(space.fields[place >= (space.bucket_number or math.huge) and place + 1 or place] or {}, value)
        end)
    end
    local copy = with_stored_names(space, given)
    copy.rows = map(given.rows, row_of)
    copy.by = map(given.by, function(name) return (space.by_name[name] or {stored_name = name}).stored_name end)
    copy.items = map(given.items, function(item) return with_stored_names(space, item) end)
    return copy
end

-- Returns a copy of a request or a step with the stored names, so that its fingerprint is the same in every release.
function translation.as_stored(step, catalog)
    local copy, space = table.copy(step), catalog:find(step.space)
    copy.space = space and space.name or step.space
    -- An identity stands for them.
    local arguments = step.identity == nil and step.arguments or {}
    copy.arguments = space and stored_arguments(space, arguments) or table.copy(arguments)
    copy.arguments.writes = map(arguments.writes, function(write) return translation.as_stored(write, catalog) end)
    copy.parent = step.parent and {place = step.parent.place, field = space.by_name[step.parent.field].stored_name}
    copy.identity = step.identity ~= nil and step.identity:gsub(NAMES_IN_IDENTITY, function(names, rest)
        return names:gsub('"([^"]+)"', function(name) return ('"%s"'):format(catalog.stored_names[name] or name) end) .. rest
    end) or nil
    return copy
end

return translation
