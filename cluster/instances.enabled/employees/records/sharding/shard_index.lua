-- Finds the spaces whose rows vshard would move by mistake. The setting `sharding.shard_index` names an index. vshard treats
-- every space with an index of that name as sharded, and reads the first field of that index as the bucket id.
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local formats = require('records.catalog.formats')
local ownership = require('records.catalog.ownership')
local spaces = require('records.catalog.spaces')
local vshard = require('records.catalog.vshard')
local internal_spaces = require('records.storage.internal_spaces')

local shard_index = {}

-- Each name is cut to 99 bytes, because the message is part of the status of the node, whose length the gateway limits.
local CONFLICT_MESSAGE = 'vshard would move the rows of %.99s by the index %.99s, but %s'

-- Returns the position of the bucket id in the rows of a Tarantool space, or nil if this project does not shard the space.
local function find_bucket_position(space)
    local declared = spaces.declared()[space.name]
    if declared and declared.bucket_field then
        return declared.bucket_field.number
    end
    return internal_spaces.bucket_number_of(space) or bucket_field.find_in(formats.read_shared(space.name))
end

-- True if the space may belong to another application that uses vshard itself, and is sharded on purpose. Such an application need not
-- declare its spaces in config.yaml.
local function is_left_to_application(name)
    if spaces.declared()[name] ~= nil or ownership.is_claimed(name) then
        return false
    end
    -- This project stores the key FOUNDER when it creates the buckets itself (sharding/founding.lua).
    local has_application_created_buckets = box.space._schema:get(buckets.FOUNDER) == nil
    return has_application_created_buckets or vshard.has_routers()
end

-- Returns why vshard must not move the rows of a Tarantool space by its shard index, or nil if all is well.
local function find_conflict(space)
    local index = space.index[vshard.index_name()]
    if index == nil then
        return nil
    end

    local bucket_position = find_bucket_position(space)
    if bucket_position == nil then
        -- index_of() is nil if the index does not begin with a number. vshard ignores such an index.
        local would_vshard_move_rows = vshard.index_of(space) ~= nil
        if would_vshard_move_rows and not is_left_to_application(space.name) then
            return 'the space has no sharding_key'
        end
    elseif index.parts[1].fieldno ~= bucket_position then
        return 'it is not on the field bucket_id'
    end
    return nil
end

-- Returns {name of a space -> message} for all spaces whose rows vshard would move by mistake.
function shard_index.conflicts()
    local messages = {}
    for _, row in box.space._space:pairs() do
        local space = box.space[row.id]
        local reason = space and find_conflict(space)
        if reason then
            messages[row.name] = CONFLICT_MESSAGE:format(row.name, vshard.index_name(), reason)
        end
    end
    return messages
end

return shard_index
