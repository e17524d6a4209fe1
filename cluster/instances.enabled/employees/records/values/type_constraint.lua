-- A field constraint that accepts the same values as a field type of Tarantool 3. catalog/formats.lua puts it on fields of the type
-- `any`, and names each constraint after the type to check. Tarantool stores the function with its source, so the constraint also
-- holds on a node without this application.
local type_constraint = {NAME = 'records.has_type'}

-- The source of the function. Tarantool calls it with the raw MessagePack of (value, name of the constraint). It looks at the first
-- byte of the value, the marker, because decoded Lua values cannot tell 1.0 from 1.
--
--   kinds             the kind of a value, by its marker
--   extensions        the kind of a MessagePack extension, by its type byte
--   extension_places  the position of that type byte for ext 8, ext 16 and ext 32; in a fixext it is 2
--   unions            the types that accept several kinds
--
-- Only the inner function can use global variables, so it calls require() on its first run.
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

-- Stores the function in the database, unless it exists.
function type_constraint.create()
    box.schema.func.create(type_constraint.NAME, {body = BODY, is_deterministic = true, takes_raw_args = true, if_not_exists = true})
end

return type_constraint
