-- Tells whether changed rows still have the values that custom code has used: src/records/query/field-use.ts.
local digest = require('digest')
local digests = require('records.values.digests')
local msgpack = require('msgpack')

local used_fields = {}

---@class UsedFields
---@field positions integer[] Of the used fields among the selected or declared fields, from 1. They include the primary key.
---@field rows any[][] The values of these fields in each row that was read. A long string is given as {sha1 = its hash in Base64}.

local function is_same(used, present)
    if rawequal(used, present) then
        return true
    elseif type(used) == 'table' and used.sha1 ~= nil then
        return type(present) == 'string' and digest.base64_encode(digests.sha1(present)) == used.sha1
    end
    -- Unlike ==, this neither rounds a number that meets a 64-bit integer, nor tells NaN from itself.
    return msgpack.encode(used) == msgpack.encode(present)
end

---@param used UsedFields
---@param rows table[] The present result of the read.
---@param columns integer[]? The place of each declared field in these rows, or 0. Nil if the rows are in the order of `positions`.
---@return boolean
function used_fields.are_unchanged(used, rows, columns)
    if #rows ~= #used.rows then
        return false
    end
    for row_number, values in ipairs(used.rows) do
        for i, position in ipairs(used.positions) do
            local column = columns and columns[position] or position
            if not is_same(values[i], rows[row_number][column]) then
                return false
            end
        end
    end
    return true
end

--- Encodes the present values of the used fields. `rows` and `columns` are as above.
---@param used UsedFields
---@return string
function used_fields.encode(used, rows, columns)
    local encoded = {}
    for _, row in ipairs(rows) do
        for _, position in ipairs(used.positions) do
            table.insert(encoded, msgpack.encode(row[columns and columns[position] or position]))
        end
    end
    return table.concat(encoded)
end

return used_fields
