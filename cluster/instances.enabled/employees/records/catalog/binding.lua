-- Binds a space that config.yaml declares to the space that Tarantool stores. The declaration can rename a space, and rename or
-- reorder its fields, but Tarantool keeps the first names and positions. The format of the space records the later names.
--
-- A rename without `renamed_from` stores a second field or space under the new name. If `renamed_from` is added later, that second
-- field or space is called the namesake. The renamed space is not served until schema/alterations.lua has removed the namesake.
local bucket_field = require('records.catalog.bucket_field')
local conversions = require('records.values.conversions')
local declared_space = require('records.declaration.declared_space')
local formats = require('records.catalog.formats')
local fun = require('fun')
local lowercase = require('records.values.lowercase')
local ownership = require('records.catalog.ownership')
local types = require('records.values.types')

local binding = {}

--- One field in the format of a space. These keys are stored in addition to Tarantool's keys.
---@class FormatEntry
---@field type string The type that Tarantool checks.
---@field names string[]? Further declared names of the field.
---@field space_names string[]? Further declared names of the space. Only the first entry has this key.
---@field rebuilt_from table? See catalog/space_identity.lua. Only the first entry has this key.
---@field holds string? The declared type, if it differs from the stored `type`.
---@field first_type string? The first declared type, if the type has changed (values/conversions.lua).
---@field was_retyped boolean? True if the field has had a type that cannot be converted. Only the change log has such values.
---@field has_unconverted_rows boolean? True while older gateways can still have written values of the former type.
---@field implied any The default that clients get for rows that store no value, as config.yaml spells it.
---@field was_required boolean? Whether the field was required at first. Nil if that has never changed (write/fingerprints.lua).
---@field is_pending boolean? True while the field is not served, because its index or its values are incomplete.
---@field is_removed boolean? True if the field was removed, so that its name is free again.
---@field has_values boolean? True until the values of a removed field are erased.
---@field has_no_copies boolean? True once the copies of the values of a removed field are erased too (schema/field_copies.lua).
---@field checked_as string? The real type of a field that is stored as `any`. Reading by catalog/formats.lua removes this key.
---@field references string? The stored name of the space that the field refers to.
---@field has_unchecked_rows boolean? True until the rows that are older than the reference have been checked.
---@field lowercase 'converting'|'enforced'|'complete'|nil Set for `lowercase: true` (schema/lowercase_alterations.lua).
---@field compared_by string? The collation of the field.
---@field sharding table? The sharding rule. Only the field with the bucket id has this key (catalog/bucket_field.lua).

--- The keys of a declared field (declaration/declared_space.lua) that decide which values its rows have.
---@class FieldValueKeys
---@field type_name string
---@field collation string?
---@field is_nullable boolean?
---@field is_indexed boolean?
---@field has_default boolean?
---@field defaults_to_now boolean?

--- A copy of a declared field, with these changes and additions.
---@class BoundField: FieldValueKeys
---@field name string The declared name.
---@field stored_name string
---@field number integer The position in a stored row.
---@field place integer? The position in the declaration.
---@field origin table The declared field.
---@field entry FormatEntry? Nil if the field is not stored yet.
---@field references string? The stored name of the space that the field refers to.
---@field type table An entry of values/types.lua.
---@field implied any The value of a row that was stored before the field.
---@field values string[]? Those of an enum.
---@field has_value table<string, true> For an enum.
---@field is_lowercase boolean?
---@field is_serial boolean?
---@field is_hidden boolean? True if the field is stored, but not declared.
---@field is_incompatible boolean? True if the stored type cannot be converted to the declared type.
---@field namesake integer? The position of another stored field that has the declared name.

--- A copy of a declared space, with these changes and additions.
---@class BoundSpace
---@field name string The stored name.
---@field declared_name string
---@field origin table The declared space.
---@field fields BoundField[] One field for each position of a stored row.
---@field listed BoundField[] The declared fields, in the declared order.
---@field key BoundField[]
---@field sharding_key BoundField[]?
---@field unique BoundField[][]
---@field rows any[][] The initial rows, with their values in the declared order.
---@field conditional_keys ConditionalKey[]
---@field conflict string? The reason why the space cannot be served.
---@field changes_meaning boolean? True if catalog/meanings.lua has found the conflict.
---@field has_namesake boolean True if another stored space has the declared name.
---@field memo Memo That of the declared space.
---@field results BindingResults

