-- The steps `update` and `remove` (write/steps.lua), of one row or many.
--
-- No other transaction commits meanwhile (storage/long_writes.lua), so the checks still hold at the commit: a row never refers to a row
-- that a concurrent transaction removes (test/long/spaces/references.test.ts). Vinyl yields, and aborts on a conflict.
local authors = require('records.values.authors')
local buckets = require('records.catalog.buckets')
local constraints = require('records.write.constraints')
local deferred_ranges = require('records.write.deferred_ranges')
local dependents = require('records.write.dependents')
local field_values = require('records.constraints.field_values')
local held_rows = require('records.write.held_rows')
local increments = require('records.write.increments')
local indexes = require('records.catalog.indexes')
local rejections = require('records.write.rejections')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local NONE = {}
-- Room for the keys that later functions add to the state of a row, and to a reply. A table that grows is allocated again.
local WRITE_KEY_COUNT = 8
local REPLY_KEY_COUNT = 8

-- Returns a list for has_values().
local function parse_expected(space, given)
    if not given or next(given) == nil then
        return NONE
    end
    validation.check_keys(given, space.by_name, 'a write')
    local expected = {}
    for name, value in pairs(given) do
        local field = space.by_name[name]
        local wanted = {field = field}
        if value ~= nil then
            local parsed = field.type.parse(value)
            -- False for a value that no row can have.
            wanted.key = parsed ~= nil and field.type.key(parsed)
        end
        table.insert(expected, wanted)
    end
    return expected
end

-- Returns what an update and a removal have in common, or nil and a problem, like the two functions below.
local function parse_target(space, given, place)
    local id, first = given.id, space.key[1]
    local key, misfit_field, misfit = wire.parse_id(space, id)
    local problem = key == nil and 'must have the type of the key'
    if first.is_serial then
        problem = (id == nil or type(id) == 'string') and 'must be a number' or values.check(first, id)
    end
    if problem then
        return nil, rejections.of_value(misfit_field or first, problem, misfit, place)
    end
    local write = table.new(0, WRITE_KEY_COUNT)
    write.id = id
    write.key = key
    write.expected = parse_expected(space, given.expected)
    return write
end

local function parse_removal(space, given, place)
    local write, problem = parse_target(space, given, place)
    if write ~= nil then
        write.is_referenced = constraints.is_referenced(space, write.key, not space.is_vinyl)
    end
    return write, problem
end

local function is_fixed(space, field)
    return field.is_key or buckets.depends_on(space, field)
end

