-- Generates ids. An id is never reused, even after its row is removed, `singular` is changed, or the leader changes.
--
-- `_schema` has an entry for each space. It holds the name of the sequence, because `singular` can change, and the ids
-- of removed rows that the sequence has not reached yet (clients can choose ids).
--
-- An id of a sharded space names its bucket, `id % bucket_count + 1`, and grows with the time, so that new rows come last
-- without a central sequence. The last id of each bucket is stored in it: no clock can repeat an id.
local batches = require('records.storage.batches')
local buckets = require('records.catalog.buckets')
local fiber = require('fiber')
local fun = require('fun')
local indexes = require('records.catalog.indexes')
local internal_spaces = require('records.storage.internal_spaces')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local trusted_clock = require('replicaset.trusted_clock')
local yield_points = require('records.values.yield_points')

local ids = {}

local MAX_ID = 2 ^ 53 - 1
-- No sequence counts this far. Higher ids, chosen by clients, never advance a sequence: too few ids would remain.
local UNREACHABLE = 2 ^ 52
-- After this many ids that are in use, the sequence skips past the highest id.
local MAX_TRIES = 100
-- Removed ids that an entry can hold. With more, the sequence skips past them.
local MAX_REMOVED = 100
-- 2020-01-01, in seconds.
local EPOCH = 1577836800
-- With vshard's 3,000 buckets, one id per bucket and millisecond. That reaches UNREACHABLE in 2067, with any number of buckets.
local IDS_PER_SECOND = 3e6
-- A year after EPOCH. Lower ids were chosen by clients, or generated before their space was sharded.
local LOWEST_SHARDED_ID = 365 * 86400 * IDS_PER_SECOND

-- For backup/id_gap.lua and write/new_rows.lua.
ids.LIMITS = {MAX_ID = MAX_ID, UNREACHABLE = UNREACHABLE, EPOCH = EPOCH, IDS_PER_SECOND = IDS_PER_SECOND}

local function entry_of(space)
    return indexes.lookup(box.space._schema.index[0], space.name .. '_sequence')
end

-- Converts to Lua numbers: Tarantool decodes integers above 10^14 as cdata.
local function removed_ids(entry)
    local removed = {}
    for i, id in ipairs(entry and entry[3] or {}) do
        removed[i] = tonumber(id)
    end
    return removed
end

local function store_entry(space, name, removed)
    box.space._schema:replace({space.name .. '_sequence', name, removed})
end

-- Nil if the space has no sequence yet.
local function sequence_name(space, entry)
    entry = entry or entry_of(space)
    return entry and entry[2] or ownership.sequence_of(space)
end

-- Raises a retryable error if there is no sequence yet: a new leader creates it within milliseconds.
local function sequence_of(space, entry)
    local name = sequence_name(space, entry)
    return name and box.sequence[name] or box.error(box.error.TRANSACTION_CONFLICT)
end

-- Compares with the stored value. The value in memory also counts rolled back transactions, and is lost with this node.
local function has_reached(sequence, id)
    local stored = indexes.lookup(box.space._sequence_data.index[0], sequence.id)
    return stored ~= nil and stored.value >= id
end

-- Advances the sequence to `id` or further. Must run in a transaction.
local function advance_to(sequence, id)
    if not has_reached(sequence, id) then
        local has_started, current = pcall(sequence.current, sequence)
        sequence:set(has_started and current > id and current or id)
    end
end

local function last_id(space)
    local row = box.space[space.name].index[0]:select({UNREACHABLE}, {iterator = 'LT', limit = 1})[1]
    return row and tonumber(row[1]) or 0
end

--- Creates the sequence of a space and its entry, on the leader. The sequence starts after the highest id of the space.
---@param options {sequence: string?, after: number?}? The name of a sequence to continue, and an id that the sequence must pass too.
function ids.ensure(space, options)
    if entry_of(space) ~= nil then
        return
    end
    options = options or {}
    local name = options.sequence or sequence_name(space)
    local last = math.max(last_id(space), options.after or 0)
    name = name or (box.sequence[space.singular .. '_ids'] and 'records.' or '') .. space.singular .. '_ids'
    -- `start` is needed because clients can write before the transaction below.
    local sequence = box.schema.sequence.create(name, {start = last + 1, max = MAX_ID, if_not_exists = true})
    box.begin()
    if last > 0 then
        advance_to(sequence, last)
    end
    store_entry(space, name, {})
    leadership.commit()
end

-- A space shares the sequence of a hidden space with the same `singular`. Another program can attach a sequence to its index.
local function is_in_use(sequence)
    local has_entry = box.space._schema:pairs():any(function(row) return row[1]:endswith('_sequence') and row[2] == sequence.name end)
    return has_entry or box.space._space_sequence.index.sequence:count(sequence.id) > 0
end

-- For the transaction that drops a space.
function ids.drop_sequence(space)
    local entry = box.space._schema:delete(space.name .. '_sequence')
    local sequence = entry and box.sequence[entry[2]]
    if sequence ~= nil and not is_in_use(sequence) then
        sequence:drop()
    end
end

-- Removes the last id of each bucket, for a space that is being dropped. Yields.
function ids.forget_buckets(space)
    local last_ids = internal_spaces.find(internal_spaces.IDS)
    if last_ids == nil then
        return
    end
    batches.change_rows(last_ids.index[0], nil, function(row)
        if row.id == space.name then
            last_ids:delete({row.bucket_id, row.id})
        end
    end)
