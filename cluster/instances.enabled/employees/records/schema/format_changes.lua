-- Changes the format of a space on the leader. If possible, it avoids Tarantool's check of all rows, during which writes must wait.
--
-- Tarantool skips that check for a new field that is nullable and of type `any`. So a large space gets a new field as a "checked
-- field": it is stored as `any`, with its real type in `checked_as`, and a constraint enforces that type (catalog/formats.lua).
-- A checked field is given its real type when that is free: when Tarantool checks all rows anyway, or an index enforces the type.
local formats = require('records.catalog.formats')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local orders = require('records.rebuild.orders')
local row_samples = require('records.storage.row_samples')
local type_constraint = require('records.values.type_constraint')
local write_pause = require('records.storage.write_pause')

local format_changes = {}

-- Building an index calls the constraint for each value of a checked field. This number of values adds about 0.2 s.
local MAX_CHECKED_VALUES = 30000

-- True if a row has values behind the last field, which another program can have written. A new constraint would not check them.
local function has_longer_rows(space)
    local width = #space:format()
    local yield_if_due = garbage.pacer()
    for _, row in space:pairs() do
        if #row > width then
            return true
        end
        yield_if_due()
    end
    return false
end

--- Decides whether new nullable fields are added to a space as checked fields. Yields.
---@param space table A space of Tarantool.
---@return boolean can_add_checked
---@return string? obstacle The reason for false. Nil for a small space and on Tarantool 2.6, which never get checked fields.
function format_changes.can_add_checked(space)
    local is_tarantool_3 = leadership.has_synchronous_spaces()
    local is_large = write_pause.has_many_rows(space) or orders.is_large_here(space)
    if not is_tarantool_3 or not is_large then
        return false, nil
    elseif has_longer_rows(space) then
        return false, 'some rows have values behind the last field'
    end
    return true, nil
end

-- True if an index makes Tarantool enforce the type already.
local function is_typed_by_index(space, number, type_name)
    for _, handle in ipairs(indexes.handles(space)) do
        for _, part in ipairs(handle.parts) do
            local is_field = part.fieldno == number and part.path == nil and handle.func == nil
            if is_field and indexes.type_includes(type_name, part.type) then
                return true
            end
        end
    end
    return false
end

-- True if the new entry of a field accepts all values that its stored entry accepts.
local function accepts_stored_values(entry, stored)
    if stored.is_nullable and not entry.is_nullable then
        return false
    end
    return indexes.type_includes(entry.type, stored.checked_as or stored.type)
end

-- True if Tarantool must check all rows for the new entry of a field. `stored` is its stored entry, or nil for a new field.
local function needs_row_check(entry, stored, can_add_checked)
    if stored ~= nil then
        return not accepts_stored_values(entry, stored)
    elseif not entry.is_nullable then
        return true
    end
    return entry.type ~= 'any' and not can_add_checked
end

-- Returns the set of the positions in a new format that become or stay checked fields. The set is empty if Tarantool has to check all
-- rows in any case, because all fields can then get their real types.
local function choose_checked(space, format, can_add_checked)
    local stored_format = space:format()
    local is_checked = {}
    for number, entry in ipairs(format) do
        local stored = stored_format[number]
        if needs_row_check(entry, stored, can_add_checked) then
            return {}
        end

        if entry.type ~= 'any' then
            local is_new = stored == nil
            local was_checked = not is_new and stored.checked_as ~= nil and stored.type == 'any'
            local stays_checked = was_checked and not is_typed_by_index(space, number, entry.type)
            if is_new or stays_checked then
                is_checked[number] = true
            end
        end
    end
    return is_checked
end

-- Returns the entry that is stored for a checked field.
local function encode_checked(entry)
    local stored = table.deepcopy(entry)
    stored.checked_as = entry.type
    stored.type = 'any'
    -- The field with the bucket id gets no constraint. It gets a value in each row and then an index; a constraint would slow both down.
    local is_bucket_field = entry.sharding ~= nil
    if not is_bucket_field then
        stored.constraint = stored.constraint or {}
        stored.constraint[entry.type] = type_constraint.NAME
    end
    return stored
