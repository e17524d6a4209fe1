-- The spaces of a shop, which its owner has created on the console.
local function space(name, format, primary)
    box.schema.space.create(name, {format = format}):create_index('pk', primary)
    box.schema.user.grant('till', 'read,write', 'space', name)
    return box.space[name]
end

box.schema.user.create('till', {password = 'till-secret'})
local customers = space('customers', {{'id', 'unsigned'}, {'mail', 'string'}}, {sequence = true})
customers:create_index('by_mail', {parts = {'mail'}})
customers:insert({box.NULL, 'eva@example.org'})

local invoices = space('invoices', {{'code', 'string'}, {'customer_id', 'unsigned'}, {'sum', 'decimal'}, {'due', 'datetime'}, {'seal', 'varbinary'}},
    {type = 'hash', parts = {'code'}})
invoices:create_index('by_customer', {parts = {'customer_id'}, unique = false})
invoices:create_index('by_due', {parts = {'due'}, unique = false})
invoices:insert({'A:1', 1, require('decimal').new('7.50'), require('datetime').new({year = 2030, nsec = 5, tzoffset = 60}), require('varbinary').new('hi')})

space('sales', nil, {parts = {1, 'unsigned'}})
box.schema.func.create('opening_hours', {body = 'function() return "9 to 5" end'})
box.schema.role.grant('public', 'execute', 'function', 'opening_hours')
