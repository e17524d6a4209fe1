-- Binds a declaration to what is stored. A space and its fields keep their first names in Tarantool, and the fields their
-- positions; the format says which declared names lead to them. Besides Tarantool's keys, an entry of a format can have:
--
--   names, space_names   further declared names of the field; and in the first entry, of the space
--   holds, first_type    the declared type, if `type` differs; the first one, if it has changed (values/conversions.lua)
--   implied              the default that rows without a value show, as in config.yaml
--   was_required         whether it was required at first, if that has changed: write/fingerprints.lua
--   is_pending           its position is taken, but it is not served before its index and its values are complete
--   is_removed           its name is free again. `has_values` until they are erased, then `has_no_copies`: schema/field_copies.lua
--   checked_as           only in Tarantool, where `type` is then `any`: catalog/formats.lua
--   references, has_unchecked_rows, has_unconverted_rows, compared_by, sharding   see where they are set
--
-- A bound space is a copy of a declared one. Its `name` and the `references` of its fields are stored names; it also has
-- `declared_name`, its `origin`, its declared fields as `listed`, and possibly a `conflict` that keeps it from being served.
-- With `changes_meaning`, that conflict is from catalog/meanings.lua.
-- `fields` has a field for each position; those that are not declared have `is_hidden`. A field keeps its declared `name`, and has
-- its `stored_name`, `place` in the declaration, `origin`, `entry` (nil if it is new), and `is_incompatible` with the stored type.
--
-- A rename without `renamed_from` stores a second field or space under the new name. When `renamed_from` follows, the field has the
-- position of that `namesake`, or the space `has_namesake`. It is not served before schema/alterations.lua has removed the namesake.
local bucket_field = require('records.catalog.bucket_field')
local conversions = require('records.values.conversions')
local declared_space = require('records.declaration.declared_space')
local formats = require('records.catalog.formats')
local fun = require('fun')
local ownership = require('records.catalog.ownership')
local types = require('records.values.types')

local binding = {}

local function is_among(name, first, others)
    return name ~= nil and (name == first or fun.index(name, others or {}) ~= nil)
end

-- Tarantool 2.6 has no box.info.schema_version.
function binding.schema_version()
    return box.info.schema_version or box.internal.schema_version()
end

-- True if a row of `_space` has or had this name.
function binding.is_space(row, name)
    return is_among(name, row[3], (row[7][1] or {}).space_names)
end

-- The position of the field that has or had this name, or nil. Skips the position `except`, if that is given.
function binding.find_field(format, name, except)
    for number, entry in ipairs(format) do
        if number ~= except and entry.sharding == nil and not entry.is_removed and is_among(name, entry.name, entry.names) then
            return number
        end
    end
    return nil
end

-- {name -> stored name}, and the version of the schema that it is from.
local other_names, version

local function find_space(name)
    if name == nil or box.space[name] ~= nil then
        return name
    elseif version ~= binding.schema_version() then
        other_names, version = {}, binding.schema_version()
        for _, row in box.space._space:pairs() do
            for _, other in ipairs((row.format[1] or {}).space_names or {}) do
                other_names[other] = row.name
            end
        end
    end
    return other_names[name]
end

-- True if a rename without `renamed_from` can have created the space, and nothing is lost with it. Another shard could have rows.
local function is_unused(name)
    local stored = box.space[name]
    if stored == nil or stored.index[0] == nil or not ownership.is_claimed(name) then
        return false
    end
    local has_other_names = (stored:format()[1] or {}).space_names ~= nil
    return stored:len() == 0 and not has_other_names and bucket_field.find(name) == nil
end

-- `space` is {name, renamed_from}.
function binding.stored_name(space)
    local former = find_space(space.renamed_from)
    if former ~= nil and is_unused(space.name) then
        return former
    end
    return find_space(space.name) or find_space(space.renamed_from) or space.name
end

-- Gives a field the variant of its type that fits the stored values.
local function adapt_type(field, entry)
    local stored_as = conversions.common_type(entry.type, field.type_name)
    if stored_as == nil then
        field.is_incompatible = true
        return
    elseif field.type_name == 'datetime' then
        field.type = stored_as == 'string' and types.datetime.as_text or types.datetime
    end
    if entry.first_type ~= nil or (entry.holds or entry.type) ~= field.type_name then
        field.type = conversions.variant(field.type_name, field.type, stored_as)
    end
    if field.type_name == 'datetime' and field.default ~= nil then
        field.default = field.type.parse(field.given_default)
    end
    if entry.implied ~= nil then
        field.implied = field.type.parse(entry.implied)
    end
end

local function attach(field, number, entry)
    field.number, field.entry, field.stored_name = number, entry, entry and entry.name or field.name
    if entry ~= nil then
        adapt_type(field, entry)
    end
    return field
end

-- Stands for a stored field that is not declared.
function binding.hidden_field(number, entry)
    local type_name = types[entry.holds or entry.type] and (entry.holds or entry.type) or 'any'
    local field = {name = entry.name, type_name = type_name, type = types[type_name], collation = entry.compared_by}
    field.is_nullable, field.is_hidden, field.origin = true, true, field
    return attach(field, number, entry)
end

local function place_fields(space, format)
    local fields, new = {}, {}
    for _, field in ipairs(space.listed) do
        local number = binding.find_field(format, field.renamed_from) or binding.find_field(format, field.name)
        if number == nil then
            -- Generated ids are stored first.
            table.insert(new, field.is_serial and 1 or #new + 1, field)
        elseif fields[number] ~= nil then
            space.conflict = ('%s and %s are one stored field; use a name that it never had'):format(fields[number].name, field.name)
            table.insert(new, field)
        else
            fields[number] = attach(field, number, format[number])
            field.namesake = binding.find_field(format, field.name, number)
        end
    end
    for _, field in ipairs(space.listed) do
        if field.namesake ~= nil and fields[field.namesake] ~= nil then
            space.conflict = ('%s is a former name of %s; use a name that it never had'):format(field.name, fields[field.namesake].name)
        end
    end
    for _, name in ipairs(space.removed) do
        local field = fields[binding.find_field(format, name) or 0]
        space.conflict = field and ('removed has %s, which is a former name of %s'):format(name, field.name) or space.conflict
    end
    for number, entry in ipairs(format) do
        fields[number] = fields[number] or binding.hidden_field(number, entry)
    end
    for _, field in ipairs(new) do
        table.insert(fields, attach(field, #fields + 1, nil))
    end
    space.fields = fields
end

-- `all` has the declared spaces by name.
function binding.bind(declared, all)
    local space = declared_space.copy(declared, function(copy, field)
        copy.origin, copy.place, copy.stored_name = field, field.number, field.renamed_from or field.name
        copy.references = field.references and binding.stored_name(all[field.references] or {name = field.references})
    end)
    space.name = declared.existing and declared.name or binding.stored_name(declared)
    space.origin, space.declared_name, space.listed = declared, declared.name, space.fields
    if (find_space(declared.renamed_from) or space.name) ~= space.name then
        space.conflict = ('both %s and %s are stored; use another name, or drop one of them. An empty %s gives way, unless it is sharded')
            :format(declared.name, declared.renamed_from, declared.name)
    end
    space.has_namesake = space.name ~= declared.name and box.space[declared.name] ~= nil
    if not ownership.is_existing(space) then
        place_fields(space, formats.read(space.name))
        bucket_field.add_to(space)
    end
    return space
end

return binding
