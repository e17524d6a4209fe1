-- Stores defaults in the rows that lack a value, on the leader. A read supplies a default by itself, but an index sorts and compares only
-- stored values, and `default: now` becomes a fixed time only when it is stored.
--
-- A row lacks a value if it is older than the default, or if another program or a gateway with another declaration has written it. An index
-- that begins with the field finds such rows (schema/space_schema.lua). For the other fields, this module reads all rows: those of a small
-- space in each pass of the schema, and those of a large space until schema/verified_fields.lua has a mark.
local backfill = require('records.storage.backfill')
local conditional_duplicates = require('records.schema.conditional_duplicates')
local contradictions = require('records.schema.contradictions')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local verified_fields = require('records.schema.verified_fields')

local stored_defaults = {}

--- True if the rows must store the default of a field, and only a scan finds those that do not. The build of a new index stores the
--- defaults by itself.
---@param space BoundSpace
---@param field BoundField
---@return boolean
function stored_defaults.needs_scan(space, field)
    local stored_space = box.space[space.name]
    if not field.has_default or field.entry == nil or field.is_incompatible then
        return false
    elseif field.is_indexed and layout.find_index(stored_space, layout.sort_index(space, {field})) ~= nil then
        return false
    end
    return field.defaults_to_now or #indexes.containing(stored_space, field.number) > 0
end

-- Returns the set of the fields in which some row has no value.
---@param fields BoundField[]
---@return table<BoundField, boolean>
local function find_incomplete_fields(space, fields)
    local is_incomplete = {}
    local function note_missing_values(row)
        for _, field in ipairs(fields) do
            if row[field.number] == nil then
                is_incomplete[field] = true
            end
        end
        return false
    end
    contradictions.find_rows(space, note_missing_values, {can_borrow = true})
    return is_incomplete
end

--- Stores the missing defaults of the fields that need a scan. Yields.
---@param space BoundSpace
function stored_defaults.complete(space)
    local function is_unverified(field)
        return stored_defaults.needs_scan(space, field) and not verified_fields.has_values(space, field)
    end
    local fields = fun.filter(is_unverified, space.listed):totable()
    if #fields == 0 then
        return
    end

    local is_incomplete = find_incomplete_fields(space, fields)
    for _, field in ipairs(fields) do
        if is_incomplete[field] then
            -- An earlier search for duplicates has skipped these rows.
            conditional_duplicates.forget(space)
            backfill.default(space, field)
        end
        verified_fields.add_values(space, field)
    end
end

return stored_defaults