--- What other modules have found out about one bound space. A changed space is another bound space, which has no results yet.
---@class BindingResults
---@field comparison Comparison? Of catalog/comparisons.lua.
---@field merger Merger? Of catalog/catalog.lua.
---@field settled_in string? The era in which a pass of schema/schema.lua has found nothing to do for the space.

-- Positions in a row of the system space `_space`.
local SPACE_NAME = 3
local SPACE_FORMAT = 7

local function matches_any_name(name, stored_name, later_names)
    if name == nil then
        return false
    end
    return name == stored_name or fun.index(name, later_names or {}) ~= nil
end

-- Returns the names that a space has got by renames, or nil if it was never renamed.
local function get_later_space_names(format)
    local first_entry = format[1]
    return first_entry and first_entry.space_names
end

-- Returns a number that changes with each change of the schema. Tarantool 2.6 has no box.info.schema_version.
function binding.schema_version()
    return box.info.schema_version or box.internal.schema_version()
end

-- True if a row of `_space` describes a space that has or had this name.
function binding.is_space(row, name)
    return matches_any_name(name, row[SPACE_NAME], get_later_space_names(row[SPACE_FORMAT]))
end

-- Returns the position of the field that has or had this name, or nil. `skipped_position` is optional.
function binding.find_field(format, name, skipped_position)
    for number, entry in ipairs(format) do
        local is_bucket_field = entry.sharding ~= nil
        local can_be_declared = not is_bucket_field and not entry.is_removed
        if number ~= skipped_position and can_be_declared and matches_any_name(name, entry.name, entry.names) then
            return number
        end
    end
    return nil
end

-- A cache of {later name -> stored name} for all renamed spaces.
local renamed_spaces
local cached_schema_version

local function reload_renamed_spaces()
    renamed_spaces = {}
    cached_schema_version = binding.schema_version()
    for _, row in box.space._space:pairs() do
        for _, later_name in ipairs(get_later_space_names(formats.read_shared(row[SPACE_NAME])) or {}) do
            renamed_spaces[later_name] = row.name
        end
    end
end

-- Returns the stored name of the space that has or had this name, or nil.
local function find_space(name)
    if name == nil or box.space[name] ~= nil then
        return name
    end
    if cached_schema_version ~= binding.schema_version() then
        reload_renamed_spaces()
    end
    return renamed_spaces[name]
end

-- True if the space can be a namesake that is safe to drop: this project has created it, it is empty, and it was never renamed.
-- A sharded space never counts as unused, because another shard could have rows.
local function is_unused(name)
    local stored = box.space[name]
    if stored == nil or stored.index[0] == nil or not ownership.is_claimed(name) then
        return false
    end
    local was_renamed = get_later_space_names(stored:format()) ~= nil
    return stored:len() == 0 and not was_renamed and bucket_field.find(name) == nil
end

--- Returns the name that a space has got by its latest rename, or else its stored name. A reverted rename leaves no record.
---@param stored_name string
---@return string
function binding.newest_name(stored_name)
    local space = box.space[stored_name]
    local later_names = space and get_later_space_names(space:format()) or {}
    return later_names[1] or stored_name
end

--- Returns the name under which a declared space is stored, or will be created.
---@param space {name: string, renamed_from: string?}
function binding.stored_name(space)
    local by_former_name = find_space(space.renamed_from)
    if by_former_name ~= nil and is_unused(space.name) then
        -- The space with the new name is only a namesake. The data is in the space with the former name.
        return by_former_name
    end
    return find_space(space.name) or by_former_name or space.name
end

-- Gives a field the variant of its declared type that reads the stored values, or marks the field as incompatible.
local function adapt_type(field, entry)
    -- The Tarantool type that can hold both the stored and the declared values.
    local stored_as = conversions.common_type(entry.type, field.type_name)
    if stored_as == nil then
        field.is_incompatible = true
        return
    end

    if field.type_name == 'datetime' then
        field.type = stored_as == 'string' and types.datetime.as_text or types.datetime
    end
    local recorded_type = entry.holds or entry.type
    local has_type_changed = entry.first_type ~= nil or recorded_type ~= field.type_name
    if has_type_changed then
        field.type = conversions.variant(field.type_name, field.type, stored_as)
    end

    -- Defaults must have the same representation as the stored values.
    if field.type_name == 'datetime' and field.default ~= nil then
        field.default = field.type.parse(field.given_default)
    end
    if entry.implied ~= nil then
        field.implied = field.type.parse(entry.implied)
    end
end

