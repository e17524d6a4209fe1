-- The format and the indexes that this project gives its own spaces, and how such a space conflicts with its declaration.
-- An index is {name, numbers, is_primary, is_unique}. The names are those that older versions look for.
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')

local layout = {}

-- A field with a default is nullable, because rows that are older than the field lack it. `holds` is the declared type of a text.
function layout.format_of(space)
    local format = {}
    for number, field in ipairs(space.fields) do
        format[number] = {
            name = field.name, type = indexes.stored_type(field), holds = field.type.stored_as and field.type_name,
            is_nullable = field.is_nullable or field.has_default or nil, references = field.references, compared_by = field.collation,
        }
    end
    return format
end

-- True if Tarantool 2.6 has created a field of times here. All later ones are texts too, so that they can refer to each other.
function layout.has_text_times()
    for _, space in box.space._space:pairs() do
        for _, field in ipairs(space.format) do
            if field.holds == 'datetime' then
                return true
            end
        end
    end
    return false
end

-- An index with a collation has another name, so that it can be built while the one without it serves.
local function name_of(fields)
    local names = {}
    for i, field in ipairs(fields) do
        names[i] = field.name .. (field.collation and indexes.COLLATED or '')
    end
    return table.concat(names, '__')
end

-- Ends in the primary key, so that a page can continue after any row.
function layout.sort_index(space, fields)
    local numbers, has, is_primary = {}, {}, true
    for _, list in ipairs({fields, space.key}) do
        for _, field in ipairs(list) do
            if not has[field] then
                table.insert(numbers, field.number)
                has[field], is_primary = true, is_primary and field == space.key[#numbers]
            end
        end
    end
    return {name = name_of(fields), numbers = numbers, is_primary = is_primary}
end

function layout.unique_index(fields)
    local numbers = {}
    for i, field in ipairs(fields) do
        numbers[i] = field.number
    end
    return {name = name_of(fields) .. '_unique', numbers = numbers, is_unique = true}
end

-- The inverse of unique_index(): the {name, number, collation} of its fields, or nil for any other index of Tarantool.
function layout.unique_fields_of(handle, format)
    local fields = {}
    for i, part in ipairs(handle.parts) do
        fields[i] = {name = (format[part.fieldno] or {}).name or '', number = part.fieldno, collation = part.collation}
    end
    return handle.name == layout.unique_index(fields).name and fields or nil
end

-- The primary index may have any name.
function layout.find_index(existing, wanted)
    return existing.index[wanted.is_primary and 0 or wanted.name]
end

-- A field of a format. Two fields conflict if these texts differ.
function layout.describe(field)
    return ('%s, %s%s'):format(field.name, field.holds or field.type, field.is_nullable and ', nullable' or '')
end

local function difference_in_index(existing, wanted)
    local index, numbers = layout.find_index(existing, wanted), {}
    if index == nil then
        return nil
    end
    for i, part in ipairs(index.parts) do
        numbers[i] = part.fieldno
    end
    local found, declared = table.concat(numbers, ', '), table.concat(wanted.numbers, ', ')
    return (found ~= declared or index.type ~= 'TREE' or (wanted.is_unique and not index.unique))
        and ('needs a unique tree index of the fields %s, but %s is a %s index of %s'):format(declared, index.name, index.type, found)
end

-- Ignores other keys of the format.
local function difference_in_field(existing, format, number, wanted)
    local found = format[number]
    if found ~= nil and layout.describe(found) ~= layout.describe(wanted) then
        return ('declared as (%s), but the space has (%s)'):format(layout.describe(wanted), layout.describe(found))
    end
    return found == nil and #format > 0 and not wanted.is_nullable and existing:len() > 0
        and ('the space has rows without %s; make it nullable, or give it a default'):format(wanted.name)
end

-- The problems that keep a space from being served, at most one per field.
function layout.conflicts(space, existing)
    local format, of_indexes, found = existing:format(), {}, {}
    local function check(wanted)
        of_indexes[wanted.numbers[1]] = of_indexes[wanted.numbers[1]] or difference_in_index(existing, wanted)
    end
    for _, fields in ipairs({space.key, unpack(space.sorted_by)}) do
        check(layout.sort_index(space, fields))
    end
    for _, fields in ipairs(space.unique) do
        check(layout.unique_index(fields))
    end
    for number, wanted in ipairs(layout.format_of(space)) do
        local message = difference_in_field(existing, format, number, wanted) or of_indexes[number]
        found[#found + 1] = message and problems.new(space, number, message) or nil
    end
    return found
end

return layout
