-- Measures how close this node is to refusing writes for lack of memory or disk space. Sizes are in bytes.
local ffi = require('ffi')
local fiber = require('fiber')
local memory_limit = require('replicaset.memory_limit')
local outcomes = require('records.storage.outcomes')

-- statvfs(3) on 64-bit Linux, under names that no other application declares.
ffi.cdef([[
    struct records_statvfs { uint64_t bsize, frsize, blocks, bfree, bavail, others[16]; };
    int records_statvfs(const char *path, struct records_statvfs *result) asm("statvfs");
]])
local HAS_STATVFS = ffi.os == 'Linux' and ffi.abi('64bit')

-- The seconds for which a measurement of the disk is cached. statvfs() blocks the node, and each gateway polls up to 100 times a second.
local DISK_INTERVAL = 1

local capacity = {}

-- Returns the memory use of memtx.
function capacity.memory()
    local slab = box.slab.info()
    return {
        used = memory_limit.count_used(slab),
        -- Includes freed slabs, which can be too small and scattered for a large row.
        reserved = slab.quota_used,
        limit = memory_limit.get(),
        -- Outcomes are the stored results of writes, and have a memory limit of their own. This is the fraction of it that is used.
        outcomes = outcomes.used_ratio(),
    }
end

-- Returns the free space in the file system of a directory, or nil if the system call fails.
-- User quotas and inodes are not considered.
local function measure_free_bytes(directory)
    local stat = ffi.new('struct records_statvfs')
    if ffi.C.records_statvfs(directory, stat) ~= 0 then
        return nil
    end
    return tonumber(stat.bavail * stat.frsize)
end

-- Estimates the disk space for the next snapshot and the write-ahead logs until then. Old files are removed only after that snapshot.
local function estimate_needed_bytes()
    local snapshot_bytes = box.slab.info().items_used
    -- Logs of `checkpoint_wal_threshold` bytes trigger a snapshot. Its default is practically unlimited, so the size of the memory caps
    -- the estimate.
    local log_bytes = math.min(tonumber(box.cfg.checkpoint_wal_threshold), box.cfg.memtx_memory)
    return snapshot_bytes + log_bytes
end

local function find_fullest_directory()
    local needed = estimate_needed_bytes()
    local fullest
    for _, directory in ipairs({box.cfg.wal_dir, box.cfg.memtx_dir, box.cfg.vinyl_dir}) do
        local free = measure_free_bytes(directory)
        if free and (fullest == nil or free < fullest.free) then
            fullest = {directory = directory, free = free, needed = needed}
        end
    end
    return fullest
end

local last_measurement
local measured_at = -math.huge

-- Returns {directory, free, needed} for the data directory with the least free space, or nil if that is unknown.
function capacity.disk()
    if HAS_STATVFS and fiber.clock() >= measured_at + DISK_INTERVAL then
        last_measurement = find_fullest_directory()
        measured_at = fiber.clock()
    end
    return last_measurement
end

return capacity
