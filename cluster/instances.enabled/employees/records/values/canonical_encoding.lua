local msgpack = require('msgpack')

--- Encodes equal values as equal bytes, by sorting the entries of each table. Unlike JSON, it keeps all digits of a number.
--- Stored fingerprints (write/fingerprints.lua) depend on these bytes.
local function encode_canonically(value)
    if type(value) ~= 'table' then
        return msgpack.encode(value)
    end
    local entries = {}
    for key, item in pairs(value) do
        table.insert(entries, encode_canonically(key) .. encode_canonically(item))
    end
    table.sort(entries)
    return msgpack.encode(entries)
end

return encode_canonically
