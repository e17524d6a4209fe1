-- Under MVCC, each row that a transaction reads or writes gets a version. len(), count() and an offset visit all versions of their
-- space, in one call that cannot be interrupted. Tarantool frees versions only during later transactions, so one large transaction
-- can slow these calls down indefinitely. This module frees the versions in the background on every node, and has replacements for
-- the slow calls.
local clock = require('clock')
local private_interfaces = require('replicaset.private_interfaces')
local slices = require('records.storage.slices')

-- A job of storage/sweeper.lua, which calls sweep(), and waits `idle_pause` seconds when nothing is left to do.
local row_versions = {idle_pause = 0.05}

-- Up to this number of versions, a sweep does nothing: ordinary writes keep about as many.
local FEW_VERSIONS = 32
-- While the node has fewer versions than this, no call of Tarantool's index:count() takes more than 10 ms.
local MANY_VERSIONS = 20000
row_versions.MANY_VERSIONS = MANY_VERSIONS
-- Seconds that len() takes in a space with several thousand versions.
local SLOW_LEN_SECONDS = 2e-4
local STEPS_PER_CLOCK_CHECK = 256
-- The CPU time of one sweep.
local SWEEP_SECONDS = 1e-3

local HAS_VERSIONS = not _TARANTOOL:startswith('2.')
-- Without this function, only later transactions free the versions.
local collect_versions = private_interfaces.get('box.internal.memtx_tx_gc')

-- The number of versions on this node after the last sweep.
local remaining_count = 0
-- {id of a space -> its length} for the spaces in which len() was slow.
local cached_lengths = {}
-- The set of the ids of the spaces whose len() was timed since the last sweep.
local is_probed = {}

--- Returns the number of row versions on this node. Tarantool calls them stories.
---@return integer
function row_versions.count()
    if not HAS_VERSIONS then
        return 0
    end
    local tuples = box.stat.memtx.tx().mvcc.tuples
    return tuples.used.stories.count + tuples.read_view.stories.count + tuples.tracking.stories.count
end

--- Runs Tarantool's collector of versions for a short time.
---@return boolean has_more True if more versions can probably be freed at once.
function row_versions.sweep()
    local initial_count = row_versions.count()
    remaining_count = initial_count
    if collect_versions ~= nil and initial_count > FEW_VERSIONS then
        local slice = slices.start(SWEEP_SECONDS)
        local steps = 0
        repeat
            collect_versions(STEPS_PER_CLOCK_CHECK)
            steps = steps + STEPS_PER_CLOCK_CHECK
        until steps > initial_count or slice:is_over()
        remaining_count = row_versions.count()
    end

    is_probed = {}
    if remaining_count < MANY_VERSIONS then
        cached_lengths = {}
    end
    local freed_count = initial_count - remaining_count
    return freed_count > FEW_VERSIONS
end

-- Times len() to learn whether a space has many versions, and caches the length if the call was slow.
local function probe_space(id)
    local started_at = clock.thread()
    local length = box.space[id]:len()
    if clock.thread() - started_at > SLOW_LEN_SECONDS then
        cached_lengths[id] = length
    end
    is_probed[id] = true
end

--- True if the space of an index has so many versions that even one count would block the node. That can last despite the sweeps,
--- which cannot free the versions that an open transaction keeps, such as the build of an index.
---@param handle table An index of Tarantool.
---@return boolean
function row_versions.are_many(handle)
    local id = handle.space_id
    if remaining_count >= MANY_VERSIONS then
        local is_known = cached_lengths[id] ~= nil or is_probed[id]
        if not is_known and box.space[id].engine == 'memtx' then
            probe_space(id)
        end
    end
    return cached_lengths[id] ~= nil
end

--- Like handle:len(), but it returns an earlier length while the space has many versions.
---@param handle table An index of Tarantool.
---@return integer
function row_versions.estimate_length(handle)
    if row_versions.are_many(handle) then
        return cached_lengths[handle.space_id]
    end
    return handle:len()
end

--- Starts at a key, skips `offset` rows, and returns the next row, or nil.
---@param handle table An index of Tarantool.
---@param options {iterator: string, offset: integer?}
function row_versions.find_at_offset(handle, key, options)
    local offset = options.offset or 0
    if offset > 0 and row_versions.are_many(handle) then
        -- Reads the skipped rows too, because Tarantool's offset would visit all versions.
        local rows = handle:select(key, {iterator = options.iterator, limit = offset + 1, fullscan = true})
        return rows[offset + 1]
    end
    -- Without `fullscan`, Tarantool 3 logs a warning about a large offset.
    return handle:select(key, {iterator = options.iterator, offset = offset, limit = 1, fullscan = true})[1]
end

return row_versions
