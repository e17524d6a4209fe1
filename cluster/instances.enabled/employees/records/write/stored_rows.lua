-- Adds, updates and removes rows, in the open transaction. Each function returns the reply.
--
-- The transaction does not yield before its commit, so its checks still hold at the commit: a row never refers to a row
-- that a concurrent transaction removes (test/cluster/spaces/references.test.ts). Vinyl yields, and aborts on a conflict.
local binary = require('records.values.binary')
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local new_keys = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local sharded_ids = require('records.write.sharded_ids')
local spaces = require('records.catalog.spaces')
local values = require('records.values.values')
local wire = require('records.values.wire')

-- add_row(), update(), delete() and remove() return the row, or nil and a rejection. `write.known` is from constraints.look_ahead().
local function add_row(space, write)
    local row = table.copy(write.row)
    local rejection = rejections.join(new_keys.complete(space, row, write), constraints.check(space, row, nil, write.known))
    if rejection ~= nil then
        return nil, rejection
    end
    return box.space[space.name]:insert(binary.pack(row))
end

-- `expected` is a list of {field, key}: the values that the row must still have.
local function has_values(row, expected)
    for _, wanted in ipairs(expected) do
        local field, value = wanted.field, row[wanted.field.number]
        if value == nil then
            value = field.default
        end
        if (value ~= nil and (not field.type.has(value) or field.type.key(value)) or nil) ~= wanted.key then
            return false
        end
    end
    return true
end

-- A client that edits a JSON value sends all of it back, which would change the type of the parts that JSON lacks.
local function check_json(space, row, changes)
    for number, value in pairs(changes) do
        local field = space.fields[number]
        local part = value ~= nil and field.type.shown_as_text and field.type.shown_as_text(row[number])
        if part then
            return rejections.invalid(('the stored %s has %s, which JSON would turn into a string; change it in Tarantool')
                :format(field.name, part))
        end
    end
    return nil
end

-- An id without the sharding key can match a row of a bucket that arrives or has left.
local function find(space, write)
    local row = indexes.get(space.name, write.key)
    return row and (space.sharding_key == nil or write.held[buckets.of_row(space, row)]) and row
end

local function update(space, write)
    local row = find(space, write)
    local rejection = row and check_json(space, row, write.changes)
    if rejection ~= nil then
        return nil, rejection
    elseif row == nil or not has_values(row, write.expected) then
        return nil, rejections.of_row(space, row == nil and '_NOT_FOUND' or '_CHANGED', {id = write.id})
    end
    local changed = spaces.change(row, write.changes)
    rejection = constraints.check(space, changed, row, write.known)
    if rejection ~= nil then
        return nil, rejection
    end
    return box.space[space.name]:replace(changed)
end

local function check_unreferenced(space, write)
    local is_referenced = write.is_referenced or constraints.is_referenced(space, write.key, space.is_vinyl)
    return is_referenced and rejections.of_row(space, '_IN_USE', {id = write.id}) or nil
end

local function delete(space, write)
    local row = find(space, write)
    if row == nil or not has_values(row, write.expected) then
        return nil, rejections.of_row(space, row == nil and '_NOT_FOUND' or '_CHANGED', {id = write.id})
    end
    -- Vinyl finds the row only by the bytes that it has stored.
    box.space[space.name]:delete(space.key_definition:extract_key(row))
    if space.has_serial_ids then
        local generator = space.sharding_key and sharded_ids or ids
        generator.retire(space, row[1])
    end
    -- A trigger can keep the row.
    return not (space.is_existing and indexes.get(space.name, write.key)) and row or nil
end

local function remove(space, write)
    local rejection = check_unreferenced(space, write)
    if rejection ~= nil then
        return nil, rejection
    end
    return delete(space, write)
end

-- Adds the conflicts of the rows after a rejected one. They are not inserted: that would use up ids, and call triggers.
local function check_remaining(space, writes, rejection)
    local is_listed = {}
    for i, write in ipairs(writes) do
        local row = write.row
        if i - 1 > rejection.place then
            local has_target = table.copy(write.known or {})
            for _, field in ipairs(space.fields) do
                if field.references == space.name then
                    has_target[field] = is_listed[values.key_of({field}, row)] or has_target[field]
                end
            end
            rejections.join(rejection, new_keys.check_unused(space, row, write), i - 1)
            rejections.join(rejection, constraints.check(space, row, nil, has_target), i - 1)
        end
        local key = values.key_of(space.key, row)
        if key ~= nil then
            is_listed[key] = true
        end
    end
    return rejection
end

local function add(space, writes)
    local added, rejection = {}, nil
    for i, write in ipairs(writes) do
        added[i], rejection = rejections.catch(add_row, space, write)
        if rejection ~= nil then
            return check_remaining(space, writes, rejections.join(nil, rejection, i - 1))
        end
    end
    return {status = 'ok', rows = wire.rows(space, added)}
end

local function of_one_row(change)
    return function(space, write)
        local row, rejection = rejections.catch(change, space, write)
        return rejection or {status = 'ok', rows = wire.rows(space, {row})}
    end
end

-- Continues after a rejection, to report all of them. The caller then rolls back.
local function change_all(change, space, writes)
    local rows, first = {}, nil
    for i, write in ipairs(writes) do
        local row, rejection = rejections.catch(change, space, write)
        rows[i], first = row, rejections.join(first, rejection, i - 1)
    end
    return first or {status = 'ok', rows = wire.rows(space, rows)}
end

local function update_many(space, writes)
    return change_all(update, space, writes)
end

-- References are checked last, so the rows can refer to each other.
local function remove_many(space, writes)
    local reply, rejection = change_all(delete, space, writes), nil
    for i, write in ipairs(reply.status == 'ok' and writes or {}) do
        rejection = rejections.join(rejection, check_unreferenced(space, write), i - 1)
    end
    return rejection or reply
end

return {add = add, update = of_one_row(update), remove = of_one_row(remove), update_many = update_many, remove_many = remove_many}
