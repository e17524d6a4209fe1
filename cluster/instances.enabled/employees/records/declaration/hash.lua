-- Computes the hash of a declaration, by which nodes and gateways tell whether their declarations are equal. The result must be the same
-- as that of src/records/declaration/hash.ts.
local digest = require('digest')
local entries = require('records.declaration.entries')
local pickle = require('pickle')
local space_versions = require('records.declaration.space_versions')

local hash = {}

-- The number of hexadecimal digits in a hash.
local LENGTH = 12

-- {text -> its SHA-1} during one computation. Most texts, such as `type`, occur in every field.
local digests = {}

local function sha1(text)
    digests[text] = digests[text] or digest.sha1_hex(text)
    return digests[text]
end

local function encode_scalar(value)
    if type(value) == 'boolean' then
        return tostring(value)
    end
    -- Cdata can be a 64-bit integer, or a !!binary value of YAML on Tarantool 3. A binary value counts as a string.
    local number = type(value) ~= 'string' and tonumber(value)
    if not number then
        return 's' .. sha1(tostring(value))
    end

    -- NaN and zero (0 and -0) have several bit patterns, which must get the same hash.
    local is_nan = number ~= number
    if is_nan then
        return 'nan'
    elseif number == 0 then
        number = 0
    end
    return 'n' .. pickle.pack('d', number):hex()
end
-- In JIT-compiled code, tonumber() rounds integers above 2^63 differently.
jit.off(encode_scalar)

-- Skips null (box.NULL equals nil), and '', which Tarantool 2.6 reads for a key without a value.
local function is_hashed(key, item, collection)
    if item ~= '' then
        return item ~= nil
    end
    -- In any other field, `default: ''` is left out. Hashes are stored, so that cannot change.
    return key == 'default' and (collection.type == 'text' or collection.is_nullable == true)
end

local function join(pair_hashes)
    table.sort(pair_hashes)
    return '{' .. table.concat(pair_hashes) .. '}'
end

local function hash_pair(key, encoded_item)
    return sha1(encode_scalar(tostring(key)) .. encoded_item)
end

-- Returns a string for a YAML value that does not depend on the order of keys. A list is encoded as a map from its positions.
local function encode(value)
    if type(value) ~= 'table' then
        return encode_scalar(value)
    end
    local pair_hashes = {}
    for key, item in pairs(value) do
        if is_hashed(key, item, value) then
            table.insert(pair_hashes, hash_pair(key, encode(item)))
        end
    end
    return join(pair_hashes)
end
jit.off(encode)

-- Returns the part of a space that is hashed: a copy without its label, and without the initial rows, which matter only to a new space.
function hash.extract_space_essence(space)
    local copy = table.copy(entries.table_of(space))
    copy.rows = nil
    copy.label = nil
    return copy
end

-- Returns {name -> extract_space_essence()} for a declaration.
function hash.extract_essence(declaration)
    local essence = {}
    for name, space in pairs(entries.table_of(declaration)) do
        essence[name] = hash.extract_space_essence(space)
    end
    return essence
end

local function encode_spaces(declaration, pause)
    local pair_hashes = {}
    for name, space in pairs(entries.table_of(declaration)) do
        local version = space_versions.of(name, space)
        version.hash = version.hash or hash_pair(name, encode(hash.extract_space_essence(space)))
        table.insert(pair_hashes, version.hash)
        if pause ~= nil then
            pause()
        end
    end
    return join(pair_hashes)
end

-- Returns the hash for the values of `spaces`, `access` and `removed_spaces`. Absent keys do not change it.
---@param declaration table
---@param access any
---@param removed_spaces any
---@param pause fun()? Called after each space. Can yield.
---@return string
function hash.compute(declaration, access, removed_spaces, pause)
    local encoded = encode_spaces(declaration, pause)
    if type(access) == 'table' then
        encoded = encoded .. encode(access)
    end
    if #entries.table_of(removed_spaces) > 0 then
        encoded = encoded .. 'removed' .. encode(removed_spaces)
    end
    digests = {}
    return digest.sha1_hex(encoded):sub(1, LENGTH)
end

return hash
