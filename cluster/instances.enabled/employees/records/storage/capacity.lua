-- How close this node is to refusing writes for lack of memory or disk space. Sizes are in bytes.
local ffi = require('ffi')
local fiber = require('fiber')
local outcomes = require('records.storage.outcomes')

-- statvfs(3) on 64-bit Linux, under names that no other application declares.
ffi.cdef([[
    struct records_statvfs { uint64_t bsize, frsize, blocks, bfree, bavail, others[16]; };
    int records_statvfs(const char *path, struct records_statvfs *result) asm("statvfs");
]])
local HAS_STATVFS = ffi.os == 'Linux' and ffi.abi('64bit')

-- Seconds. The call blocks the node, and each gateway polls up to 100 times a second.
local DISK_INTERVAL = 1

local capacity = {}

function capacity.memory()
    local slab = box.slab.info()
    return {
        -- Whole slabs: the free part of one takes only rows of its size.
        used = slab.arena_used - slab.items_used + slab.items_size,
        -- Includes freed slabs, which can be too small and scattered for a large row.
        reserved = slab.quota_used,
        limit = slab.quota_size,
        outcomes = outcomes.used_ratio(),
    }
end

local function measure_disk()
    -- Old files are removed only after the next snapshot. By default, the size of the logs has no limit.
    local needed = box.slab.info().items_used + math.min(tonumber(box.cfg.checkpoint_wal_threshold), box.cfg.memtx_memory)
    local stat, fullest = ffi.new('struct records_statvfs'), nil
    for _, directory in ipairs({box.cfg.wal_dir, box.cfg.memtx_dir, box.cfg.vinyl_dir}) do
        local free = ffi.C.records_statvfs(directory, stat) == 0 and tonumber(stat.bavail * stat.frsize)
        if free and (fullest == nil or free < fullest.free) then
            fullest = {directory = directory, free = free, needed = needed}
        end
    end
    return fullest
end

local disk, measured_at = nil, -math.huge

-- {directory, free, needed} of the data directory with the least free space; nil if that is unknown.
function capacity.disk()
    if HAS_STATVFS and fiber.clock() >= measured_at + DISK_INTERVAL then
        disk, measured_at = measure_disk(), fiber.clock()
    end
    return disk
end

return capacity
