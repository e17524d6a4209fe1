-- Values of the type varbinary. Tarantool 3 has a Lua type for them. Tarantool 2 decodes them as strings, and encodes one
-- only with msgpackffi, which tuple:update() uses.
local digest = require('digest')
local ffi = require('ffi')
local msgpackffi = require('msgpackffi')
local pickle = require('pickle')
local is_native, varbinary = pcall(require, 'varbinary')

local binary = {}

-- Has new() and is() of the module `varbinary`.
local function emulate()
    local MP_BIN32 = 0xc6
    local ctype = ffi.metatype(ffi.typeof('struct { uint32_t size; char bytes[?]; }'), {
        __tostring = function(value) return ffi.string(value.bytes, value.size) end,
    })
    msgpackffi.on_encode(ctype, function(buffer, value)
        local encoded = pickle.pack('bNa', MP_BIN32, value.size, tostring(value))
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

-- Returns a row or a key in a form that every function of `box` takes.
function binary.pack(list)
    local plain, changes
    for i = 1, (is_native or type(list) ~= 'table') and 0 or #list do
        if type(list[i]) == 'cdata' and varbinary.is(list[i]) then
            plain, changes = plain or table.copy(list), changes or {}
            plain[i] = box.NULL
            table.insert(changes, {'=', i, list[i]})
        end
    end
    return changes and box.tuple.new(plain):update(changes) or list
end

return binary
