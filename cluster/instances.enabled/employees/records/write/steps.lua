-- The write operations: add, update and remove, of one row or many, and a batch of these. parse() validates the arguments
-- before the transaction, and returns a function to run inside it.
local constraints = require('records.write.constraints')
local new_keys = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local row_writes = require('records.write.stored_rows')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')
local write_pause = require('records.storage.write_pause')

local operations = {}

-- Per transaction: about 2 ms of Tarantool's thread.
local MAX_ROWS = 100

-- Returns the rows of each write, or the first rejection; the caller then rolls back all writes.
local function apply_all(writes)
    local rows = {}
    for i, apply in ipairs(writes) do
        local reply = apply()
        if reply.status ~= 'ok' then
            reply.place = i - 1
            return reply
        end
        rows[i] = reply.rows
    end
    return {status = 'ok', rows = rows}
end

-- One parser per operation. Each returns a function that applies the write, or nil and the result of invalid() below.
-- With sharding, it also adds its rows to the list `targets`: write/targets.lua.
local parse = {}

local function add_target(targets, space, write)
    if targets ~= nil and write ~= nil then
        write.space, write.known = space, write.known or {}
        table.insert(targets, write)
    end
end

-- A value that only this Tarantool lacks is an error of the input, not a sign of another declaration.
local function invalid(field, problem, value, place)
    local lack = values.lack(field, value)
    if lack then
        return nil, rejections.join(nil, rejections.invalid(('%s cannot be %s: %s'):format(field.name, value, lack)), place)
    end
    return nil, ('this %s: it %s'):format(field.name, problem)
end

