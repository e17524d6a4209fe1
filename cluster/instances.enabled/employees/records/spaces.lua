-- The declared spaces, as this node has them. What counts is the database, to which the leader adds what is declared (records/schema.lua):
-- while config.yaml is changed node by node, a node can lead whose declaration is older than its spaces, or newer.
local problems = require('records.problems')
local types = require('records.types')
local validation = require('records.validation')

local spaces = {
    -- {name -> space}, as records/declaration.lua describes them.
    declared = {},
    -- The only one of version 0.2.
    FIRST = 'employees',
}

-- Those that are served: as declared, but only with the fields and indexes that are there. Also `referrers`, the {space, field} names that
-- refer to the space, and `texts`, {number of a field -> its function text()}.
local served = {}
-- {name -> list of problems} of spaces that are not served, because they are not as they are declared.
local differences = {}
-- All of these in one list, and what else is wrong with a declaration.
local reported = {}
local schema_version

function spaces.configure(declared)
    spaces.declared, schema_version = {}, nil
    for _, space in ipairs(declared) do
        spaces.declared[space.name] = space
    end
end

-- A field with a default may be missing in rows that are older than the field.
function spaces.format_of(space)
    local format = {}
    for number, field in ipairs(space.fields) do
        local is_nullable = number > 1 and (field.is_nullable or field.default ~= nil) or nil
        format[number] = {name = field.name, type = field.type_name, is_nullable = is_nullable, references = field.references}
    end
    return format
end

-- The indexes of a field: {name -> numbers of fields}. Orders end in the id, so that a page can go on behind any row.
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

local function numbers_in(index)
    local numbers = {}
    for i, part in ipairs(index.parts) do
        numbers[i] = part.fieldno
    end
    return table.concat(numbers, ', ')
end

local function describe(field)
    return ('%s, %s%s'):format(field.name, field.type, field.is_nullable and ', nullable' or '')
end

-- Returns a message, or nil. Compares only what a declaration has: a format may have more keys.
local function difference_in_field(existing, format, field, wanted)
    local found = format[field.number]
    if found ~= nil and describe(found) ~= describe(wanted) then
        return ('declared as (%s), but the space has (%s)'):format(describe(wanted), describe(found))
    elseif found == nil and #format > 0 and not wanted.is_nullable and existing:len() > 0 then
        return ('the space has rows without %s; make it nullable, or give it a default'):format(wanted.name)
    end
    for name, numbers in pairs(spaces.indexes_of(field)) do
        local index = spaces.find_index(existing, name, numbers)
        -- With the id, each entry is unique anyway.
        local is_unique = index ~= nil and (index.unique or #numbers > 1)
        if index ~= nil and (numbers_in(index) ~= table.concat(numbers, ', ') or index.type ~= 'TREE' or not is_unique) then
            return ('needs a unique tree index of the fields %s, but %s is a %s index of %s'):format(
                table.concat(numbers, ', '), index.name, index.type, numbers_in(index))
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
            -- Also while rows with equal values keep the unique index from being there: new ones are checked.
            field.is_unique = field.is_unique and field.is_indexed
            found.fields[number], found.by_name[field.name] = field, field
        end
    end
    return found
end

local function refresh()
    served, differences, reported = {}, {}, {}
    for name, space in pairs(spaces.declared) do
        local existing = box.space[name]
        if existing ~= nil then
            differences[name] = differences_in(space, existing)
            served[name] = differences[name] == nil and existing_part(space, existing) or nil
            reported = problems.sorted(reported, differences[name] or {})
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
    -- Tarantool 2.6 has the second.
    local version = box.info.schema_version or box.internal.schema_version()
    if version ~= schema_version then
        refresh()
        schema_version = version
    end
end

-- Compares all spaces again: a difference can also end because rows were removed.
function spaces.compare_again()
    schema_version = nil
end

-- The space that a request names, or nil. Refuses one that is declared, but cannot be served, with the reason.
function spaces.find(name)
    refresh_if_changed()
    if served[name] == nil and spaces.declared[name] ~= nil then
        local problem = (differences[name] or {})[1] or problems.new(spaces.declared[name], nil, 'the leader has not created it yet')
        validation.explain(problems.text(problem))
    end
    return served[name]
end

-- {name -> list of problems}: where spaces are not as they are declared. They are not served.
function spaces.differences()
    refresh_if_changed()
    return differences
end

-- The problems of all declared spaces, as far as any node can know them.
function spaces.problems()
    refresh_if_changed()
    return reported
end

-- Returns a row with changes, as tuple:update() takes them. Before version 2.8.1, that changes no field behind the end of a short row.
function spaces.change(space, row, changes)
    local missing = {}
    for number = #row + 1, #space.fields do
        table.insert(missing, {'=', number, box.NULL})
    end
    return row:update(missing):update(changes)
end

-- Rows of a space for the gateway, with text where its MessagePack has no such type.
function spaces.to_wire(space, rows)
    if next(space.texts) == nil then
        return rows
    end
    local converted = {}
    for i, row in ipairs(rows) do
        converted[i] = row:totable()
        for number, text in pairs(space.texts) do
            converted[i][number] = row[number] ~= nil and text(row[number]) or row[number]
        end
    end
    return converted
end

-- The place of a row in an order, for the gateway.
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
