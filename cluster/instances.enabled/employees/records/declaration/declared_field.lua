-- One field of a declaration (declaration/declaration.lua): {name, number, type_name, type, is_key, is_serial, is_nullable,
-- is_indexed, is_unique, is_multiline, is_lowercase, min, max, collation, values, references, inverse, on_remove, default,
-- defaults_to_now, has_default, given_default, is_update_time, is_author, is_tree, scale, renamed_from}. `type` is an entry of values/types.lua.
-- A nullable field has its declared default only in `initial`: the gateway fills it into new rows, and can send 'now' if `accepts_now`.
-- A serial field has the ids of write/ids.lua. `has_value` is the set of `values`.
-- `is_indexed` and `is_unique` ask for more than the primary index.
local declared_values = require('records.declaration.declared_values')
local entries = require('records.declaration.entries')
local lowercase = require('records.values.lowercase')
local stamps = require('records.values.stamps')
local types = require('records.values.types')
local validation = require('records.values.validation')
local values = require('records.values.values')

local declared_field = {}

local FIELD_KEYS = {
    collation = 'string', default = 'any', deprecated = 'any', description = 'string', immutable = 'boolean', index = 'boolean',
    inverse = 'string', is_nullable = 'boolean', lowercase = 'boolean', max = 'number', min = 'number', multiline = 'boolean',
    name = 'any', on_remove = 'string', on_update = 'any', pattern = 'string', permission = 'string', read = 'any',
    references = 'string', renamed_from = 'string', same = 'list', transitions = 'any', trim = 'boolean', type = 'any',
    unique = 'boolean', values = 'list', write = 'any', inverse_row = 'string', tree = 'boolean', scale = 'number',
    ordered = 'boolean', update = 'any', enum_name = 'string',
}
local SERIAL_KEYS = {description = 'string', generated = 'boolean', name = 'any', renamed_from = 'string', type = 'any'}
local PRIMARY_KEY_KEYS = {
    default = 'any', deprecated = 'any', description = 'string', generated = 'boolean', index = 'boolean', inverse = 'string',
    lowercase = 'boolean', max = 'number', min = 'number', name = 'any', on_remove = 'string', pattern = 'string',
    references = 'string', renamed_from = 'string', same = 'list', type = 'any', unique = 'boolean', values = 'list', inverse_row = 'string',
    enum_name = 'string',
}
-- The gateway has serial ids as doubles, which are exact up to here.
local MAX_ID = 2 ^ 53 - 1
local MAX_TEXT_LENGTH = 100000
local MAX_SCALE = 38
local IS_REASON = {boolean = true, string = true}
local IS_AUTHOR_TYPE = {integer = true, string = true, unsigned = true, uuid = true}

-- Returns why a field cannot have its type, or nil. `wanted` is the type of the key that it refers to.
local function problem_with_type(type_name, wanted, space)
    if types[wanted] ~= nil and type_name ~= wanted then
        return ('must be %s, as the primary key that it refers to'):format(wanted)
    elseif types[type_name] ~= nil then
        return space.is_existing and types[type_name].unavailable or nil
    end
    for name, field_type in pairs(types) do
        if type_name ~= nil and field_type.alias == type_name then
            return ('must be %s, not %s'):format(name, type_name)
        end
    end
    local names = entries.sorted_keys(types)
    table.insert(names, 'text')
    table.sort(names)
    return 'must be one of ' .. table.concat(names, ', ')
end

function declared_field.problem_with_index_on(field)
    return field.type.is_unordered and ('a field of type %s cannot be in a key or an index'):format(field.type_name)
end

-- Returns the declared min and max of a field, or the defaults of its type. An existing space has no defaults.
local function parse_limits(given, field, place, report)
    local limits, path = field.type.limits, place.path
    if limits == nil or field.is_serial or field.references ~= nil then
        local suffix = field.references ~= nil and ', not for references' or ''
        report(path, (given.min or given.max) and 'min and max are for strings, bytes and numbers only' .. suffix)
        if field.is_serial or (field.references ~= nil and place.outline_of(field.references).is_serial) then
            return 1, MAX_ID
        end
        return nil, nil
    end
    local defaults = place.space.is_existing and {min = limits.min and limits.min >= 0 and 0 or nil} or limits
    local min, max = tonumber(given.min) or defaults.min, tonumber(given.max) or defaults.max
    report(path, min and max and min > max and 'min is greater than max')
    local problem = limits.check and (min and limits.check(min) or max and limits.check(max))
    report(path, problem and 'min and max ' .. problem)
    if limits.convert ~= nil then
        return limits.convert(min, max)
    end
    return min, max
end

