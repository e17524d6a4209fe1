-- Plans the steps that make a stored space match its declaration, except for additions (schema/space_schema.lua). The leader runs
-- the steps, and `employee-gateway plan` shows them. Each `plan_` function only calls add_step() for the steps that are needed.
--
-- `space` and `field` are a declared space and field, with their stored names and positions (catalog/binding.lua). `field.entry` is
-- the entry of the field in the stored format. A hidden field is stored, but not declared. A namesake is a second field or space that
-- a rename without `renamed_from` has created under the new name; it must be removed before the renamed original can have that name.
local agreement = require('records.schema.agreement')
local backfill = require('records.storage.backfill')
local binding = require('records.catalog.binding')
local collated_fields = require('records.catalog.collated_fields')
local contradictions = require('records.schema.contradictions')
local fibers = require('replicaset.fibers')
local field_alterations = require('records.schema.field_alterations')
local field_copies = require('records.schema.field_copies')
local field_edits = require('records.schema.field_edits')
local format_changes = require('records.schema.format_changes')
local formats = require('records.catalog.formats')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local lowercase_alterations = require('records.schema.lowercase_alterations')
local values = require('records.values.values')
local write_pause = require('records.storage.write_pause')

---@class ObstacleOptions
---@field skips_declared_keys boolean? True in a plan, which tests each declared unique key once, against all changes.

---@class AlterationStep
---@field stage integer When the step may run: at once, or when all gateways have the declaration (schema/agreement.lua).
---@field makes_room boolean? True if the step only allows more. It then runs before the additions, which can need it.
---@field text string What the step does, for operators.
---@field number integer? The position of the field that the step is about.
---@field work 'scan'|'pause'|'rewrite'|'erase'|nil What the step does with each row. With 'pause', writes wait meanwhile.
---@field find_obstacle (fun(options: ObstacleOptions?): string?)? Returns a message that names the rows which prevent the step, or nil.
---@field run function Makes the change. Idempotent.
---@field refuses_older_gateways boolean? True if requests of gateways with an older declaration can fail afterwards.
---@field checks_format boolean? True if Tarantool checks all rows against the new entry of the field, which can need a rebuild.
---@field next_text string? The `text` of a second pass that will follow.
---@field is_name boolean? True if the step only records a name.
---@field is_drop boolean? True if the step drops the space, which is then created again.

local alterations = {}

-- Returns a new list of `name` and then `names`, which can be nil.
local function prepend_name(name, names)
    return {name, unpack(names or {})}
end

--- Plans to record in the format the declared names of a field, or of the space, that differ from its stored name.
---@param subject {name: string, renamed_from: string?, stored_name: string, number: integer?} A field; without `number`, the space.
local function plan_names(space, subject, add_step)
    -- The names of a space are kept in the entry of its first field.
    local position = subject.number or 1
    local key = subject.number and 'names' or 'space_names'

    local function is_recorded(name)
        return fun.index(name, space.fields[position].entry[key] or {}) ~= nil
    end
    for _, name in ipairs({subject.name, subject.renamed_from}) do
        if name ~= subject.stored_name and not is_recorded(name) then
            add_step({
                stage = agreement.AT_ONCE,
                makes_room = true,
                number = subject.number,
                is_name = true,
                text = 'record the name ' .. name,
                run = function()
                    field_edits.edit_entry(space, position, function(entry) entry[key] = prepend_name(name, entry[key]) end)
                end,
            })
        end
    end
end

-- Returns the name by which the declaration lists the field at this position as `removed`, or nil.
local function find_removed_name(space, number)
    local format = formats.read_shared(space.name)
    for _, name in ipairs(space.removed) do
        if binding.find_field(format, name) == number then
            return name
        end
    end
    return nil
end

-- True if the declaration lists the field at this position as `removed`.
function alterations.is_removed(space, number)
    return find_removed_name(space, number) ~= nil
end

-- Frees the names of a field, so that nothing can read or write it. The entry stays, because the later fields keep their positions.
local function mark_removed(entry, number)
    entry.name = ('removed %d'):format(number)
    entry.is_removed = true
    entry.names = nil
    entry.implied = nil
    entry.references = nil
    entry.is_pending = nil
end

-- Erases the values of a removed field in the change log and in the stored results of writes, and records that this is done.
local function erase_copies(space, number, options)
    field_copies.erase(space, number, options)
    field_edits.edit_entry(space, number, function(entry)
        entry.has_values = nil
        entry.has_no_copies = true
    end)
