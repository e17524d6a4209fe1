-- Converts rows for a reply. With a selection, only the fields that the gateway has named are decoded and sent.
local arithmetic = require('records.values.arithmetic')
local cursors = require('records.read.cursors')
local digested_rows = require('records.read.digested_rows')
local row_values = require('records.values.row_values')
local tuple_fields = require('records.values.tuple_fields')
local wire = require('records.values.wire')

local selections = {}

-- The estimated size of a value that is not a string.
local VALUE_BYTES = 8
-- For a row below this size, the size of the whole row is counted instead of the size of its selected values. That overestimate does
-- no harm: a page of 200 such rows is still below the limit of a reply.
local SMALL_ROW_BYTES = 4096
-- Stands for a declared field that the leader has not added yet.
local NOT_STORED = {}
-- The metatable of {overflow = {message, limit, max}}, which is sent in place of a derived value that exceeds its type.
local OVERFLOW = {__serialize = 'map'}

--- Returns the fields with these declared names, or nil for whole rows.
---@param names string[]?
function selections.parse(space, names)
    if names == nil then
        return nil
    end
    local selection = {}
    for i, name in ipairs(names) do
        selection[i] = space.by_name[name] or space.pending_by_name[name] or NOT_STORED
    end
    return selection
end

--- True if the values of a selected field need no conversion. Only a type with `text` is converted for the gateway. This does not
--- hold in a space that another program has created (`is_existing`), where the type of each value must be checked.
function selections.is_sent_as_stored(field)
    return field ~= NOT_STORED and field.type.text == nil
end

--- Returns the value of a selected field as the gateway gets it.
function selections.read_value(space, field, row)
    local value = nil
    if field ~= NOT_STORED then
        value = tuple_fields.read(row, field.number)
    end
    if rawequal(value, nil) then
        return box.NULL
    elseif field.derivation ~= nil and getmetatable(value) == OVERFLOW then
        return value
    elseif space.is_existing or field.type.text ~= nil then
        return wire.value(field.type, value)
    end
    return value
end

local function encode_selected(space, selection, row)
    local values = table.new(#selection, 0)
    local bytes = 0
    for i = 1, #selection do
        local value = selections.read_value(space, selection[i], row)
        values[i] = value
        bytes = bytes + (type(value) == 'string' and #value or VALUE_BYTES)
    end
    return values, bytes
end

-- An overflow fails only this value. In a filter, an order or a total it fails the read, whose result would be wrong.
local function read_selected(row, field)
    if field.derivation == nil then
        return (row_values.read(row, field))
    end
    local done, result = pcall(row_values.read, row, field)
    if done then
        return result
    elseif not arithmetic.is_overflow(result) then
        error(result, 0)
    end
    return setmetatable({overflow = {message = result.message, limit = result.limit, max = result.max}}, OVERFLOW)
end

--- Returns a table with the values that a reply needs of a row, derived ones included, by field number. Can yield.
---@param query Query
---@param key any[]? The key by which the row was sorted. Its values are not computed again, so that a cursor fits the order.
function selections.compute(query, row, key)
    local values = {}
    for slot, value in ipairs(key or {}) do
        values[query.order[slot].number] = value
    end
    for _, field in ipairs(query.selection or {}) do
        if field ~= NOT_STORED and rawequal(values[field.number], nil) then
            values[field.number] = read_selected(row, field)
        end
    end
    return values
end

-- Returns a tuple that stays valid after the read.
---@param meter Meter
local function retain(row, meter)
    if not meter.can_borrow then
        return row
    end
    meter.garbage = meter.garbage + 1
    return (cursors.retain(row))
end

--- Returns a row as the gateway gets it, and its size in bytes. `row` can be borrowed: it then has no reference, and is valid only
--- during the read. The result stays valid after the read, unless the query `is_packed`: the result can then be the borrowed row
--- itself, whose bytes read/packing.lua copies before the read ends.
---@param query Query
---@param meter Meter
---@param computed table? The result of compute(), if the query has derived fields.
function selections.encode(query, row, meter, computed)
    local space = query.space
    local bytes = tuple_fields.measure(row)
    if query.is_packed and (query.selection == nil or bytes < SMALL_ROW_BYTES) then
        return row, bytes
    elseif query.selection ~= nil then
        return encode_selected(space, query.selection, computed or row)
    elseif digested_rows.has_room(query) then
        return digested_rows.convert(query, row), bytes
    elseif not space.is_sent_as_stored then
        return wire.tuple(space, row), bytes
    end
    return retain(row, meter), bytes
end

return selections
