-- What the leader changes in a stored space to make it as it is declared, besides adding to it (schema/space_schema.lua). The
-- leader runs these steps, and `employee-gateway plan` shows them. Each is idempotent, and has:
--
--   stage            when it may run: schema/agreement.lua
--   text, number     what it does, and to which field, if to one
--   work             nil, 'scan', 'pause', 'rewrite' or 'erase': what it does with each row
--   find_obstacle()  optional: returns a message that names the rows which prevent it, or nil
--   run()
--
-- It can also have `refuses_older_gateways`, the `next_text` of a second pass, `is_name` if it only records a name, and `is_drop` if the
-- space is then created again.
local agreement = require('records.schema.agreement')
local backfill = require('records.storage.backfill')
local binding = require('records.catalog.binding')
local collated_fields = require('records.catalog.collated_fields')
local contradictions = require('records.schema.contradictions')
local conversions = require('records.values.conversions')
local field_copies = require('records.schema.field_copies')
local format_changes = require('records.schema.format_changes')
local formats = require('records.catalog.formats')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local layout = require('records.catalog.layout')
local values = require('records.values.values')
local write_pause = require('records.storage.write_pause')

local alterations = {
    -- The fields that this process has begun to erase, as `space.field`.
    erased = {},
}

local AT_ONCE, NODES_AGREE, ALL_AGREE = agreement.AT_ONCE, agreement.NODES_AGREE, agreement.ALL_AGREE
-- Beyond it, a field needs the type BigInt in GraphQL.
local MAX_INT = 2 ^ 31 - 1

-- Applies change(entry) to the entry of a field in the format.
local function edit(space, number, change)
    local format = formats.read(space.name)
    change(format[number])
    format_changes.apply(box.space[space.name], format)
end

local function drop_index(space, handle)
    write_pause.alter(space.name, function() handle:drop() end)
end

-- The secondary indexes that have a field.
local function indexes_with(space, number)
    return fun.iter(indexes.handles(box.space[space.name])):filter(function(handle)
        return handle.id > 0 and fun.any(function(part) return part.fieldno == number end, handle.parts)
    end):totable()
end

-- An index restricts its fields like the format, so both must allow more.
local function widen(space, number, key, value)
    for _, handle in ipairs(indexes_with(space, number)) do
        local parts, is_changed = table.deepcopy(handle.parts), false
        for _, part in ipairs(parts) do
            if part.fieldno == number and part[key] ~= value then
                part[key], is_changed = value, true
            end
            part.field, part.fieldno = part.fieldno, nil
        end
        if is_changed then
            write_pause.alter(space.name, function() handle:alter({parts = parts}) end)
        end
    end
end

local function drop_indexes_with(space, number)
    for _, handle in ipairs(indexes_with(space, number)) do
        drop_index(space, handle)
    end
end

-- Each function from here on calls add(step) for the steps of one kind.

-- `named` is {name, renamed_from, stored_name} of the field with this `number`, or of the space.
local function record_names(space, add, named, number)
    local key, position = number and 'names' or 'space_names', number or 1
    for _, name in ipairs({named.name, named.renamed_from}) do
        if name ~= named.stored_name and fun.index(name, space.fields[position].entry[key] or {}) == nil then
            add({stage = AT_ONCE, number = number, is_name = true, text = 'record the name ' .. name, run = function()
                edit(space, position, function(stored) stored[key] = {name, unpack(stored[key] or {})} end)
            end})
        end
    end
end

local function change_default(space, field, add)
    local number, implied, wanted = field.number, field.entry.implied, field.given_default
    local function record()
        edit(space, number, function(entry) entry.implied = wanted end)
    end
    if implied == nil and wanted ~= nil then
        add({stage = AT_ONCE, number = number, text = 'let rows without a value show the default', run = record})
    elseif implied ~= wanted then
        local text = 'store the former default in the rows that show it'
        add({stage = AT_ONCE, number = number, work = 'rewrite', text = text, run = function()
            if field.implied ~= nil then
                backfill.implied(space, field)
            end
            record()
        end})
    end
end

local function set_nullable(space, number, is_nullable)
    edit(space, number, function(entry)
        if entry.was_required == nil then
            entry.was_required = not entry.is_nullable
        end
        entry.is_nullable = is_nullable or nil
    end)
end

local function change_nullability(space, field, add)
    local number, is_optional = field.number, field.is_nullable or field.has_default
    if is_optional and not field.entry.is_nullable then
        add({stage = AT_ONCE, number = number, text = ('allow rows without %s'):format(field.name), run = function()
            widen(space, number, 'is_nullable', true)
            set_nullable(space, number, true)
        end})
    elseif not is_optional and field.entry.is_nullable then
        add({
            stage = NODES_AGREE, number = number, work = 'pause', text = 'require a value', refuses_older_gateways = true,
            find_obstacle = function()
                local rows = field.implied == nil and contradictions.find_rows(space, function(row) return row[number] == nil end)
                return rows and ('%s is required, but missing in %s; set it there, or give it a default'):format(field.name, rows) or nil
            end,
            run = function() set_nullable(space, number, false) end,
        })
    end
