-- Moves the generators of ids (records/write/ids.lua) past the ids that the cluster may have generated after its backup.
-- The gap is the number of ids to skip. There are three kinds of generators: the sequences of this project, the sequences that are
-- attached to "existing" spaces (those of other programs), and the last id of each bucket for sharded spaces.
-- Each host runs this by itself, so the writes and their order depend only on the backup, the declaration and the gap.
local binding = require('records.catalog.binding')
local bucket_field = require('records.catalog.bucket_field')
local buckets = require('records.catalog.buckets')
local entries = require('records.declaration.entries')
local ids = require('records.write.ids')
local internal_spaces = require('records.storage.internal_spaces')
local ownership = require('records.catalog.ownership')

local id_gap = {}

local MAX_ID = ids.LIMITS.MAX_ID
-- Ids from this value on were chosen by clients, and are too high for a sequence to reach.
local UNREACHABLE = ids.LIMITS.UNREACHABLE
-- The ids of sharded spaces follow the clock: they grow by IDS_PER_SECOND from the Unix time EPOCH on.
local EPOCH = ids.LIMITS.EPOCH
local IDS_PER_SECOND = ids.LIMITS.IDS_PER_SECOND

-- A space with a sequence of this project has an entry in `_schema`: {SPACE_sequence, name of the sequence, ids of removed rows}.
local ENTRY_SUFFIX = '_sequence'
local ENTRY_KEY = 1
local ENTRY_SEQUENCE_NAME = 2
local ENTRY_REMOVED_IDS = 3

---@class NextId
---@field space string the declared name
---@field id string? nil if the sequence has no room for the gap

-- Returns the last value of a sequence; for an unused sequence, the value before its first.
local function read_last_value(sequence)
    local row = box.space._sequence_data:get(sequence.id)
    if row == nil then
        return sequence.start - sequence.step
    end
    return row.value
end

local function find_primary_index(stored_name)
    local box_space = box.space[stored_name]
    return box_space and box_space.index[0]
end

-- Returns the highest stored id that a sequence could reach. Returns 0 if there is none, or if the key is not one unsigned field.
local function find_highest_id(stored_name)
    local primary = find_primary_index(stored_name)
    if primary == nil or #primary.parts > 1 or primary.parts[1].type ~= 'unsigned' then
        return 0
    end

    local row = primary:select({UNREACHABLE}, {iterator = 'LT', limit = 1})[1]
    if row == nil then
        return 0
    end
    return tonumber(row[primary.parts[1].fieldno])
end

-- Creates the sequence of a space and its entry in `_schema`, if the backup lacks that entry. Without a sequence to advance, a space
-- that was declared after the backup would begin with the id 1 again.
local function ensure_entry(space)
    if box.space._schema:get(space.name .. ENTRY_SUFFIX) ~= nil then
        return
    end
    local name = ownership.sequence_of(space) or ('records.%s_ids'):format(space.name)
    box.schema.sequence.create(name, {max = MAX_ID, if_not_exists = true})
    box.space._schema:insert({space.name .. ENTRY_SUFFIX, name, {}})
end

-- Advances a sequence of this project. Returns the next id as a string, or nil if the sequence has no room for the gap.
local function advance_own_sequence(stored_name, entry, gap)
    local sequence = box.sequence[entry[ENTRY_SEQUENCE_NAME]]
    -- Clients can choose ids above the last value of the sequence, and after the backup the sequence may have skipped past those ids.
    -- So the gap begins at the highest id that is known: generated, stored or removed.
    local last = math.max(tonumber(read_last_value(sequence)), find_highest_id(stored_name))
    for _, id in ipairs(entry[ENTRY_REMOVED_IDS] or {}) do
        last = math.max(last, tonumber(id))
    end

    if last + gap >= MAX_ID then
        return nil
    end
    sequence:set(last + gap)
    return ('%.0f'):format(last + gap + 1)
end

