-- Finds the row that has the most tasks of a kind. tasks/queue.lua explains lanes.
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')

local long_lanes = {}

-- The oldest and the newest blocked tasks that are examined. A lane that fills its kind has tasks among them.
local SAMPLE_SIZE = 50
-- One row can keep this share of a full kind.
local FAIR_SHARE = 1 / 10

---@class LongLane
---@field name string
---@field share number The estimated share of its blocked tasks in the limits of the kind.
---@field is_failing boolean True if its head has failed an attempt.

-- Returns the oldest blocked task of a lane, and an estimate of their number. Returns nil unless a newer task is behind it.
---@return Task?, integer?
function long_lanes.find_superseded(kind_name, lane)
    local index = storage.tasks().index.lane
    local key = {lane, kind_name, 'blocked'}
    local first, last = index:min(key), index:max(key)
    if first == nil or first.id == last.id or not storage.has_bucket(first.bucket_id) then
        return nil
    end
    return first, last.sequence - first.sequence + 1
end

---@param kind DeclaredKind
---@param sample Task A blocked task.
---@return LongLane?
local function describe_lane(kind, sample)
    local first, count = long_lanes.find_superseded(kind.name, sample.lane)
    if first == nil then
        return nil
    end
    local head = queue.find_head(sample.lane, kind.name, first.bucket_id)
    local share = math.max(count / kind.max_rows, count * sample.size / queue.get_max_bytes(kind))
    return {name = sample.lane, share = share, is_failing = head ~= nil and head.failure ~= nil}
end

-- Returns the longest lane if it has more than its fair share.
---@param kind DeclaredKind
---@return LongLane?
function long_lanes.find_oversized(kind)
    local longest
    for _, iterator in ipairs({'EQ', 'REQ'}) do
        local previous_lane
        for _, task in storage.tasks().index.queue:pairs({kind.name, 'blocked'}, {iterator = iterator}):take(SAMPLE_SIZE) do
            local lane = task.lane ~= previous_lane and describe_lane(kind, task)
            if lane and lane.share > FAIR_SHARE and (longest == nil or lane.share > longest.share) then
                longest = lane
            end
            previous_lane = task.lane
        end
    end
    return longest
end

return long_lanes
