-- The write operation `upsert`: adds each row, or updates the stored row with the same unique key. write/steps.lua describes the
-- interface of an operation (parse, targets, apply). The arguments are:
--
--   by     the names of the fields of the unique key
--   rows   the rows to add
--   items  a list of {count, changes}, each for the next `count` rows. `changes` names the fields that an update sets, as
--          {name of a field -> boolean}: true takes the value from the row in `rows`, and false sets the field to null. In place of a
--          boolean, a list with one value gives an update another value than a new row
local constraints = require('records.write.constraints')
local indexes = require('records.catalog.indexes')
local new_rows = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local stored_rows = require('records.write.stored_rows')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local upsert = {arguments = validation.set({'by', 'rows', 'items'})}

local ITEM_KEYS = validation.set({'count', 'changes'})
-- An upsert has no optimistic locking.
local NO_EXPECTED_VALUES = {}

-- Returns a function that finds the stored row with the same values in these fields as a given row. Refuses the request unless
-- the fields are the primary key or a declared unique key without a condition.
local function new_row_finder(space, field_names)
    local names = table.concat(field_names, ', ')
    if names == indexes.names_of(space.key, ', ') then
        return function(row) return new_rows.find_same(space, row) end
    end
    -- While a key gets a collation, it is listed twice: without and with that collation.
    local keys = {}
    for _, unique in ipairs(space.unique_keys) do
        -- Only a unique index that config.yaml does not declare has a `definition` (catalog/served_space.lua).
        local is_declared = unique.definition == nil
        if is_declared and unique.conditional == nil and names == indexes.names_of(unique.fields, ', ') then
            table.insert(keys, unique)
        end
    end
    if #keys == 0 then
        validation.refuse('an upsert of %s by %s', space.name, names)
    end
    return function(row)
        for _, unique in ipairs(keys) do
            local stored_row = constraints.find_duplicate(space, unique, row)
            if stored_row ~= nil then
                return stored_row
            end
        end
        return nil
    end
end

-- Returns {the value as it is stored}, for a choice that is {a value from the gateway}.
local function parse_own_value(field, choice)
    local problem, stored = values.check(field, choice[1])
    if problem ~= nil then
        validation.refuse('this change of %s', field.name)
    end
    return {stored}
end

-- Validates the `changes` of an item. Returns them as {field number -> true to take the given value, false to set null, or {value}}.
local function parse_choices(space, item)
    validation.check_keys(item, ITEM_KEYS, 'a write')
    validation.check_keys(item.changes, space.by_name, 'a write')
    local choices = {}
    for name, has_value in pairs(item.changes) do
        local field = space.by_name[name]
        local clears_required_field = not has_value and not field.is_nullable
        if stored_rows.is_fixed(space, field) or clears_required_field then
            validation.refuse('this change of %s', name)
        end
        if not has_value and values.replaces_null(field) then
            has_value = {box.NULL}
        end
        choices[field.number] = type(has_value) == 'table' and parse_own_value(field, has_value) or has_value
    end
    return choices
end

-- Returns {field number -> value} for the update of a stored row.
local function build_changes(row, choices)
    local changes = table.new(#row, 0)
    for number = 1, #row do
        if choices[number] == true then
            changes[number] = row[number]
        elseif choices[number] == false then
            changes[number] = box.NULL
        elseif choices[number] ~= nil then
            changes[number] = choices[number][1]
        end
    end
    return changes
end

-- Parses the rows like an addition. Each row becomes a "write", its state during the transaction, which also gets what it needs to
-- become an update instead. Returns the writes, and the problem of the first invalid value, if any; the list of writes then ends early.
-- All operations get the same parameters. An upsert needs neither the third nor the fourth (the reference to a nested write's parent).
-- `is_trial` is true if the rows are only checked, and not written.
function upsert.parse(space, given, _, _, declaration_hash, is_trial)
    local find_stored_row = new_row_finder(space, given.by)
    local writes, problem = new_rows.add.parse(space, given, nil, nil, declaration_hash, is_trial)

    local row_count = 0
    for _, item in ipairs(given.items) do
        local choices = parse_choices(space, item)
        local last = math.min(#writes, row_count + item.count)
        for i = row_count + 1, last do
            local write = writes[i]
            write.expected = NO_EXPECTED_VALUES
            write.find = find_stored_row
            write.changes = build_changes(write.row, choices)
        end
        row_count = row_count + item.count
    end

    if row_count ~= #given.rows then
        validation.refuse('an upsert of %d rows with changes for %d', #given.rows, row_count)
    end
    return writes, problem
end

upsert.targets = new_rows.add.targets

-- Adds or updates one row. Returns the row, or nil and a rejection. Sets `write.id` to the id of the stored row, or to nil for an
-- addition. A row that the caller cannot see is not updated: the addition then fails as a duplicate.
local function upsert_row(space, write)
    local stored_row = stored_rows.if_visible(space, write, write.find(write.row))
    write.id = stored_row and wire.id(space.key, stored_row)
    if write.id == nil then
        return new_rows.add_row(space, write)
    elseif next(write.changes) ~= nil then
        return stored_rows.update_row(space, write, stored_row)
    end

    -- Nothing changes, but the row-level rules must still allow the write.
    local rejection = write.guard and write.guard:check_update(space, stored_row, stored_row, write.id)
    if rejection ~= nil then
        return nil, rejection
    end
    return stored_row, nil
end

-- Upserts all rows, and returns the reply. Its `added` lists the positions of the rows that were added, from 0.
function upsert.apply(space, writes, progress)
    local reply = rejections.change_all(upsert_row, space, writes, progress)
    if reply.status == 'ok' then
        reply.added = {}
        for i, write in ipairs(writes) do
            if write.id == nil then
                table.insert(reply.added, i - 1)
            end
        end
    end
    return reply
end

return upsert