-- Lets a gateway whose declaration lacks `lowercase: true` work with a field that is stored in lower case.
local function follow_stored_lowercase(field, entry)
    -- Only the types of normalized strings have `forms`.
    if entry.lowercase == nil or field.is_lowercase or not field.type.forms then
        return
    end
    if entry.lowercase == 'converting' then
        field.type = lowercase.matching_type(field.type)
    else
        field.type = lowercase.storing_type(field.type)
    end
end

-- Gives a field its stored position, and returns the field. `entry` is nil if the field is not stored yet.
local function bind_field(field, number, entry)
    field.number = number
    field.entry = entry
    field.stored_name = entry and entry.name or field.name
    if entry ~= nil then
        adapt_type(field, entry)
        follow_stored_lowercase(field, entry)
    end
    return field
end

-- Returns a BoundField for a stored field that is not declared.
function binding.hidden_field(number, entry)
    local type_name = entry.holds or entry.type
    if not types[type_name] then
        type_name = 'any'
    end
    local field = {
        name = entry.name,
        type_name = type_name,
        type = types[type_name],
        collation = entry.compared_by,
        is_nullable = true,
        is_hidden = true,
    }
    field.origin = field
    return bind_field(field, number, entry)
end

-- Binds the declared fields that the format has. Returns them as {position -> field}, and a list of the remaining fields.
local function bind_stored_fields(space, format)
    local fields = {}
    local new_fields = {}
    for _, field in ipairs(space.listed) do
        local number = binding.find_field(format, field.renamed_from) or binding.find_field(format, field.name)
        if number == nil and field.is_serial then
            -- Generated ids are stored first.
            table.insert(new_fields, 1, field)
        elseif number == nil then
            table.insert(new_fields, field)
        elseif fields[number] ~= nil then
            space.conflict = ('%s and %s are one stored field; use a name that it never had'):format(fields[number].name, field.name)
            table.insert(new_fields, field)
        else
            fields[number] = bind_field(field, number, format[number])
            field.namesake = binding.find_field(format, field.name, number)
        end
    end
    return fields, new_fields
end

-- Sets `space.conflict` if a declared or removed name is a former name of another declared field.
local function mark_reused_names(space, format, fields)
    for _, field in ipairs(space.listed) do
        if field.namesake ~= nil and fields[field.namesake] ~= nil then
            space.conflict = ('%s is a former name of %s; use a name that it never had'):format(field.name, fields[field.namesake].name)
        end
    end
    for _, name in ipairs(space.removed) do
        local number = binding.find_field(format, name)
        if number ~= nil and fields[number] ~= nil then
            space.conflict = ('removed has %s, which is a former name of %s'):format(name, fields[number].name)
        end
    end
end

-- Sets `space.fields` to all stored fields in their order, followed by the declared fields that are not stored yet.
local function place_fields(space, format)
    local fields, new_fields = bind_stored_fields(space, format)
    mark_reused_names(space, format, fields)

    for number, entry in ipairs(format) do
        if fields[number] == nil then
            fields[number] = binding.hidden_field(number, entry)
        end
    end
    for _, field in ipairs(new_fields) do
        table.insert(fields, bind_field(field, #fields + 1, nil))
    end
    space.fields = fields
end

-- Returns the name that bind() gives a declared space.
function binding.bound_name(declared)
    return declared.existing and declared.name or binding.stored_name(declared)
end

--- Returns a copy of a declared space with its stored names and positions.
---@param declared_spaces table All spaces of the declaration, by name.
---@return BoundSpace
function binding.bind(declared, declared_spaces)
    local space = declared_space.copy(declared, function(copy, field)
        copy.origin = field
        copy.place = field.number
        copy.stored_name = field.renamed_from or field.name
        if field.references then
            local target = declared_spaces[field.references] or {name = field.references}
            copy.references = binding.stored_name(target)
        end
    end)
    space.name = binding.bound_name(declared)
    space.origin = declared
    space.declared_name = declared.name
    space.listed = space.fields
    space.results = {}

    local by_former_name = find_space(declared.renamed_from)
    if by_former_name and by_former_name ~= space.name then
        local text = 'both %s and %s are stored; use another name, or drop one of them. The leader drops %s if it is empty and not sharded'
        space.conflict = text:format(declared.name, declared.renamed_from, declared.name)
    end
    space.has_namesake = space.name ~= declared.name and box.space[declared.name] ~= nil

    -- An "existing" space belongs to another program. Its fields must be declared in their stored order.
    if not ownership.is_existing(space) then
        place_fields(space, formats.read_shared(space.name))
        bucket_field.add_to(space)
    end
    return space
end

return binding
