-- Decides what time it is, for all that this node stamps, starts or removes by the time. All times are seconds since 1970.
--
-- The trusted time is the wall clock plus a correction, which is 0 while all is well:
-- - If the wall clock steps, the correction cancels the step. So the trusted time runs on as before.
-- - Only clock_survey.lua makes the trusted time jump: to the time of a majority of the nodes, or, after a wait, to the wall clock.
-- - A node that starts long after its last write cannot tell a long pause from a wrong clock. It is "in doubt" until the survey has
--   decided. Meanwhile earliest() runs on from the time of that write, so that nothing becomes due by the pause.
--
-- Tarantool 3.3 itself can exit with "Timeout reached while waiting for box_status_watcher" if the clock jumps ahead at the end of
-- its start. The deployments of `setup` then start the node again.
local clock = require('clock')
local fiber = require('fiber')
local log = require('log')
local steady_clock = require('replicaset.steady_clock')

local trusted_clock = {}

-- Smaller steps are followed at once, and clocks that differ by less agree.
local TOLERANCE_SECONDS = 1
-- The clock of a virtual machine, as in WSL 2, can be corrected by some seconds again and again. Such a step must not restart the
-- survey's wait for a stable clock, or that wait would never end.
local MAX_SMALL_STEP_SECONDS = 60
-- Longer than a reboot, and shorter than the error of a clock that is set to the wrong time zone.
local MAX_PLAUSIBLE_PAUSE_SECONDS = 1800
-- Set by `start`. There all nodes share one clock, which mostly steps because a virtual machine has resumed.
local STAMPS_FOLLOW_HOST = os.getenv('RECORDS_STAMPS_FOLLOW_HOST') == 'true'

local correction = 0
local jump_count = 0
-- The wall clock minus the steady clock. Only a step changes it.
local wall_offset = clock.time() - steady_clock.now()
---@type {seconds: number, at: number}? `at` is on the steady clock.
local last_step
-- When the last step occurred that was large, or that left the trusted time. On the steady clock.
local unsettled_at = 0
-- While in doubt: the time of the last write, minus the steady clock at the start.
local last_write_offset

local function set_correction(seconds)
    correction = math.abs(seconds) > TOLERANCE_SECONDS and seconds or 0
end

-- Returns the wall clock, after noting a step since the last call.
local function observe_wall_clock()
    local wall_time = clock.time()
    local steady_time = steady_clock.now()
    local step = wall_time - steady_time - wall_offset
    if math.abs(step) > TOLERANCE_SECONDS then
        -- The process can have been frozen between the two readings.
        wall_time = clock.time()
        steady_time = steady_clock.now()
        step = wall_time - steady_time - wall_offset
    end
    wall_offset = wall_offset + step

    if math.abs(step) > TOLERANCE_SECONDS then
        log.warn('The clock of this host has stepped by %+.0f s', step)
        last_step = {seconds = step, at = steady_time}
        local was_trusted = correction == 0 and last_write_offset == nil
        if was_trusted or math.abs(step) > MAX_SMALL_STEP_SECONDS then
            unsettled_at = steady_time
        end
        -- In doubt, the time before the step is no better than the time after it.
        if last_write_offset == nil then
            set_correction(correction - step)
        end
    end
    return wall_time
end

-- Returns the best estimate of the time, for stamps.
---@return number
function trusted_clock.now()
    local wall_time = observe_wall_clock()
    return wall_time + correction
end

local cached = {}

-- Like now(), but advances only at a yield, as fiber.time() does.
---@return number
function trusted_clock.now_cached()
    local loop_time = fiber.clock()
    if cached.loop_time ~= loop_time then
        cached.loop_time = loop_time
        cached.time = trusted_clock.now()
        cached.wall_time = cached.time - correction
    end
    return cached.time
end

-- Like now_cached(), for the timestamps in rows.
---@return number
function trusted_clock.now_for_rows()
    local trusted_time = trusted_clock.now_cached()
    return STAMPS_FOLLOW_HOST and cached.wall_time or trusted_time
end

-- Returns a time that has surely come, to decide what is due. Differs from now() only in doubt.
---@return number
function trusted_clock.earliest()
    local now = trusted_clock.now()
    if last_write_offset == nil then
        return now
    end
    return math.min(now, last_write_offset + steady_clock.now())
end

-- For the start of the node: compares the wall clock with the time of the newest stored write, if there is one.
---@param last_write_at number?
function trusted_clock.check_against_data(last_write_at)
    if last_write_at ~= nil and math.abs(trusted_clock.now() - last_write_at) > MAX_PLAUSIBLE_PAUSE_SECONDS then
        last_write_offset = last_write_at - steady_clock.now()
    end
end

-- Returns the correction within a range that needs the smallest jump. In doubt, returns the lower end, unless it is before the last write.
local function choose_correction(lowest, highest)
    if last_write_offset == nil then
        return math.min(math.max(correction, lowest), highest)
    end
    local is_before_last_write = wall_offset + lowest < last_write_offset - MAX_PLAUSIBLE_PAUSE_SECONDS
    return is_before_last_write and highest or lowest
end

-- Moves the trusted time into the range in which the true time is known to be, and ends any doubt.
---@param lowest number The true time is at least so many seconds ahead of the wall clock.
---@param highest number And at most so many.
function trusted_clock.confirm(lowest, highest)
    local chosen = choose_correction(lowest, highest)
    local must_move = math.abs(chosen - correction) > TOLERANCE_SECONDS
    if must_move or last_write_offset ~= nil then
        jump_count = jump_count + 1
    end
    if must_move then
        log.warn('This node moves its time by %+.0f s', chosen - correction)
        set_correction(chosen)
    end
    last_write_offset = nil
end

-- Returns how often earliest() has jumped.
---@return integer
function trusted_clock.count_jumps()
    return jump_count
end

---@class ClockReport
---@field wall_time number
---@field correction number
---@field is_in_doubt boolean
---@field last_step {seconds: number, age: number}?
---@field stable_seconds number? How long the clock has had at most small further steps. Nil without `last_step`.

---@return ClockReport
function trusted_clock.report()
    local wall_time = observe_wall_clock()
    local report = {wall_time = wall_time, correction = correction, is_in_doubt = last_write_offset ~= nil}
    if last_step ~= nil then
        report.last_step = {seconds = last_step.seconds, age = steady_clock.now() - last_step.at}
        report.stable_seconds = steady_clock.now() - unsettled_at
    end
    return report
end

return trusted_clock
