-- Creates spaces, and defines those in which writes remember something. vshard moves the rows of these three with their buckets.
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local vshard = require('records.catalog.vshard')
local write_pause = require('records.storage.write_pause')

local internal_spaces = {
    -- Like `requests`: storage/outcomes.lua.
    OUTCOMES = 'records.bucket_requests',
    -- write/vinyl_writes.lua
    JOURNAL = 'records.vinyl_bucket_requests',
    -- write/ids.lua
    IDS = 'records.bucket_ids',
}

-- Without the field `bucket_id`, which ends the format and each index.
local DEFINITIONS = {
    [internal_spaces.OUTCOMES] = {
        format = {{'id', 'string'}, {'fingerprint', 'string'}, {'reply', 'any'}, {'applied_at', 'unsigned'}, {'deadline', 'unsigned'}},
        indexes = {{'id'}, {'applied_at', 'id'}},
    },
    [internal_spaces.JOURNAL] = {
        engine = 'vinyl', format = {{'id', 'string'}, {'fingerprint', 'string'}, {'reply', 'any'}, {'time_left', 'number'}}, indexes = {},
    },
    [internal_spaces.IDS] = {format = {{'id', 'string'}, {'last', 'unsigned'}}, indexes = {}},
}

-- Creates a synchronous space, or makes an existing one synchronous: an acknowledged write must be on a majority.
-- `options` can have `engine` and `format`.
function internal_spaces.create(name, options)
    options = options or {}
    local is_sync = leadership.has_synchronous_spaces() or nil
    local space = box.schema.space.create(name, {if_not_exists = true, is_sync = is_sync, engine = options.engine, format = options.format})
    if is_sync and not space.is_sync then
        space:alter({is_sync = true})
    end
    return space
end

-- Adds fields to the format. Removes nothing: a newer version may have added it.
function internal_spaces.extend_format(space, wanted)
    local format = space:format()
    if #format < #wanted then
        table.move(wanted, #format + 1, #wanted, #format + 1, format)
        write_pause.alter(space.name, function() space:format(format) end)
    end
end

-- `bucket_field` is nil for a space whose rows do not move.
local function ensure(name, definition, bucket_field)
    local format = table.copy(definition.format)
    format[#format + 1] = bucket_field and {bucket_field, 'unsigned'}
    local space = internal_spaces.create(name, {engine = definition.engine, format = format})
    for _, fields in ipairs(definition.indexes) do
        local parts = table.copy(fields)
        parts[#parts + 1] = bucket_field
        space:create_index(parts[1], {parts = parts, if_not_exists = true})
    end
    return space
end

-- Creates the space for the outcomes of writes without a bucket. Idempotent, like the next function.
function internal_spaces.ensure_requests()
    ensure(ownership.requests_name(), DEFINITIONS[internal_spaces.OUTCOMES])
end

function internal_spaces.ensure(name)
    ensure(name, DEFINITIONS[name], 'bucket_id'):create_index(vshard.index_name(), {parts = {'bucket_id', 'id'}, if_not_exists = true})
end

-- The number of the field `bucket_id` in such a space, or in that of changes/moves.lua. Nil for any other.
function internal_spaces.bucket_number_of(space)
    local format = space.name:startswith('records.') and space:format() or {}
    return (format[#format] or {}).name == 'bucket_id' and #format or nil
end

-- Nil until a leader has completed the space.
function internal_spaces.find(name)
    local space = box.space[name]
    return space and space.index[DEFINITIONS[name] and #DEFINITIONS[name].indexes or 0] and space
end

return internal_spaces
