-- Compares and converts rows from the change log, for operator/undo.lua. A logged row can be older than the current declaration of
-- its space in config.yaml. A field with `is_hidden` is stored, but not declared. `changes` is always {field number -> new value},
-- where box.NULL clears a field.
local buckets = require('records.catalog.buckets')
local fun = require('fun')
local msgpack = require('msgpack')
local rejections = require('records.write.rejections')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local task_clock = require('records.tasks.clock')
local values = require('records.values.values')
local wire = require('records.values.wire')

local undo_rows = {}

-- Applies to a logged row the migrations that the stored rows have had since it was logged: sets the bucket id and missing defaults,
-- clears erased fields, and converts values to new types.
-- A value that cannot be converted stays, and check_values() rejects it.
function undo_rows.migrate(space, row)
    -- An "existing" space belongs to another program, and is never migrated.
    if not row or space.is_existing then
        return row
    end

    local changes = {}
    for number, field in ipairs(space.fields) do
        if number == space.bucket_number then
            changes[number] = buckets.of_row(space, row)
        elseif row[number] == nil then
            changes[number] = stamps.choose_default(field)
        elseif field.entry.is_removed then
            changes[number] = box.NULL
        elseif field.type.convert ~= nil then
            changes[number] = field.type.convert(row[number])
        end
    end

    if next(changes) == nil then
        return row
    end
    return spaces.change(row, changes)
end

-- Encodes a value as a client would get it, so that values of any type can be compared as strings.
local function encode_for_comparison(field, value)
    if value == nil then
        value = field.default
    end
    return msgpack.encode(wire.value(field.type, value))
end

-- Returns the changes that turn a stored row into a logged row. Ignores hidden fields, and the times and authors that the leader sets.
-- `only` limits the comparison to a set of field numbers.
function undo_rows.find_changes(space, stored, logged, only)
    local changes = {}
    for number, field in ipairs(space.fields) do
        local value = logged[number]
        local is_set_by_leader = field.is_update_time or field.is_author or (field.defaults_to_now and value == nil)
        local is_compared = not is_set_by_leader and not field.is_hidden and (only == nil or only[number])
        if is_compared and encode_for_comparison(field, stored[number]) ~= encode_for_comparison(field, value) then
            if value == nil then
                changes[number] = box.NULL
            else
                changes[number] = values.for_index(field, value)
            end
        end
    end
    return changes
end

-- Adds the authors of a logged row to `changes`.
function undo_rows.add_authors(space, changes, logged)
    for _, field in ipairs(space.author_fields) do
        local author = logged[field.number]
        if author == nil then
            changes[field.number] = box.NULL
        else
            changes[field.number] = values.for_index(field, author)
        end
    end
end

-- Returns the changes that free the unique values which a stored row gives up by the changes `undone`. A required field takes its value
-- from `interim`, an earlier version of the row: the swap that is undone has needed such a value, too.
-- A row can also leave a key by its condition.
function undo_rows.free_unique_values(space, stored, undone, interim)
    local interim_values = undo_rows.find_changes(space, stored, interim or stored)
    local changes = {}
    -- Ranges need not be freed: they are tested after all writes.
    for _, unique in fun.filter(function(key) return key.range_name == nil end, space.unique_keys) do
        for _, column in ipairs(unique.conditional and unique.conditional.columns or {}) do
            if type(changes[column.number]) == 'nil' then
                changes[column.number] = interim_values[column.number]
            end
        end
        for _, field in ipairs(unique.fields) do
            if type(undone[field.number]) ~= 'nil' then
                changes[field.number] = field.is_nullable and box.NULL or interim_values[field.number]
            end
        end
    end
    return changes
end

-- True if both rows are nil, or if find_changes() finds no difference.
function undo_rows.is_same(space, stored, logged, only)
    if stored == nil or logged == nil then
        return stored == nil and logged == nil
    end
    return next(undo_rows.find_changes(space, stored, logged, only)) == nil
end

-- Returns why a client could not write this value now, or nil. In a hidden field, only the type is checked.
local function find_problem(field, value)
    if not field.is_hidden then
        local problem = values.check(field, wire.value(field.type, value))
        return problem
    end

    local has_changed_type = field.type.convert ~= nil
    if value ~= nil and has_changed_type and not field.type.has(value) then
        return 'must be of type ' .. field.type_name
    end
    return nil
end

-- Returns a rejection for the first invalid value that the undo writes, or nil. As in any update, only the fields in `changes` are
-- checked. `changes` is nil for a removed row that is inserted again: then all fields are checked.
function undo_rows.check_values(space, row, changes)
    for number, field in ipairs(space.fields) do
        -- type() tells box.NULL from nil, which == does not.
        local is_written = changes == nil or type(changes[number]) ~= 'nil'
        if is_written and number ~= space.bucket_number then
            local problem = find_problem(field, row[number])
            if problem then
                return rejections.invalid(('its former %s no longer fits the declaration: it %s'):format(field.name, problem))
            end
        end
    end
    return nil
end

-- Returns why the leader would remove a row as soon as the undo has written it, or nil. `changes` is as for check_values().
function undo_rows.explain_expiry(space, row, changes)
    local field = space.expires
    if field == nil or row[field.number] == nil or (changes ~= nil and changes[field.number] == nil) then
        return nil
    elseif field.type.less(field.type.at(task_clock.now()), row[field.number]) then
        return nil
    end
    return ('its former %s, %s, has passed, so it would expire at once'):format(field.name, wire.value(field.type, row[field.number]))
end

return undo_rows
