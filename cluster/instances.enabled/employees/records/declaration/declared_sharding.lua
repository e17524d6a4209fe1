-- The `sharding_key` of a space in a declaration, as in src/records/declaration/declared-sharding.ts.
local entries = require('records.declaration.entries')
local types = require('records.values.types')
local validation = require('records.values.validation')

local declared_sharding = {}

local BUCKET_FIELD = 'bucket_id'
local HASHED_TYPES = {}
for name, field_type in pairs(types) do
    if field_type.is_shardable then
        table.insert(HASHED_TYPES, name)
    end
end
table.sort(HASHED_TYPES)
local IS_HASHED = validation.set(HASHED_TYPES)
local IS_BUCKET_TYPE = validation.set({'unsigned', 'integer', 'number'})
local LACKS_SHARDING_KEY = 'must contain the sharding key: a shard cannot check the rows of the others; remove it, or leave the space unsharded'

local function problem_with_part(space, field)
    if field.name == BUCKET_FIELD then
        return 'is computed from this key, and cannot be a part of it'
    elseif not field.is_key and not space.existing then
        return 'must be a part of the primary key: add it to key, or shard by the id'
    elseif not IS_HASHED[field.type_name] then
        return 'must have one of the types ' .. table.concat(HASHED_TYPES, ', ')
    end
    local is_exact = not field.is_nullable and field.collation ~= 'unicode_ci' and field.default == nil
    return not is_exact and 'cannot be nullable, or have a collation or a default'
end

local function contains(fields, wanted)
    local has = validation.set(fields)
    for _, field in ipairs(wanted) do
        if not has[field] then
            return false
        end
    end
    return true
end

-- `space.unique` begins with the keys that fields declare.
local function check_unique_keys(space, path, report)
    local places = {}
    for _, field in ipairs(space.fields) do
        places[#places + 1] = field.is_unique and ('.fields[%d].unique'):format(field.number - 1) or nil
    end
    for i, entry in ipairs(space.entry.unique or {}) do
        places[#places + 1] = not entries.is_map(entry) and ('.unique[%d]'):format(i - 1) or nil
    end
    for i, fields in ipairs(space.unique) do
        report(path .. places[i], not contains(fields, space.sharding_key) and LACKS_SHARDING_KEY)
    end
end

-- Sets `sharding_key` of the space, and `bucket_field` of an existing one.
function declared_sharding.add(space, sharding_key, report)
    local path, named = 'spaces.' .. space.name, nil
    space.sharding_key = sharding_key
    for _, field in ipairs(sharding_key) do
        local problem = problem_with_part(space, field)
        report(path .. '.sharding_key', problem and field.name .. ' ' .. problem)
    end
    for _, field in ipairs(space.fields) do
        named = named or (field.name == BUCKET_FIELD and field or nil)
    end
    for _, key in ipairs(space.conditional_keys) do
        report(path .. '.' .. key.name, not contains(key.fields, sharding_key) and LACKS_SHARDING_KEY)
    end
    if space.existing then
        space.bucket_field = named and IS_BUCKET_TYPE[named.type_name] and named or nil
        return report(path .. '.fields', space.bucket_field == nil and 'must have the number of the bucket, named bucket_id')
    end
    if named ~= nil then
        report(('%s.fields[%d].name'):format(path, named.number - 1), 'is reserved in a sharded space')
    end
    check_unique_keys(space, path, report)
end

return declared_sharding
