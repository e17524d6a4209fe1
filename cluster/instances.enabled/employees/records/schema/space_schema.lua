-- Applies the declaration of a bound space, on the leader: creates the space, or adds what it lacks. Each step is
-- idempotent, because a leader can fail between two steps. A failed step is reported, and the other steps still run.
local attempts = require('records.schema.attempts')
local backfill = require('records.storage.backfill')
local binary = require('records.values.binary')
local bound_spaces = require('records.catalog.bound_spaces')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local collated_fields = require('records.catalog.collated_fields')
local compilation = require('records.constraints.compilation')
local contradictions = require('records.schema.contradictions')
local format_changes = require('records.schema.format_changes')
local formats = require('records.catalog.formats')
local ids = require('records.write.ids')
local indexes = require('records.catalog.indexes')
local internal_spaces = require('records.storage.internal_spaces')
local layout = require('records.catalog.layout')
local leadership = require('replicaset.leadership')
local lowercase_alterations = require('records.schema.lowercase_alterations')
local orders = require('records.rebuild.orders')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local spaces = require('records.catalog.spaces')
local stamps = require('records.values.stamps')
local stored_defaults = require('records.schema.stored_defaults')
local vshard = require('records.catalog.vshard')
local write_pause = require('records.storage.write_pause')

local space_schema = {}

-- The space as it is stored now.
local function rebound(space)
    return bound_spaces.get(space.origin, spaces.parsed)
end

-- `wanted` is an index of catalog/layout.lua.
local function ensure_index(space, wanted)
    local existing = box.space[space.name]
    if layout.find_index(existing, wanted) ~= nil then
        return
    end
    local parts, format = {}, formats.read(space.name)
    local defaults = {}
    for i, number in ipairs(wanted.numbers) do
        if space.fields[number].has_default and not space.fields[number].is_key then
            defaults[number] = stamps.choose_default(space.fields[number])
        end
        parts[i] = {number, format[number].type, is_nullable = format[number].is_nullable, collation = space.fields[number].collation}
    end
    local options = {parts = parts}
    if parts[1][2] == 'datetime' then
        -- See catalog/time_hints.lua.
        options.hint = false
    end
    format_changes.create_index(existing, {name = wanted.name, options = options, defaults = defaults, is_optional = wanted.is_unique})
end

local function fill_default(space, field)
    -- A missing index is reported by the step that creates it.
    local index = field.is_indexed and layout.find_index(box.space[space.name], layout.sort_index(space, {field}))
    if index then
        backfill.default(space, field, index)
    elseif field.defaults_to_now and box.space[space.name]:format()[field.number].is_pending then
        backfill.default(space, field)
    end
end

