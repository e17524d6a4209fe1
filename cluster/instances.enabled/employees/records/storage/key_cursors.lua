-- A key cursor is the primary key of a row as a string, with which a command continues a scan of a stored space. It needs no
-- declaration, because the running declaration can lack the space.
local binary = require('records.values.binary')
local binding = require('records.catalog.binding')
local msgpack = require('msgpack')
local values = require('records.values.values')

local key_cursors = {}

--- Describes the fields of a primary index.
---@param primary table An index of Tarantool.
---@return BoundField[]
function key_cursors.list_fields(primary)
    local fields = {}
    for i, part in ipairs(primary.parts) do
        fields[i] = binding.hidden_field(part.fieldno, {type = part.type})
    end
    return fields
end

---@param key_fields BoundField[]
---@return string
function key_cursors.encode(key_fields, row)
    local key = {}
    for i, field in ipairs(key_fields) do
        key[i] = row[field.number]
    end
    return msgpack.encode(key):hex()
end

--- Returns a key that the primary index accepts.
---@param key_fields BoundField[]
---@param cursor string
function key_cursors.decode(key_fields, cursor)
    local key = msgpack.decode(cursor:fromhex())
    for i, field in ipairs(key_fields) do
        key[i] = values.for_index(field, key[i])
    end
    return binary.pack(key)
end

return key_cursors
