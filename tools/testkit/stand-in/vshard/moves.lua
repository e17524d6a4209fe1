-- Moves a bucket through the statuses that it has in vshard:
--
--     sender     active  readonly  sending             sent          garbage
--     receiver                              receiving        active
local fiber = require('fiber')
local net_box = require('net.box')
local buckets = require('vshard.buckets')
local leadership = require('replicaset.leadership')

-- Seconds.
local TIMEOUT = 5

-- `pauses` has the names of vshard's switches for tests.
local moves = {pauses = {}, is_rebalancing = true}

local shards, own
local connections = {}

function moves.configure(all, name)
    shards, own = all, name
end

local function pause(name)
    while moves.pauses[name] do
        fiber.sleep(0.01)
    end
end

-- Returns true, or nil and the error.
local function with_lock(id, work, ...)
    if buckets.locked[id] then
        return nil, 'The bucket is being moved'
    end
    buckets.locked[id] = true
    local done, err = pcall(work, id, ...)
    buckets.locked[id] = nil
    return done or nil, err and tostring(err)
end

local receiver = {}

function receiver.has_room(target)
    return moves.is_rebalancing and buckets.has_schema() and buckets.count() < target
end

function receiver.receive(id, from, rows)
    assert(with_lock(id, function()
        -- Left by an attempt that failed.
        if buckets.status(id) == 'receiving' then
            buckets.collect(id)
        end
        assert(buckets.status(id) == nil, 'The bucket is still here')
        buckets.set(id, 'receiving', from)
        buckets.insert(id, rows)
    end))
end

function receiver.activate(id, from)
    pause('ERRINJ_LAST_RECEIVE_DELAY')
    if buckets.status(id) == 'receiving' and box.space._bucket:get(id).destination == from then
        buckets.set(id, 'active')
    end
    assert(leadership.confirm_reads(), 'No majority has the bucket')
end

-- Returns whether this node leads, and then the result of the step.
function moves.serve(step, ...)
    if not leadership.may_write() then
        return false
    end
    return true, receiver[step](...)
end

-- Runs a step of `receiver` on the leader of a shard.
function moves.call(shard, ...)
    for name, replica in pairs(shards[shard].replicas) do
        if connections[name] == nil or not connections[name]:is_connected() then
            connections[name] = net_box.connect(replica.uri, {connect_timeout = TIMEOUT})
        end
        if connections[name]:is_connected() then
            local is_leader, result = connections[name]:call('vshard.storage.serve', {...}, {timeout = TIMEOUT})
            if is_leader then
                return result
            end
        end
    end
    error(shard .. ' has no leader', 0)
end

function moves.send(id, to)
    return with_lock(id, function()
        assert(buckets.status(id) == 'active', 'The bucket is not active')
        buckets.set(id, 'readonly')
        buckets.wait_for_release(id)
        buckets.set(id, 'sending', to)
        moves.call(to, 'receive', id, own, buckets.rows(id))
        pause('ERRINJ_LAST_SEND_DELAY')
        buckets.set(id, 'sent', to)
        moves.call(to, 'activate', id, own)
    end)
end

local function recover(id)
    local bucket = box.space._bucket:get(id) or {}
    assert(leadership.confirm_reads(), 'No majority has the status')
    if bucket.status == 'readonly' or bucket.status == 'sending' then
        buckets.set(id, 'active')
    elseif bucket.status == 'sent' then
        moves.call(bucket.destination, 'activate', id, own)
    end
    if (bucket.status == 'sent' or bucket.status == 'garbage') and not moves.pauses.ERRINJ_BUCKET_GC_PAUSE then
        buckets.collect(id)
    end
end

-- Undoes the moves that ended before `sent`, and completes the others.
function moves.recover()
    for _, status in ipairs({'readonly', 'sending', 'sent', 'garbage'}) do
        for _, bucket in ipairs(box.space._bucket.index.status:select(status)) do
            if not buckets.locked[bucket.id] then
                assert(with_lock(bucket.id, recover))
            end
        end
    end
end

return moves