local function problem_with_collation(field)
    if field.references ~= nil then
        return 'is for strings only, not for references'
    elseif field.type_name ~= 'string' then
        return 'is for strings only'
    end
    return field.collation ~= 'unicode_ci' and 'must be unicode_ci'
end

local function problem_with_lowercase(field, space)
    if field.type_name ~= 'string' then
        return 'is for strings only'
    elseif field.is_key or field.references ~= nil then
        return 'is not for a key or a reference: ids are stored exactly as given'
    elseif space.is_existing then
        return 'is not for an existing space: its owner can store upper case; use a pattern'
    end
    return nil
end

-- Only the gateway parses and evaluates a pattern.
local function problem_with_pattern(field, pattern)
    if field.references ~= nil then
        return 'is for strings only, not for references'
    elseif field.type_name ~= 'string' then
        return 'is for strings only'
    end
    return pattern == '' and 'must not be empty'
end

local function problem_with_scale(given)
    if given.type ~= 'decimal' then
        return 'is for decimals only'
    end
    local is_valid = given.scale >= 0 and given.scale <= MAX_SCALE and given.scale % 1 == 0
    return not is_valid and ('must be a whole number from 0 to %d'):format(MAX_SCALE)
end

local function problem_with_inverse(field)
    return field.references == nil and 'is for a field with references only' or field.inverse == nil and entries.NAME_RULE
end

local function problem_with_on_remove(field, space)
    if field.references == nil then
        return 'is for a field with references only'
    elseif field.on_remove == nil then
        return false
    elseif field.on_remove ~= 'cascade' and field.on_remove ~= 'set_null' then
        return 'must be restrict, cascade or set_null'
    elseif space.is_read_only then
        return 'is not for a space with read_only: true'
    end
    return field.on_remove == 'set_null' and not field.is_nullable and 'set_null needs is_nullable: true'
end

local function problem_with_update_claim(given)
    local claim = given.on_update.claim
    if type(claim) ~= 'string' or claim == '' or #entries.sorted_keys(given.on_update) > 1 then
        return 'must name one claim: { claim: sub }'
    elseif not IS_AUTHOR_TYPE[given.type] then
        return 'a claim is for the types string, unsigned, integer and uuid only'
    elseif given.references ~= nil or given.unique then
        return 'a claim is not for a reference or a unique field: a missing or repeated author would block updates'
    end
    return not given.is_nullable and 'a claim needs is_nullable: true, because a write without the claim stores null'
end

local function problem_with_on_update(given)
    if entries.is_map(given.on_update) then
        return problem_with_update_claim(given)
    elseif given.on_update ~= 'now' or given.type ~= 'datetime' then
        return 'must be now for a datetime, or name a claim: { claim: sub }'
    end
    return given.default == nil and not given.is_nullable and 'needs default: now, or is_nullable: true'
end

