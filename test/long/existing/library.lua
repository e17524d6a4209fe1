-- The spaces of a node that box.cfg configures. `reader` can only read.
local decimal, ffi, uuid = require('decimal'), require('ffi'), require('uuid')
box.cfg({memtx_memory = 128 * 2 ^ 20})
box.schema.user.create('reader', {password = 'reader-secret'})

local function space(name, format, indexes, rows)
    local created = box.schema.space.create(name, {format = format})
    for i, options in ipairs(indexes) do
        options.unique = i == 1 or options.unique == true
        created:create_index('index' .. i, options)
    end
    for _, row in ipairs(rows or {}) do
        created:insert(row)
    end
    box.schema.user.grant('reader', name == 'inbox' and 'write' or 'read', 'space', name)
    return created
end

space('authors', {{'id', 'unsigned'}, {'fullName', 'string'}},
    {{}, {parts = {{2, 'string', collation = 'unicode_ci'}}}}, {{0, 'bo'}, {1, 'Al'}, {2, 'BO'}, {3, 'Cy'}})
local books = space('books',
    {{'id', 'unsigned'}, {'author_id', 'unsigned'}, {'shelf', 'string', is_nullable = true}, {'state', 'string'}, {'year', 'integer'}},
    {{}, {parts = {'author_id'}}, {parts = {'shelf'}}, {parts = {'state', 'year'}}})
for id = 1, 150 do
    books:insert({id, id % 3, id % 4 == 0 and box.NULL or 's' .. id % 11, id % 2 == 0 and 'in' or 'out', id % 7 - 3})
end
local members = space('members', {{'id', 'unsigned'}, {'card', 'string', is_nullable = true}, {'branch', 'string', is_nullable = true}},
    {{}, {parts = {'card'}, unique = true}, {parts = {'branch'}}})
for id = 1, 40 do
    members:insert({id, id > 38 and 'c' .. id or box.NULL, ({'main', 'north'})[id % 10] or box.NULL})
end
local events = space('events', {{'id', 'unsigned'}, {'kind', 'string'}}, {{}, {parts = {'kind'}}})
for id = 1, 12000 do
    events:insert({id, 'seen'})
end
local scans = space('scans', {{'id', 'unsigned'}, {'image', 'string'}}, {{}})
for id = 1, 20 do
    scans:insert({id, ('x'):rep(id > 8 and 800000 or 1)})
end
space('fines', {{'amount', 'decimal'}, {'card', 'uuid'}, {'rate', 'double'}, {'details', 'any'}},
    {{parts = {'card', 'amount'}}, {parts = {'amount'}}, {parts = {'rate'}}}, {
        {decimal.new('-0.050'), uuid.fromstr('6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234'), ffi.cast('double', 2), {days = {1, 9007199254740993ULL}}},
        {decimal.new('120'), uuid.fromstr('6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234'), 0.5, 0 / 0},
    })
space('kv', nil, {{type = 'hash', parts = {1, 'string'}}}, {{'a', 1}, {'b', 2.5}, {'c', 3, true}})
space('query', {{'id', 'unsigned'}, {'no', 'string'}, {'a: b #', 'string'}, {'имя', 'string'}, {'constructor', 'string'}},
    {{}}, {{18446744073709551615ULL, 'n', 'a', 'i', 'c'}})
space('old: books', nil, {{}}, {{1}})
space('книги', nil, {{}}, {{2}})
space('requests', nil, {{}}, {{3}})
space('books.bak', nil, {{}})
space('inbox', nil, {{}})
