-- Tells since when this node has led. A new leader has not heard from the gateways yet, so it gives them some time before it concludes
-- anything from their silence: that a lease has ended (leases.lua), or that nobody runs a kind of task (declared_kinds.lua).
local leadership = require('replicaset.leadership')
local task_clock = require('records.tasks.clock')
local trusted_clock = require('replicaset.trusted_clock')

local tenure = {}

local known_term
local known_jump_count
local began_at

-- Returns the time, by tasks/clock.lua, at which this function was first called in the current Raft term.
-- If that clock jumps, the tenure begins again. Otherwise the jump would look like a long silence of all gateways.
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
