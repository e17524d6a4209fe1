-- Checks unique keys and references before a row is written: a failed insert would take an id from the sequence of the
-- space. Values that an update keeps are not checked: a row that is older than a constraint must stay editable.
--
-- A transaction cannot read both memtx and vinyl, so references between them are checked before it.
local binary = require('records.values.binary')
local buckets = require('records.catalog.buckets')
local conditional_keys = require('records.constraints.conditional_keys')
local field_values = require('records.constraints.field_values')
local indexes = require('records.catalog.indexes')
local needs = require('records.catalog.needs')
local overlap_marks = require('records.constraints.overlap_marks')
local pending_constraints = require('records.catalog.pending_constraints')
local rejections = require('records.write.rejections')
local row_constraints = require('records.write.row_constraints')
local time_hints = require('records.catalog.time_hints')
local validation = require('records.values.validation')
local values = require('records.values.values')
local wire = require('records.values.wire')

local constraints = {
    -- Of a step, and steps of a batch: about 2 ms of Tarantool's thread.
    MAX_ROWS = 100,
}

local NONE = {}

local function is_new(fields, row, previous)
    if previous and #fields == 1 and rawequal(row[fields[1].number], previous[fields[1].number]) then
        return false
    end
    local key = values.key_of(fields, row)
    return key ~= nil and (previous == nil or values.key_of(fields, previous) ~= key)
end

-- Empty if the key has a null, which equals nothing, or is invalid, which the write reports.
local function extracted_keys(definition, row)
    local is_valid, key = pcall(definition.extract_key, definition, binary.pack(row))
    for i = 1, is_valid and #key or 0 do
        is_valid = is_valid and key[i] ~= nil
    end
    return is_valid and {key} or {}
end

-- True if a write gives a row new values in a key, and none is null. A default counts, because the build of the index stores it.
local function can_become_duplicate(fields, row, previous)
    local has_changed = false
    for _, field in ipairs(fields) do
        if field_values.get(row, field) == nil then
            return false
        end
        has_changed = has_changed or field_values.has_changed(field, row, previous)
    end
    return has_changed
end

-- Like find_duplicate(), for a key with a condition or a range. An update can also violate that key by making the row match.
---@param is_exempt (fun(row: table): boolean)? True for further rows to ignore, such as those that the transaction is about to remove.
local function find_conditional_duplicate(space, unique, row, previous, is_exempt)
    local key = unique.conditional
    if not field_values.has_any_changed(key.columns, row, previous) then
        return nil
    end
    local compiled = conditional_keys.compile(space, unique)
    if not compiled.matches(row) then
        return nil
    elseif unique.pending ~= nil then
        if #key.equal_fields == 0 or can_become_duplicate(key.equal_fields, row, nil) then
            pending_constraints.refuse(unique.pending)
        end
        return nil
    end

    local function is_ignored(other)
        local is_same_row = previous ~= nil and space.key_definition:compare(other, previous) == 0
        return is_same_row or (is_exempt ~= nil and is_exempt(other))
    end
    local tests_all_ranges = key.range ~= nil and overlap_marks.has(space, key)
    return conditional_keys.find_conflict(compiled.search, {row = row, is_ignored = is_ignored, tests_all_ranges = tests_all_ranges})
end

-- Returns the first key with a condition that forbids `on_remove: set_null` to turn `previous` into `row`, or nil. A null can make a
-- row match a condition, but it never violates a plain key.
---@param is_removed fun(row: table): boolean
---@return ConditionalKey?
function constraints.find_key_against_clearing(space, row, previous, is_removed)
    for _, unique in ipairs(space.unique_keys) do
        if unique.conditional ~= nil and find_conditional_duplicate(space, unique, row, previous, is_removed) ~= nil then
            return unique.conditional
        end
    end
    return nil
end

-- Another row with the same values in a unique key, or nil. Raises a PendingRefusal if only a missing index could tell.
function constraints.find_duplicate(space, unique, row, previous)
    if unique.conditional ~= nil then
        return find_conditional_duplicate(space, unique, row, previous)
    elseif unique.pending ~= nil then
        if can_become_duplicate(unique.fields, row, previous) then
            pending_constraints.refuse(unique.pending)
        end
        return nil
    end
    local handle = unique.handle
    local keys = unique.definition and extracted_keys(unique.definition, row)
        or is_new(unique.fields, row, previous) and field_values.list_index_keys(unique.fields, row, binary.pack) or NONE
    for _, key in ipairs(keys) do
        local first, second
        if handle.unique and #handle.parts == #key and not space.is_vinyl then
            first = indexes.lookup(handle, key)
        else
            first, second = unpack(handle:select(key, {iterator = indexes.equal_of(handle), limit = 2}))
        end
        local other = first and (previous == nil or space.key_definition:compare(first, previous) ~= 0) and first or second
        if other then
            return other
        end
    end
    return nil
end

-- The row that a reference leads to, or nil.
function constraints.find_target(field, row)
    return indexes.get(field.references, binary.pack({values.for_index(field, row[field.number])}))
end

local function has_target(field, row, guard)
    if guard == nil then
        return indexes.has_id(field.references, values.for_index(field, row[field.number]))
    end
    local target = constraints.find_target(field, row)
    return target ~= nil and guard:shows(field.references, target)
end

-- Before the transaction: returns {field -> its target, or false} for the references to the other engine, or nil.
function constraints.look_ahead(space, row)
    local known
    for _, field in ipairs(space.reference_fields) do
        -- Other shards can lack a space of the home shard.
        local is_given = row[field.number] ~= nil and (buckets.is_home() or box.space[field.references] ~= nil)
        if is_given and space.catalog:find_stored(field.references).is_vinyl ~= space.is_vinyl then
            known = known or {}
            known[field] = constraints.find_target(field, row) or false
        end
    end
    return known
