-- Tells for how long gateways have had the chance to reach this leader. A new leader knows neither their kinds nor their renewals.
local leadership = require('replicaset.leadership')
local task_clock = require('records.tasks.clock')
local trusted_clock = require('replicaset.trusted_clock')

local tenure = {}

local known_term
local known_jump_count
local began_at

-- Returns the time of the first call in this term, by tasks/clock.lua. A jump of that clock counts as a new term, so it ends no lease.
function tenure.began_at()
    local term = leadership.term()
    local jump_count = trusted_clock.count_jumps()
    if term ~= known_term or jump_count ~= known_jump_count then
        known_term = term
        known_jump_count = jump_count
        began_at = task_clock.now()
    end
    return began_at
end

return tenure
