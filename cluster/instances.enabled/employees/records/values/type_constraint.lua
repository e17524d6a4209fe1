-- The constraint that accepts the same values as a type of Tarantool 3: catalog/formats.lua. The name of the constraint is the type.
-- Tarantool stores the function with its body, so it also holds on a node without this application.
local type_constraint = {NAME = 'records.has_type'}

-- Looks at the MessagePack, because Lua cannot tell 1.0 from 1. Only the inner function has global variables.
local BODY = [[(function()
    local kinds = {}
    local function mark(kind, first, last)
        for marker = first, last do
            kinds[marker] = kind
        end
    end
    mark('unsigned', 0x00, 0x7f)
    mark('map', 0x80, 0x8f)
    mark('array', 0x90, 0x9f)
    mark('string', 0xa0, 0xbf)
    mark('boolean', 0xc2, 0xc3)
    mark('varbinary', 0xc4, 0xc6)
    mark('float', 0xca, 0xcb)
    mark('unsigned', 0xcc, 0xcf)
    mark('negative', 0xd0, 0xd3)
    mark('string', 0xd9, 0xdb)
    mark('array', 0xdc, 0xdd)
    mark('map', 0xde, 0xdf)
    mark('negative', 0xe0, 0xff)
    local extensions = {[1] = 'decimal', [2] = 'uuid', [4] = 'datetime'}
    local extension_places = {[0xc7] = 3, [0xc8] = 4, [0xc9] = 6}
    local unions = {
        integer = {unsigned = true, negative = true},
        double = {unsigned = true, negative = true, float = true},
        number = {unsigned = true, negative = true, float = true, decimal = true},
        scalar = {
            unsigned = true, negative = true, float = true, decimal = true, string = true, varbinary = true, boolean = true,
            uuid = true, datetime = true,
        },
    }
    local encode
    return function(arguments)
        encode = encode or require('msgpack').encode
        local iterator = arguments:iterator()
        iterator:decode_array_header()
        local bytes = encode(iterator:take())
        local type_name = iterator:decode()
        local marker = bytes:byte(1)
        local kind = kinds[marker] or extensions[bytes:byte(extension_places[marker] or 2)]
        return kind == type_name or (unions[type_name] ~= nil and unions[type_name][kind] == true)
    end
end)()]]

--- Idempotent.
function type_constraint.create()
    box.schema.func.create(type_constraint.NAME, {body = BODY, is_deterministic = true, takes_raw_args = true, if_not_exists = true})
end

return type_constraint