local function field_of(given, place)
    local space, field_type = place.space, types[given.type]
    if not space.is_existing and (place.has_text_times or field_type.unavailable) then
        field_type = field_type.as_text or field_type
    end
    local is_key, is_first_of_key = space.is_key[place.number] == true, space.key[1] == place.number
    local is_unique = given.unique == true and not (is_key and #space.key == 1)
    local is_expiry_time = given.type == 'datetime' and given.name == space.expires
    return {
        name = given.name,
        number = place.number,
        type = (is_key or space.is_existing or given.references ~= nil) and field_type.verbatim
            or given.trim == false and field_type.untrimmed or field_type,
        type_name = given.type,
        is_key = is_key,
        is_serial = is_key and space.is_serial,
        is_nullable = given.is_nullable == true,
        is_unique = is_unique,
        is_multiline = given.multiline == true,
        is_indexed = not is_first_of_key and (given.index == true or is_unique or given.references ~= nil or is_expiry_time),
        references = given.references,
        inverse = entries.is_name(given.inverse) and given.inverse or nil,
        on_remove = given.on_remove ~= 'restrict' and given.on_remove or nil,
        collation = given.collation,
        defaults_to_now = given.default == 'now' and field_type.at ~= nil and not given.is_nullable,
        accepts_now = field_type.at ~= nil and given.is_nullable,
        is_update_time = given.on_update == 'now',
        is_author = entries.is_map(given.on_update),
        scale = given.scale and not problem_with_scale(given) and given.scale or nil,
        is_tree = given.tree == true,
        renamed_from = given.renamed_from,
    }
end

local function parse_default(given, field, path, report)
    -- The gateway fills in the claim that a map names.
    if given == nil or entries.is_map(given) then
        return nil
    end
    report(path, field.is_key and 'can only name a claim in a key: { claim: sub }')
    local problem, default
    if given ~= 'now' or field.type.at == nil then
        problem, default = values.check_declared(field, given)
    end
    report(path, problem and field.type.at and problem .. ', or now' or problem)
    report(path, field.is_unique and 'is not for a unique field')
    return default
end

-- Like entries.check_keys(), with the keys that a field can have in its place.
local function check_field_keys(given, place, report)
    if not place.space.is_key[place.number] then
        return entries.check_keys(given, FIELD_KEYS, place.path, report)
    elseif not place.space.is_serial then
        return entries.check_keys(given, PRIMARY_KEY_KEYS, place.path, report)
    end
    local others = table.copy(given)
    for _, key in ipairs(entries.sorted_keys(given)) do
        if PRIMARY_KEY_KEYS[key] ~= nil and SERIAL_KEYS[key] == nil then
            report(place.path .. '.' .. key, 'is not for a generated id; if clients give the ids, add generated: false')
            others[key] = nil
        end
    end
    return entries.check_keys(others, SERIAL_KEYS, place.path, report)
end

-- Replaces `type: text` by the keys that it stands for, except in a field that holds ids or the values of an enum.
local function expand_text(given, place)
    if given.type ~= 'text' or place.space.is_key[place.number] or given.references ~= nil or given.values ~= nil then
        return given
    end
    local expanded = {min = 0, multiline = true, trim = false}
    if not place.space.is_existing then
        expanded.max = MAX_TEXT_LENGTH
    end
    for key, value in pairs(given) do
        expanded[key] = value
    end
    expanded.type = 'string'
    return expanded
end

-- Returns the field, or nil if it is invalid. `place` is {number, path, space, outline_of(name), has_text_times}.
function declared_field.parse(given, place, report)
    local path, space = place.path, place.space
    if not entries.is_map(given) or (given.name == nil and given.type == nil) then
        return report(path, 'must be a map with name and type')
    end
    given = expand_text(check_field_keys(given, place, report), place)
    report(path .. '.name', not entries.is_name(given.name) and entries.NAME_RULE)
    local wrong_type = problem_with_type(given.type, given.references and place.outline_of(given.references).key_type, space)
    report(path .. '.type', wrong_type)
    local is_permission = given.permission == nil or given.permission:match('^[%w_-]+:[%w_-]+$')
    report(path .. '.permission', not is_permission and 'must have the form salaries:read')
    -- Checks of limits and values would report the same mistake again.
    if wrong_type ~= nil then
        return nil
    end
    local field = field_of(given, place)
    field.is_lowercase = given.lowercase == true and problem_with_lowercase(field, space) == nil
    if field.is_lowercase then
        field.type = lowercase.storing_type(field.type)
    end
    field.min, field.max = parse_limits(given, field, place, report)
    field.values = given.values and declared_values.parse(given, field.is_key and #space.key == 1, path .. '.values', report)
    field.has_value = field.values and validation.set(field.values)
    report(path .. '.multiline', given.multiline and given.type ~= 'string' and 'is for strings only')
    report(path .. '.trim', given.trim ~= nil and given.type ~= 'string' and 'is for strings only')
    report(path .. '.scale', given.scale and problem_with_scale(given))
    report(path .. '.ordered', given.ordered and given.values == nil and 'is for a field with values only')
    report(path .. '.lowercase', given.lowercase and problem_with_lowercase(field, space))
    report(path .. '.pattern', given.pattern and problem_with_pattern(field, given.pattern))
    report(path .. '.collation', field.collation and problem_with_collation(field))
    report(path .. '.inverse', given.inverse and problem_with_inverse(field))
    report(path .. '.on_remove', given.on_remove and problem_with_on_remove(field, space))
    report(path .. '.on_update', type(given.on_update) ~= 'nil' and problem_with_on_update(given))
    report(path .. '.deprecated', given.deprecated ~= nil and not IS_REASON[type(given.deprecated)] and 'must be true, or a text')
    report(path .. '.generated', given.generated and not space.is_serial
        and 'is for a key of one unsigned field, and not in an existing space')
    report(path, (field.is_key or field.is_indexed) and declared_field.problem_with_index_on(field))
    local default = parse_default(given.default, field, path .. '.default', report)
    if not field.is_nullable then
        field.default = default
    elseif default ~= nil or stamps.is_now(field, given.default) then
        field.initial = given.default
    end
    field.has_default = field.default ~= nil or field.defaults_to_now
    if field.default ~= nil then
        field.given_default = given.default
        if field.is_lowercase then
            field.given_default = lowercase.convert(given.default)
        end
    end
    return entries.is_name(given.name) and field or nil
end

return declared_field
