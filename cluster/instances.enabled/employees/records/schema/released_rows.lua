-- The stored rows as they will be after a release. A release can give a field a default, another type, lower case or a collation.
-- Each search for rows that will violate a constraint reads them through this module, and asks it whether the search is due. So no
-- constraint needs to know the kinds of changes, and no kind of change needs to know the constraints.
local fun = require('fun')
local lowercase = require('records.values.lowercase')
local stamps = require('records.values.stamps')

local released_rows = {}

--- Returns the value that a stored row will have in a field of the new declaration, or nil for null.
---@param field BoundField
function released_rows.get(row, field)
    local value = row[field.number]
    if value == nil then
        value = stamps.choose_default(field)
    end
    if value == nil then
        return nil
    elseif field.type.convert ~= nil and field.type.has(value) then
        value = field.type.convert(value)
    end
    if field.is_lowercase and type(value) == 'string' then
        value = lowercase.convert(value)
    end
    return value
end

--- Returns a function that takes a stored row, and returns a table with the results of get() by position. The next call changes that table.
---@param space BoundSpace The newly declared space.
---@return fun(row: table): table
function released_rows.new_reader(space)
    local stored_row
    local released_row = setmetatable({}, {
        __index = function(_, number) return released_rows.get(stored_row, space.fields[number]) end,
    })
    return function(row)
        stored_row = row
        return released_row
    end
end

--- True if the leader has yet to convert the strings of a field to lower case.
---@param field BoundField
function released_rows.awaits_lowercase(field)
    return field.is_lowercase and field.entry ~= nil and field.entry.lowercase ~= 'complete' or false
end

-- True if the rows that store no value in a field show something else after the release.
local function changes_missing_values(field, former)
    if field.implied ~= nil then
        -- These rows keep the default that they have shown: schema/field_alterations.lua.
        return false
    end
    return field.given_default ~= former.given_default or field.defaults_to_now ~= former.defaults_to_now
end

--- True if the rows can have other values in a field after the release, or if these values are then compared in another way.
---@param running BoundSpace? The same space in the running file.
---@param field BoundField
function released_rows.changes_field(running, field)
    local former = running and running.fields[field.number]
    if former == nil or former.is_hidden or released_rows.awaits_lowercase(field) or changes_missing_values(field, former) then
        return true
    end
    return former.type_name ~= field.type_name or former.collation ~= field.collation or former.is_lowercase ~= field.is_lowercase
end

--- Like changes_field(), for any of several fields.
---@param running BoundSpace?
---@param fields BoundField[]
function released_rows.changes_any(running, fields)
    return fun.any(function(field) return released_rows.changes_field(running, field) end, fields)
end

return released_rows
