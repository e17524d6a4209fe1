-- The step `upsert` (write/steps.lua). `by` names the fields of a unique key. Each of its `rows` is added, unless a stored one has the
-- same values in that key. Each of its `items`, {count, changes}, tells for the next `count` rows what the stored one gets then:
-- {name of a field -> true for the value of the row, false for null}.
local constraints = require('records.write.constraints')
local indexes = require('records.catalog.indexes')
local new_rows = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local stored_rows = require('records.write.stored_rows')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local upsert = {arguments = validation.set({'by', 'rows', 'items'})}

local ITEM = validation.set({'count', 'changes'})
local ANY_VALUES = {}

-- Returns the function that finds the stored row for a new one.
local function finder_of(space, names)
    if names == indexes.names_of(space.key, ', ') then
        return function(row) return new_rows.find_same(space, row) end
    end
    for _, unique in ipairs(space.unique_keys) do
        if unique.definition == nil and names == indexes.names_of(unique.fields, ', ') then
            return function(row) return constraints.find_duplicate(space, unique, row) end
        end
    end
    validation.refuse('an upsert of %s by %s', space.name, names)
end

-- Returns the `changes` of an item by field number.
local function parse_choices(space, item)
    validation.check_keys(item, ITEM, 'a write')
    validation.check_keys(item.changes, space.by_name, 'a write')
    local choices = {}
    for name, has_value in pairs(item.changes) do
        local field = space.by_name[name]
        if stored_rows.is_fixed(space, field) or not (has_value or field.is_nullable) then
            validation.refuse('this change of %s', name)
        end
        choices[field.number] = has_value
    end
    return choices
end

local function changes_of(row, choices)
    local changes = table.new(#row, 0)
    for number = 1, #row do
        if choices[number] == true then
            changes[number] = row[number]
        elseif choices[number] == false then
            changes[number] = box.NULL
        end
    end
    return changes
end

function upsert.parse(space, given, _, _, hash, is_trial)
    local find, count = finder_of(space, table.concat(given.by, ', ')), 0
    local writes, problem = new_rows.add.parse(space, given, nil, nil, hash, is_trial)
    for _, item in ipairs(given.items) do
        local choices = parse_choices(space, item)
        for i = count + 1, math.min(#writes, count + item.count) do
            writes[i].expected, writes[i].find, writes[i].changes = ANY_VALUES, find, changes_of(writes[i].row, choices)
        end
        count = count + item.count
    end
    if count ~= #given.rows then
        validation.refuse('an upsert of %d rows with changes for %d', #given.rows, count)
    end
    return writes, problem
end

upsert.targets = new_rows.add.targets

-- A row that the caller cannot see is not updated: adding the new one then fails as a duplicate.
local function upsert_row(space, write)
    local found = stored_rows.if_visible(space, write, write.find(write.row))
    write.id = found and wire.id(space.key, found)
    if write.id == nil then
        return new_rows.add_row(space, write)
    elseif next(write.changes) ~= nil then
        return stored_rows.update_row(space, write, found)
    end
    local rejection = write.guard and write.guard:check(space, found, write.id)
    return rejection == nil and found or nil, rejection
end

-- The reply has the places of the `added` rows, from 0.
function upsert.apply(space, writes, progress)
    local reply = rejections.change_all(upsert_row, space, writes, progress)
    if reply.status == 'ok' then
        reply.added = {}
        for i, write in ipairs(writes) do
            reply.added[#reply.added + 1] = write.id == nil and i - 1 or nil
        end
    end
    return reply
end

return upsert