end

local function erase_field(space, field)
    local number = field.number
    field_edits.drop_indexes(space, number)
    -- The name is removed first, so that nothing can write the field while its values are erased.
    field_edits.edit_entry(space, number, function(entry)
        mark_removed(entry, number)
        entry.has_values = true
    end)
    backfill.rewrite(space, number, function() return box.NULL end)
    erase_copies(space, number, {is_recent = true})
end

-- Plans to erase a field that the declaration lists as `removed`, or to finish an earlier erasure.
local function plan_erasure(space, field, add_step)
    local entry = field.entry
    local has_values_to_erase = field.is_hidden and (entry.has_values or alterations.is_removed(space, field.number))
    if has_values_to_erase then
        local text = 'erase the values of ' .. field.name
        if entry.is_removed then
            text = ('finish erasing field %d'):format(field.number)
        end
        add_step({stage = agreement.ALL_AGREE, work = 'erase', text = text, run = function() erase_field(space, field) end})
    elseif entry.is_removed and not entry.has_no_copies then
        -- Copies can remain if the field was erased without them, or if the field was a namesake that once had values.
        add_step({
            stage = agreement.ALL_AGREE,
            text = ('clear the removed field %d in the change log and in stored results'):format(field.number),
            run = function() erase_copies(space, field.number, {is_recent = false}) end,
        })
    end
end

-- Returns a function that is true for a row in which the namesake of a field has a value other than its default.
local function create_namesake_test(space, field)
    local namesake = space.fields[field.namesake]
    local function encode_value(row)
        return values.key_of({namesake}, row)
    end
    local encoded_default = namesake.implied ~= nil and encode_value({[namesake.number] = namesake.implied})
    return function(row)
        return row[namesake.number] ~= nil and encode_value(row) ~= encoded_default
    end
end

-- Returns a message that names those rows, or nil.
local function find_namesake_values(space, field)
    local row_names = contradictions.find_rows(space, create_namesake_test(space, field))
    local text = '%s has values of its own in %s. Clear them; or erase them by a release without %s and with "removed: [%s]", then rename'
    return row_names and text:format(field.name, row_names, field.name, field.name)
end

-- Removes the namesake of a field, and gives its name to the field. Writes must be paused.
local function take_name_from_namesake(space, field)
    local format = formats.read(space.name)
    local namesake_entry = format[field.namesake]
    mark_removed(namesake_entry, field.namesake)
    namesake_entry.is_nullable = true
    if binding.find_field(format, field.name) == nil then
        local entry = format[field.number]
        entry.names = prepend_name(field.name, entry.names)
    end
    format_changes.apply_in_pause(box.space[space.name], format)
end

-- A write can add a value behind any scan. A trigger notices that, because a large space cannot be read while writes are paused.
local function drop_namesake_if_empty(space, field)
    local stored_space = box.space[space.name]
    local has_value = create_namesake_test(space, field)
    local has_new_value = false
    local function watch(_, row)
        has_new_value = has_new_value or (row ~= nil and has_value(row))
    end

    local function scan_and_drop()
        -- Storing the same format ends the transactions that the trigger has not seen.
        format_changes.apply(stored_space, formats.read(space.name))
        local obstacle = find_namesake_values(space, field)
        write_pause.alter(space.name, function()
            if obstacle ~= nil or has_new_value then
                error(obstacle or ('%s has values of its own'):format(field.name), 0)
            end
            take_name_from_namesake(space, field)
        end)
    end
    stored_space:on_replace(watch)
    fibers.finally(function() stored_space:on_replace(nil, watch) end, scan_and_drop)
end

local function plan_namesake_field_drop(space, field, add_step)
    add_step({
        stage = agreement.AT_ONCE,
        number = field.number,
        work = 'scan',
        text = 'drop the empty field ' .. field.name,
        find_obstacle = function() return find_namesake_values(space, field) end,
        run = function()
            field_edits.drop_indexes(space, field.namesake)
            drop_namesake_if_empty(space, field)
        end,
    })
end

