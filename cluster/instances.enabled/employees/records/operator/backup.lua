-- The steps of `employee-gateway backup` (src/admin/backup) on a leader. Each takes the `id` of the backup.
-- One backup at a time holds a lease on this node. Meanwhile no bucket starts to move to another shard, and the files of the snapshot
-- are kept. The lease expires unless it is renewed, so a command that crashes leaves nothing behind.
local digest = require('digest')
local ffi = require('ffi')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fio = require('fio')
local leadership = require('replicaset.leadership')
local shard = require('records.sharding.shard')
local steps = require('records.operator.steps')
local trusted_clock = require('replicaset.trusted_clock')
local vshard = require('records.catalog.vshard')

-- The command renews the lease every second.
local LEASE_SECONDS = 10
local EXPIRY_CHECK_SECONDS = 0.1
-- The move of a bucket normally takes milliseconds.
local MOVE_TIMEOUT_SECONDS = 30
-- A snapshot can take minutes.
local SNAPSHOT_TIMEOUT_SECONDS = 300
-- For a slow majority. A leader that has lost its majority is fenced, which ends the wait much sooner.
local MAJORITY_TIMEOUT_SECONDS = 30
-- Each chunk costs a connection and a login. But all requests wait while a chunk is encoded.
local CHUNK_BYTES = 2 ^ 20

local backup = {}

---@class Lease
---@field id string The id of the backup.
---@field term integer The election term in which the lease began.
---@field ends_at number
---@field paths table<string, string>? {name in the backup -> path}, once the files of a snapshot are kept.

-- Nil while no backup runs. The lease can end during any yield, so a step compares its own lease with this variable afterwards.
---@type Lease?
local current_lease

local function end_lease()
    if current_lease.paths ~= nil then
        box.backup.stop()
    end
    current_lease = nil
    shard.release_buckets()
end

-- Wraps step(lease, request) so that it runs only for the backup that has the lease. A result of nil or false tells the command that
-- the lease or the leadership was lost, and the command begins again.
local function with_lease(step)
    return function(request)
        if current_lease == nil or current_lease.id ~= request.id then
            return nil
        end
        return step(current_lease, request)
    end
end

-- True if the lease still holds, no other node has led since it began, and a majority has all rows that are visible here. Yields.
local function has_kept_leading(lease)
    local confirmed_term = leadership.read_linearizable(leadership.term, MAJORITY_TIMEOUT_SECONDS)
    return confirmed_term == lease.term and current_lease == lease
end

-- Starts a fiber that ends the lease when it expires. The fiber stops when the lease has ended.
local function watch_expiry(lease)
    fibers.loop('backup', function()
        fiber.sleep(EXPIRY_CHECK_SECONDS)
        if current_lease == lease and fiber.clock() > lease.ends_at then
            end_lease()
        end
        return current_lease == lease
    end)
end

backup.finish = with_lease(end_lease)

-- Grants the lease, unless another backup has it.
backup.begin = steps.on_leader(function(request)
    -- An earlier attempt of the same backup can still have the lease.
    backup.finish(request)
    if current_lease ~= nil then
        error(('another backup is running. One that has crashed ends within %d s'):format(LEASE_SECONDS), 0)
    end

    local lease = {id = request.id, term = leadership.term(), ends_at = fiber.clock() + LEASE_SECONDS}
    current_lease = lease
    shard.hold_buckets()
    watch_expiry(lease)
    return true
end)

backup.renew = with_lease(function(lease)
    lease.ends_at = fiber.clock() + LEASE_SECONDS
end)

local function has_no_moves()
    local status = shard.status()
    return status == nil or status.sending + status.receiving == 0
end

-- Waits until this shard neither sends nor receives a bucket. Returns false if the leadership had been lost before the wait.
local function wait_for_moves(lease)
    local is_leading = has_kept_leading(lease)
    steps.wait_until(has_no_moves, MOVE_TIMEOUT_SECONDS, 'a bucket is still moving after %d s: see BucketMoveStuck in docs/runbook.md')
    return is_leading
end

backup.wait_for_moves = with_lease(wait_for_moves)

-- Makes Tarantool keep the files of the last snapshot, and returns their paths. Returns nil if the lease or the leadership was lost
-- meanwhile: since Tarantool 3.8, box.backup.start() waits for a majority.
local function hold_files(lease)
    local ok, paths_or_error = pcall(box.backup.start)
    if not ok then
        if has_kept_leading(lease) then
            error(paths_or_error, 0)
        end
        return nil
    end

    if current_lease ~= lease then
        box.backup.stop()
        return nil
    end
    return paths_or_error
end

-- Returns the name of a file in the backup. The files of vinyl keep their folders, SPACE_ID/INDEX_ID.
local function to_backup_name(path)
    local vinyl_name = path:match('%d+/%d+/%d+%.run$') or path:match('%d+/%d+/%d+%.index$')
    return vinyl_name or fio.basename(path)
end

local function is_no_snapshot_running()
    return not box.info.gc().checkpoint_is_in_progress
end

-- Writes a snapshot, and returns {time, files, shardIndex}. Tarantool 3 completes a snapshot only when its synchronous transactions
-- are confirmed.
backup.snapshot = with_lease(function(lease)
    -- The command has already waited for moves, but another shard can have sent a bucket after that wait ended here.
    wait_for_moves(lease)
    steps.wait_until(is_no_snapshot_running, SNAPSHOT_TIMEOUT_SECONDS, 'another snapshot is still being written after %d s')

    local time = trusted_clock.now()
    local ok, err = pcall(box.snapshot)
    if not has_kept_leading(lease) then
        return nil
    elseif not ok then
        error(('cannot write a snapshot: %s'):format(err), 0)
    end

    local paths = hold_files(lease)
    if paths == nil then
        return nil
    end

    local files = {}
    lease.paths = {}
    for i, path in ipairs(paths) do
        local name = to_backup_name(path)
        files[i] = name
        lease.paths[name] = path
    end
    return {time = time, files = files, shardIndex = vshard.index_name()}
end)

-- Lets buckets move again. Returns false if the leadership or the lease was lost, so that buckets can have moved during the backup.
backup.release_buckets = with_lease(function(lease)
    shard.release_buckets()
    return has_kept_leading(lease)
end)

-- Returns the chunk of the file `request.name` at `request.offset`, in Base64url. Returns '' at the end of the file.
backup.read = with_lease(function(lease, request)
    local file = assert(fio.open(lease.paths[request.name], {'O_RDONLY'}))
    -- By default, Tarantool 2.6 reads into a shared buffer, which other fibers overwrite meanwhile.
    local buffer = ffi.new('char[?]', CHUNK_BYTES)
    local size, err = file:pread(ffi.cast('char *', buffer), CHUNK_BYTES, request.offset)
    file:close()
    assert(size, err)

    local encoded = digest.base64_encode(ffi.string(buffer, size), {nowrap = true, urlsafe = true})
    return steps.plain(encoded)
end)

return backup
