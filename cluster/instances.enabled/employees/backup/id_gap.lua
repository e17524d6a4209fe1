-- Moves the generators of ids (records/write/ids.lua) past the ids that the cluster may have generated after its backup.
-- Each host runs this by itself, so the writes and their order depend only on the backup, the declaration and the gap.
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local entries = require('records.declaration.entries')
local ids = require('records.write.ids')
local internal_spaces = require('records.storage.internal_spaces')
local ownership = require('records.catalog.ownership')

local id_gap = {}

local MAX_ID = ids.LIMITS.MAX_ID
local UNREACHABLE = ids.LIMITS.UNREACHABLE
local EPOCH = ids.LIMITS.EPOCH
local IDS_PER_SECOND = ids.LIMITS.IDS_PER_SECOND

local ENTRY_SUFFIX = '_sequence'

---@class NextId
---@field space string as declared
---@field id string? nil if the sequence has no room for the gap

local function stored_value(sequence)
    local row = box.space._sequence_data:get(sequence.id)
    return row and row.value or sequence.start - sequence.step
end

-- A sequence that meets many chosen ids skips past the highest, so the gap begins there.
local function highest_id(stored_name)
    local primary = box.space[stored_name] and box.space[stored_name].index[0]
    if primary == nil or #primary.parts > 1 or primary.parts[1].type ~= 'unsigned' then
        return 0
    end
    local row = primary:select({UNREACHABLE}, {iterator = 'LT', limit = 1})[1]
    return row and tonumber(row[primary.parts[1].fieldno]) or 0
end

-- A space that was declared after the backup would begin with the id 1 again. Versions up to 0.3.0 stored no entry either.
local function ensure_entry(space)
    if box.space._schema:get(space.name .. ENTRY_SUFFIX) ~= nil then
        return
    end
    local name = ownership.sequence_of(space) or ('records.%s_ids'):format(space.name)
    box.schema.sequence.create(name, {max = MAX_ID, if_not_exists = true})
    box.space._schema:insert({space.name .. ENTRY_SUFFIX, name, {}})
end

-- `entry` is a row of `_schema`: {key, name of the sequence, ids of removed rows}. Returns the next id.
local function advance_own(stored_name, entry, gap)
    local sequence = box.sequence[entry[2]]
    local last = math.max(tonumber(stored_value(sequence)), highest_id(stored_name))
    for _, id in ipairs(entry[3] or {}) do
        last = math.max(last, tonumber(id))
    end
    if last + gap >= MAX_ID then
        return nil
    end
    sequence:set(last + gap)
    return ('%.0f'):format(last + gap + 1)
end

-- The sequence of another program's space, from which the role takes the ids of new rows. Returns the next id.
local function advance_attached(sequence, gap)
    local value = stored_value(sequence) + 1LL * gap * sequence.step
    local next_id = value + sequence.step
    if next_id > sequence.max or next_id < sequence.min then
        return nil
    end
    sequence:set(value)
    return (tostring(next_id):gsub('U?LL$', ''))
end

local function find_attached_sequence(space)
    local primary = box.space[space.name] and box.space[space.name].index[0]
    if space.is_read_only or primary == nil or primary.sequence_id == nil then
        return nil
    end
    return box.sequence[box.space._sequence:get(primary.sequence_id).name]
end

-- The ids of a sharded space follow the clock, except in a bucket whose last id is ahead of it.
local function advance_buckets(gap, backup_time)
    local last_ids = box.space[internal_spaces.IDS]
    if last_ids == nil or backup_time == nil or not buckets.is_on() then
        return
    end
    local id_by_clock = (backup_time + 1 - EPOCH) * IDS_PER_SECOND
    for _, row in ipairs(last_ids:select()) do
        if row.last > id_by_clock then
            local last = math.min(tonumber(row.last) + gap * buckets.count(), MAX_ID - gap)
            last_ids:replace({row.id, math.max(last, tonumber(row.last)), row.bucket_id})
        end
    end
end

local function has_own_sequence(space)
    local is_sharded = buckets.is_on() and space.sharding_key ~= nil
    return space.key[1].is_serial and not is_sharded and not ownership.is_existing(space)
end

-- Also for the spaces that are not declared now: a later release can show them again.
---@param next_ids NextId[]
local function advance_all_own(next_ids, bound, gap)
    for _, entry in ipairs(box.space._schema:select()) do
        local stored_name = entry[1]:match('^(.+)' .. ENTRY_SUFFIX .. '$')
        local is_sequence = stored_name ~= nil and box.sequence[entry[2]] ~= nil
        if is_sequence and not (buckets.is_on() and bucket_field.find(stored_name)) then
            local name = bound[stored_name] and bound[stored_name].declared_name or stored_name
            table.insert(next_ids, {space = name, id = advance_own(stored_name, entry, gap)})
        end
    end
end

---@param bound table<string, table> the spaces of the new config.yaml, by their stored names
---@param gap integer
---@param backup_time number? seconds since 1970
---@return NextId[]
function id_gap.leave(bound, gap, backup_time)
    local next_ids = {}
    if gap == 0 then
        return next_ids
    end
    advance_buckets(gap, backup_time)
    if not buckets.is_home() then
        return next_ids
    end
    for _, stored_name in ipairs(entries.sorted_keys(bound)) do
        local space = bound[stored_name]
        local attached = ownership.is_existing(space) and space.sharding_key == nil and find_attached_sequence(space)
        if attached then
            table.insert(next_ids, {space = space.declared_name, id = advance_attached(attached, gap)})
        elseif has_own_sequence(space) then
            ensure_entry(space)
        end
    end
    advance_all_own(next_ids, bound, gap)
    return next_ids
end

return id_gap