end

local function replace_type(space, field, add)
    local number = field.number
    add({
        stage = NODES_AGREE, number = number, work = 'scan', text = 'store it as ' .. field.type_name, refuses_older_gateways = true,
        find_obstacle = function()
            local rows = contradictions.find_rows(space, function(row) return row[number] ~= nil or field.entry.implied ~= nil end)
            return rows and ('%s, or first clear it in %s'):format(layout.type_conflict(field), rows)
        end,
        run = function()
            drop_indexes_with(space, number)
            edit(space, number, function(entry)
                local new = layout.entry_of(field)
                entry.type, entry.holds, entry.first_type, entry.implied, entry.compared_by = new.type, new.holds, nil, nil, new.compared_by
            end)
        end,
    })
end

local function find_unconvertible(space, field)
    local is_int = (field.type_name == 'integer' or field.type_name == 'unsigned') and (field.max or math.huge) <= MAX_INT
    local rows = field.type.convert and contradictions.find_rows(space, function(row)
        local value = row[field.number] == nil and field.entry.implied or row[field.number]
        return value ~= nil and (field.type.convert(value) == nil or is_int and math.abs(tonumber(field.type.convert(value))) > MAX_INT)
    end)
    return rows and ('%s of %s cannot become %s without loss; change it there first'):format(field.name, rows, field.type_name) or nil
end

-- Texts must have one form to be in order. Older gateways can write others until the end, so this is done twice.
local function convert_values(space, field, add)
    local number, entry, is_text = field.number, field.entry, field.entry.type == 'string' and field.type.convert ~= nil
    local is_first_pass = (entry.holds or entry.type) ~= field.type_name
    local again = 'convert late writes to ' .. field.type_name
    if is_first_pass or entry.has_unconverted_rows then
        add({
            stage = is_first_pass and NODES_AGREE or ALL_AGREE, number = number, work = is_text and 'rewrite' or 'scan',
            text = is_first_pass and 'convert its values to ' .. field.type_name or again, next_text = is_first_pass and again or nil,
            refuses_older_gateways = is_first_pass,
            find_obstacle = function() return find_unconvertible(space, field) end,
            run = function()
                if is_text then
                    backfill.rewrite(space, number, field.type.convert)
                end
                edit(space, number, function(stored)
                    stored.first_type = stored.first_type or stored.holds or stored.type
                    stored.holds = field.type_name ~= stored.type and field.type_name or nil
                    stored.has_unconverted_rows = is_first_pass or nil
                end)
            end,
        })
    end
end

local function change_type(space, field, add)
    local common = conversions.common_type(field.entry.type, field.type_name)
    if common ~= field.entry.type then
        add({stage = AT_ONCE, number = field.number, text = 'store it as ' .. common, run = function()
            widen(space, field.number, 'type', common)
            edit(space, field.number, function(entry)
                entry.first_type, entry.holds, entry.type = entry.first_type or entry.type, entry.holds or entry.type, common
            end)
        end})
    end
    convert_values(space, field, add)
end

local function drop_reference(space, field, add)
    if field.entry.references ~= nil and field.entry.references ~= field.references then
        local text = ('drop the reference from %s to %s'):format(field.name, field.entry.references)
        add({stage = ALL_AGREE, number = field.number, text = text, run = function()
            edit(space, field.number, function(entry) entry.references, entry.has_unchecked_rows = nil, nil end)
        end})
    end
end

local function erase_copies(space, number, options)
    field_copies.erase(space, number, options)
    edit(space, number, function(entry)
        entry.has_values = nil
        entry.has_no_copies = true
    end)
end

-- Frees the names of a field, so that nothing can read or write it.
local function retire(entry, number)
    entry.name, entry.is_removed = ('removed %d'):format(number), true
    entry.names, entry.implied, entry.references, entry.is_pending = nil, nil, nil, nil
end

-- The name goes first, so that nothing can write the field while its values are erased.
local function erase(space, field, add)
    local number = field.number
    local text = field.entry.is_removed and ('finish erasing field %d'):format(number) or 'erase the values of ' .. field.name
    add({stage = ALL_AGREE, work = 'erase', text = text, run = function()
        if not field.entry.is_removed then
            alterations.erased[('%s.%s'):format(space.declared_name, alterations.removed_name(space, number))] = true
        end
        drop_indexes_with(space, number)
        edit(space, number, function(entry)
            retire(entry, number)
            entry.has_values = true
        end)
        backfill.rewrite(space, number, function() return box.NULL end)
        erase_copies(space, number, {is_recent = true})
    end})
end

-- A row that has only the default has no value of its own.
local function find_namesake_values(space, field)
    local namesake = space.fields[field.namesake]
    local default = namesake.implied ~= nil and values.key_of({namesake}, {[namesake.number] = namesake.implied})
    local rows = contradictions.find_rows(space, function(row)
        return row[namesake.number] ~= nil and values.key_of({namesake}, row) ~= default
    end)
    local text = '%s has values of its own in %s. Clear them; or erase them by a release without %s and with "removed: [%s]", then rename'
    return rows and text:format(field.name, rows, field.name, field.name) or nil
