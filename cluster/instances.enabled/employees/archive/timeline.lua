-- Notes how the leader's clock has run through a log, for src/admin/backup/archive/timeline.ts. The log is divided into stretches,
-- within which the clock neither pauses nor goes back. Times are microseconds since 1970.
local timeline = {}

-- Marks come every second, except during a failover.
local MAX_PAUSE = 3e6
-- Each of two leaders can be a second off: replicaset/trusted_clock.lua.
local MAX_STEP_BACK = 2e6

---@class Stretch
---@field firstCount integer The number of transactions before it.
---@field firstAt integer
---@field lastAt integer
---@field firstLead integer How far the leader's clock was ahead of the archive's at its first transaction. Negative for a late arrival.
---@field lastLead integer The same at its last transaction.
---@field countAtTime integer? The number of transactions up to its last one that is not after the wanted time.

---@class Timeline
---@field stretches Stretch[]
---@field count integer
---@field wanted_time integer

---@return Timeline
function timeline.new(wanted_time)
    return {stretches = {}, count = 0, wanted_time = wanted_time}
end

-- Adds the next transaction of the log. `at` is nil if it cannot be dated.
---@param state Timeline
---@param transaction LoggedTransaction
function timeline.add(state, transaction, at)
    state.count = state.count + 1
    if at == nil then
        return
    end

    local arrived_at = 1e6 * transaction.rows[1].HEADER.timestamp
    local lead = math.floor(at - arrived_at)
    local stretch = state.stretches[#state.stretches]
    if stretch == nil or at > stretch.lastAt + MAX_PAUSE or at < stretch.lastAt - MAX_STEP_BACK then
        stretch = {firstCount = state.count - 1, firstAt = at, lastAt = at, firstLead = lead}
        table.insert(state.stretches, stretch)
    end
    stretch.lastAt = math.max(stretch.lastAt, at)
    stretch.lastLead = lead
    if stretch.lastAt <= state.wanted_time then
        stretch.countAtTime = state.count
    end
end

return timeline
