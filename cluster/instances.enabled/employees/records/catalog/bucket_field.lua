-- The hidden field `bucket_id` of a sharded space of this project. It follows the fields that the space had when it was
-- sharded; fields that are declared later follow it. Its entry in the format has the rule for its values, so a node
-- whose config.yaml has no `sharding` yet hides and writes it, too.
local buckets = require('records.catalog.buckets')
local declared_space = require('records.declaration.declared_space')
local indexes = require('records.catalog.indexes')
local types = require('records.values.types')
local vshard = require('records.catalog.vshard')

local bucket_field = {}

-- {declared space -> result of placed()}. catalog/collated_fields.lua remembers fields by their identity.
local copies = setmetatable({}, {__mode = 'k'})

-- Nullable for the older rows. Its index is not, so no program can add a row without a bucket.
function bucket_field.entry_for(space)
    local rule = {key = indexes.names_of(space.sharding_key, ', '), is_by_id = space.is_sharded_by_id == true, count = buckets.count()}
    return {name = 'bucket_id', type = 'unsigned', is_nullable = true, sharding = rule}
end

-- Returns the number of the field in a format and its rule, or nil.
function bucket_field.find_in(format)
    for number, entry in ipairs(format) do
        if entry.sharding ~= nil then
            return number, entry.sharding
        end
    end
    return nil
end

function bucket_field.find(name)
    return bucket_field.find_in(box.space[name] and box.space[name]:format() or {})
end

-- The index that finds the rows of a bucket. Nil until all rows have their bucket.
function bucket_field.index_of(name)
    local existing, number = box.space[name], bucket_field.find(name)
    if number == nil then
        return existing and vshard.index_of(existing)
    end
    -- By its field, so that the space is served while `sharding.shard_index` changes.
    return indexes.beginning_with(existing, {{number = number, type_name = 'unsigned'}})
end

local function with_field_at(declared, number)
    local by_name = {}
    local space = declared_space.copy(declared, function(copy, field)
        copy.number, copy.declared_number = field.number < number and field.number or field.number + 1, field.number
        by_name[field.name] = copy
    end)
    if number <= #declared.fields then
        local hidden = {name = 'bucket_id', number = number, type_name = 'unsigned', type = types.unsigned, is_nullable = true, is_hidden = true}
        table.insert(space.fields, number, hidden)
    end
    return space, by_name
end

-- Returns a declared space whose fields are numbered as they are stored, with `bucket_number` and `bucket_rule` if it has the field.
function bucket_field.placed(declared)
    local number, rule = bucket_field.find(declared.name)
    if number == nil then
        return declared
    elseif (copies[declared] or {}).bucket_number ~= number then
        local space, by_name = with_field_at(declared, number)
        rule.fields = {}
        for i, name in ipairs(rule.key:split(', ')) do
            rule.fields[i] = by_name[name]
        end
        space.bucket_number, space.bucket_rule, copies[declared] = number, rule, space
    end
    return copies[declared]
end

-- Why a placed space cannot be served, or nil: requests would look for rows on the wrong shards.
function bucket_field.conflict(space)
    local stored, wanted = space.bucket_rule, buckets.is_on() and space.sharding_key and bucket_field.entry_for(space).sharding
    if stored == nil then
        return wanted and box.space[space.name]:len() > 0 and not buckets.has_all()
            and 'it has rows, so sharding_key needs all buckets on its shard: add the key after the other shards are emptied (docs/sharding.md)' or nil
    elseif not wanted then
        return not buckets.has_all(stored.count)
            and ('its rows are spread over the shards; it needs `sharding` and sharding_key: [%s]'):format(stored.key) or nil
    elseif stored.count ~= wanted.count then
        return ('its rows are stored with sharding.bucket_count: %d, which cannot change'):format(stored.count)
    end
    return (stored.key ~= wanted.key or stored.is_by_id ~= wanted.is_by_id)
        and ('its rows are stored with sharding_key: [%s]; neither that nor its `references` can change'):format(stored.key) or nil
end

return bucket_field
