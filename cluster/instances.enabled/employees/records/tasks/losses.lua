-- Reports what a kind has given up, and limits its failed tasks. A report is a failed task without input, so operators see it wherever
-- they see failures. All functions run in the open transaction.
local queue = require('records.tasks.queue')
local storage = require('records.tasks.storage')
local tracking = require('records.tasks.tracking')

local losses = {}

-- No lane of a row begins like this.
local REPORT_PREFIX = '\0'
-- The lowest limits for failed tasks. A kind with a short queue, such as a schedule, still keeps its failures for an operator.
local MIN_FAILED = {rows = 1000, bytes = 2 ^ 20}
-- More than the failed tasks that one claim can cause.
local MAX_EXAMINED = 1000

-- Adds a report, or updates the stored report about the same topic.
---@param topic string
---@param failure TaskFailure
function losses.report(kind_name, topic, failure)
    local lane = REPORT_PREFIX .. topic
    for _, earlier in ipairs(storage.tasks().index.lane:select({lane, kind_name})) do
        if storage.has_bucket(earlier.bucket_id) then
            queue.give_up(earlier, failure)
            return
        end
    end
    queue.add({kind = kind_name, payload = {}, lane = lane, bucket = storage.find_any_bucket(), failure = failure})
end

-- Returns the rows and the bytes that the failed tasks of a kind may have. All kinds share one limit of bytes. A removal is a loss, so a
-- kind can use all that the others leave, and gives way only while it has more than an equal part.
---@param counts KindRow
---@param limits TaskLimits
local function get_failed_limits(counts, limits)
    local totals = storage.get_totals()
    local capacity = queue.get_shared_bytes(limits)
    local left_by_others = capacity - (totals.failed_bytes - storage.get_failed_bytes(counts))
    local equal_part = capacity / math.max(1, totals.failed_kinds + (counts.failed == 0 and 1 or 0))
    local max_bytes = math.min(queue.get_max_bytes(limits), math.max(left_by_others, equal_part))
    return math.max(limits.max_rows, MIN_FAILED.rows), math.max(max_bytes, MIN_FAILED.bytes)
end

-- True if a kind would stay within its limits even if all of its tasks failed.
---@param limits TaskLimits
function losses.can_keep_all(kind_name, limits)
    local counts = storage.read_kind(kind_name)
    local max_rows, max_bytes = get_failed_limits(counts, limits)
    return counts.rows <= max_rows and counts.bytes <= max_bytes
end

---@param kind DeclaredKind
local function has_too_many_failed(kind)
    local counts = storage.read_kind(kind.name)
    local max_rows, max_bytes = get_failed_limits(counts, kind)
    -- A task with `each` stops itself after the batch that passes the limit. That batch must not displace earlier rows.
    local factor = kind.has_each and 2 or 1
    return counts.failed > factor * max_rows or storage.get_failed_bytes(counts) > factor * max_bytes
end

-- Removes the oldest failed tasks of a kind that are beyond its limits.
---@param kind DeclaredKind
function losses.limit_failed(kind)
    if not has_too_many_failed(kind) or storage.find_any_bucket() == nil then
        return
    end
    local message = 'Too many tasks have failed, so the oldest of them were removed. Compare the rows by other means'
    losses.report(kind.name, 'failed', {code = 'FAILED_TASKS_DROPPED', message = message})

    for _, task in storage.tasks().index.queue:pairs({kind.name, 'failed'}):take(MAX_EXAMINED) do
        -- The counts include the tasks of a bucket that has just left, for which no task of this shard must go.
        if not has_too_many_failed(kind) or not storage.has_bucket(task.bucket_id) then
            return
        end
        storage.tasks():delete(task.id)
        tracking.note_removal(task, 'canceled')
    end
end

return losses