function parse.add(space, given, targets)
    local rows = {}
    for i, row_values in ipairs(given.rows) do
        row_values = wire.parse_row(space, row_values)
        validation.check_keys(row_values, space.fields, 'a write')
        local row, problems = values.parse_row(space.fields, row_values)
        if space.bucket_field ~= nil then
            problems[space.bucket_field.number] = nil
        end
        local number, problem = next(problems)
        if problem ~= nil then
            return invalid(space.fields[number], problem, row_values[number], i - 1)
        end
        new_keys.check(space, row)
        rows[i] = {row = row, known = constraints.look_ahead(space, row)}
        add_target(targets, space, rows[i])
    end
    if #rows < 1 or #rows > MAX_ROWS then
        validation.refuse('an add of %d rows', #rows)
    end
    return function() return space.add_obstacle and rejections.invalid(space.add_obstacle) or row_writes.add(space, rows) end
end

-- Returns why no row can have this id, or nil and its key.
local function parse_id(space, id)
    local field, key = space.key[1], wire.parse_id(space, id)
    if field.is_serial then
        return (id == nil or type(id) == 'string') and 'must be a number' or values.check(field, id), key
    end
    return key == nil and 'must have the type of the key' or nil, key
end

-- Returns what an update and a removal have in common, or nil and a message, like the two functions below.
local function parse_target(space, given, place)
    local problem, key = parse_id(space, given.id)
    if problem ~= nil then
        local field, value = select(2, wire.parse_id(space, given.id))
        return invalid(field or space.key[1], problem, value, place)
    end
    validation.check_keys(given.expected, space.by_name, 'a write')
    local expected = {}
    for name, value in pairs(given.expected or {}) do
        local field = space.by_name[name]
        local wanted = {field = field}
        if value ~= nil then
            local parsed = field.type.parse(value)
            -- False for a value that no row can have.
            wanted.key = parsed ~= nil and field.type.key(parsed)
        end
        table.insert(expected, wanted)
    end
    return {id = given.id, key = key, expected = expected}
end

local function parse_removal(space, given, place)
    local write, message = parse_target(space, given, place)
    if write ~= nil then
        write.is_referenced = constraints.is_referenced(space, write.key, not space.is_vinyl)
    end
    return write, message
end

local function decides_bucket(space, field)
    for _, part in ipairs(space.sharding_key) do
        if part.number == field.number then
            return true
        end
    end
    return field.number == space.bucket_number
end

local function parse_update(space, given, place)
    local write, message = parse_target(space, given, place)
    if write == nil then
        return nil, message
    end
    validation.check_keys(given.changes, space.by_name, 'a write')
    local changes = {}
    for name, value in pairs(given.changes) do
        local field = space.by_name[name]
        local problem, stored = values.check(field, value)
        if problem ~= nil or field.is_key or (space.sharding_key ~= nil and decides_bucket(space, field)) then
            return invalid(field, problem or 'belongs to the key', value, place)
        end
        changes[field.number] = stored == nil and box.NULL or stored
    end
    write.changes, write.known = changes, constraints.look_ahead(space, changes)
    return write
end

local function of_one_row(parse_row, apply)
    return function(space, given, targets)
        local write, message = parse_row(space, given, 0)
        add_target(targets, space, write)
        return write and function() return apply(space, write) end, message
    end
end

local function of_many_rows(parse_row, apply, keys)
    return function(space, given, targets)
        if #given.items < 1 or #given.items > MAX_ROWS then
            validation.refuse('a write of %d rows', #given.items)
        end
        local writes, message = {}, nil
        for i, item in ipairs(given.items) do
            validation.check_keys(item, keys, 'a write')
            writes[i], message = parse_row(space, item, i - 1)
            if message ~= nil then
                return nil, message
            end
            add_target(targets, space, writes[i])
        end
        return function() return apply(space, writes) end
    end
end

local ARGUMENTS = {
    add = validation.set({'rows'}),
    update = validation.set({'id', 'changes', 'expected'}),
    remove = validation.set({'id', 'expected'}),
    update_many = validation.set({'items'}),
    remove_many = validation.set({'items'}),
    batch = validation.set({'writes'}),
}
local WRITE = validation.set({'space', 'operation', 'arguments'})

parse.update = of_one_row(parse_update, row_writes.update)
parse.remove = of_one_row(parse_removal, row_writes.remove)
parse.update_many = of_many_rows(parse_update, row_writes.update_many, ARGUMENTS.update)
parse.remove_many = of_many_rows(parse_removal, row_writes.remove_many, ARGUMENTS.remove)

local function parse_write(write, targets)
    if write.space ~= nil then
        write_pause.wait(write.space)
    end
    local operation, space = write.operation, spaces.find(write.space)
    if ARGUMENTS[operation] == nil then
        validation.refuse('the operation %s', operation)
    end
    if operation ~= 'batch' and space == nil then
        validation.refuse('the space %s', write.space)
    end
    validation.check_keys(write.arguments, ARGUMENTS[operation], 'a write')
    if space ~= nil and space.write_obstacle ~= nil then
        validation.lack(space.write_obstacle)
    end
    return parse[operation](space, write.arguments, targets)
end

-- True if a valid write changes vinyl spaces.
function operations.is_vinyl(write)
    local writes = write.arguments.writes
    local existing = box.space[(writes and writes[1] or write).space]
    return existing ~= nil and existing.engine == 'vinyl'
end

-- The gateway computes a batch from rows that can change before a retry. An invalid batch is therefore rejected inside
-- the transaction, so that every retry gets the stored outcome of the first attempt.
function parse.batch(_, given, targets)
    if #given.writes > MAX_ROWS then
        return function() return {status = 'rejected', code = 'TOO_MANY_WRITES'} end
    end
    local writes = {}
    for i, write in ipairs(given.writes) do
        validation.check_keys(write, WRITE, 'a write')
        writes[i] = parse_write(write, targets)
        if writes[i] == nil then
            return function() return {status = 'rejected', code = 'INVALID_WRITE', id = write.arguments.id} end
        elseif operations.is_vinyl(write) ~= operations.is_vinyl(given.writes[1]) then
            validation.lack(('one transaction cannot write to %s and %s: their engines differ'):format(given.writes[1].space, write.space))
        end
    end
    return function() return apply_all(writes) end
end

-- Returns the function that applies a write. The gateway validates values too, so an invalid value means that its
-- declaration differs from this node's.
function operations.parse(write, targets)
    local apply, problem = parse_write(write, targets)
    if type(problem) == 'table' then
        error(problem, 0)
    end
    return apply or validation.refuse('%s', problem)
end

return operations
