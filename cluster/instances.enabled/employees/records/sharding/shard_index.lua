-- vshard knows a sharded space only by the name of an index, `sharding.shard_index`. Finds those that it misjudges.
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')
local vshard = require('records.catalog.vshard')
local internal_spaces = require('records.storage.internal_spaces')

local shard_index = {}

-- The number of the field that has the bucket of a row; nil if the roles do not shard the space.
local function bucket_number_of(space)
    local declared = spaces.declared()[space.name] or {}
    return (declared.bucket_field or {}).number or internal_spaces.bucket_number_of(space)
        or bucket_field.find_in(space:format())
end

-- An application that has created the buckets, or has routers, need not declare the spaces that it shards.
local function is_left_to_application(name)
    return spaces.declared()[name] == nil and not ownership.is_claimed(name)
        and (box.space._schema:get(buckets.FOUNDER) == nil or vshard.has_routers())
end

local function conflict_in(space)
    local index, number = space.index[vshard.index_name()], bucket_number_of(space)
    if index == nil then
        return nil
    elseif number ~= nil then
        return index.parts[1].fieldno ~= number and 'it is not on the field bucket_id'
    end
    return vshard.index_of(space) ~= nil and not is_left_to_application(space.name) and 'the space has no sharding_key'
end

-- {name of a space -> message}
function shard_index.conflicts()
    local found = {}
    for _, row in box.space._space:pairs() do
        local reason = box.space[row.id] and conflict_in(box.space[row.id])
        -- The gateway limits the length of a status.
        found[row.name] = reason and ('vshard would move the rows of %.99s by the index %.99s, but %s')
            :format(row.name, vshard.index_name(), reason) or nil
    end
    return found
end

return shard_index
