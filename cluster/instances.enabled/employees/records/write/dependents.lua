-- `on_remove`: the rows that a removal takes with it, and those whose reference it clears. No rule by row applies to them.
local binary = require('records.values.binary')
local constraints = require('records.write.constraints')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local values = require('records.values.values')
local yield_points = require('records.values.yield_points')

local dependents = {}

-- Limits of one write. A node sends no heartbeats while it commits or applies the write, and after two missed ones the leader steps down.
local MAX_ROWS, MAX_BYTES = 12000, 4 * 2 ^ 20
-- The WAL has a removed row once, in the log of changes; a changed row as it was, and twice as it is.
local COPIES = {cascade = 1, set_null = 3}

local function key_of(space, row)
    return binary.pack({values.for_index(space.key[1], row[space.key[1].number])})
end

-- Returns true the first time for a row.
local function mark(plan, space, row)
    local seen = plan.seen[space.name] or {}
    local key = values.key_of(space.key, row) or tostring(row)
    local is_new = not seen[key]
    plan.seen[space.name], seen[key] = seen, true
    return is_new
end

-- Adds the rows that refer to a removed one. Returns false at a limit.
local function follow(plan, removal, referrer, spent)
    local space, action = referrer.served, referrer.on_remove
    local options = {iterator = indexes.equal_of(referrer.handle), limit = MAX_ROWS + 1}
    for _, row in ipairs(referrer.handle:select(key_of(removal.space, removal.row), options)) do
        yield_points.pass()
        if action == 'set_null' or mark(plan, space, row) then
            table.insert(plan[action], {space = space, row = row, field = referrer.field, place = removal.place})
            spent.rows, spent.bytes = spent.rows + 1, spent.bytes + COPIES[action] * row:bsize()
        end
    end
    return spent.rows <= MAX_ROWS and spent.bytes <= MAX_BYTES
end

-- Returns {cascade, set_null}: lists of {space, row, field, place}, level by level. The first begins with `rows`. Nil at a limit.
local function find_all(space, rows, spent)
    local plan = {cascade = {}, set_null = {}, seen = {}}
    for i, row in ipairs(rows) do
        mark(plan, space, row)
        plan.cascade[i] = {space = space, row = row, place = i - 1}
    end
    for _, removal in ipairs(plan.cascade) do
        yield_points.pass()
        for _, referrer in ipairs(removal.space.referrers) do
            if referrer.on_remove ~= nil and referrer.handle ~= nil and not follow(plan, removal, referrer, spent) then
                return nil
            end
        end
    end
    return plan
end

local function clear(space, found, field)
    -- Again, because it can have lost another reference.
    local row = indexes.get(space.name, space.key_definition:extract_key(found))
    box.space[space.name]:replace(spaces.change(row, stamps.advance(space, row, {[field.number] = box.NULL})))
end

local function delete_row(space, row)
    -- Vinyl finds the row only by the bytes that it has stored.
    box.space[space.name]:delete(space.key_definition:extract_key(row))
end

-- Deletes a stored row, and keeps its id from being generated again.
function dependents.delete(space, row)
    delete_row(space, row)
    if space.has_serial_ids then
        ids.retire(space, {row[1]})
    end
end

-- Like dependents.delete() for a list of {space, row}. The ids are retired last, because that can end the yields.
local function delete_all(removals)
    local ids_by_space = {}
    for _, removal in ipairs(removals) do
        yield_points.pass()
        local space = removal.space
        delete_row(space, removal.row)
        if space.has_serial_ids then
            ids_by_space[space] = ids_by_space[space] or {}
            table.insert(ids_by_space[space], removal.row[1])
        end
    end
    for space, removed_ids in pairs(ids_by_space) do
        ids.retire(space, removed_ids)
    end
end

-- Changes all that depends on these rows, but not the rows themselves. Returns the removed ones for find_used(), or nil and a
-- rejection. `progress` is that of write/steps.lua. Raises the errors of triggers.
function dependents.release(space, rows, progress)
    progress.spent = progress.spent or {rows = 0, bytes = 0}
    local plan = find_all(space, rows, progress.spent)
    if progress.spent.rows > MAX_ROWS then
        return nil, {status = 'rejected', code = 'TOO_MANY_DEPENDENTS', max = MAX_ROWS}
    elseif plan == nil then
        return nil, {status = 'rejected', code = 'DEPENDENTS_TOO_LARGE', max = MAX_BYTES}
    end
    for _, change in ipairs(plan.set_null) do
        yield_points.pass()
        if not (plan.seen[change.space.name] or {})[values.key_of(change.space.key, change.row)] then
            clear(change.space, change.row, change.field)
        end
    end
    -- The last level first, as a `foreign_key` of Tarantool needs it.
    local removed = {}
    for i = #plan.cascade, #rows + 1, -1 do
        table.insert(removed, plan.cascade[i])
    end
    delete_all(removed)
    return removed
end

-- Returns {place, from 0 -> name of a space} for the rows whose cascade has removed a row that this space still refers to.
function dependents.find_used(removed)
    local is_used = {}
    for _, removal in ipairs(removed) do
        yield_points.pass()
        local space = removal.space
        is_used[removal.place] = is_used[removal.place]
            or #space.referrers > 0 and constraints.is_referenced(space, key_of(space, removal.row), space.is_vinyl)
    end
    return is_used
end

return dependents
