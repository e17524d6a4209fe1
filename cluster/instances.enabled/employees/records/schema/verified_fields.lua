-- Remembers the fields of large spaces whose rows a leader has read: an enum had only its values, or a field with a default had a value
-- in each row. So no election, start or unrelated release reads these rows again. Small spaces need no such mark.
--
-- The mark of an enum has the values that rows can have. It lasts while the declarations restrict the field, and takes up their values.
-- The mark of a field with a default lasts while no declaration lets a write store null.
-- A unique key with a condition gets a mark too, which lasts while all declarations have that key.
-- A mark knows nothing of the writes of other programs, which `plan --all-constraints` finds.
local fun = require('fun')
local leadership = require('replicaset.leadership')
local msgpack = require('msgpack')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')
local write_pause = require('records.storage.write_pause')

local verified_fields = {}

--- The stored name of the space; the position of an enum, a result of name_values_mark(), or the signature of a key; the values of an enum.
---@alias FieldMark [string, integer|string, string[]]

-- Of a row in _schema: {KEY, list of marks}.
local KEY = 'records_verified_fields'

---@return FieldMark[]
local function read_marks()
    local row = box.space._schema:get(KEY)
    return row and row[2] or {}
end

local function name_values_mark(number)
    return ('values in %d'):format(number)
end

-- True if the writes of a declaration keep a mark true whose subject is a string.
---@param space BoundSpace
---@param subject string
local function keeps_subject(space, subject)
    for number, field in ipairs(space.fields) do
        if name_values_mark(number) == subject then
            return field.has_default or not field.is_nullable
        end
    end
    return fun.any(function(key) return key.signature == subject end, space.conditional_keys)
end

-- Adds the values that a declaration allows to a mark. Returns false if it does not restrict the field.
---@param mark FieldMark
---@param declared table<string, table> The spaces, by their stored names.
local function widen(mark, declared)
    local name, number, values = mark[1], mark[2], mark[3]
    if type(number) == 'string' then
        return declared[name] ~= nil and keeps_subject(declared[name], number)
    end
    local field = declared[name] and declared[name].fields[number]
    if field == nil or field.values == nil then
        return false
    end
    local is_listed = validation.set(values)
    for _, value in ipairs(field.values) do
        if not is_listed[value] then
            table.insert(values, value)
        end
    end
    return true
end

-- Adapts a mark to all declarations that can write. Returns false if the mark no longer holds.
---@param mark FieldMark
local function adapt(mark)
    for _, catalog in ipairs(spaces.other_catalogs()) do
        if not widen(mark, catalog.declared) then
            return false
        end
    end
    return widen(mark, spaces.declared())
end

---@param marks FieldMark[]
local function store_valid_marks(marks)
    local valid = {}
    for _, mark in ipairs(marks) do
        if write_pause.has_many_rows(box.space[mark[1]]) and adapt(mark) then
            table.insert(valid, mark)
        end
    end
    if msgpack.encode(valid) ~= msgpack.encode(read_marks()) then
        box.begin({is_sync = leadership.has_synchronous_spaces() or nil})
        box.space._schema:replace({KEY, valid})
        leadership.commit()
    end
end

---@param marks FieldMark[]
---@return integer?
local function find_position(marks, space, subject)
    for position, mark in ipairs(marks) do
        if mark[1] == space.name and mark[2] == subject then
            return position
        end
    end
    return nil
end

---@param mark FieldMark
local function store_mark(space, mark)
    local marks = read_marks()
    marks[find_position(marks, space, mark[2]) or #marks + 1] = mark
    store_valid_marks(marks)
end

--- Adapts the marks to the stored declarations, on the leader.
function verified_fields.refresh()
    store_valid_marks(read_marks())
end

--- True if the rows of an enum need not be read.
---@param space BoundSpace
function verified_fields.has(space, field)
    local marks = read_marks()
    local position = find_position(marks, space, field.number)
    if position == nil then
        return false
    end
    for _, value in ipairs(marks[position][3]) do
        if not (field.has_value and field.has_value[value]) then
            return false
        end
    end
    return true
end

--- Notes that all rows fit an enum now, on the leader.
---@param space BoundSpace
function verified_fields.add(space, field)
    store_mark(space, {space.name, field.number, table.copy(field.values)})
end

--- True if each row is known to have a value in a field.
---@param space BoundSpace
---@param field BoundField
function verified_fields.has_values(space, field)
    return find_position(read_marks(), space, name_values_mark(field.number)) ~= nil
end

--- Notes that each row has a value in a field now, on the leader.
---@param space BoundSpace
---@param field BoundField
function verified_fields.add_values(space, field)
    store_mark(space, {space.name, name_values_mark(field.number), {}})
end

--- True if the rows need not be searched for duplicates in a key.
---@param key ConditionalKey
function verified_fields.has_key(space, key)
    return find_position(read_marks(), space, key.signature) ~= nil
end

--- Notes that no rows violate a key now, on the leader.
---@param key ConditionalKey
function verified_fields.add_key(space, key)
    store_mark(space, {space.name, key.signature, {}})
end

--- Removes the mark of a key, on the leader.
---@param key ConditionalKey
function verified_fields.remove_key(space, key)
    local marks = read_marks()
    local position = find_position(marks, space, key.signature)
    if position ~= nil then
        table.remove(marks, position)
        store_valid_marks(marks)
    end
end

return verified_fields
