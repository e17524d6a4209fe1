-- Lets a node start whose memory was full. Replaying a log can take more memory than writing it did, and Tarantool exits if
-- memtx.memory is too small for that. So a nearly full node notes its reserved bytes in a file, and starts with a margin above them.
-- A start that fails leaves its whole quota in that file, so the next start gets more.
--
-- Tarantool cannot lower its quota again. The configured limit then holds only because write/attempts.lua asks `is_exceeded`.
local box_options = require('replicaset.box_options')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local fio = require('fio')
local log = require('log')

local memory_limit = {
    -- The key by which a node broadcasts its memtx.memory.
    KEY = 'replicaset.memory_limit',
}

local FILE_NAME = 'reserved-memory'
local NOTE_INTERVAL_SECONDS = 0.5
-- Tarantool reserves memory in blocks of this size.
local SLAB_BYTES = 16 * 2 ^ 20
local MARGIN_FACTOR = 1.25
-- The first large row of each size takes megabytes, however small the memory is.
local MARGIN_SLABS = 2
-- Ends the growth if the starts fail for another reason.
local MAX_FACTOR = 2
-- A node without a margin begins to refuse writes at about this share less one block, because its free memory is fragmented.
local FULL_SHARE = 0.9

-- memtx.memory of config.yaml. Nil unless the node has started with a margin.
local configured_bytes

local function add_margin(bytes)
    return SLAB_BYTES * (math.ceil(MARGIN_FACTOR * bytes / SLAB_BYTES) + MARGIN_SLABS)
end

local function read_note(path)
    local file = fio.open(path, {'O_RDONLY'})
    if file == nil then
        return nil
    end
    local bytes = tonumber(file:read() or '')
    file:close()
    return bytes
end

-- Ignores errors: a full disk must not keep the node from starting. Overwrites the note in place, with a fixed width: a kill
-- after a truncation would leave it empty.
local function write_note(path, bytes)
    local file = fio.open(path, {'O_WRONLY', 'O_CREAT'}, tonumber('600', 8))
    if file ~= nil then
        file:write(('%20.0f\n'):format(bytes))
        file:close()
    end
end

-- Each reload of config.yaml passes memtx.memory to box.cfg(), which would refuse a value below its quota.
local function accept_configured_limit()
    box_options.intercept('memtx_memory', function(wanted)
        configured_bytes = tonumber(wanted)
        return math.max(configured_bytes, tonumber(box.cfg.memtx_memory))
    end)
end

--- The first box.cfg() of a node that has data.
---@param options table The options of box.cfg().
---@param directory string The directory of the snapshots.
function memory_limit.load_data(options, directory)
    local path = fio.pathjoin(directory, FILE_NAME)
    local limit = tonumber(options.memtx_memory)
    local needed = add_margin(math.min(read_note(path) or 0, MAX_FACTOR * limit))
    write_note(path, math.max(limit, needed))
    if needed <= limit then
        box.cfg(options)
        return
    end

    local with_margin = table.copy(options)
    with_margin.memtx_memory = needed
    box.cfg(with_margin)
    configured_bytes = limit
    accept_configured_limit()
    log.warn('The memory was nearly full, or the last start has failed: allowed %d MiB to load the data', needed / 2 ^ 20)
end

--- Keeps the note up to date. Call this after the first box.cfg().
function memory_limit.watch()
    local path = fio.pathjoin(box.cfg.memtx_dir, FILE_NAME)
    local last_reserved
    fibers.loop('memory_limit', function()
        local reserved = tonumber(box.slab.info().quota_used)
        if reserved ~= last_reserved then
            last_reserved = reserved
            if add_margin(reserved) > memory_limit.get() then
                write_note(path, reserved)
            else
                fio.unlink(path)
            end
        end
        fiber.sleep(NOTE_INTERVAL_SECONDS)
    end)
end

--- Returns the bytes that the node may use, without a margin.
---@return number
function memory_limit.get()
    return configured_bytes or tonumber(box.slab.info().quota_size)
end

--- Returns the used bytes. The slabs for rows count as a whole, because the free part of a slab can take only rows of one size.
---@param slab table The result of box.slab.info().
function memory_limit.count_used(slab)
    return slab.arena_used - slab.items_used + slab.items_size
end

--- True if only the margin has room for more rows. The followers, which can lack a margin, could not store them.
---@return boolean
function memory_limit.is_exceeded()
    if configured_bytes == nil then
        return false
    end
    local slab = box.slab.info()
    return slab.quota_used > configured_bytes and memory_limit.count_used(slab) > FULL_SHARE * configured_bytes - SLAB_BYTES
end

return memory_limit
