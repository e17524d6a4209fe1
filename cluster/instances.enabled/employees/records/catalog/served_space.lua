-- A served space is a bound one (catalog/binding.lua), with what the database has of it:
--
--   fields, by_name     in a space of this project, only those that the leader has added; `by_name` has none that is hidden
--   pending_by_name     the declared fields that are hidden only because the leader is still filling them
--   catalog, columns    see catalog/catalog.lua
--   indexes, orders     for reads: catalog/indexes.lua, and the cache of read/orders.lua; `join_indexes` is that of read/relations.lua
--   unique_keys         a list of {handle, fields, name}; for an index that is not declared, with its `definition`. A declared key
--                       without an index has `pending` in place of `handle`: catalog/pending_constraints.lua. A key with a
--                       condition also has `conditional`, a ConditionalKey, and with `without_overlaps` its `range_name`
--   has_ranges          true if any of these keys has `without_overlaps`
--   referrers           catalog/referrers.lua; `has_dependents` is true if any of them has `on_remove`
--   pending_referrers   the references to this space that cannot be checked yet: catalog/pending_constraints.lua
--   timed_fields        for values/stamps.lua; also those that the leader is still filling, so that no new row lacks them
--   author_fields       for values/authors.lua
--   reference_fields    the fields with `references`
--   sent_fields         in a space of this project, the fields of a whole row in a reply: all but the bucket
--   text_types          {field number -> type} of the values that travel as text
--   changed_types       {field number -> type} of the fields that can have values of a former type in the change log
--   is_filled           the set of the fields whose default the leader has written into older rows
--   write_obstacle, add_obstacle   messages, if such writes are refused
--   expiry_obstacle     a message, if `expires` is refused: catalog/expiry_needs.lua
--   sharding_key        only on a node with `sharding`
--   bucket_number, bucket_index    the field that has the bucket of a row, and its index of Tarantool, once they exist
local binding = require('records.catalog.binding')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local collated_fields = require('records.catalog.collated_fields')
local declared_space = require('records.declaration.declared_space')
local formats = require('records.catalog.formats')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local needs = require('records.catalog.needs')
local pending_constraints = require('records.catalog.pending_constraints')

local served_space = {}

-- The room for the keys of a served space. Letting the table grow would take longer than filling it.
local MAX_KEYS = 64

