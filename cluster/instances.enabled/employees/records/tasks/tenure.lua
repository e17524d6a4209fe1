-- Tells for how long gateways have had the chance to reach this leader. A new leader knows neither their kinds nor their renewals.
local leadership = require('replicaset.leadership')
local task_clock = require('records.tasks.clock')

local tenure = {}

local known_term
local began_at

-- Returns the time of the first call in this term, by tasks/clock.lua.
function tenure.began_at()
    local term = leadership.term()
    if term ~= known_term then
        known_term = term
        began_at = task_clock.now()
    end
    return began_at
end

return tenure
