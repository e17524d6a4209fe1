-- The step `upsert` (write/steps.lua). `by` names the fields of a unique key. Each of its `items` is {row, changes}: the changes
-- are for the stored row that has the same values in that key as `row`; without one, `row` is added.
local constraints = require('records.write.constraints')
local indexes = require('records.catalog.indexes')
local new_rows = require('records.write.new_rows')
local rejections = require('records.write.rejections')
local stored_rows = require('records.write.stored_rows')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local upsert = {arguments = validation.set({'by', 'items'})}

local ITEM = validation.set({'row', 'changes'})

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

function upsert.parse(space, given)
    local find, rows = finder_of(space, table.concat(given.by, ', ')), {}
    for i, item in ipairs(given.items) do
        validation.check_keys(item, ITEM, 'a write')
        rows[i] = item.row
    end
    local writes, problem = new_rows.add.parse(space, {rows = rows})
    for i, write in ipairs(writes) do
        write.expected, write.find = {}, function() return find(write.row) end
        if problem == nil then
            write.changes, problem = stored_rows.parse_changes(space, given.items[i].changes, i - 1)
        end
    end
    return writes, problem
end

upsert.targets = new_rows.add.targets

-- A row that the caller cannot see is not updated: adding the new one then fails as a duplicate.
local function upsert_row(space, write)
    local found = write.find()
    write.key = found and space.key_definition:extract_key(found)
    write.id = found and stored_rows.find(space, write) and wire.id(space.key, found)
    if write.id == nil then
        return new_rows.add_row(space, write)
    elseif next(write.changes) ~= nil then
        return stored_rows.update_row(space, write)
    end
    local rejection = write.guard and write.guard:check(space, found, write.id)
    return rejection == nil and found or nil, rejection
end

-- The reply has the places of the `added` rows, from 0.
function upsert.apply(space, writes)
    local reply = rejections.change_all(upsert_row, space, writes)
    if reply.status == 'ok' then
        reply.added = {}
        for i, write in ipairs(writes) do
            reply.added[#reply.added + 1] = write.id == nil and i - 1 or nil
        end
    end
    return reply
end

return upsert
