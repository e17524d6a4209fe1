-- Changes the format of a space, on the leader, if possible without a check of all rows, for which writes would have to wait.
-- A checked field is one whose type a constraint keeps: catalog/formats.lua. It gets its real type as soon as that costs nothing.
local formats = require('records.catalog.formats')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local row_samples = require('records.storage.row_samples')
local survey = require('records.sharding.survey')
local type_constraint = require('records.values.type_constraint')
local write_pause = require('records.storage.write_pause')

local format_changes = {}

-- The build of an index calls the constraint for each value, which takes longer than indexing its row. So many add about 0.2 s.
local MAX_CHECKED_VALUES = 30000

-- An older node would refuse to serve a space with a checked field.
local function all_nodes_know_checked_types()
    local function knows_them(connection)
        return connection:watch_once(formats.KNOWS_CHECKED_TYPES) == true
    end
    return survey.holds_everywhere(knows_them)
end

-- Another program can have written values behind the last field, and a new constraint does not look at stored rows.
local function has_longer_rows(existing)
    local width = #existing:format()
    local pace = garbage.pacer()
    for _, row in existing:pairs() do
        if #row > width then
            return true
        end
        pace()
    end
    return false
end

--- Decides how nullable fields are added to a space. Yields.
---@param existing table A space of Tarantool.
---@return boolean can_add_checked
---@return string? obstacle Why not, if that makes writes wait for long on Tarantool 3.
function format_changes.can_add_checked(existing)
    if not leadership.has_synchronous_spaces() or existing.index[0] == nil or existing:len() < write_pause.MANY_ROWS then
        return false, nil
    elseif not all_nodes_know_checked_types() then
        return false, 'a node is unreachable, or older than version 0.6'
    elseif has_longer_rows(existing) then
        return false, 'some rows have values behind the last field'
    end
    return true, nil
end

-- True if an index makes Tarantool enforce the type already.
local function is_typed_by_index(existing, number, type_name)
    for _, handle in ipairs(indexes.handles(existing)) do
        for _, part in ipairs(handle.parts) do
            local is_field = part.fieldno == number and part.path == nil and handle.func == nil
            if is_field and indexes.type_includes(type_name, part.type) then
                return true
            end
        end
    end
    return false
end

-- True if an entry accepts all values that the `stored` one did.
local function allows_all(entry, stored)
    if stored.is_nullable and not entry.is_nullable then
        return false
    end
    return indexes.type_includes(entry.type, stored.checked_as or stored.type)
end

-- Returns the set of the numbers of the checked fields. It is empty if Tarantool has to check all rows in any case.
local function choose_checked(existing, format, can_add_checked)
    local stored_format = existing:format()
    local is_checked = {}
    for number, entry in ipairs(format) do
        local stored = stored_format[number]
        local is_typed = entry.type ~= 'any'
        if stored == nil then
            if not entry.is_nullable or (is_typed and not can_add_checked) then
                return {}
            end
            is_checked[number] = is_typed or nil
        elseif not allows_all(entry, stored) then
            return {}
        elseif stored.checked_as ~= nil and stored.type == 'any' and is_typed then
            is_checked[number] = not is_typed_by_index(existing, number, entry.type) or nil
        end
    end
    return is_checked
end

local function encode_checked(entry)
    local stored = table.deepcopy(entry)
    stored.checked_as = entry.type
    stored.type = 'any'
    -- The bucket field gets a value in each row and then an index, which a constraint would slow down.
    if entry.sharding == nil then
        stored.constraint = stored.constraint or {}
        stored.constraint[entry.type] = type_constraint.NAME
    end
    return stored
end

local function write(existing, format, is_checked)
    local stored = table.copy(format)
    for number in pairs(is_checked) do
        stored[number] = encode_checked(format[number])
    end
    if next(is_checked) ~= nil then
        type_constraint.create()
    end
    existing:format(stored)
end

local function store(existing, format, is_checked)
    write_pause.alter(existing.name, function() write(existing, format, is_checked) end)
end

--- Like apply() below, for a format without new fields, inside of write_pause.alter().
---@param existing table A space of Tarantool.
---@param format table[]
function format_changes.apply_in_pause(existing, format)
    write(existing, format, choose_checked(existing, format, false))
end

local function read_definition(existing)
    return msgpack.encode(box.space._space:get(existing.id))
end

--- Gives a declared space a format. Raises the errors of storage/write_pause.lua.
---@param existing table A space of Tarantool.
---@param format table[] With the real types: a changed result of formats.read().
function format_changes.apply(existing, format)
    local definition = read_definition(existing)
    local can_add_checked = #format > #existing:format() and format_changes.can_add_checked(existing)
    if read_definition(existing) ~= definition then
        error('another leader has changed its format meanwhile', 0)
    end
    store(existing, format, choose_checked(existing, format, can_add_checked))
end

--- True if the checked fields of a space have so many values that they need their real types before an index is built.
---@param existing table A space of Tarantool.
---@return boolean
function format_changes.delays_indexes(existing)
    local rows
    local value_count = 0
    for number, entry in ipairs(existing:format()) do
        if entry.checked_as ~= nil and entry.sharding == nil then
            rows = rows or row_samples.draw(existing)
            for _, row in ipairs(rows) do
                if row[number] ~= nil then
                    value_count = value_count + 1
                end
            end
        end
    end
    return value_count > 0 and value_count / #rows * existing:len() > MAX_CHECKED_VALUES
end

--- Builds an index, and gives checked fields their real types where that is free or pays off.
---@param existing table A space of Tarantool.
---@param name string
---@param options table For create_index().
function format_changes.create_index(existing, name, options)
    if format_changes.delays_indexes(existing) then
        store(existing, formats.read(existing.name), {})
    end
    write_pause.alter(existing.name, function() existing:create_index(name, options) end)
    local format = formats.read(existing.name)
    local is_checked = choose_checked(existing, format, false)
    for number, stored in ipairs(existing:format()) do
        if stored.checked_as ~= nil and not is_checked[number] then
            store(existing, format, is_checked)
            return
        end
    end
end

return format_changes
