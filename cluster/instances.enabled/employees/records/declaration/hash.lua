-- The hash of a declaration, as src/records/declaration/hash.ts computes it.
local digest = require('digest')
local entries = require('records.declaration.entries')
local pickle = require('pickle')

local hash = {}

-- Hexadecimal digits.
local LENGTH = 12

-- A list is like a map from its positions. Null is skipped, and so is '', which Tarantool 2.6 reads for an empty key.
local function encode(value)
    if type(value) == 'boolean' then
        return tostring(value)
    elseif type(value) ~= 'table' then
        local number = type(value) ~= 'string' and tonumber(value)
        if not number then
            -- Tarantool 3 reads !!binary as cdata.
            return 's' .. digest.sha1_hex(tostring(value))
        end
        -- NaN and zero have several encodings.
        return number ~= number and 'nan' or 'n' .. pickle.pack('d', number == 0 and 0 or number):hex()
    end
    local parts = {}
    for key, item in pairs(value) do
        if item ~= nil and item ~= '' then
            table.insert(parts, digest.sha1_hex(encode(tostring(key)) .. encode(item)))
        end
    end
    table.sort(parts)
    return '{' .. table.concat(parts) .. '}'
end
-- Compiled, tonumber rounds integers above 2^63 differently.
jit.off(encode)

-- Returns `spaces` of config.yaml without the first rows, which matter only to a new space, and without labels.
function hash.essence_of(given)
    local copy = {}
    for name, space in pairs(entries.table_of(given)) do
        copy[name] = table.copy(entries.table_of(space))
        copy[name].rows, copy[name].label = nil, nil
    end
    return copy
end

function hash.of(given)
    return digest.sha1_hex(encode(hash.essence_of(given))):sub(1, LENGTH)
end

return hash
