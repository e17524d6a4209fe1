-- The format and the indexes that this project gives its own spaces, and how such a space conflicts with its declaration.
-- An index is {name, numbers, is_primary, is_unique}. The names are stored, and so cannot change.
local formats = require('records.catalog.formats')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')

local layout = {}

-- The entry of a new field in the format (catalog/binding.lua). One with a default is nullable, because older rows lack it.
function layout.entry_of(field)
    return {
        name = field.name, type = indexes.stored_type(field), holds = field.type.stored_as and field.type_name,
        is_nullable = field.is_nullable or field.has_default or nil, compared_by = field.collation, implied = field.given_default,
        names = field.renamed_from and {field.renamed_from}, lowercase = field.is_lowercase and 'complete' or nil,
    }
end

-- True if Tarantool 2.6 has created a field of times here. All later ones are texts too, so that they can refer to each other.
function layout.has_text_times()
    for _, space in box.space._space:pairs() do
        for _, field in ipairs(formats.read_shared(space.name)) do
            if field.holds == 'datetime' and field.first_type == nil then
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
        names[i] = field.stored_name .. (field.collation and indexes.COLLATED or '')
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

-- The inverse of unique_index(): the {stored_name, number, collation} of its fields, or nil for any other index of Tarantool.
function layout.unique_fields_of(handle, format)
    local fields = {}
    for i, part in ipairs(handle.parts) do
        fields[i] = {stored_name = (format[part.fieldno] or {}).name or '', number = part.fieldno, collation = part.collation}
    end
    return handle.name == layout.unique_index(fields).name and fields or nil
end

-- The primary index may have any name.
function layout.find_index(existing, wanted)
    return existing.index[wanted.is_primary and 0 or wanted.name]
end

-- The indexes that a space needs.
function layout.indexes_of(space)
    local all = {layout.sort_index(space, space.key)}
    for _, fields in ipairs(space.sorted_by) do
        table.insert(all, layout.sort_index(space, fields))
    end
    for _, fields in ipairs(space.unique) do
        table.insert(all, layout.unique_index(fields))
    end
    return all
end

-- The indexes that a stored space lacks.
function layout.list_missing_indexes(space)
    local missing = {}
    for _, wanted in ipairs(layout.indexes_of(space)) do
        if layout.find_index(box.space[space.name], wanted) == nil then
            table.insert(missing, wanted)
        end
    end
    return missing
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

-- Why the key of a bound space is not the stored one, or nil.
function layout.key_conflict(space, existing)
    local primary, first = existing.index[0], space.key[1]
    if primary == nil or #formats.read_shared(existing.name) == 0 then
        return nil
    end
    local stored, is_same = {}, #primary.parts == #space.key
    for i, part in ipairs(primary.parts) do
        stored[i] = space.fields[part.fieldno] or {name = 'field ' .. part.fieldno}
        is_same = is_same and stored[i] == space.key[i] and not stored[i].is_incompatible and stored[i].type.convert == nil
    end
    if is_same then
        return first.is_serial and first.number > 1
            and ('the ids in %s are not generated; declare generated: false'):format(first.name) or nil
    end
    local names, was_serial = indexes.names_of(stored, ', '), #stored == 1 and stored[1].number == 1 and stored[1].entry.type == 'unsigned'
    return ('its rows are stored with the key [%s], whose fields and types cannot change; %s'):format(names, was_serial
        and ('if %s is not the first field, give it generated: true'):format(names) or ('declare key: [%s]'):format(names))
end

function layout.type_conflict(field)
    local text = 'declared as %s, but it is stored as %s; add another field'
    return field.is_incompatible and text:format(field.type_name, field.entry.holds or field.entry.type)
end

-- Why a field cannot have its name while another stored field has it: catalog/binding.lua.
function layout.name_conflict(field)
    return field.namesake and ('%s is stored as a field of its own, and must have no values to give its name to %s')
        :format(field.name, field.renamed_from or field.stored_name)
end

local function lacks_values(existing, field)
    return field.entry == nil and not layout.entry_of(field).is_nullable and #existing:format() > 0 and existing:len() > 0
        and ('the space has rows without %s; give it is_nullable: true, a default, or its former name as renamed_from'):format(field.name)
end

-- The problems that keep a bound space from being served, at most one per field. With `ignores_types`, without those that
-- a step of a release can resolve: type_conflict() and name_conflict().
function layout.conflicts(space, existing, ignores_types)
    local of_key = layout.key_conflict(space, existing)
    if of_key ~= nil then
        return {problems.new(space, nil, of_key)}
    end
    local of_indexes, found = {}, {}
    for _, wanted in ipairs(layout.indexes_of(space)) do
        of_indexes[wanted.numbers[1]] = of_indexes[wanted.numbers[1]] or difference_in_index(existing, wanted)
    end
    for number, field in ipairs(space.fields) do
        local resolvable = not ignores_types and (layout.name_conflict(field) or layout.type_conflict(field))
        local message = not field.is_hidden and (resolvable or lacks_values(existing, field) or of_indexes[number])
        found[#found + 1] = message and problems.new(space, number, message) or nil
    end
    return found
end

return layout
