-- The outcome of a write from before its space was sharded has no bucket, and stays in `requests` of the home shard. A retry
-- can reach any shard, so each copies these outcomes before it creates that space. The copies expire like all outcomes.
local buckets = require('records.catalog.buckets')
local leadership = require('replicaset.leadership')
local outcomes = require('records.storage.outcomes')
local ownership = require('records.catalog.ownership')
local survey = require('records.sharding.survey')
local vshard = require('records.catalog.vshard')
local write_gate = require('records.storage.write_gate')

local earlier_outcomes = {}

-- Rows per call and transaction.
local BATCH = 100
-- Seconds. After COPY_TIMEOUT, the next call continues.
local COPY_TIMEOUT = 5

-- {applied_at, id} of the last copied outcome, as the home shard has it.
local last

local function insert(rows)
    write_gate.pass_or_raise({is_bulk = true})
    local requests = ownership.requests()
    box.begin()
    for _, row in ipairs(rows) do
        if requests:get(row[1]) == nil then
            requests:insert(outcomes.restamp(row))
        end
    end
    leadership.commit()
end

local function copy_from(requests)
    repeat
        local rows = requests.index.applied_at:select(last, {iterator = 'GT', limit = BATCH})
        if #rows > 0 then
            insert(rows)
            last = {rows[#rows][4], rows[#rows][1]}
        end
    until #rows < BATCH
end

-- `remote` are the spaces of a connection that has not loaded the schema: a new shard makes such connections for each space.
local function has_bucket_index(remote, name)
    local space_row = remote._space.index.name:get(name)
    return space_row ~= nil and remote._index.index.name:get({space_row[1], vshard.index_name()}) ~= nil
end

local function find_outcomes(remote)
    if remote._space.index.name:get('records.requests') ~= nil then
        return remote['records.requests']
    end
    return remote.requests
end

-- Returns true when this shard has all outcomes from before the space `name` was sharded.
function earlier_outcomes.copy(name)
    local has_source, is_done = false, false
    survey.ask(function(connection)
        local remote = connection.space
        -- Even a follower has them if it has the index, which is younger.
        if has_bucket_index(remote, name) and remote._bucket:get(buckets.HOME) ~= nil and not has_source then
            has_source = true
            copy_from(find_outcomes(remote))
            is_done = true
        end
    end, {timeout = COPY_TIMEOUT, fetch_schema = false})
    return is_done
end

-- The same for the spaces that other programs create, while this shard has no bucket.
function earlier_outcomes.copy_for_existing(declared)
    for name, space in pairs(buckets.is_on() and next(buckets.readable().has) == nil and declared or {}) do
        if space.bucket_field ~= nil and not space.is_read_only and not earlier_outcomes.copy(name) then
            return false
        end
    end
    return true
end

return earlier_outcomes
