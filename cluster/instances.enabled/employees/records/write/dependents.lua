-- Implements `on_remove`, like ON DELETE in SQL. The dependents of a removed row are the rows that refer to it: `cascade` removes
-- them too, and `set_null` clears their reference. Row-level rules do not apply to dependents.
--
-- A referrer (catalog/referrers.lua) describes a field that refers to a space: `field` is that field, `served` is the space that has
-- the field, and `handle` is the Tarantool index on the field.
local authors = require('records.values.authors')
local binary = require('records.values.binary')
local constraints = require('records.write.constraints')
local held_rows = require('records.write.held_rows')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local pending_constraints = require('records.catalog.pending_constraints')
local rejections = require('records.write.rejections')
local row_constraints = require('records.write.row_constraints')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local values = require('records.values.values')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local dependents = {}

---@class AffectedRow
---@field space table
---@field row table
---@field field table? the reference by which the row was found
---@field place integer the position in the request, from 0, of the row whose removal has led to this row

---@class RemovalPlan
---@field cascade AffectedRow[] the rows to remove, level by level, beginning with the requested rows
---@field set_null AffectedRow[] the rows whose reference is cleared
---@field removed_keys table<string, table> by the name of a space: the set of the keys of the rows in `cascade`

-- Limits of one write. A node sends no heartbeats while it commits or applies the write, and after two missed ones the leader steps down.
local MAX_ROWS = 12000
local MAX_BYTES = 4 * 2 ^ 20
-- How many copies of a dependent row are written to the WAL, by action. For `cascade`, the change log stores the removed row once. For
-- `set_null`, the change log stores the row before and after the change, and the update itself is the third copy.
local WAL_COPIES = {cascade = 1, set_null = 3}

-- Returns the id of a row as a key for the index of a referrer.
local function build_reference_key(space, row)
    local id_field = space.key[1]
    return binary.pack({values.for_index(id_field, row[id_field.number])})
end

-- Notes that the plan removes a row. Returns false if that was already noted, as in a cycle of references.
local function mark_removed(plan, space, row)
    local keys = plan.removed_keys[space.name] or {}
    plan.removed_keys[space.name] = keys
    -- key_of() is nil if the stored key does not have the declared type. The whole row then serves as the key.
    local key = values.key_of(space.key, row) or tostring(row)
    local is_new = not keys[key]
    keys[key] = true
    return is_new
end

local function is_marked_removed(plan, space, row)
    local keys = plan.removed_keys[space.name] or {}
    return keys[values.key_of(space.key, row)] == true
end

-- Adds to the plan the rows that refer to a removed row by one referrer, and counts them in `spent`.
local function add_referring_rows(plan, removal, referrer, spent)
    local space = referrer.served
    local action = referrer.on_remove
    local options = {iterator = indexes.equal_of(referrer.handle), limit = MAX_ROWS + 1}
    local key = build_reference_key(removal.space, removal.row)
    for _, row in ipairs(referrer.handle:select(key, options)) do
        yield_points.pass()
        if action == 'set_null' or mark_removed(plan, space, row) then
            table.insert(plan[action], {space = space, row = row, field = referrer.field, place = removal.place})
            spent.rows = spent.rows + 1
            spent.bytes = spent.bytes + WAL_COPIES[action] * row:bsize()
        end
    end
end

-- Finds all dependents of `rows`, breadth first, and counts them in `spent`.
---@return RemovalPlan? plan nil if a limit is exceeded
local function plan_removal(space, rows, spent)
    local plan = {cascade = {}, set_null = {}, removed_keys = {}}
    for i, row in ipairs(rows) do
        mark_removed(plan, space, row)
        plan.cascade[i] = {space = space, row = row, place = i - 1}
    end

    -- `plan.cascade` is also the queue: it grows during this loop.
    for _, removal in ipairs(plan.cascade) do
        yield_points.pass()
        for _, referrer in ipairs(removal.space.referrers) do
            if referrer.on_remove ~= nil and referrer.handle ~= nil then
                add_referring_rows(plan, removal, referrer, spent)
                if spent.rows > MAX_ROWS or spent.bytes > MAX_BYTES then
                    return nil
                end
            end
        end
    end
    return plan
end

