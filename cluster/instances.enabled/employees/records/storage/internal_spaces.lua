-- The spaces with what writes must remember about a bucket. vshard moves their rows with it, because of their index.
local leadership = require('replicaset.leadership')
local vshard = require('records.catalog.vshard')

local write_spaces = {
    -- Like `requests`: storage/outcomes.lua.
    OUTCOMES = 'records.bucket_requests',
    -- write/vinyl_writes.lua
    JOURNAL = 'records.vinyl_bucket_requests',
    -- write/sharded_ids.lua
    IDS = 'records.bucket_ids',
}

local DEFINITIONS = {
    [write_spaces.OUTCOMES] = {
        format = {
            {'id', 'string'}, {'fingerprint', 'string'}, {'reply', 'any'}, {'applied_at', 'unsigned'}, {'deadline', 'unsigned'},
            {'bucket_id', 'unsigned'},
        },
        indexes = {{'id', 'bucket_id'}, {'applied_at', 'id', 'bucket_id'}},
    },
    [write_spaces.JOURNAL] = {
        engine = 'vinyl',
        format = {{'id', 'string'}, {'fingerprint', 'string'}, {'reply', 'any'}, {'time_left', 'number'}, {'bucket_id', 'unsigned'}},
        indexes = {},
    },
    [write_spaces.IDS] = {format = {{'id', 'string'}, {'last', 'unsigned'}, {'bucket_id', 'unsigned'}}, indexes = {}},
}

-- Idempotent.
function write_spaces.create(name)
    local definition = DEFINITIONS[name]
    local space = box.schema.space.create(name, {
        if_not_exists = true, is_sync = leadership.has_synchronous_spaces() or nil, engine = definition.engine, format = definition.format,
    })
    for _, parts in ipairs(definition.indexes) do
        space:create_index(parts[1], {parts = parts, if_not_exists = true})
    end
    space:create_index(vshard.index_name(), {parts = {'bucket_id', 'id'}, if_not_exists = true})
end

function write_spaces.ensure()
    write_spaces.create(write_spaces.IDS)
    write_spaces.create(write_spaces.OUTCOMES)
end

-- The number of the field `bucket_id` in such a space, or in that of changes/moves.lua. Nil for any other.
function write_spaces.bucket_number_of(space)
    local format = space.name:startswith('records.') and space:format() or {}
    return (format[#format] or {}).name == 'bucket_id' and #format or nil
end

-- Nil until a leader has completed the space.
function write_spaces.find(name)
    local space = box.space[name]
    return space and space.index[#DEFINITIONS[name].indexes] and space
end

return write_spaces
