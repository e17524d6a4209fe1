-- The write operations: add, update, remove, and a batch of these. parse() validates the arguments before the
-- transaction, and returns a function to run inside it.
--
-- The transaction does not yield before its commit, so its checks still hold at the commit: a row never refers to a row
-- that a concurrent transaction removes (test/cluster/spaces/references.test.ts).
local declaration = require('records.declaration')
local ids = require('records.ids')
local spaces = require('records.spaces')
local validation = require('records.validation')
local write_pause = require('records.write_pause')

local operations = {}

-- Per transaction: about 2 ms of Tarantool's thread.
local MAX_ROWS = 100

-- Returns a rejection with a code such as EMPLOYEE_EXISTS, for the space `employees`.
local function rejected(space_name, suffix, details)
    details.status = 'rejected'
    details.code = spaces.declared[space_name].singular:upper() .. suffix
    return details
end

-- Returns a key that is the same for equal values; nil for null.
local function key_of(field, value)
    return value ~= nil and field.type.key(value) or nil
end

-- Returns another row with this value. Uses the sort index, because the unique index can be missing (records/contradictions.lua).
local function find_duplicate(space, field, value, id)
    for _, form in ipairs(field.type.forms and field.type.forms(value) or {value}) do
        for _, row in ipairs(box.space[space.name].index[field.name]:select({form}, {limit = 2})) do
            if row[1] ~= id then
                return row
            end
        end
    end
    return nil
end

-- Returns a rejection for a duplicate in a unique field, or a dangling reference. `place` is the row's index in the
-- request. Values unchanged from `previous` are not checked: a row that is older than a constraint must stay editable.
local function check_constraints(space, row, place, previous)
    for number, field in ipairs(space.fields) do
        local value, target = row[number], field.references
        local is_new = value ~= nil and (previous == nil or key_of(field, previous[number]) ~= key_of(field, value))
        local other = is_new and field.is_unique and find_duplicate(space, field, value, row[1])
        if other then
            return rejected(space.name, '_EXISTS', {id = other[1], field = field.name, place = place})
        end
        -- A row may refer to itself.
        if is_new and target ~= nil and not (target == space.name and value == row[1]) and box.space[target]:get(value) == nil then
            return rejected(target, '_NOT_FOUND', {id = value, field = field.name, place = place})
        end
    end
    return nil
end

local function is_referenced(space, id)
    for _, referrer in ipairs(space.referrers) do
        for _, row in box.space[referrer.space].index[referrer.field]:pairs({id}) do
            if referrer.space ~= space.name or row[1] ~= id then
                return true
            end
        end
    end
    return false
end

local function add(space, rows)
    local added = {}
    for i, given in ipairs(rows) do
        local row = table.copy(given)
        if row[1] == nil then
            row[1] = ids.next(space)
            if row[1] == nil then
                return {status = 'rejected', code = 'IDS_EXHAUSTED'}
            end
        elseif box.space[space.name]:get(row[1]) ~= nil then
            return rejected(space.name, '_EXISTS', {id = row[1], place = i - 1})
        end
        local conflict = check_constraints(space, row, i - 1)
        if conflict ~= nil then
            return conflict
        end
        table.insert(added, box.space[space.name]:insert(row))
    end
    return {status = 'ok', rows = spaces.to_wire(space, added)}
end

-- `expected` is a list of {field, key}: the values that the row must still have.
local function update(space, id, changes, expected)
    local row = box.space[space.name]:get(id)
    if row == nil then
        return rejected(space.name, '_NOT_FOUND', {id = id})
    end
    for _, wanted in ipairs(expected) do
        local field, value = wanted.field, row[wanted.field.number]
        if value == nil then
            value = field.default
        end
        if key_of(field, value) ~= wanted.key then
            return rejected(space.name, '_CHANGED', {id = id})
        end
    end
    local changed = spaces.change(space, row, changes)
    return check_constraints(space, changed, nil, row)
        or {status = 'ok', rows = spaces.to_wire(space, {box.space[space.name]:replace(changed)})}
end

local function remove(space, id)
    if is_referenced(space, id) then
        return rejected(space.name, '_IN_USE', {id = id})
    end
    local row = box.space[space.name]:delete(id)
    if row == nil then
        return rejected(space.name, '_NOT_FOUND', {id = id})
    end
    ids.retire(space, row[1])
    return {status = 'ok', rows = spaces.to_wire(space, {row})}
end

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

-- One parser per operation. Each returns a function that applies the write, or nil and a message about an invalid value.
local parse = {}

local function invalid(field, problem)
    return nil, ('this %s: it %s'):format(field.name, problem)
end

function parse.add(space, given)
    local rows = {}
    for i, values in ipairs(given.rows) do
        validation.check_keys(values, space.fields, 'a write')
        local row, problems = declaration.parse_row(space.fields, values)
        local number, problem = next(problems)
        if problem ~= nil then
            return invalid(space.fields[number], problem)
        end
        rows[i] = row
    end
    if #rows < 1 or #rows > MAX_ROWS then
        validation.refuse('an add of %d rows', #rows)
    end
    return function() return add(space, rows) end
end

function parse.remove(space, given)
    return function() return remove(space, given.id) end
end

function parse.update(space, given)
    validation.check_keys(given.changes, space.by_name, 'a write')
    validation.check_keys(given.expected, space.by_name, 'a write')
    local changes, expected = {}, {}
    for name, value in pairs(given.changes) do
        local field = space.by_name[name]
        local problem, stored = declaration.check_value(field, value)
        if problem ~= nil then
            return invalid(field, problem)
        end
        table.insert(changes, {'=', field.number, stored == nil and box.NULL or stored})
    end
    for name, value in pairs(given.expected or {}) do
        local field = space.by_name[name]
        -- False for a value that no row can have.
        local key = value ~= nil and (key_of(field, field.type.parse(value)) or false) or nil
        table.insert(expected, {field = field, key = key})
    end
    return function() return update(space, given.id, changes, expected) end
end

local ARGUMENTS = {
    add = validation.set({'rows'}),
    update = validation.set({'id', 'changes', 'expected'}),
    remove = validation.set({'id'}),
    batch = validation.set({'writes'}),
}
local WRITE = validation.set({'space', 'operation', 'arguments'})

local function parse_write(write)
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
    if ARGUMENTS[operation].id then
        local id = write.arguments.id
        local problem = (id == nil or type(id) == 'string') and 'must be a number' or declaration.check_value(space.fields[1], id)
        if problem ~= nil then
            return invalid(space.fields[1], problem)
        end
    end
    return parse[operation](space, write.arguments)
end

-- The gateway computes a batch from rows that can change before a retry. An invalid batch is therefore rejected inside
-- the transaction, so that every retry gets the stored outcome of the first attempt.
function parse.batch(_, given)
    if #given.writes > MAX_ROWS then
        return function() return {status = 'rejected', code = 'TOO_MANY_WRITES'} end
    end
    local writes = {}
    for i, write in ipairs(given.writes) do
        validation.check_keys(write, WRITE, 'a write')
        writes[i] = parse_write(write)
        if writes[i] == nil then
            return function() return {status = 'rejected', code = 'INVALID_WRITE', id = write.arguments.id} end
        end
    end
    return function() return apply_all(writes) end
end

-- Returns the function that applies a write. The gateway validates values too, so an invalid value means that its
-- declaration differs from this node's.
function operations.parse(write)
    local apply, problem = parse_write(write)
    return apply or validation.refuse('%s', problem)
end

return operations
