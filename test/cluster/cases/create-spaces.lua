-- Creates and fills declared spaces as another program would. With `buckets`, the node is one of two storages of vshard.
local given = ...
local digest, ffi, json, msgpack = require('digest'), require('ffi'), require('json'), require('msgpack')

-- Tarantool 2.6 has no Lua value for bytes, so tuples are made from MessagePack.
ffi.cdef([[
    void *box_tuple_format_default(void);
    box_tuple_t *box_tuple_new(void *format, const char *data, const char *data_end);
]])

local function encoded(parse)
    return function(value) return msgpack.encode(parse(value)) end
end

local encoders = {
    unsigned = encoded(tonumber64),
    integer = encoded(tonumber64),
    double = encoded(function(number) return ffi.cast('double', number) end),
    decimal = encoded(require('decimal').new),
    uuid = encoded(require('uuid').fromstr),
    datetime = encoded(function(text) return (require('datetime').parse(text)) end),
    map = encoded(json.decode),
    array = encoded(json.decode),
    any = encoded(json.decode),
    varbinary = function(text)
        local bytes = digest.base64_decode(text)
        return string.char(0xc4, #bytes) .. bytes
    end,
}

local function tuple_of(fields, row)
    local data = string.char(0xdc, 0, #fields)
    for i, field in ipairs(fields) do
        data = data .. (row[i] == nil and msgpack.encode(box.NULL) or (encoders[field.type] or msgpack.encode)(row[i]))
    end
    local tuple = ffi.C.box_tuple_new(ffi.C.box_tuple_format_default(), data, ffi.cast('const char *', data) + #data)
    return ffi.cast('box_tuple_t &', tuple)
end

local function create(name, declared)
    local format, fields = {}, {}
    for i, field in ipairs(declared.fields) do
        format[i] = {name = field.name, type = field.type == 'date' and 'string' or field.type, is_nullable = field.is_nullable}
        fields[field.name] = field
    end
    local space = box.schema.space.create(name, {engine = given.engine, format = format})

    local function index(names, options)
        options.parts = {}
        for i, each in ipairs(names) do
            options.parts[i] = {field = each, collation = fields[each].collation}
        end
        space:create_index(table.concat(names, '_'), options)
    end
    local first = declared.fields[1]
    index(declared.key or {first.name}, {sequence = declared.key == nil and first.type == 'unsigned' or nil})
    for _, field in ipairs(declared.fields) do
        if field.index or field.unique or field.references or field.name == 'bucket_id' then
            index({field.name}, {unique = field.unique == true})
        end
    end
    for _, names in ipairs(declared.indexes or {}) do
        index(names, {unique = false})
    end
    for _, names in ipairs(declared.unique or {}) do
        index(names, {unique = true})
    end
    return space
end

-- As vshard.router.bucket_id_strcrc32.
local function bucket_of(space, key, row)
    local text = ''
    for _, name in ipairs(key) do
        for i, field in ipairs(space:format()) do
            text = text .. (field.name == name and tostring(row[i]) or '')
        end
    end
    return digest.crc32(text) % (2 * #given.buckets) + 1
end

if given.buckets ~= nil then
    box.schema.space.create('_bucket', {format = {{'id', 'unsigned'}, {'status', 'string'}}}):create_index('pk')
    for _, bucket in ipairs(given.buckets) do
        box.space._bucket:insert({bucket, 'active'})
    end
end

for name, declared in pairs(given.spaces) do
    local space = create(name, declared)
    for place, row in ipairs(declared.rows or {}) do
        -- Tarantool 3 ends a fiber that does not yield for a second.
        if place % 500 == 1 then
            require('fiber').yield()
        end
        local bucket = 1
        if declared.sharding_key ~= nil then
            bucket = bucket_of(space, declared.sharding_key, row)
            row[#declared.fields] = bucket
        end
        if given.buckets == nil or box.space._bucket:get(bucket) ~= nil then
            -- Twice: len() of vinyl counts writes, which a count must not take for rows.
            space:replace(tuple_of(declared.fields, row))
            space:replace(tuple_of(declared.fields, row))
        end
    end
end