-- A rejection names one field, or a list of them.
local function unique_key(handle, fields)
    local names = indexes.names_of(fields, ' '):split()
    return {handle = handle, fields = fields, name = #names > 1 and names or names[1]}
end

-- Nil for an index that the primary key makes unique, and for one whose keys only Tarantool can compute.
local function undeclared_key(space, handle)
    local fields, of_key = {}, 0
    for _, part in ipairs(handle.parts) do
        local field = space.fields[part.fieldno]
        fields[#fields + 1] = field
        of_key = of_key + (field and field.is_key and part.collation == nil and 1 or 0)
    end
    local is_plain, definition = pcall(indexes.definition_of, handle)
    if of_key == #space.key or not is_plain or handle.func ~= nil then
        return nil
    end
    local key = unique_key(handle, fields)
    key.definition = definition
    return key
end

-- A declared key is checked with any index of its fields: duplicates can prevent the unique one (schema/contradictions.lua).
-- Nil for a key without an index in a space of another program, which then has a `write_obstacle`.
local function declared_key(space, existing, fields)
    local key = unique_key(indexes.beginning_with(existing, fields), fields)
    if key.handle ~= nil then
        return key
    elseif space.is_existing then
        return nil
    end
    key.pending = pending_constraints.new_unique_key(space, fields)
    return key
end

-- Like declared_key(). A key of a newer declaration holds as soon as it has its index, and never makes a write wait.
---@param conditional ConditionalKey
local function conditional_key(space, existing, conditional)
    local key = unique_key(indexes.find_for_conditional_key(existing, conditional), conditional.fields)
    key.conditional = conditional
    key.range_name = conditional.range and conditional.range.name
    if key.handle ~= nil then
        return key
    elseif space.is_existing or conditional.is_newer then
        return nil
    end
    key.pending = pending_constraints.new_unique_key(space, conditional.fields)
    return key
end

local function unique_keys_of(space, existing)
    local keys, is_declared, format = {}, {}, formats.read_shared(existing.name)
    for _, fields in ipairs(space.unique) do
        keys[#keys + 1] = declared_key(space, existing, fields)
        -- A new collation makes more values equal, so the key must also hold by that collation.
        local collated = collated_fields.with_awaited_collations(fields)
        keys[#keys + 1] = collated and declared_key(space, existing, collated)
        is_declared[indexes.stored_names_of(fields, ' ')] = not space.is_existing
    end
    for _, conditional in ipairs(space.conditional_keys) do
        keys[#keys + 1] = conditional_key(space, existing, conditional)
        local collated = collated_fields.with_awaited_collations(conditional.columns)
        keys[#keys + 1] = collated and conditional_key(space, existing, declared_space.copy_key(conditional, collated))
    end
    for _, handle in ipairs(indexes.handles(existing)) do
        local is_covered = is_declared[indexes.stored_names_of(layout.unique_fields_of(handle, format) or {}, ' ')]
        keys[#keys + 1] = handle.id > 0 and handle.unique and not is_covered and undeclared_key(space, handle) or nil
    end
    return keys
end

-- Completes a copy of catalog/collated_fields.lua.
local function new(space, existing, count)
    space.fields, space.by_name, space.timed_fields = {unpack(space.fields, 1, count)}, {}, {}
    space.pending_by_name, space.join_indexes = {}, {}
    space.changed_types = {}
    space.author_fields = {}
    space.reference_fields = {}
    space.pending_referrers = {}
    for number, field in ipairs(space.fields) do
        if field.is_incompatible then
            field = binding.hidden_field(number, field.entry)
        end
        if not field.is_hidden and (field.entry or {}).is_pending then
            space.pending_by_name[field.name] = field
        end
        field.is_hidden = field.is_hidden or (field.entry or {}).is_pending
        space.fields[number] = field
        if field.defaults_to_now or field.accepts_now or field.is_update_time then
            table.insert(space.timed_fields, field)
        end
        if field.is_author then
            table.insert(space.author_fields, field)
        end
        if field.references ~= nil then
            table.insert(space.reference_fields, field)
        end
        for _, name in ipairs(field.is_hidden and {} or {field.name, field.renamed_from}) do
            space.by_name[name] = field
        end
    end
    space.sharding_key = buckets.is_on() and space.sharding_key or nil
    space.bucket_index = space.sharding_key and bucket_field.index_of(space.name)
    space.orders, space.referrers, space.text_types, space.is_filled = {}, {}, {}, {}
    space.is_vinyl, space.is_replicated = existing.engine == 'vinyl', not existing.temporary and not existing.is_local
    space.write_obstacle = space.is_read_only and space.name .. ' is declared with read_only: true' or nil
    return space
end

local function with_indexes(space, existing)
    space.indexes, space.unique_keys = indexes.of(space, existing), unique_keys_of(space, existing)
    space.has_ranges = fun.any(function(key) return key.range_name ~= nil end, space.unique_keys)
    space.key_definition = indexes.definition_of(existing.index[0])
    return space
end

function served_space.of_other_program(declared, existing)
    local space = new(collated_fields.copy_as_declared(declared), existing, #declared.fields)
    space.is_existing, space.bucket_number = true, space.sharding_key and space.bucket_field.number
    space.write_obstacle = space.write_obstacle or needs.for_writes(space, existing)
    space.add_obstacle = needs.for_adding(space, existing)
    return with_indexes(space, existing)
end

-- Nil until the leader has added the key; and, where rows must be told apart by their buckets, the index of those.
function served_space.of_this_project(declared, existing)
    for _, field in ipairs(declared.key) do
        if field.entry == nil or field.entry.is_pending or existing.index[0] == nil then
            return nil
        end
    end
    local space = new(collated_fields.copy_as_stored(declared), existing, #formats.read_shared(existing.name))
    if space.sharding_key ~= nil and space.bucket_index == nil and not buckets.has_all() then
        return nil
    end
    for _, fields in ipairs(space.sorted_by) do
        for _, field in ipairs(fields) do
            space.is_filled[field] = true
        end
    end
    space.sent_fields = {}
    for number, field in ipairs(space.fields) do
        space.sent_fields[#space.sent_fields + 1] = number ~= space.bucket_number and field or nil
        space.text_types[number] = field.type.text and field.type
        if field.type.convert ~= nil or (field.entry or {}).was_retyped then
            space.changed_types[number] = field.type
        end
        space.is_filled[field] = space.is_filled[field] or field.defaults_to_now or nil
    end
    space.is_sent_as_stored, space.has_serial_ids = next(space.text_types) == nil and space.bucket_number == nil, space.key[1].is_serial
    return with_indexes(space, existing)
end

-- Returns a copy for one catalog, without what depends on other spaces, and without what requests have cached.
function served_space.copy(space)
    local copy = table.new(0, MAX_KEYS)
    for key, value in pairs(space) do
        copy[key] = value
    end
    copy.referrers, copy.pending_referrers = {}, {}
    copy.orders, copy.join_indexes = {}, {}
    return copy
end

return served_space
