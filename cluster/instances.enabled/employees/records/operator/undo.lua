-- The step of `employee-gateway undo`, which src/admin/history/undo-plan.ts has planned: gives rows the values that they had
-- before an entry of the log. A removed row returns byte for byte, also with fields that are not declared.
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local dependents = require('records.write.dependents')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local indexes = require('records.catalog.indexes')
local log = require('records.changes.log')
local msgpack = require('msgpack')
local recorder = require('records.changes.recorder')
local rejections = require('records.write.rejections')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local steps = require('records.operator.steps')
local targets = require('records.write.targets')
local values = require('records.values.values')
local wire = require('records.values.wire')
local write_pause = require('records.storage.write_pause')

local CHANGED, EXPIRED, MOVED = {code = 'CHANGED'}, {code = 'EXPIRED'}, {code = 'MOVED'}

-- Does to a logged row what releases have done to the stored ones since. A value that cannot be converted stays, for check_values().
local function as_of_today(space, row)
    local changes = {}
    for number, field in ipairs(row and not space.is_existing and space.fields or {}) do
        if number == space.bucket_number then
            changes[number] = buckets.of_row(space, row)
        elseif row[number] == nil then
            changes[number] = stamps.default_of(field)
        elseif field.entry.is_removed then
            changes[number] = box.NULL
        elseif field.type.convert ~= nil then
            changes[number] = field.type.convert(row[number])
        end
    end
    return next(changes) and spaces.change(row, changes) or row
end

local function shown(field, value)
    if value == nil then
        value = field.default
    end
    return msgpack.encode(wire.value(field.type, value))
end

-- {field number -> value of `wanted`} where a stored row differs from a logged one. Times that the leader sets do not count.
local function differences(space, row, wanted)
    local changes = {}
    for number, field in ipairs(space.fields) do
        local stored, value = row[number], wanted[number]
        local is_stamp = field.is_update_time or (field.defaults_to_now and value == nil)
        if not is_stamp and not field.is_hidden and shown(field, stored) ~= shown(field, value) then
            changes[number] = value == nil and box.NULL or values.for_index(field, value)
        end
    end
    return changes
end

local function is_same(space, row, logged)
    return row == nil and logged == nil or row ~= nil and logged ~= nil and next(differences(space, row, logged)) == nil
end

-- `given` is {space, first, last, finding}: the numbers of the oldest change to undo, unless another shard has it, and of
-- the newest of its row; with sharding, what write/targets.lua needs. Returns an item, with a `rejection` if its row stays.
local function prepare(given, catalog, hold)
    if given.first == nil then
        return {rejection = MOVED}
    end
    local space = catalog:find(given.space)
    local first, last = log.exact_rows(space.name, given.first), log.exact_rows(space.name, given.last)
    if first == nil or last == nil or space.write_obstacle ~= nil then
        return {rejection = space.write_obstacle and rejections.invalid(space.write_obstacle) or EXPIRED}
    end
    local item = {space = space, wanted = first.previous, expected = last.row}
    item.key = space.key_definition:extract_key(first.previous or first.row)
    item.known = constraints.look_ahead(space, item.wanted or {})
    item.is_referenced = item.wanted == nil and constraints.is_referenced(space, item.key, true)
    if buckets.is_on() then
        for _, row in pairs({item.wanted, item.expected}) do
            item.rejection = not hold(buckets.of_values(space, row)) and MOVED or item.rejection
        end
        targets.prepare({space = space, write = item, values = item.wanted or {}}, given.finding, hold)
    end
    return item
end

-- Why a client could not write this value today, or nil. A field that is not declared has only its type.
local function find_problem(field, value)
    if not field.is_hidden then
        return (values.check(field, wire.value(field.type, value)))
    elseif value ~= nil and field.type.convert ~= nil and not field.type.has(value) then
        return 'must be of type ' .. field.type_name
    end
    return nil
end

-- Returns a rejection for the first invalid value that the undo writes, or nil. `changes` is nil for a row that returns. As in any
-- update, the values that stay are not checked.
local function check_values(space, row, changes)
    for number, field in ipairs(space.fields) do
        local is_written = changes == nil or type(changes[number]) ~= 'nil'
        local problem = is_written and number ~= space.bucket_number and find_problem(field, row[number])
        if problem then
            return rejections.invalid(('its former %s no longer fits the declaration: it %s'):format(field.name, problem))
        end
    end
    return nil
end

-- Returns true, or nil and a rejection.
local function put_back(space, item)
    local stored = indexes.get(space.name, item.key)
    item.stored, item.written = stored, nil
    if is_same(space, stored, item.wanted) then
        return true
    elseif not is_same(space, stored, item.expected) then
        return nil, CHANGED
    elseif item.wanted == nil then
        dependents.delete(space, stored)
        -- A trigger can keep the row.
        return indexes.get(space.name, item.key) == nil or nil
    end
    local changes = stored and differences(space, stored, item.wanted)
    local row = stored and spaces.change(stored, changes) or item.wanted
    row = as_of_today(space, spaces.change(row, stamps.advance(space, row, {})))
    local rejection = check_values(space, row, changes) or constraints.check_indexes(space, row, stored)
    if rejection ~= nil then
        return nil, rejection
    end
    item.written = box.space[space.name]:replace(row)
    return item.written
end

local function check_references(item)
    if item.written ~= nil then
        return constraints.check_references(item.space, item.written, item.stored, item.known)
    end
    local is_removed = item.wanted == nil and item.stored ~= nil
    local user = is_removed and (item.is_referenced or constraints.is_referenced(item.space, item.key, false))
    return user and rejections.in_use(item.space, nil, user) or nil
end

-- One transaction. References are checked last, so rows can refer to each other. If a row fails, it returns false without a
-- commit: the others must be checked again without it.
local function attempt(items)
    local is_valid = true
    local transaction = recorder.begin({box.session.user(), 'undo'})
    for _, item in ipairs(items) do
        if item.rejection == nil then
            item.rejection = select(2, rejections.catch(put_back, item.space, item))
            is_valid = is_valid and item.rejection == nil
        end
    end
    for _, item in ipairs(items) do
        if item.rejection == nil then
            item.rejection = check_references(item)
            is_valid = is_valid and item.rejection == nil
        end
    end
    if is_valid then
        recorder.commit(transaction)
    else
        box.rollback()
    end
    return is_valid
end

local function apply(request, held)
    local function hold(bucket)
        held[bucket] = held[bucket] or buckets.hold(bucket) or nil
        return held[bucket]
    end
    local items, results = {}, {}
    for i, given in ipairs(request.rows) do
        write_pause.wait(spaces.catalog(request.hash).stored_names[given.space])
        items[i] = prepare(given, spaces.catalog(request.hash), hold)
    end
    while not attempt(items) do
        fiber.yield()
    end
    for i, item in ipairs(items) do
        results[i] = item.rejection or box.NULL
    end
    return results
end

return {
    -- `request` is {hash, rows}. Returns for each row null, or why it stays as it is. Idempotent.
    apply = steps.writing(function(request)
        local held = {}
        return fibers.finally(function()
            for bucket in pairs(held) do
                buckets.release(bucket)
            end
        end, apply, request, held)
    end),
}