local function ensure_composite_index(space, fields)
    local existing, wanted = box.space[space.name], layout.sort_index(space, fields)
    -- complete_fields() has made the index of a single indexed field.
    if (#fields == 1 and fields[1].is_indexed) or layout.find_index(existing, wanted) ~= nil then
        return
    end
    -- A rebuild stores the defaults by itself.
    if not orders.chooses_rebuild(existing) then
        for _, field in ipairs(fields) do
            backfill.default(space, field)
        end
    end
    ensure_index(space, wanted)
end

local function is_sharded(space)
    return buckets.is_on() and space.sharding_key ~= nil
end

-- Returns the initial rows with their fields in the stored order. Raises an error if a row violates a check.
local function build_first_rows(space)
    local checks = compilation.compile_checks(space)
    local rows = {}
    for i, given in ipairs(space.rows) do
        local row = {}
        for number, field in ipairs(space.fields) do
            row[number] = field.place and given[field.place]
            row[number] = row[number] == nil and box.NULL or row[number]
        end
        rows[i] = stamps.complete(row, space.fields)
        for _, check in ipairs(checks) do
            if check.is_violated(row) then
                error(('rows[%d] violates the check %s'):format(i - 1, check.name), 0)
            end
        end
    end
    return rows
end

local function first_rows_mark(space)
    return space.name .. '_sample'
end

-- Lets a later space with this name get its initial rows.
function space_schema.forget_first_rows(space)
    box.space._schema:delete(first_rows_mark(space))
end

-- True if the leader has yet to insert the initial rows of a space.
function space_schema.awaits_first_rows(space)
    local existing = box.space[space.name]
    local is_empty = existing == nil or existing.index[0] == nil or existing:len() == 0
    return is_empty and box.space._schema:get(first_rows_mark(space)) == nil
end

-- Inserts the initial rows that belong to this shard, only once and only into an empty space.
local function ensure_first_rows(space)
    local mark = first_rows_mark(space)
    if #space.rows == 0 or box.space._schema:get(mark) ~= nil then
        return
    end
    box.begin()
    box.space._schema:insert({mark})
    if box.space[space.name]:len() == 0 then
        for _, row in ipairs(build_first_rows(space)) do
            row[1] = row[1] == nil and space.fields[1].is_serial and ids.next(space) or row[1]
            if not buckets.is_on() or buckets.readable().has[buckets.of_values(space, row)] then
                box.space[space.name]:insert(binary.pack(buckets.complete(space, row)))
            end
        end
    end
    leadership.commit()
end

-- Takes the positions of the new fields.
local function extend_format(space, existing)
    local format = formats.read(space.name)
    local count = #format
    for number = count + 1, #space.fields do
        local field = space.fields[number]
        format[number] = layout.entry_of(field)
        format[number].is_pending = count == 0 or field.is_indexed or field.defaults_to_now or nil
    end
    if #format > count then
        format_changes.apply(existing, format)
    end
end

-- Lets the nodes serve these fields, and check their references.
local function publish(space, ready)
    local existing = box.space[space.name]
    local format, is_changed = formats.read(space.name), false
    for _, field in ipairs(ready) do
        local entry = format[field.number]
        if entry.references == nil and field.references ~= nil then
            -- Set until check_rows() finds no dangling reference. Stored in the format, so that the next leader sees it.
            entry.references, entry.has_unchecked_rows, is_changed = field.references, true, true
        end
        entry.is_pending, is_changed = nil, is_changed or entry.is_pending
    end
    if is_changed then
        format_changes.apply(existing, format)
    end
end

local function complete_fields(space, found)
    local ready = {}
    for _, field in ipairs(space.listed) do
        ready[#ready + 1] = attempts.run(found, space, field.number, 'field', function()
            if field.is_indexed then
                ensure_index(space, layout.sort_index(space, {field}))
            end
            fill_default(space, field)
        end) and field or nil
    end
    return attempts.run(found, space, nil, 'format', function()
        publish(space, ready)
        for _, field in ipairs(ready) do
            -- Again, for rows that were added since the first pass.
            fill_default(space, field)
        end
    end)
end

local function check_references(space, field)
    local entry = formats.read_shared(space.name)[field.number]
    if entry == nil or not entry.has_unchecked_rows then
        return nil
    end
    local existing = box.space[space.name]
    local format = formats.read(space.name)
    local message = contradictions.in_reference(space, field)
    if message == nil then
        format[field.number].has_unchecked_rows = nil
        format_changes.apply(existing, format)
    end
    return message
end

local function ensure_unique(space, fields)
    local existing, wanted = box.space[space.name], layout.unique_index(fields)
    local sorted = layout.find_index(existing, layout.sort_index(space, fields))
    if sorted == nil or layout.find_index(existing, wanted) ~= nil then
        return nil
    end
    local message
    if not orders.has_index(space.name, wanted.name) then
        message = contradictions.in_unique(space, fields, sorted)
    end
    if message == nil then
        ensure_index(space, wanted)
    end
    return message
end

-- The search for duplicates needs the sort index. If a rebuild makes that index, it tries the unique index in the same pass.
local function order_unique_with_sort_index(space, fields)
    local sorted = layout.sort_index(space, fields)
    if layout.find_index(box.space[space.name], sorted) == nil and orders.has_index(space.name, sorted.name) then
        ensure_index(space, layout.unique_index(fields))
    end
end

-- A unique index would go on rejecting texts that differ only in case. Other indexes stay: older gateways and running reads use them.
local function drop_outdated_constraints(existing, format)
    for _, handle in ipairs(indexes.handles(existing)) do
        for _, field in ipairs(layout.unique_fields_of(handle, format) or {}) do
            if field.collation ~= nil and format[field.number].compared_by == nil then
                write_pause.alter(existing.name, function() handle:drop() end)
                break
            end
        end
    end
end

-- Makes all nodes compare by the collations of `space` (catalog/collated_fields.lua), if it has all of its indexes.
local function switch_collations(space)
    local existing = box.space[space.name]
    for _, fields in ipairs(space.sorted_by) do
        if layout.find_index(existing, layout.sort_index(space, fields)) == nil then
            return
        end
    end
    -- With the collation, the owners would count as merged already, and nothing would stop their conversion.
    for _, field in ipairs(space.fields) do
        if field.is_lowercase and field.collation and field.entry and lowercase_alterations.find_merged_claims(space, field) then
            return
        end
    end
    local format, is_changed = formats.read(space.name), false
    for number, stored in ipairs(format) do
        local field = space.fields[number]
        if field ~= nil and stored.compared_by ~= field.collation then
            stored.compared_by, is_changed = field.collation, true
        end
    end
    if is_changed then
        drop_outdated_constraints(existing, format)
        format_changes.apply(existing, format)
    end
end

-- Adds the field of catalog/bucket_field.lua, and the index by which vshard finds the rows of a bucket.
local function make_movable(declared)
    local existing = box.space[declared.name]
    if bucket_field.find(declared.name) == nil then
        local format = formats.read(declared.name)
        table.insert(format, bucket_field.entry_for(declared))
        format_changes.apply(existing, format)
    end
    if existing.index[vshard.index_name()] == nil then
        local space = rebound(declared)
        if not orders.has_index(space.name, vshard.index_name()) then
            backfill.buckets(space)
        end
        local parts = {{field = space.bucket_number, type = 'unsigned', is_nullable = false}}
        format_changes.create_index(existing, {name = vshard.index_name(), options = {unique = false, parts = parts}})
    end
end

-- Creates the space with its fields, indexes and initial rows. Adds problems to `found`.
function space_schema.ensure(declared, found)
    local space = collated_fields.as_wanted(declared)
    local is_created = attempts.run(found, space, nil, 'space', function()
        ownership.claim(space.name)
        extend_format(space, internal_spaces.create(space.name))
        ensure_index(space, layout.sort_index(space, space.key))
        if space.key[1].is_serial then
            ids.ensure(space)
        end
    end)
    if is_created and complete_fields(space, found) then
        for i, fields in ipairs(space.sorted_by) do
            attempts.run(found, space, fields[1].number, 'index ' .. i, function() ensure_composite_index(space, fields) end)
        end
        for i, fields in ipairs(space.unique) do
            attempts.run(found, space, fields[1].number, 'order ' .. i, function() order_unique_with_sort_index(space, fields) end)
        end
        attempts.run(found, space, nil, 'collation', function() switch_collations(space) end)
        if not is_sharded(space) or attempts.run(found, space, nil, 'buckets', function() make_movable(declared) end) then
            attempts.run(found, space, nil, 'rows', function() ensure_first_rows(rebound(declared)) end)
        end
    end
end

-- Completes existing rows, checks them against references and unique fields, and creates the unique indexes. Adds problems to `found`.
function space_schema.check_rows(declared, found)
    -- A new shard waits for the format of the home shard.
    if declared.fields[#declared.fields].entry == nil then
        return
    end
    local space = collated_fields.as_stored(declared)
    attempts.run(found, space, nil, 'defaults', function() stored_defaults.complete(space) end)
    for number, field in ipairs(space.fields) do
        if field.references ~= nil then
            attempts.run(found, space, number, 'references', function() return check_references(space, field) end)
        end
    end
    for i, fields in ipairs(space.unique) do
        attempts.run(found, space, fields[1].number, 'unique ' .. i, function() return ensure_unique(space, fields) end)
    end
end

return space_schema