end

-- Moves a name from the field that has no values to the renamed one.
local function remove_namesake(space, field, add)
    local function move_name()
        -- Again, now that writes wait.
        local obstacle = find_namesake_values(space, field)
        if obstacle ~= nil then
            error(obstacle, 0)
        end
        local format = formats.read(space.name)
        local entry = format[field.number]
        retire(format[field.namesake], field.namesake)
        format[field.namesake].is_nullable = true
        if binding.find_field(format, field.name) == nil then
            entry.names = {field.name, unpack(entry.names or {})}
        end
        format_changes.apply_in_pause(box.space[space.name], format)
    end
    add({
        stage = NODES_AGREE, number = field.number, work = 'pause', text = 'drop the empty field ' .. field.name,
        find_obstacle = function() return find_namesake_values(space, field) end,
        run = function()
            drop_indexes_with(space, field.namesake)
            write_pause.alter(space.name, move_name)
        end,
    })
end

local function drop_namesake_space(space, add)
    local name = space.declared_name
    add({stage = NODES_AGREE, text = 'drop the empty space ' .. name, run = function()
        write_pause.alter(name, function() return box.space[name]:len() == 0 and box.space[name]:drop() end)
    end})
end

-- The name by which the declaration lists the field at this position as `removed`, or nil.
function alterations.removed_name(space, number)
    local format = box.space[space.name]:format()
    for _, name in ipairs(space.removed) do
        if binding.find_field(format, name) == number then
            return name
        end
    end
    return nil
end

function alterations.is_removed(space, number)
    return alterations.removed_name(space, number) ~= nil
end

local function of_field(space, field, add)
    if field.namesake ~= nil then
        remove_namesake(space, field, add)
    end
    if field.is_incompatible then
        return replace_type(space, field, add)
    elseif not field.is_hidden then
        if field.namesake == nil then
            record_names(space, add, field, field.number)
        end
        change_type(space, field, add)
        change_default(space, field, add)
    end
    change_nullability(space, field, add)
    drop_reference(space, field, add)
    if field.is_hidden and (field.entry.has_values or alterations.is_removed(space, field.number)) then
        erase(space, field, add)
    elseif field.entry.is_removed and not field.entry.has_no_copies then
        -- Version 0.5 erased only the rows, and a namesake can have had values.
        local text = ('clear the removed field %d in the change log and in stored results'):format(field.number)
        add({stage = ALL_AGREE, text = text, run = function() erase_copies(space, field.number, {is_recent = false}) end})
    end
end

local function names_of_indexes(space, names)
    for _, variant in ipairs({space, collated_fields.as_stored(space)}) do
        for _, index in ipairs(layout.indexes_of(variant)) do
            names[index.name] = true
        end
    end
    return names
end

-- An index of another program stays: this project's are those of a unique key, and those that an `earlier` declaration has.
local function drop_indexes(space, earlier, add)
    local existing, is_wanted, was_wanted = box.space[space.name], names_of_indexes(space, {}), {}
    for _, catalog in ipairs(earlier) do
        if catalog.served[space.name] ~= nil then
            names_of_indexes(catalog.declared[space.name], was_wanted)
        end
    end
    for _, handle in ipairs(indexes.handles(existing)) do
        local is_own = was_wanted[handle.name] or layout.unique_fields_of(handle, existing:format())
        if handle.id > 0 and is_own and not is_wanted[handle.name] then
            add({stage = ALL_AGREE, text = 'drop the index ' .. handle.name, run = function()
                return existing.index[handle.name] and drop_index(space, existing.index[handle.name])
            end})
        end
    end
end

-- Another shard could have rows.
local function create_again(space, add)
    local existing = box.space[space.name]
    if existing:len() == 0 and space.bucket_rule == nil then
        local text = 'drop the empty space, for its new key'
        add({stage = NODES_AGREE, text = text, refuses_older_gateways = true, is_drop = true, run = function()
            write_pause.alter(space.name, function() return existing:len() == 0 and existing:drop() end)
        end})
    end
end

-- The steps for a bound space of this project. `earlier` are the catalogs of the other declarations that are in use.
function alterations.of(space, earlier)
    local existing, steps = box.space[space.name], {}
    local function add(step)
        table.insert(steps, step)
    end
    if existing == nil or existing.index[0] == nil or #existing:format() == 0 or space.conflict ~= nil then
        return steps
    elseif layout.key_conflict(space, existing) ~= nil then
        create_again(space, add)
        return steps
    end
    if space.has_namesake then
        drop_namesake_space(space, add)
    else
        record_names(space, add, {name = space.declared_name, renamed_from = space.renamed_from, stored_name = space.name})
    end
    for _, field in ipairs(space.fields) do
        if field.entry ~= nil and field.entry.sharding == nil then
            of_field(space, field, add)
        end
    end
    drop_indexes(space, earlier, add)
    return steps
end

return alterations