-- Returns the constraint or the unique key that forbids the change, or nil if the reference was cleared.
---@param change AffectedRow
local function clear_reference(plan, change, removal, progress)
    local space, planned_row, field = change.space, change.row, change.field
    -- The row is read again, because another of its references can have been cleared since it was planned.
    local row = indexes.get(space.name, space.key_definition:extract_key(planned_row))
    local changes = {[field.number] = box.NULL}
    if not removal.keeps_times then
        -- This counts as an update by the caller who removes the referenced row.
        changes = authors.stamp(space, stamps.advance(space, row, changes), removal.authors)
    end
    local changed = spaces.change(row, changes)
    local function is_removed(other)
        return is_marked_removed(plan, space, other)
    end
    local obstacle = row_constraints.find_obstacle_to_clearing(space, changed, row)
        or constraints.find_key_against_clearing(space, changed, row, is_removed)
    if obstacle == nil then
        held_rows.note_change(space, row, changed)
        local stored = box.space[space.name]:replace(changed)
        if removal.guard ~= nil then
            removal.guard:note_change(space, row, stored)
        end
        -- An overlap that an earlier step has left can have hidden one from the test above.
        if space.has_ranges and progress.deferred_rows ~= nil then
            table.insert(progress.deferred_rows, {space = space, row = changed, previous = row, write = removal, is_dependent = true})
        end
    end
    return obstacle
end

-- Each removal ends here: that of a client, a cascade, an undo and an expiry.
local function delete_row(space, row)
    if space.pending_referrers[1] ~= nil then
        pending_constraints.refuse(space.pending_referrers[1])
    end
    held_rows.note_change(space, row, nil)
    -- Vinyl finds the row only by the bytes that it has stored.
    box.space[space.name]:delete(space.key_definition:extract_key(row))
end

-- Deletes a stored row, and keeps its id from being generated again.
function dependents.delete(space, row)
    delete_row(space, row)
    if space.has_serial_ids then
        -- A serial id, which the leader generates, is always the first field.
        ids.retire(space, {row[1]})
    end
end

-- Like dependents.delete() for a list of {space, row}. The ids are retired last: that can write to a system space, after which
-- the transaction must not yield.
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

-- Returns a value for `progress.spent` that leaves a write only this share of the limits.
function dependents.leave_share(share)
    return {rows = (1 - share) * MAX_ROWS, bytes = (1 - share) * MAX_BYTES}
end

-- Removes or updates all dependents of `rows`, but does not remove `rows` themselves. Returns the removed dependents for
-- find_used(), or nil and a rejection. `progress.spent` adds up the dependents of all steps of a write. Raises the errors of
-- triggers.
---@param removal {authors: Authors?, keeps_times: boolean?, guard: Guard?}
function dependents.release(space, rows, progress, removal)
    progress.spent = progress.spent or {rows = 0, bytes = 0}
    local plan = plan_removal(space, rows, progress.spent)
    if progress.spent.rows > MAX_ROWS then
        return nil, {status = 'rejected', code = 'TOO_MANY_DEPENDENTS', max = MAX_ROWS}
    elseif plan == nil then
        return nil, {status = 'rejected', code = 'DEPENDENTS_TOO_LARGE', max = MAX_BYTES}
    end

    for _, change in ipairs(plan.set_null) do
        yield_points.pass()
        if not is_marked_removed(plan, change.space, change.row) then
            local obstacle = clear_reference(plan, change, removal, progress)
            if obstacle ~= nil then
                local details = {space = change.space.declared_name, constraint = obstacle.name, place = change.place}
                details.id = wire.id(space.key, rows[change.place + 1])
                return nil, rejections.of_row(space, '_IN_USE', details)
            end
        end
    end

    -- The deepest level is removed first, because a `foreign_key` of Tarantool forbids removing a row that is still referenced.
    local removed = {}
    for i = #plan.cascade, #rows + 1, -1 do
        table.insert(removed, plan.cascade[i])
    end
    delete_all(removed)
    for _, dependent in ipairs(removal.guard and removed or {}) do
        removal.guard:note_change(dependent.space, dependent.row, nil)
    end
    return removed
end

-- Finds the removed dependents that a remaining row still refers to. Returns {place -> the name of the referring space, or false}.
---@param removed AffectedRow[]
function dependents.find_used(removed)
    local referrer_by_place = {}
    for _, removal in ipairs(removed) do
        yield_points.pass()
        if not referrer_by_place[removal.place] then
            local space = removal.space
            referrer_by_place[removal.place] = #space.referrers > 0
                and constraints.is_referenced(space, build_reference_key(space, removal.row), space.is_vinyl)
        end
    end
    return referrer_by_place
end

return dependents
