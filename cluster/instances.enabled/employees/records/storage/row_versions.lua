-- Under MVCC, each row that a transaction reads or writes gets a version. len(), count() and an offset visit all versions of their
-- space, in one call that cannot be interrupted. Tarantool frees versions only during later transactions, so one large transaction
-- can slow these calls down indefinitely. This job of storage/sweeper.lua frees them on every node.
local clock = require('clock')
local slices = require('records.storage.slices')

local row_versions = {idle_pause = 0.05}

-- So many versions are left alone: ordinary writes keep about as many.
local FEW = 32
-- With fewer versions on the node, no count takes more than 10 ms.
local MANY = 20000
-- Seconds that len() takes in a space with several thousand versions.
local SLOW_LENGTH = 2e-4
local STEPS_PER_CLOCK_CHECK = 256
-- Seconds between two yields.
local SLICE = 1e-3

local CAN_COLLECT = box.internal.memtx_tx_gc ~= nil

-- The versions on this node after the last sweep.
local remaining = 0
-- {id of a space -> its length} of the spaces that have many versions, and {id -> true} of those probed since the last sweep.
local slow_lengths = {}
local is_probed = {}

--- The number of row versions on this node.
---@return integer
function row_versions.count()
    if not CAN_COLLECT then
        return 0
    end
    local tuples = box.stat.memtx.tx().mvcc.tuples
    return tuples.used.stories.count + tuples.read_view.stories.count + tuples.tracking.stories.count
end

---@return boolean has_more True if more versions can probably be freed at once.
function row_versions.sweep()
    local before = row_versions.count()
    remaining = before
    if before > FEW then
        local slice = slices.start(SLICE)
        local steps = 0
        repeat
            box.internal.memtx_tx_gc(STEPS_PER_CLOCK_CHECK)
            steps = steps + STEPS_PER_CLOCK_CHECK
        until steps > before or slice:is_over()
        remaining = row_versions.count()
    end
    is_probed = {}
    if remaining < MANY then
        slow_lengths = {}
    end
    return before - remaining > FEW
end

--- True if even one count in a space would hold the node: an open transaction, such as the build of an index, keeps its versions.
---@param handle table An index of Tarantool.
---@return boolean
function row_versions.are_many(handle)
    local id = handle.space_id
    if remaining >= MANY and slow_lengths[id] == nil and not is_probed[id] and box.space[id].engine == 'memtx' then
        local started_at = clock.thread()
        local length = box.space[id]:len()
        if clock.thread() - started_at > SLOW_LENGTH then
            slow_lengths[id] = length
        end
        is_probed[id] = true
    end
    return slow_lengths[id] ~= nil
end

--- Like handle:len(), but it returns an earlier length while the space has many versions.
---@param handle table An index of Tarantool.
---@return integer
function row_versions.estimate_length(handle)
    if row_versions.are_many(handle) then
        return slow_lengths[handle.space_id]
    end
    return handle:len()
end

--- Like handle:count(), for a key that is known to have few rows.
---@param handle table An index of Tarantool.
---@return integer
function row_versions.count_few(handle, key)
    if row_versions.are_many(handle) then
        return #handle:select(key)
    end
    return handle:count(key)
end

--- The row behind the first `offset` rows from a key on, or nil.
---@param handle table An index of Tarantool.
---@param options {iterator: string, offset: integer?}
function row_versions.find_at_offset(handle, key, options)
    local offset = options.offset or 0
    if offset > 0 and row_versions.are_many(handle) then
        return handle:select(key, {iterator = options.iterator, limit = offset + 1, fullscan = true})[offset + 1]
    end
    -- Without `fullscan`, Tarantool 3 logs a warning about a large offset.
    return handle:select(key, {iterator = options.iterator, offset = offset, limit = 1, fullscan = true})[1]
end

return row_versions