end

local function last_in_bucket(space, bucket)
    local row = box.space[internal_spaces.IDS]:get({bucket, space.name})
    -- Tarantool decodes integers above 10^14 as cdata.
    return row and tonumber(row.last) or 0
end

-- {name of a space -> {bucket -> the last result of ids.draw()}}. A sequence has such a value in memory by itself.
local last_drawn = {}

local function next_in_bucket(space, bucket, given)
    local count = buckets.count()
    local last = math.max(last_in_bucket(space, bucket), (last_drawn[space.name] or {})[bucket] or 0)
    local lowest = math.max(math.floor((trusted_clock.now() - EPOCH) * IDS_PER_SECOND), last + 1)
    local id = lowest + (bucket - 1 - math.fmod(lowest, count)) % count
    while id <= MAX_ID and (given[id] or box.space[space.name]:get(id) ~= nil) do
        id = id + count
    end
    if id > MAX_ID then
        return nil
    end
    box.space[internal_spaces.IDS]:replace({space.name, id, bucket})
    return id
end

local function is_unused(space, id, removed)
    for _, other in ipairs(removed) do
        if other == id then
            return false
        end
    end
    return not indexes.lookup(box.space[space.name].index[0], id)
end

-- Returns an id for a new row, or nil if there is none. Skips those that clients have chosen, also in the set `given`, which
-- has the ids of other rows of the same write. Must run in a transaction.
function ids.next(space, bucket, given)
    given = given or {}
    if bucket ~= nil then
        return next_in_bucket(space, bucket, given)
    end
    -- The sequence writes to `_sequence_data`, and a yield aborts a transaction that has written to a system space.
    yield_points.disable()
    local entry = entry_of(space)
    local sequence = sequence_of(space, entry)
    local removed = removed_ids(entry)
    local id
    for _ = 1, MAX_TRIES do
        id = sequence:next()
        if not given[tonumber(id)] and is_unused(space, id, removed) then
            return id
        end
    end
    id = math.max(tonumber(id), last_id(space), unpack(removed)) + 1
    while given[id] do
        id = id + 1
    end
    if id > MAX_ID then
        return nil
    end
    sequence:set(id)
    return id
end

-- Like ids.next(), in a transaction that will be rolled back. This node still does not generate the id again.
function ids.draw(space, bucket)
    local id = ids.next(space, bucket)
    if bucket ~= nil then
        last_drawn[space.name] = last_drawn[space.name] or {}
        last_drawn[space.name][bucket] = id
    end
    return id
end

-- True if a sequence has passed this id. Nothing is known about random ids.
function ids.may_be_generated(space, id)
    if not space.has_serial_ids then
        local sequence_id = box.space[space.name].index[0].sequence_id
        return sequence_id ~= nil and has_reached({id = sequence_id}, id)
    elseif space.sharding_key ~= nil and id >= LOWEST_SHARDED_ID then
        return id <= last_in_bucket(space, buckets.of_row(space, {id}))
    end
    local sequence = box.sequence[sequence_name(space) or '']
    return sequence ~= nil and has_reached(sequence, id)
end

-- Advances the sequence to the highest reachable id of the set `given`. Must run in a transaction.
function ids.advance_past(space, given)
    local highest = 0
    for id in pairs(given) do
        if id < UNREACHABLE then
            highest = math.max(highest, id)
        end
    end
    if highest > 0 then
        advance_to(sequence_of(space), highest)
    end
end

local function retire_in_bucket(space, id)
    local bucket = buckets.of_row(space, {id})
    if id < UNREACHABLE and id > last_in_bucket(space, bucket) then
        box.space[internal_spaces.IDS]:replace({space.name, id, bucket})
    end
end

-- Keeps all nodes from generating a result of ids.draw(). Must run in a transaction.
function ids.store_drawn(space, id)
    if space.sharding_key ~= nil then
        retire_in_bucket(space, id)
    else
        yield_points.disable()
        advance_to(sequence_of(space), id)
    end
end

-- Makes ids.retire() do nothing in this fiber, which must never commit. Retiring uses system spaces, which would abort its transaction.
function ids.stop_retiring()
    fiber.self().storage.retires_no_ids = true
end

-- Keeps the ids of removed rows from being generated. Must run in the transaction that removes the rows.
function ids.retire(space, list)
    if fiber.self().storage.retires_no_ids then
        return
    elseif space.sharding_key ~= nil then
        for _, id in ipairs(list) do
            yield_points.pass()
            retire_in_bucket(space, id)
        end
        return
    end
    local sequence = sequence_of(space)
    local removed = {}
    for _, id in ipairs(list) do
        yield_points.pass()
        if id < UNREACHABLE and not has_reached(sequence, id) then
            table.insert(removed, tonumber(id))
        end
    end
    if #removed == 0 then
        return
    end
    -- A yield aborts a transaction that has written to `_schema`.
    yield_points.disable()
    for _, other in ipairs(removed_ids(entry_of(space))) do
        if not has_reached(sequence, other) then
            table.insert(removed, other)
        end
    end
    if #removed > MAX_REMOVED then
        advance_to(sequence, fun.max(removed))
        removed = {}
    end
    store_entry(space, sequence_name(space), removed)
end

return ids
