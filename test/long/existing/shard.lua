-- One of two storages of 30 buckets, as vshard leaves them. The argument is its first bucket.
local first = ...
local digest = require('digest')

local function create(name, format)
    local space = box.schema.space.create(name, {format = format})
    space:create_index('pk', {parts = {1, format and format[1][2] or 'number'}})
    return space
end

local buckets = create('_bucket', {{'id', 'unsigned'}, {'status', 'string'}})
for id = first, first + 14 do
    buckets:insert({id, 'active'})
end

-- `row_of(i)` returns the hashed text and the fields. The bucket is stored as the second.
local function create_sharded(name, format, count, row_of)
    local space = create(name, format)
    space:create_index('bucket_id', {unique = false, parts = {2, 'unsigned'}})
    local function insert(text, id, ...)
        local bucket = digest.crc32(tostring(text)) % 30 + 1
        return buckets:get(bucket) and space:insert({id, bucket, ...})
    end
    for i = 1, count do
        insert(row_of(i))
    end
end

local id, bucket_id = {'id', 'unsigned'}, {'bucket_id', 'unsigned'}
local numbers = {-7, 0.1, 1 / 3, 0.00001234, -1.5e-7, 99999999999999, 99999999999999.9, 1e14, -1e14, -1e15, 1e14 + 0.5, 1e30}
create_sharded('users', {id, bucket_id}, 60, function(i) return i, i end)
create_sharded('bills', {id, bucket_id, {'user_id', 'unsigned'}}, 60, function(i) return i % 20 + 1, i, i % 20 + 1 end)
create_sharded('visits', nil, 20, function(i)
    local name = ({'é', 'E'})[i % 2 + 1] .. 50 - i
    return name .. i * 7, i, i * 7, name
end)
create_sharded('rates', nil, #numbers, function(i) return box.tuple.new({numbers[i]})[1], numbers[i] end)
create_sharded('packs', {id, bucket_id}, 20, function(i) return require('msgpack').encode(i), i end)
create_sharded('twins', nil, 20, function(i) return i, i, i end)
for _, name in ipairs({'drafts', 'notes', 'tiles'}) do
    create_sharded(name, {id, bucket_id, {'title', 'string'}}, 0)
end
box.space.bills:create_index('user', {unique = false, parts = {'user_id'}})
box.space.visits:create_index('name', {parts = {{4, 'string', collation = 'unicode'}}})
create('regions', {id}):insert({first})
create('blobs', {id, {'bucket_id', 'string'}}):create_index('bucket_id', {unique = false, parts = {'bucket_id'}})
box.space._schema:replace({'vshard_version', 0, 1, first == 1 and 41 or 16, 0})

local keys = create('_ddl_sharding_key', {{'space_name', 'string'}})
keys:insert({'notes', {'title'}})
keys:insert({'tiles', {'title'}})
create('_ddl_sharding_func', {{'space_name', 'string'}}):insert({'tiles', box.NULL, 'function() return 1 end'})

box.schema.user.create('reader', {password = 'reader-secret'})
box.schema.user.grant('reader', 'read', 'universe')
box.schema.user.grant('guest', 'read', 'space', 'users')