end

-- Stores a format, in which the positions in the set `is_checked` become checked fields. Writes must be paused.
local function store_format(space, format, is_checked)
    local stored = table.copy(format)
    for number in pairs(is_checked) do
        stored[number] = encode_checked(format[number])
    end
    if next(is_checked) ~= nil then
        type_constraint.create()
    end
    space:format(stored)
end

local function pause_and_store_format(space, format, is_checked)
    write_pause.alter(space.name, function() store_format(space, format, is_checked) end)
end

--- Gives a space a format without new fields. The caller must have paused writes with write_pause.alter().
---@param space table A space of Tarantool.
---@param format table[]
function format_changes.apply_in_pause(space, format)
    store_format(space, format, choose_checked(space, format, false))
end

-- Returns the definition of a space, including its format, as a comparable string.
local function read_definition(space)
    return msgpack.encode(box.space._space:get(space.id))
end

-- Returns the entries of a format that need a check of all rows, by their positions.
local function find_entries_to_check(space, format, can_add_checked)
    local stored_format = space:format()
    local found = {}
    for number, entry in ipairs(format) do
        if needs_row_check(entry, stored_format[number], can_add_checked) then
            found[number] = entry
        end
    end
    return found
end

--- Gives a declared space a format. Raises the errors of storage/write_pause.lua and rebuild/orders.lua.
---@param space table A space of Tarantool.
---@param format table[] An edited result of formats.read(), which has the real types.
function format_changes.apply(space, format)
    local definition = read_definition(space)
    local first_new = #space:format() + 1
    local has_new_fields = format[first_new] ~= nil
    local can_add_checked = has_new_fields and not orders.has_entry(space.name, first_new) and format_changes.can_add_checked(space)
    local function store()
        -- The choice of the way yields, so `format` can be outdated by now.
        if read_definition(space) ~= definition then
            error('another leader has changed its format meanwhile', 0)
        end
        pause_and_store_format(space, format, choose_checked(space, format, can_add_checked))
    end

    local entries = find_entries_to_check(space, format, can_add_checked)
    if next(entries) == nil then
        store()
    else
        -- A format has no gaps, so the new fields are added together.
        table.move(format, first_new, #format, first_new, entries)
        orders.build(space, {entries = entries}, store)
    end
end

--- True if the checked fields of a space have so many values that their constraints would slow down the build of an index too much.
--- These fields must then get their real types first.
---@param space table A space of Tarantool.
---@return boolean
function format_changes.delays_indexes(space)
    local sample
    local value_count = 0
    for number, entry in ipairs(space:format()) do
        local has_type_constraint = entry.checked_as ~= nil and entry.sharding == nil
        if has_type_constraint then
            sample = sample or row_samples.draw(space)
            for _, row in ipairs(sample) do
                if row[number] ~= nil then
                    value_count = value_count + 1
                end
            end
        end
    end
    if value_count == 0 then
        return false
    end
    local values_per_row = value_count / #sample
    return values_per_row * space:len() > MAX_CHECKED_VALUES
end

-- Also gives checked fields their real types, where that is free or pays off.
local function build_index_directly(space, name, options)
    if format_changes.delays_indexes(space) then
        local no_checked_fields = {}
        pause_and_store_format(space, formats.read(space.name), no_checked_fields)
    end
    write_pause.alter(space.name, function() space:create_index(name, options) end)

    -- The new index can enforce the type of a checked field, which then gets its real type for free.
    local format = formats.read(space.name)
    local is_checked = choose_checked(space, format, false)
    for number, stored in ipairs(space:format()) do
        if stored.checked_as ~= nil and not is_checked[number] then
            pause_and_store_format(space, format, is_checked)
            return
        end
    end
end

--- Builds an index. Raises the errors of storage/write_pause.lua and rebuild/orders.lua.
---@param space table A space of Tarantool.
---@param index IndexChange
function format_changes.create_index(space, index)
    orders.build(space, {index = index}, function() build_index_directly(space, index.name, index.options) end)
end

return format_changes
