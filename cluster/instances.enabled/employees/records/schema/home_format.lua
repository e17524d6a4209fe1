-- Keeps the format of a sharded space the same on all shards. vshard moves rows as they are stored, so the name of the space and the
-- positions of its fields must be equal everywhere. The home shard, which has the bucket `buckets.HOME`, decides them, and the other
-- shards copy them. `space` is a declared space with its stored names and positions (catalog/binding.lua).
local binding = require('records.catalog.binding')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local earlier_outcomes = require('records.sharding.earlier_outcomes')
local format_changes = require('records.schema.format_changes')
local formats = require('records.catalog.formats')
local internal_spaces = require('records.storage.internal_spaces')
local ownership = require('records.catalog.ownership')
local survey = require('records.sharding.survey')
local vshard = require('records.catalog.vshard')
local write_pause = require('records.storage.write_pause')

local home_format = {}

-- Positions in a row of the system space `_space`.
local SPACE_ID = 1
local SPACE_NAME = 3
local SPACE_FORMAT = 7

-- Returns the row of `_space` for a declared space on another node, or nil. Reads all rows only if the space can have been renamed.
local function find_space_row(connection, space)
    local by_name = space.renamed_from == nil and connection.space._space.index.name:get(space.declared_name)
    if by_name then
        return by_name
    end
    for _, row in ipairs(connection.space._space:select()) do
        if binding.is_space(row, space.declared_name) or binding.is_space(row, space.renamed_from) then
            return row
        end
    end
    return nil
end

-- Returns {name, format} of a space on another node. Returns nil unless that node belongs to the home shard, and the space already
-- has its bucket field and its bucket index there.
local function read_from_home_node(connection, space)
    if not connection.space._bucket:get(buckets.HOME) then
        return nil
    end
    local row = find_space_row(connection, space)
    if row == nil or not bucket_field.find_in(row[SPACE_FORMAT]) then
        return nil
    end
    local bucket_index = connection.space._index.index.name:get({row[SPACE_ID], vshard.index_name()})
    return bucket_index and {name = row[SPACE_NAME], format = row[SPACE_FORMAT]}
end

-- Returns {name, format} of a space, with the fields that a majority of the home shard has. Returns nil without such a majority.
local function read_from_home_shard(space)
    local by_shard = survey.ask(function(connection) return read_from_home_node(connection, space) end, {fetch_schema = false})
    for _, shard in pairs(by_shard) do
        if shard.has_majority then
            -- Fields are only ever appended to a format. So if the formats are sorted with the longest first, the first n nodes all
            -- have the fields of the nth format.
            table.sort(shard.results, function(a, b) return #a.format > #b.format end)
            local majority = math.floor(shard.size / 2) + 1
            return shard.results[majority]
        end
    end
    return nil
end

-- True if two formats have the same field at each position that both have. A removed field has lost its name, and matches any field.
local function have_same_positions(format, other_format)
    for number = 1, math.min(#format, #other_format) do
        local entry = format[number]
        local other = other_format[number]
        if entry.name ~= other.name and not entry.is_removed and not other.is_removed then
            return false
        end
    end
    return true
end

-- True if this shard stores the space with its bucket field.
local function has_bucket_field(space)
    return space.bucket_rule ~= nil
end

-- True if appending fields cannot make the local space equal to the space of the home shard.
local function conflicts_with_home(space, local_space, home)
    local format = local_space:format()
    -- The bucket field must get the same position as on the home shard. If it is still missing here, and the local format is longer
    -- than that of the home shard, another field already has that position.
    if not has_bucket_field(space) and #format > #home.format then
        return true
    end
    return local_space.name ~= home.name or not have_same_positions(format, home.format)
end

-- Changes a field of the home shard so that it only reserves its position here. schema/space_schema.lua completes the field later.
local function reduce_to_placeholder(entry, has_rows)
    local is_ordinary_field = entry.sharding == nil and not entry.is_removed
    entry.is_pending = is_ordinary_field or nil
    -- Stored rows have no value for the new field.
    entry.is_nullable = entry.is_nullable or has_rows or nil
    entry.references = nil
    entry.has_unchecked_rows = nil
end

-- Creates the space if it is missing, appends the fields that only the home shard has, and copies the names from renames.
local function merge_home_format(home)
    local local_space = internal_spaces.create(home.name)
    local format = formats.read(home.name)
    local has_rows = local_space:len() > 0
    for number, home_entry in ipairs(formats.decode(home.format)) do
        local entry = format[number]
        if entry == nil then
            reduce_to_placeholder(home_entry, has_rows)
            format[number] = home_entry
        else
            entry.names = home_entry.names or entry.names
            entry.space_names = home_entry.space_names or entry.space_names
        end
    end
    format_changes.apply(local_space, format)
end

-- True if a space lacks fields on this shard, and must get their positions from the home shard.
function home_format.is_needed(space)
    local follows_home = buckets.is_on() and space.sharding_key ~= nil and not buckets.is_home()
    if not follows_home then
        return false
    end
    -- Fields that are not stored yet come last, and have no `entry`.
    local last_field = space.fields[#space.fields]
    return not has_bucket_field(space) or last_field.entry == nil
end

-- Copies what the home shard has so far. A conflicting local space is replaced if it is empty, and otherwise raises an error.
function home_format.copy(space)
    local home = read_from_home_shard(space)
    local local_space = box.space[space.name]
    if home == nil then
        return
    end
    if not has_bucket_field(space) then
        -- A write from before the space was sharded can be retried on this shard, which then needs the stored result of that write.
        local are_outcomes_copied = earlier_outcomes.copy(home.name)
        if not are_outcomes_copied then
            return
        end
    end

    if local_space ~= nil and conflicts_with_home(space, local_space, home) then
        if local_space:len() > 0 then
            error('its fields have other positions on the home shard, so no bucket can move', 0)
        end
        write_pause.alter(local_space.name, function() local_space:drop() end)
    end
    ownership.claim(home.name)
    merge_home_format(home)
end

return home_format