local function plan_field(space, field, add_step)
    if field.namesake ~= nil then
        plan_namesake_field_drop(space, field, add_step)
    end
    if field.is_incompatible then
        field_alterations.plan_incompatible_type(space, field, add_step)
        return
    end

    if not field.is_hidden then
        -- With a namesake, take_name_from_namesake() records the name.
        if field.namesake == nil then
            plan_names(space, field, add_step)
        end
        field_alterations.plan_compatible_type(space, field, add_step)
        field_alterations.plan_default(space, field, add_step)
    end
    lowercase_alterations.plan(space, field, add_step)
    field_alterations.plan_nullability(space, field, add_step)
    field_alterations.plan_reference_drop(space, field, add_step)
    plan_erasure(space, field, add_step)
end

-- Adds to the set `names` the indexes that a space needs, both with its declared collations and with its stored collations.
local function collect_index_names(space, names)
    for _, variant in ipairs({space, collated_fields.as_stored(space)}) do
        for _, index in ipairs(layout.indexes_of(variant)) do
            names[index.name] = true
        end
    end
end

local function drop_index_if_present(stored_space, name)
    local index = stored_space.index[name]
    if index ~= nil then
        write_pause.alter(stored_space.name, function() index:drop() end)
    end
end

local function was_index_declared(space, index, list_earlier_catalogs)
    local was_declared = {}
    for _, catalog in ipairs(list_earlier_catalogs()) do
        if catalog.served[space.name] ~= nil then
            collect_index_names(catalog.declared[space.name], was_declared)
        end
    end
    return was_declared[index.name]
end

-- Plans to drop the secondary indexes that are no longer declared. Indexes of other programs stay: an index counts as this project's
-- only if an earlier declaration has it, or if it is recognized as the index of a unique key.
local function plan_index_drops(space, list_earlier_catalogs, add_step)
    local is_declared = {}
    collect_index_names(space, is_declared)

    local stored_space = box.space[space.name]
    local function belongs_to_project(index)
        return layout.unique_fields_of(index, stored_space:format()) or was_index_declared(space, index, list_earlier_catalogs)
    end
    for _, index in ipairs(indexes.handles(stored_space)) do
        local is_secondary = index.id > 0
        if is_secondary and not is_declared[index.name] and belongs_to_project(index) then
            add_step({
                stage = agreement.ALL_AGREE,
                text = 'drop the index ' .. index.name,
                run = function() drop_index_if_present(stored_space, index.name) end,
            })
        end
    end
end

local function drop_if_empty(stored_space)
    if stored_space:len() == 0 then
        stored_space:drop()
    end
end

local function plan_namesake_space_drop(space, add_step)
    local name = space.declared_name
    add_step({
        stage = agreement.AT_ONCE,
        text = 'drop the empty space ' .. name,
        run = function()
            write_pause.alter(name, function() drop_if_empty(box.space[name]) end)
        end,
    })
end

-- Plans to drop an empty space, so that it is created again with another primary key. A sharded space is never dropped, because it
-- could have rows on other shards.
local function plan_drop_for_new_key(space, add_step)
    local stored_space = box.space[space.name]
    local is_sharded = space.bucket_rule ~= nil
    if stored_space:len() > 0 or is_sharded then
        return
    end
    add_step({
        stage = agreement.AT_ONCE,
        text = 'drop the empty space, for its new key',
        refuses_older_gateways = true,
        is_drop = true,
        run = function()
            write_pause.alter(space.name, function() drop_if_empty(stored_space) end)
        end,
    })
end

--- Returns the steps that a space of this project needs, in their order.
---@param space BoundSpace
---@param list_earlier_catalogs fun(): Catalog[] Builds the catalogs of the other declarations that are still in use.
---@return AlterationStep[]
function alterations.list_steps(space, list_earlier_catalogs)
    local stored_space = box.space[space.name]
    local is_created = stored_space ~= nil and stored_space.index[0] ~= nil and #formats.read_shared(space.name) > 0
    if not is_created or space.conflict ~= nil then
        return {}
    end

    local steps = {}
    local function add_step(step)
        table.insert(steps, step)
    end
    if layout.key_conflict(space, stored_space) ~= nil then
        plan_drop_for_new_key(space, add_step)
        return steps
    end

    if space.has_namesake then
        plan_namesake_space_drop(space, add_step)
    else
        plan_names(space, {name = space.declared_name, renamed_from = space.renamed_from, stored_name = space.name}, add_step)
    end
    for _, field in ipairs(space.fields) do
        -- Skips the fields that are not stored yet, and the field with the bucket id.
        if field.entry ~= nil and field.entry.sharding == nil then
            plan_field(space, field, add_step)
        end
    end
    plan_index_drops(space, list_earlier_catalogs, add_step)
    return steps
end

return alterations
