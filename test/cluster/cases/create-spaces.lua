-- Creates and fills spaces as another program would. The argument is {spaces, engine, buckets}: `spaces` are declared as in
-- config.yaml, with their `rows`. With `buckets`, the node acts as one of two vshard shards, and gets only the rows of these buckets.
local given = ...
local digest = require('digest')
local ffi = require('ffi')
local fiber = require('fiber')
local json = require('json')
local msgpack = require('msgpack')

local SHARD_COUNT = 2
-- The bucket that decides which shard gets the rows of the spaces without a sharding key.
local HOME_BUCKET = 1
-- Tarantool 3 ends a fiber that does not yield for a second.
local ROWS_PER_YIELD = 500
-- Markers of MessagePack, which are followed by a length of one byte and of two bytes.
local BIN_8 = 0xc4
local ARRAY_16 = 0xdc

-- Tarantool 2.6 has no Lua value for bytes, so tuples are made from MessagePack.
ffi.cdef([[
    void *box_tuple_format_default(void);
    box_tuple_t *box_tuple_new(void *format, const char *data, const char *data_end);
]])

local function new_encoder(parse)
    return function(value) return msgpack.encode(parse(value)) end
end

-- By field type: converts a value from JSON to the MessagePack that is stored.
local encoders = {
    unsigned = new_encoder(tonumber64),
    integer = new_encoder(tonumber64),
    double = new_encoder(function(number) return ffi.cast('double', number) end),
    decimal = new_encoder(require('decimal').new),
    uuid = new_encoder(require('uuid').fromstr),
    datetime = new_encoder(function(text) return (require('datetime').parse(text)) end),
    map = new_encoder(json.decode),
    array = new_encoder(json.decode),
    any = new_encoder(json.decode),
    varbinary = function(text)
        local bytes = digest.base64_decode(text)
        return string.char(BIN_8, #bytes) .. bytes
    end,
}

local function encode_value(field, value)
    if value == nil then
        return msgpack.encode(box.NULL)
    end
    local encode = encoders[field.type] or msgpack.encode
    return encode(value)
end

local function build_tuple(fields, row)
    local data = string.char(ARRAY_16, 0, #fields)
    for i, field in ipairs(fields) do
        data = data .. encode_value(field, row[i])
    end
    local data_end = ffi.cast('const char *', data) + #data
    local tuple = ffi.C.box_tuple_new(ffi.C.box_tuple_format_default(), data, data_end)
    return ffi.cast('box_tuple_t &', tuple)
end

-- Returns the fields of a unique key with a condition, followed by those of the condition. The cases declare fixed fields first.
local function list_columns(declared, key)
    local columns = table.copy(key.fields)
    local condition = require('json').encode(key.where)
    for _, field in ipairs(declared.fields) do
        if condition:find(('"%s"'):format(field.name), 1, true) then
            table.insert(columns, field.name)
        end
    end
    return columns
end

local function create_indexes(space, declared)
    local collations = {}
    for _, field in ipairs(declared.fields) do
        collations[field.name] = field.collation
    end
    local function create_index(field_names, options)
        options.parts = {}
        for i, name in ipairs(field_names) do
            options.parts[i] = {field = name, collation = collations[name]}
        end
        space:create_index(table.concat(field_names, '_'), options)
    end

    local first_field = declared.fields[1]
    local has_serial_ids = declared.key == nil and first_field.type == 'unsigned'
    create_index(declared.key or {first_field.name}, {sequence = has_serial_ids or nil})

    for _, field in ipairs(declared.fields) do
        local declares_index = field.index or field.unique or field.references
        if declares_index or field.name == 'bucket_id' then
            create_index({field.name}, {unique = field.unique == true})
        end
    end
    for _, field_names in ipairs(declared.indexes or {}) do
        create_index(field_names, {unique = false})
    end
    for _, key in ipairs(declared.unique or {}) do
        if key.where == nil then
            create_index(key, {unique = true})
        else
            create_index(list_columns(declared, key), {unique = false})
        end
    end
end

local function create_space(name, declared)
    local format = {}
    for i, field in ipairs(declared.fields) do
        local stored_type = (field.type == 'date' or field.type == 'text') and 'string' or field.type
        format[i] = {name = field.name, type = stored_type, is_nullable = field.is_nullable}
    end
    local space = box.schema.space.create(name, {engine = given.engine, format = format})
    create_indexes(space, declared)
    return space
end

-- Returns the bucket of a row, as vshard.router.bucket_id_strcrc32 computes it.
local function compute_bucket(space, sharding_key, row)
    local key_text = ''
    for _, name in ipairs(sharding_key) do
        for i, field in ipairs(space:format()) do
            if field.name == name then
                key_text = key_text .. tostring(row[i])
            end
        end
    end
    local bucket_count = SHARD_COUNT * #given.buckets
    return digest.crc32(key_text) % bucket_count + 1
end

local function fill_space(space, declared)
    for i, row in ipairs(declared.rows or {}) do
        if i % ROWS_PER_YIELD == 1 then
            fiber.yield()
        end

        local bucket = HOME_BUCKET
        if declared.sharding_key ~= nil then
            bucket = compute_bucket(space, declared.sharding_key, row)
            -- The last field is `bucket_id`.
            row[#declared.fields] = bucket
        end

        if given.buckets == nil or box.space._bucket:get(bucket) ~= nil then
            -- Written twice, so that a count that relies on len() fails: in vinyl, len() counts writes, not rows.
            space:replace(build_tuple(declared.fields, row))
            space:replace(build_tuple(declared.fields, row))
        end
    end
end

if given.buckets ~= nil then
    local bucket_space = box.schema.space.create('_bucket', {format = {{'id', 'unsigned'}, {'status', 'string'}}})
    bucket_space:create_index('pk')
    for _, bucket in ipairs(given.buckets) do
        bucket_space:insert({bucket, 'active'})
    end
end

for name, declared in pairs(given.spaces) do
    local space = create_space(name, declared)
    fill_space(space, declared)
end
