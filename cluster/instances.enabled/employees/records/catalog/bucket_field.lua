-- The hidden field `bucket_id` of a sharded space of this project. It follows the fields that the space had when it was
-- sharded; fields that are declared later follow it. Its entry in the format has the rule for its values, so a node
-- whose config.yaml has no `sharding` yet hides and writes it, too.
local buckets = require('records.catalog.buckets')
local formats = require('records.catalog.formats')
local indexes = require('records.catalog.indexes')
local vshard = require('records.catalog.vshard')

local bucket_field = {}

-- Nullable for the older rows. Its index is not, so no program can add a row without a bucket.
function bucket_field.entry_for(space)
    local key = indexes.stored_names_of(space.sharding_key, ', ')
    local rule = {key = key, is_by_id = space.is_sharded_by_id == true, count = buckets.count()}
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
    return bucket_field.find_in(formats.read_shared(name))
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

-- Completes a space of catalog/binding.lua with `bucket_number` and `bucket_rule`, if it has the field.
function bucket_field.add_to(space)
    local number, rule = bucket_field.find(space.name)
    if number == nil then
        return
    end
    local by_name = {}
    for _, field in ipairs(space.fields) do
        by_name[field.stored_name] = field
    end
    rule = table.copy(rule)
    rule.fields = {}
    for i, name in ipairs(rule.key:split(', ')) do
        rule.fields[i] = by_name[name]
    end
    space.bucket_number, space.bucket_rule = number, rule
end

-- Why a bound space cannot be served, or nil: requests would look for rows on the wrong shards.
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
