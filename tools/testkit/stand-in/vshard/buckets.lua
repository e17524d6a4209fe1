-- The buckets of this replica set, and their rows.
local fiber = require('fiber')
local key_def = require('key_def')
local EVENT = require('vshard.consts').BUCKET_EVENT
local leadership = require('replicaset.leadership')

-- Seconds.
local TIMEOUT = 5

local buckets = {index_name = 'bucket_id'}

-- {id -> number of writes in progress}
local holders = {}
-- {id -> true}: being sent by this process.
buckets.locked = {}
local triggers = {}

local function transaction(write)
    assert(leadership.may_write(), 'This node is not the leader')
    box.begin()
    local done, err = pcall(write)
    if not done then
        box.rollback()
        error(err, 0)
    end
    leadership.commit(TIMEOUT)
    return true
end

function buckets.create_schema(field_count)
    local space = box.schema.space.create('_bucket', {
        format = {{'id', 'unsigned'}, {'status', 'string'}, {'destination', 'string', is_nullable = true}},
        if_not_exists = true,
    })
    space:create_index('pk', {if_not_exists = true})
    space:create_index('status', {parts = {'status'}, unique = false, if_not_exists = true})
    local format = space:format()
    if #format < field_count then
        table.insert(format, {name = 'opts', type = 'map', is_nullable = true})
        space:format(format)
    end
end

function buckets.has_schema()
    return box.space._bucket ~= nil and box.space._bucket.index.status ~= nil
end

function buckets.create(first, count)
    return transaction(function()
        for id = first, first + (count or 1) - 1 do
            box.space._bucket:insert({id, 'active'})
        end
    end)
end

function buckets.status(id)
    return (box.space._bucket:get(id) or {}).status
end

function buckets.set(id, status, peer)
    return transaction(function() box.space._bucket:replace({id, status, peer}) end)
end

function buckets.first(status)
    return (box.space._bucket.index.status:select(status, {limit = 1})[1] or {}).id
end

function buckets.count()
    local index = box.space._bucket.index.status
    return index:count('active') + index:count('pinned')
end

function buckets.hold(id)
    local status = buckets.status(id)
    if buckets.locked[id] or (status ~= 'active' and status ~= 'pinned') then
        return nil, {name = 'WRONG_BUCKET'}
    end
    holders[id] = (holders[id] or 0) + 1
    return true
end

function buckets.release(id)
    assert(holders[id] > 0, 'The bucket is not held')
    holders[id] = holders[id] - 1
    return true
end

function buckets.wait_for_release(id)
    local deadline = fiber.clock() + TIMEOUT
    while (holders[id] or 0) > 0 do
        assert(fiber.clock() < deadline, 'The bucket is still held')
        fiber.sleep(0.001)
    end
end

function buckets.on_event(new, old)
    if old ~= nil then
        triggers[old] = nil
    end
    if new ~= nil then
        triggers[new] = true
    end
    return new
end

-- Returns {name of a space -> tuples}, for each space with a numeric index named `index_name`.
function buckets.rows(id)
    local rows = {}
    for name, space in pairs(box.space) do
        local index = type(name) == 'string' and space.index[buckets.index_name]
        if index and index.parts[1].type ~= 'string' then
            rows[name] = index:select(id)
        end
    end
    return rows
end

-- One transaction for each space.
local function write_rows(event, id, rows, write)
    for name, tuples in pairs(rows) do
        local space = assert(box.space[name], 'There is no space ' .. name)
        transaction(function()
            for trigger in pairs(triggers) do
                trigger(event, id, {spaces = {name}})
            end
            for _, tuple in ipairs(tuples) do
                write(space, tuple)
            end
        end)
    end
end

function buckets.insert(id, rows)
    write_rows(EVENT.RECV, id, rows, function(space, tuple) space:insert(tuple) end)
end

-- Removes a bucket with its rows.
function buckets.collect(id)
    buckets.set(id, 'garbage')
    write_rows(EVENT.GC, id, buckets.rows(id), function(space, tuple)
        space:delete(key_def.new(space.index[0].parts):extract_key(tuple))
    end)
    transaction(function() box.space._bucket:delete(id) end)
end

return buckets
