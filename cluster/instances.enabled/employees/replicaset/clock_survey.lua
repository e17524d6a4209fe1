-- Compares the wall clocks of the nodes, and tells trusted_clock.lua what time a majority has. Followers do so too, so that a new
-- leader begins with the right time.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')
local peers = require('replicaset.peers')
local steady_clock = require('replicaset.steady_clock')
local transfer = require('replicaset.transfer')
local trusted_clock = require('replicaset.trusted_clock')

local survey = {}

-- A clock counts only if it has been stable for this long. Nodes that share a host, or a time server, step together.
local SETTLE_SECONDS = 10
-- A leader that can compare no clocks accepts its own once it has been stable for this long. NTP checks a clock about once a minute.
local ALONE_SECONDS = 120
-- Slower answers are too imprecise.
local MAX_ANSWER_SECONDS = 0.5
local CALL_TIMEOUT_SECONDS = 0.25
-- The pause between surveys doubles from the start of the node on, so that the node soon has a first result.
local FIRST_PAUSE_SECONDS = 0.01
local MAX_PAUSE_SECONDS = 2

-- Since when this node has led without a result of a survey, on the steady clock.
local alone_since = steady_clock.now()

---@param report ClockReport
local function get_stable_seconds(report)
    if report.last_step == nil then
        return math.huge
    end
    return report.stable_seconds or report.last_step.age
end

---@param report ClockReport
local function is_settled(report)
    return get_stable_seconds(report) >= SETTLE_SECONDS
end

-- Returns how far each settled clock is ahead of the wall clock of this node, in ascending order.
---@return number[]
local function measure_offsets()
    local asked_at = steady_clock.now()
    local answers = peers.ask_all(transfer.peers(), 'replicaset.is_leader_down', {{op = 'report_clock'}}, CALL_TIMEOUT_SECONDS)
    local own = trusted_clock.report()
    local elapsed = steady_clock.now() - asked_at
    if elapsed > MAX_ANSWER_SECONDS then
        return {}
    end

    local offsets = is_settled(own) and {0} or {}
    for _, answer in pairs(answers) do
        if is_settled(answer.clock) then
            -- A healthy peer answers at once, even if the call waits for another.
            local own_time_at_question = own.wall_time - elapsed
            table.insert(offsets, answer.clock.wall_time - own_time_at_question)
        end
    end
    table.sort(offsets)
    return offsets
end

--- Answers the survey of a peer.
function survey.answer()
    return {status = 'ok', clock = trusted_clock.report()}
end

-- Returns true if the time is confirmed.
function survey.run()
    local quorum = math.max(members.quorum(), 2)
    local offsets = measure_offsets()
    local now = steady_clock.now()
    if #offsets >= quorum then
        alone_since = now
        -- A majority has reached the first of these times, and a majority has not passed the second.
        trusted_clock.confirm(offsets[#offsets - quorum + 1], offsets[quorum])
        return true
    end

    -- A node that is cut off must keep the time of the majority.
    if leadership.info().role ~= 'leader' then
        alone_since = now
    end
    local has_waited = math.min(now - alone_since, get_stable_seconds(trusted_clock.report())) >= ALONE_SECONDS
    if has_waited then
        trusted_clock.confirm(0, 0)
    end
    return has_waited
end

-- Returns a function that ends the surveys.
function survey.start()
    local pause = FIRST_PAUSE_SECONDS
    return fibers.loop('clock_survey', function()
        survey.run()
        fiber.sleep(pause)
        pause = math.min(2 * pause, MAX_PAUSE_SECONDS)
    end)
end

return survey
