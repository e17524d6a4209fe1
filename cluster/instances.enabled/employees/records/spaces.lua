-- The declared spaces, compared with the database. The database decides what is served: while config.yaml is changed node
-- by node, a node's declaration can be older or newer than the spaces that the leader has created (records/schema.lua).
local problems = require('records.problems')
local types = require('records.types')
local validation = require('records.validation')

local spaces = {
    -- {name -> space}, as records/declaration.lua describes them.
    declared = {},
    -- The only space of version 0.2.
    FIRST = 'employees',
}

-- {name -> space} of the served spaces, with only the fields and indexes that exist. Each also has `referrers`, the
-- {space, field} names that refer to it, and `texts`, {field number -> text() of the field's type}.
local served = {}
-- {name -> list of problems} of the spaces that conflict with their declaration, and are not served.
local differences = {}
-- The same problems as one sorted list.
local all_problems = {}
local schema_version

function spaces.configure(declared)
    spaces.declared, schema_version = {}, nil
    for _, space in ipairs(declared) do
        spaces.declared[space.name] = space
    end
end

-- The declared format. A field with a default is nullable, because rows that are older than the field lack it.
function spaces.format_of(space)
    local format = {}
    for number, field in ipairs(space.fields) do
        local is_nullable = number > 1 and (field.is_nullable or field.default ~= nil) or nil
        format[number] = {name = field.name, type = field.type_name, is_nullable = is_nullable, references = field.references}
    end
    return format
end

-- The indexes of a field: {name -> field numbers}. A sort index ends in the id, so that a page can continue after any row.
function spaces.indexes_of(field)
    if field.number == 1 then
        return {[field.name] = {1}}
    end
    return {
        [field.name] = field.is_indexed and {field.number, 1} or nil,
        [field.name .. '_unique'] = field.is_unique and {field.number} or nil,
    }
end

-- The primary key may have any name.
function spaces.find_index(existing, name, numbers)
    return numbers[1] == 1 and existing.index[0] or existing.index[name]
end

local function field_numbers(index)
    local numbers = {}
    for i, part in ipairs(index.parts) do
        numbers[i] = part.fieldno
    end
    return table.concat(numbers, ', ')
end

-- A field of a format. Two fields conflict if these texts differ.
function spaces.describe(field)
    return ('%s, %s%s'):format(field.name, field.type, field.is_nullable and ', nullable' or '')
end

-- Returns a message if the field or its indexes conflict with the declaration, or nil. Ignores other keys of the format.
local function difference_in_field(existing, format, field, wanted)
    local found = format[field.number]
    if found ~= nil and spaces.describe(found) ~= spaces.describe(wanted) then
        return ('declared as (%s), but the space has (%s)'):format(spaces.describe(wanted), spaces.describe(found))
    elseif found == nil and #format > 0 and not wanted.is_nullable and existing:len() > 0 then
        return ('the space has rows without %s; make it nullable, or give it a default'):format(wanted.name)
    end
    for name, numbers in pairs(spaces.indexes_of(field)) do
        local index = spaces.find_index(existing, name, numbers)
        -- An index that ends in the id has no duplicates anyway.
        local is_unique = index ~= nil and (index.unique or #numbers > 1)
        if index ~= nil and (field_numbers(index) ~= table.concat(numbers, ', ') or index.type ~= 'TREE' or not is_unique) then
            return ('needs a unique tree index of the fields %s, but %s is a %s index of %s'):format(
                table.concat(numbers, ', '), index.name, index.type, field_numbers(index))
        end
    end
    return nil
end

-- Returns a list of problems, or nil.
local function differences_in(space, existing)
    local format, found = existing:format(), {}
    for number, wanted in ipairs(spaces.format_of(space)) do
        local message = difference_in_field(existing, format, space.fields[number], wanted)
        if message ~= nil then
            table.insert(found, problems.new(space, number, message))
        end
    end
    return #found > 0 and found or nil
end

local function existing_part(space, existing)
    local found = {name = space.name, singular = space.singular, fields = {}, by_name = {}, referrers = {}, texts = {}}
    for number, part in ipairs(existing:format()) do
        found.texts[number] = types[part.type] and types[part.type].text
        if space.fields[number] ~= nil then
            local field = table.copy(space.fields[number])
            field.is_indexed = field.is_indexed and existing.index[field.name] ~= nil
            -- New values are checked even while existing duplicates prevent the unique index.
            field.is_unique = field.is_unique and field.is_indexed
            found.fields[number], found.by_name[field.name] = field, field
        end
    end
    return found
end

local function refresh()
    served, differences, all_problems = {}, {}, {}
    for name, space in pairs(spaces.declared) do
        local existing = box.space[name]
        if existing ~= nil then
            differences[name] = differences_in(space, existing)
            served[name] = differences[name] == nil and existing_part(space, existing) or nil
            all_problems = problems.sorted(all_problems, differences[name] or {})
        end
    end
    for _, row in box.space._space:pairs() do
        for _, field in ipairs(row.format) do
            local target = served[field.references]
            if target ~= nil then
                table.insert(target.referrers, {space = row.name, field = field.name})
            end
        end
    end
end

local function refresh_if_changed()
    -- Tarantool 2.6 has no box.info.schema_version.
    local version = box.info.schema_version or box.internal.schema_version()
    if version ~= schema_version then
        refresh()
        schema_version = version
    end
end

-- Discards the cached comparison: removing rows can resolve a conflict without a schema change.
function spaces.invalidate()
    schema_version = nil
end

-- Returns a served space, or nil if it is not declared. Refuses the request if the space is declared but not served.
function spaces.find(name)
    refresh_if_changed()
    if served[name] == nil and spaces.declared[name] ~= nil then
        local problem = (differences[name] or {})[1] or problems.new(spaces.declared[name], nil, 'the leader has not created it yet')
        validation.explain(problems.text(problem))
    end
    return served[name]
end

-- {name -> list of problems} of the spaces that conflict with their declaration.
function spaces.differences()
    refresh_if_changed()
    return differences
end

-- The problems of differences() as one sorted list.
function spaces.problems()
    refresh_if_changed()
    return all_problems
end

-- Like tuple:update(), but pads a short row first: before Tarantool 2.8.1, an update cannot skip missing fields.
function spaces.change(space, row, changes)
    local missing = {}
    for number = #row + 1, #space.fields do
        table.insert(missing, {'=', number, box.NULL})
    end
    return row:update(missing):update(changes)
end

-- Converts the values of a row for a reply, in place. Values of types that the gateway's MessagePack decoder lacks become text.
function spaces.convert_to_wire(space, values)
    for number, text in pairs(space.texts) do
        values[number] = values[number] ~= nil and text(values[number]) or values[number]
    end
    return values
end

-- Converts tuples for a reply.
function spaces.to_wire(space, rows)
    if next(space.texts) == nil then
        return rows
    end
    local converted = {}
    for i, row in ipairs(rows) do
        converted[i] = spaces.convert_to_wire(space, row:totable())
    end
    return converted
end

-- Converts a key of a scan (records/rows.lua) for a reply.
function spaces.key_to_wire(order, key)
    local text = order.number > 1 and key[1] ~= nil and order.type.text
    return text and {text(key[1]), key[2]} or key
end

function spaces.key_from_wire(order, key)
    if key == nil then
        return nil
    end
    return {key[1] == nil and box.NULL or order.type.parse(key[1]), key[2]}
end

return spaces
