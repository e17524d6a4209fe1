-- Values of the type varbinary. Tarantool 3 has a Lua type for them. Tarantool 2 decodes them as strings, and encodes one
-- only with msgpackffi, which tuple:update() uses.
local digest = require('digest')
local ffi = require('ffi')
local msgpackffi = require('msgpackffi')
local pickle = require('pickle')
local is_native, varbinary = pcall(require, 'varbinary')

local binary = {}

local MP_BIN8, MP_BIN16, MP_BIN32 = {marker = 0xc4, format = 'bba'}, {marker = 0xc5, format = 'bna'}, {marker = 0xc6, format = 'bNa'}

-- Has new() and is() of the module `varbinary`.
local function emulate()
    local ctype = ffi.metatype(ffi.typeof('struct { uint32_t size; char bytes[?]; }'), {
        __tostring = function(value) return ffi.string(value.bytes, value.size) end,
    })
    msgpackffi.on_encode(ctype, function(buffer, value)
        -- In the shortest form, as other programs send it: a hash index hashes the header, too.
        local form = value.size < 2 ^ 8 and MP_BIN8 or value.size < 2 ^ 16 and MP_BIN16 or MP_BIN32
        local encoded = pickle.pack(form.format, form.marker, value.size, tostring(value))
        ffi.copy(buffer:alloc(#encoded), encoded, #encoded)
    end)
    return {
        new = function(bytes)
            local value = ctype(#bytes)
            value.size = #bytes
            ffi.copy(value.bytes, bytes, #bytes)
            return value
        end,
        is = function(value) return ffi.istype(ctype, value) end,
    }
end

varbinary = is_native and varbinary or emulate()

function binary.is(value)
    return type(value) == 'string' or varbinary.is(value)
end

function binary.to_base64(value)
    return digest.base64_encode(tostring(value), {nowrap = true})
end

function binary.from_base64(text)
    local is_valid = type(text) == 'string' and #text % 4 == 0 and text:match('^[%w+/]*=?=?$')
    return is_valid and varbinary.new(digest.base64_decode(text)) or nil
end

-- Returns a list without the values that only tuple:update() can encode, and its operations for them or nil.
local function split(list, offset)
    local plain, changes
    for i = 1, (is_native or type(list) ~= 'table') and 0 or #list do
        if type(list[i]) == 'cdata' and varbinary.is(list[i]) then
            plain, changes = plain or table.copy(list), changes or {}
            plain[i] = box.NULL
            table.insert(changes, {'=', offset + i, list[i]})
        end
    end
    return plain or list, changes
end

-- Returns a row or a key in a form that every function of `box` takes.
function binary.pack(list)
    local plain, changes = split(list, 0)
    return changes and box.tuple.new(plain):update(changes) or list
end

-- A copy of a tuple, without a format, that has these values after its first `offset` fields. tuple:update() takes five times as long.
function binary.overwrite(tuple, offset, list)
    local plain, changes = split(list, offset)
    local copy = box.tuple.transform(tuple, offset + 1, #plain, unpack(plain))
    return changes and copy:update(changes) or copy
end

return binary
