-- The steps of `employee-gateway backup` (src/admin/backup) on a leader. Each takes the `id` of the backup.
-- Buckets and files are held by a lease, so a command that crashes leaves nothing behind.
local digest = require('digest')
local ffi = require('ffi')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fio = require('fio')
local leadership = require('replicaset.leadership')
local shard = require('records.sharding.shard')
local vshard = require('records.catalog.vshard')
local wait_until = require('records.operator.steps').wait_until

-- Seconds. The command renews the lease every second. A move takes milliseconds, and a snapshot can take minutes.
local LEASE, MOVE_TIMEOUT, SNAPSHOT_TIMEOUT, MAJORITY_TIMEOUT = 10, 30, 300, 5
-- Bytes. Requests wait while a chunk is encoded.
local CHUNK = 128 * 1024

local steps = {}

-- {id, term, ends_at, paths = {name in the backup -> path}}
local lease

local function release()
    if lease.paths ~= nil then
        box.backup.stop()
    end
    lease = nil
    shard.release_buckets()
end

-- Such a step returns nothing if the lease or the leadership was lost: the command begins again.
local function leased(step)
    return function(argument)
        return lease ~= nil and lease.id == argument.id and step(lease, argument) or nil
    end
end

-- True if no other node has led since begin(), and a majority has all rows that are visible here.
local function has_kept_leading(own)
    return leadership.read_linearizable(leadership.term, MAJORITY_TIMEOUT) == own.term and lease == own
end

steps.finish = leased(release)

steps.begin = require('records.operator.steps').on_leader(function(argument)
    steps.finish(argument)
    if lease ~= nil then
        error(('another backup is running. One that has crashed ends within %d s'):format(LEASE), 0)
    end
    local own = {id = argument.id, term = leadership.term(), ends_at = fiber.clock() + LEASE}
    lease = own
    shard.hold_buckets()
    fibers.loop('backup', function()
        fiber.sleep(0.1)
        if lease == own and fiber.clock() > own.ends_at then
            release()
        end
        return lease == own
    end)
    return true
end)

steps.renew = leased(function(own)
    own.ends_at = fiber.clock() + LEASE
end)

local function has_no_moves()
    local status = shard.status()
    return status == nil or status.sending + status.receiving == 0
end

local function wait_for_moves(own)
    local is_leading = has_kept_leading(own)
    wait_until(has_no_moves, MOVE_TIMEOUT, 'a bucket is still moving after %d s: see BucketMoveStuck in docs/runbook.md')
    return is_leading
end

steps.wait_for_moves = leased(wait_for_moves)

-- Since Tarantool 3.8, box.backup.start() waits for a majority: it can fail by a failover, or outlast the lease.
local function hold_files(own)
    local done, paths = pcall(box.backup.start)
    if done and lease == own then
        return paths
    elseif done then
        box.backup.stop()
    elseif has_kept_leading(own) then
        error(paths, 0)
    end
    return nil
end

-- Returns {time, files, shardIndex}. Tarantool 3 completes a snapshot only when its synchronous transactions are confirmed.
steps.snapshot = leased(function(own)
    -- Again: a bucket can have left another shard after this one had no moves.
    wait_for_moves(own)
    wait_until(function() return not box.info.gc().checkpoint_is_in_progress end,
        SNAPSHOT_TIMEOUT, 'another snapshot is still being written after %d s')
    local time, files = fiber.time(), {}
    local done, err = pcall(box.snapshot)
    if not has_kept_leading(own) then
        return nil
    elseif not done then
        error(('cannot write a snapshot: %s'):format(err), 0)
    end
    local paths = hold_files(own)
    if paths == nil then
        return nil
    end
    own.paths = {}
    for i, path in ipairs(paths) do
        -- vinyl has a folder for each space and index.
        local name = path:match('%d+/%d+/%d+%.run$') or path:match('%d+/%d+/%d+%.index$') or fio.basename(path)
        files[i], own.paths[name] = name, path
    end
    return {time = time, files = files, shardIndex = vshard.index_name()}
end)

steps.release_buckets = leased(function(own)
    shard.release_buckets()
    return has_kept_leading(own)
end)

-- Returns a part of a file in Base64: '' at its end.
steps.read = leased(function(own, argument)
    local file = assert(fio.open(own.paths[argument.name], {'O_RDONLY'}))
    -- Without a buffer of its own, Tarantool 2.6 reads into one that other fibers write meanwhile.
    local buffer = ffi.new('char[?]', CHUNK)
    local size, err = file:pread(ffi.cast('char *', buffer), CHUNK, argument.offset)
    file:close()
    return digest.base64_encode(ffi.string(buffer, (assert(size, err))), {nowrap = true, urlsafe = true})
end)

return steps