-- Advances the sequence of another program's space. Returns the next id as a string, or nil if the sequence has no room for the gap.
local function advance_attached_sequence(sequence, gap)
    -- 1LL makes the arithmetic exact in 64 bits. tostring() then appends LL or ULL.
    local value = read_last_value(sequence) + 1LL * gap * sequence.step
    local next_id = value + sequence.step
    if next_id > sequence.max or next_id < sequence.min then
        return nil
    end
    sequence:set(value)
    local digits = tostring(next_id):gsub('U?LL$', '')
    return digits
end

-- Returns the sequence from which this project takes ids for an unsharded space of another program. Nil for any other space.
local function find_attached_sequence(space)
    if not ownership.is_existing(space) or space.sharding_key ~= nil then
        return nil
    end

    local primary = find_primary_index(space.name)
    if space.is_read_only or primary == nil or primary.sequence_id == nil then
        return nil
    end
    return box.sequence[box.space._sequence:get(primary.sequence_id).name]
end

-- Advances the buckets whose last id was ahead of the clock. The ids of other buckets follow the clock, and thus need no gap.
local function advance_buckets(gap, backup_time)
    local last_ids = box.space[internal_spaces.IDS]
    if last_ids == nil or backup_time == nil or not buckets.is_on() then
        return
    end

    -- The id that the clock gives one second after the backup.
    local id_by_clock = (backup_time + 1 - EPOCH) * IDS_PER_SECOND
    for _, row in ipairs(last_ids:select()) do
        if row.last > id_by_clock then
            local last = tonumber(row.last)
            -- Consecutive ids of one bucket differ by the number of buckets.
            local after_gap = last + gap * buckets.count()
            -- Near MAX_ID the gap shrinks, so that some ids remain. The last id never decreases.
            local capped = math.min(after_gap, MAX_ID - gap)
            last_ids:replace({row.id, math.max(capped, last), row.bucket_id})
        end
    end
end

local function has_own_sequence(space)
    local is_sharded = buckets.is_on() and space.sharding_key ~= nil
    return space.key[1].is_serial and not is_sharded and not ownership.is_existing(space)
end

local function is_stored_in_buckets(stored_name)
    return buckets.is_on() and bucket_field.find(stored_name)
end

-- Advances all sequences of this project, and appends their next ids to `next_ids`. Includes the spaces that are not declared now,
-- because a later config.yaml can declare them again.
---@param next_ids NextId[]
local function advance_own_sequences(next_ids, bound, gap)
    for _, entry in ipairs(box.space._schema:select()) do
        local stored_name = entry[ENTRY_KEY]:match('^(.+)' .. ENTRY_SUFFIX .. '$')
        local is_sequence = stored_name ~= nil and box.sequence[entry[ENTRY_SEQUENCE_NAME]] ~= nil
        if is_sequence and not is_stored_in_buckets(stored_name) then
            local name = bound[stored_name] and bound[stored_name].declared_name or binding.newest_name(stored_name)
            table.insert(next_ids, {space = name, id = advance_own_sequence(stored_name, entry, gap)})
        end
    end
end

-- Leaves a gap in all generators of this shard. Returns the next id of each space that has a sequence.
---@param bound table<string, table> the spaces of the new config.yaml, by their stored names
---@param gap integer
---@param backup_time number? seconds since 1970; nil if unknown
---@return NextId[]
function id_gap.leave(bound, gap, backup_time)
    local next_ids = {}
    if gap == 0 then
        return next_ids
    end

    advance_buckets(gap, backup_time)
    -- Only unsharded spaces have sequences, and only the home shard stores these spaces.
    if not buckets.is_home() then
        return next_ids
    end

    for _, stored_name in ipairs(entries.sorted_keys(bound)) do
        local space = bound[stored_name]
        local attached = find_attached_sequence(space)
        if attached then
            table.insert(next_ids, {space = space.declared_name, id = advance_attached_sequence(attached, gap)})
        elseif has_own_sequence(space) then
            ensure_entry(space)
        end
    end
    advance_own_sequences(next_ids, bound, gap)
    return next_ids
end

return id_gap
