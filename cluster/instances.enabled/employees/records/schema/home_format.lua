-- vshard moves rows as they are stored, so the home shard decides the stored name of a sharded space, and the positions of
-- its fields. The other shards copy them.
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

-- The row of `_space` that a majority of the home shard has, if that has completed the space; else nil.
local function find_at_home(space)
    local by_shard = survey.ask(function(connection)
        for _, row in ipairs(connection.space._bucket:get(buckets.HOME) and connection.space._space:select()) do
            if binding.is_space(row, space.declared_name) or binding.is_space(row, space.renamed_from) then
                return connection.space[row[3]].index[vshard.index_name()] and bucket_field.find_in(row[7]) and row
            end
        end
    end)
    for _, shard in pairs(by_shard) do
        if shard.has_majority then
            table.sort(shard.results, function(a, b) return #a[7] > #b[7] end)
            return shard.results[math.floor(shard.size / 2) + 1]
        end
    end
    return nil
end

local function begins_alike(own, of_home)
    for number, entry in ipairs(own) do
        local other = of_home[number] or entry
        if entry.name ~= other.name and not entry.is_removed and not other.is_removed then
            return false
        end
    end
    return true
end

local function merge(name, of_home)
    local existing = internal_spaces.create(name)
    local format, has_rows = formats.read(name), existing:len() > 0
    for number, entry in ipairs(formats.decode(of_home)) do
        if format[number] == nil then
            entry.is_pending = entry.sharding == nil and not entry.is_removed or nil
            entry.is_nullable, entry.references, entry.has_unchecked_rows = entry.is_nullable or has_rows or nil, nil, nil
            format[number] = entry
        end
        format[number].names = entry.names or format[number].names
        format[number].space_names = entry.space_names or format[number].space_names
    end
    format_changes.apply(existing, format)
end

-- True if a bound space must not get its next fields before the home shard has them.
function home_format.is_needed(space)
    local is_follower = buckets.is_on() and space.sharding_key ~= nil and not buckets.is_home()
    return is_follower and (space.bucket_rule == nil or space.fields[#space.fields].entry == nil)
end

-- Copies what the home shard has so far. Raises an error if this shard has rows with other positions.
function home_format.copy(space)
    local row, own = find_at_home(space), box.space[space.name]
    if row == nil or (space.bucket_rule == nil and not earlier_outcomes.copy(row[3])) then
        return
    end
    local has_more = own ~= nil and space.bucket_rule == nil and #own:format() > #row[7]
    if has_more or own ~= nil and (own.name ~= row[3] or not begins_alike(own:format(), row[7])) then
        if own:len() > 0 then
            error('its fields have other positions on the home shard, so no bucket can move', 0)
        end
        write_pause.alter(own.name, function() own:drop() end)
    end
    ownership.claim(row[3])
    merge(row[3], row[7])
end

return home_format