end

local function is_dangling(space, field, row, known, guard)
    if known ~= nil and known[field] ~= nil then
        return not known[field]
    end
    -- A row may refer to itself.
    local is_other = field.references ~= space.name or values.key_of({field}, row) ~= values.key_of(space.key, row)
    return is_other and not has_target(field, row, guard)
end

local function is_new_reference(field, row, previous)
    if previous ~= nil then
        return is_new({field}, row, previous)
    end
    local id = row[field.number]
    return id ~= nil and field.type.has(id)
end

-- Returns one rejection for all dangling references, or nil. `previous` is nil for a new row.
function constraints.check_references(space, row, previous, known, guard)
    local rejection
    for _, field in ipairs(space.reference_fields) do
        if is_new_reference(field, row, previous) and is_dangling(space, field, row, known, guard) then
            local target = space.catalog.declared[field.references]
            local missing = rejections.of_row(target, '_NOT_FOUND', {id = wire.id({field}, row), field = field.name})
            rejection = rejections.join(rejection, missing)
        end
    end
    return rejection
end

-- True if a key has a new reference to a row that is hidden from the caller. check_references() then rejects the row, and a duplicate
-- in that key must not be reported: it would reveal a child of the hidden row.
function constraints.refers_to_hidden_row(space, key_fields, row, previous, write)
    for _, field in ipairs(write.guard and key_fields or NONE) do
        local is_checked = field.references ~= nil and is_new_reference(field, row, previous)
        if is_checked and is_dangling(space, field, row, write.known, write.guard) then
            return true
        end
    end
    return false
end

-- Returns the rejection of a row that conflicts with `other` in a key. Returns nil if check_references() must reject the row instead.
local function reject_duplicate(space, unique, other, row, previous, write)
    local guard = write and write.guard
    if guard and constraints.refers_to_hidden_row(space, unique.fields, row, previous, write) then
        return nil
    end
    local duplicate = rejections.of_row(space, '_EXISTS', {field = unique.name, constraint = unique.range_name})
    if guard == nil or guard:shows_other(space.name, other) then
        duplicate.id = wire.id(space.key, other)
    end
    return duplicate
end

-- Returns one rejection for all duplicates, and for a value that an index cannot have; or nil. `write` is nil without rules.
-- The keys with ranges are left to check_ranges().
function constraints.check_indexes(space, row, previous, write)
    local obstacle = time_hints.obstacle(space, row)
    local rejection = obstacle and rejections.invalid(obstacle)
    for _, unique in ipairs(space.unique_keys) do
        -- A row that is rejected anyway need not wait for an index.
        local is_needed = unique.range_name == nil and (unique.pending == nil or rejection == nil)
        local other = is_needed and constraints.find_duplicate(space, unique, row, previous) or nil
        if other ~= nil then
            rejection = rejections.join(rejection, reject_duplicate(space, unique, other, row, previous, write))
        end
    end
    return rejection
end

-- Like check_indexes(), for the keys with `without_overlaps`.
---@param is_ignored (fun(row: table): boolean)?
local function check_ranges(space, row, previous, write, is_ignored)
    local rejection
    for _, unique in ipairs(space.unique_keys) do
        local other = unique.range_name and find_conditional_duplicate(space, unique, row, previous, is_ignored)
        if other ~= nil then
            rejection = rejections.join(rejection, reject_duplicate(space, unique, other, row, previous, write))
        end
    end
    return rejection
end

--- Tests the keys with `without_overlaps` for a row that the transaction has stored. Returns a rejection or nil.
function constraints.check_stored_ranges(space, row, previous, write)
    return check_ranges(space, row, previous, write, function(other) return space.key_definition:compare(other, row) == 0 end)
end

-- Makes all these checks, and tests the declared constraints. `write` is the state of the row's write, with `known` and `guard`.
function constraints.check(space, row, previous, write)
    local duplicate = constraints.check_indexes(space, row, previous, write)
    if space.has_ranges and write.deferred_rows == nil then
        duplicate = rejections.join(duplicate, check_ranges(space, row, previous, write))
    end
    local missing
    if row_constraints.can_change(space.reference_fields, previous, write) then
        missing = constraints.check_references(space, row, previous, write.known, write.guard)
    end
    local violation = row_constraints.check(space, row, previous, write, missing)
    return rejections.join(rejections.join(violation, duplicate), missing)
end

-- Up to two rows that refer to a key. Skips the rows of buckets that arrive or have left: another shard answers for them.
local function referring_rows(referrer, key)
    local space = buckets.is_on() and #buckets.readable().strays > 0 and referrer.served
    local options = {iterator = indexes.equal_of(referrer.handle), limit = 2}
    if not space or space.sharding_key == nil then
        return referrer.handle:select(key, options)
    end
    local has = buckets.readable().has
    return referrer.handle:pairs(key, options.iterator):filter(function(row) return has[buckets.of_row(space, row)] end):take(2):totable()
end

-- The name of a space in vinyl, or else in memtx, with another row that refers to this key; or false.
-- Refuses the request if an index for that is missing.
function constraints.is_referenced(space, key, in_vinyl)
    for _, referrer in ipairs(space.referrers) do
        if referrer.handle == nil then
            validation.lack(('removing a row of %s %s'):format(space.name, needs.index(referrer.space, {referrer.field})))
        end
        for _, row in ipairs((referrer.space.engine == 'vinyl') == in_vinyl and referring_rows(referrer, key) or {}) do
            if referrer.space.name ~= space.name or space.key_definition:compare_with_key(row, key) ~= 0 then
                return (referrer.served or {}).declared_name or referrer.space.name
            end
        end
    end
    return false
end

return constraints
