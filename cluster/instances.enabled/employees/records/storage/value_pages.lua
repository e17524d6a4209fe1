-- Reads the stored values of one field in pages, for `employee-gateway plan`. The command compares them with constraints that the
-- nodes cannot evaluate, such as a pattern (src/admin/release/stored-values.ts).
local formats = require('records.catalog.formats')
local garbage = require('records.storage.garbage')
local key_cursors = require('records.storage.key_cursors')
local row_progress = require('records.storage.row_progress')
local types = require('records.values.types')
local values = require('records.values.values')

local value_pages = {}

-- The limits of a page. The node cannot yield while it encodes the reply, which takes a few milliseconds at this size.
local MAX_ROWS = 5000
local MAX_BYTES = 2 ^ 18

---@class ValuePageRequest
---@field space string The stored name of the space.
---@field position integer The position of the field in a stored row.
---@field type 'string'|'varbinary' Values of another type are skipped.
---@field after string? `next` of the previous page.

---@class ValuePage
---@field ids string[]
---@field values (string|integer)[] For each id: the string, or the number of bytes of a varbinary.
---@field next string? Nil on the last page.

-- Returns the entry of `values` for a stored value, or nil if the value is null or has another type.
local function describe_value(value, type_name)
    if value == nil or not types[type_name].has(value) then
        return nil
    elseif type_name == 'varbinary' then
        return #tostring(value)
    end
    return value
end

--- Returns the next page. It is empty if this shard lacks the space. Yields.
---@param request ValuePageRequest
---@return ValuePage
function value_pages.read(request)
    local page = {ids = setmetatable({}, {__serialize = 'seq'}), values = setmetatable({}, {__serialize = 'seq'})}
    local stored_space = box.space[request.space]
    local primary = stored_space and stored_space.index[0]
    if primary == nil then
        return page
    end

    local key_fields = key_cursors.list_fields(primary)
    local entry = formats.read(request.space)[request.position]
    -- The default that clients get for the rows without a value.
    local implied = entry and entry.implied and types[request.type].parse(entry.implied)
    local start_key
    if request.after ~= nil then
        start_key = key_cursors.decode(key_fields, request.after)
    end

    local row_count = 0
    local bytes = 0
    local yield_if_due = garbage.pacer()
    for _, row in primary:pairs(start_key, {iterator = start_key and 'GT' or 'ALL'}) do
        local stored = row[request.position]
        if stored == nil then
            stored = implied
        end
        local value = describe_value(stored, request.type)
        if value ~= nil then
            local id = values.key_of(key_fields, row)
            table.insert(page.ids, tostring(id))
            table.insert(page.values, value)
            bytes = bytes + #tostring(value)
        end

        row_count = row_count + 1
        row_progress.add(1)
        if row_count == MAX_ROWS or bytes >= MAX_BYTES then
            page.next = key_cursors.encode(key_fields, row)
            break
        end
        yield_if_due()
    end
    return page
end

return value_pages
