-- Generates the ids of sharded spaces. An id names its bucket, `id % bucket_count + 1`, and grows with the time, so that
-- new rows come last without a central sequence. The last id of each bucket is stored in it: no clock can repeat an id.
local buckets = require('records.catalog.buckets')
local clock = require('clock')
local internal_spaces = require('records.storage.internal_spaces')

local ids = {}

-- 2020-01-01, in seconds.
local EPOCH = 1577836800
-- With vshard's 3,000 buckets, one id per bucket and millisecond. That reaches UNREACHABLE in 2067, with any number of buckets.
local IDS_PER_SECOND = 3e6
-- As in write/ids.lua.
local MAX_ID, UNREACHABLE = 2 ^ 53 - 1, 2 ^ 52

local function last_id(space, bucket)
    local row = box.space[internal_spaces.IDS]:get({bucket, space.name})
    -- Tarantool decodes integers above 10^14 as cdata.
    return row and tonumber(row.last) or 0
end

-- Returns an id for a new row, or nil if there is none. Skips those that clients have chosen. Must run in a transaction.
function ids.next(space, bucket)
    local count = buckets.count()
    local lowest = math.max(math.floor((clock.time() - EPOCH) * IDS_PER_SECOND), last_id(space, bucket) + 1)
    local id = lowest + (bucket - 1 - math.fmod(lowest, count)) % count
    while id <= MAX_ID and box.space[space.name]:get(id) ~= nil do
        id = id + count
    end
    if id > MAX_ID then
        return nil
    end
    box.space[internal_spaces.IDS]:replace({space.name, id, bucket})
    return id
end

-- Keeps the id of a removed row from being generated. Must run in the transaction that removes the row.
function ids.retire(space, id)
    local bucket = buckets.of_row(space, {id})
    if id < UNREACHABLE and id > last_id(space, bucket) then
        box.space[internal_spaces.IDS]:replace({space.name, id, bucket})
    end
end

return ids