-- Returns the values to store by field number, or nil and a problem.
local function parse_changes(space, given, place)
    validation.check_keys(given, space.by_name, 'a write')
    local changes = table.new(#space.fields, 0)
    for name, value in pairs(given) do
        local field = space.by_name[name]
        local invalid, stored = values.check(field, value)
        if invalid ~= nil or is_fixed(space, field) then
            return nil, rejections.of_value(field, invalid or 'belongs to the key', value, place)
        end
        changes[field.number] = stored == nil and box.NULL or stored
    end
    return changes
end

local function check_increment(space, amounts, place)
    validation.check_keys(amounts, space.by_name, 'a write')
    for name, amount in pairs(amounts) do
        local field = space.by_name[name]
        if field.type.sum == nil or field.references ~= nil or is_fixed(space, field) then
            return rejections.of_value(field, 'cannot be incremented', amount, place)
        end
    end
    return nil
end

local function parse_update(space, given, place)
    local write, problem = parse_target(space, given, place)
    if write ~= nil then
        write.changes, problem = parse_changes(space, given.changes, place)
    end
    if problem ~= nil then
        return nil, problem
    end
    problem = given.increment and check_increment(space, given.increment, place)
    if problem ~= nil then
        return nil, problem
    end
    write.increment, write.known = given.increment, constraints.look_ahead(space, write.changes)
    return write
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
    for number, field in ipairs(space.fields) do
        local part = field.type.shown_as_text and changes[number] ~= nil and field.type.shown_as_text(row[number])
        if part then
            return rejections.invalid(('the stored %s has %s, which JSON would turn into a string; change it in Tarantool')
                :format(field.name, part))
        end
    end
    return nil
end

-- An id without the sharding key can match a row of a bucket that arrives or has left. A hidden row is like a missing one,
-- and so is the child of another parent (write/children.lua).
local function if_visible(space, write, row)
    local is_here = row and (space.sharding_key == nil or write.held[buckets.of_row(space, row)])
    local is_shown = is_here and (write.guard == nil or write.guard:shows(space.name, row))
    return is_shown and (write.owner == nil or has_values(row, write.owner)) and row or nil
end

local function find(space, write)
    return if_visible(space, write, indexes.get(space.name, write.key))
end

-- The rules come before all other checks. `changed` is the row after an update.
local function check_rules(space, row, write, changed)
    if write.guard == nil then
        return nil
    elseif not row then
        return rejections.of_row(space, '_NOT_FOUND', {id = write.id})
    elseif changed then
        return write.guard:check_update(space, row, changed, write.id)
    end
    return write.guard:check(space, row, write.id)
end

local function check_expected(space, row, write)
    if not row or not has_values(row, write.expected) then
        return rejections.of_row(space, row == nil and '_NOT_FOUND' or '_CHANGED', {id = write.id})
    end
end

local function changes_any_value(space, row, changes)
    local changed = spaces.change(row, changes)
    for number in pairs(changes) do
        if field_values.has_changed(space.fields[number], changed, row) then
            return true
        end
    end
    return false
end

-- Returns the changes with new values for the fields with `on_update`.
local function stamp(space, row, write, changes)
    local timed_changes = stamps.advance(space, row, changes)
    if write.keeps_unchanged_authors and not changes_any_value(space, row, changes) then
        return timed_changes
    end
    return authors.stamp(space, timed_changes, write.authors)
end

-- update_row(), delete_row() and remove_row() are for rejections.catch().
local function update_row(space, write, found)
    local row = found or find(space, write)
    if not row then
        return nil, rejections.of_row(space, '_NOT_FOUND', {id = write.id})
    end
    -- An import has a step for each row, also if nothing changes. The empty update of custom code renews the times.
    if write.is_import and next(write.changes) == nil then
        local refusal = check_rules(space, row, write, row)
        return refusal == nil and row or nil, refusal
    end
    local changes, out_of_range = increments.apply(space, row, write)
    if not write.keeps_times then
        changes = stamp(space, row, write, changes)
    end
    local changed = spaces.change(row, changes)
    local rejection = check_rules(space, row, write, changed) or check_json(space, row, changes) or check_expected(space, row, write) or out_of_range
    if rejection ~= nil then
        return nil, rejection
    end
    write.applied_changes = changes
    rejection = constraints.check(space, changed, row, write)
    if rejection ~= nil then
        return nil, rejection
    elseif write.is_trial then
        return changed
    end
    held_rows.note_change(space, row, changed)
    local stored = box.space[space.name]:replace(changed)
    if write.guard ~= nil then
        write.guard:note_change(space, row, stored)
    end
    deferred_ranges.note(space, write, stored, row)
    return stored, nil, row
end

local function check_unreferenced(space, write, user_of_dependent)
    if user_of_dependent then
        return rejections.of_row(space, '_IN_USE', {id = write.id, space = user_of_dependent})
    end
    local referrer = write.is_referenced or constraints.is_referenced(space, write.key, space.is_vinyl)
    return referrer and rejections.in_use(space, write.id, referrer) or nil
end

local function find_removable(space, write)
    local row = find(space, write)
    local rejection = check_rules(space, row, write) or check_expected(space, row, write)
    return rejection == nil and row or nil, rejection
end

local function delete_row(space, write)
    local row, rejection = find_removable(space, write)
    if rejection ~= nil then
        return nil, rejection
    end
    dependents.delete(space, row)
    if write.guard ~= nil then
        write.guard:note_change(space, row, nil)
    end
    -- A trigger can keep the row.
    return not (space.is_existing and indexes.get(space.name, write.key)) and row or nil
end

local function remove_row(space, write)
    local rejection = write.guard and check_rules(space, find(space, write), write) or check_unreferenced(space, write)
    if rejection ~= nil then
        return nil, rejection
    end
    return delete_row(space, write)
end

local function apply_to_one(change, space, write, progress)
    local row, rejection = rejections.change_one(change, space, write, progress)
    if rejection ~= nil then
        return rejection
    end
    if progress.omits_rows then
        return {status = 'ok', rows = {row}, row_spaces = space.name}
    end
    local reply = table.new(0, REPLY_KEY_COUNT)
    reply.status = 'ok'
    reply.rows = wire.rows(space, {row})
    return reply
end

-- Like dependents.release(), unless one of the rows cannot be removed.
local function release(space, writes, progress)
    local rows, first = {}, nil
    for i, write in ipairs(writes) do
        local row, rejection = find_removable(space, write)
        rows[i], first = row, rejections.join(first, rejection, i - 1)
    end
    if first ~= nil then
        return nil, first
    end
    local function release_rows()
        return dependents.release(space, rows, progress, writes[1])
    end
    local removed, rejection = rejections.catch(release_rows, space, writes[1])
    return removed, rejections.join(nil, rejection, 0)
end

-- References are checked last, so the rows can refer to each other.
local function remove_many(space, writes, progress)
    local removed, rejection = {}, nil
    if space.has_dependents then
        removed, rejection = release(space, writes, progress)
    end
    local reply = rejection or rejections.change_all(delete_row, space, writes, progress)
    if reply.status ~= 'ok' then
        return reply
    end
    local is_used = dependents.find_used(removed)
    for i, write in ipairs(writes) do
        rejection = rejections.join(rejection, check_unreferenced(space, write, is_used[i - 1]), i - 1)
    end
    return rejection or reply
end

local update = {
    arguments = validation.set({'id', 'changes', 'increment', 'expected'}),
    parse = parse_update,
    targets = function(space, write, list)
        table.insert(list, {space = space, write = write, key = write.key, values = write.changes})
    end,
    apply = function(space, write, progress) return apply_to_one(update_row, space, write, progress) end,
}

local remove = {
    arguments = validation.set({'id', 'expected'}),
    parse = parse_removal,
    targets = function(space, write, list)
        table.insert(list, {space = space, write = write, key = write.key, values = {}, is_removed = true})
    end,
    apply = function(space, write, progress)
        return space.has_dependents and remove_many(space, {write}, progress) or apply_to_one(remove_row, space, write, progress)
    end,
}

-- The kind of step whose `items` are the arguments of another kind.
local function many(one, apply)
    local kind = {arguments = validation.set({'items'}), apply = apply}
    function kind.parse(space, given)
        if #given.items < 1 or #given.items > constraints.MAX_ROWS then
            validation.refuse('a write of %d rows', #given.items)
        end
        local writes = {}
        for i, item in ipairs(given.items) do
            validation.check_keys(item, one.arguments, 'a write')
            local write, problem = one.parse(space, item, i - 1)
            if write == nil then
                return writes, problem
            end
            writes[i] = write
        end
        return writes
    end
    function kind.targets(space, writes, list)
        for _, write in ipairs(writes) do
            one.targets(space, write, list)
        end
    end
    return kind
end

return {
    update = update,
    remove = remove,
    update_many = many(update, function(...) return rejections.change_all(update_row, ...) end),
    remove_many = many(remove, remove_many),
    -- For write/upserts.lua.
    if_visible = if_visible,
    is_fixed = is_fixed,
    update_row = update_row,
}
