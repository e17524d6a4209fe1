-- Fast failover on Tarantool 3: a leader that is stopped resigns first, and followers start an election as soon as the
-- leader's process has exited. A sick leader resigns. A frozen process or a broken network is still detected by Tarantool's
-- heartbeats.
local admission = require('replicaset.joins.admission')
local candidate_backoff = require('replicaset.candidate_backoff')
local early_election = require('replicaset.early_election')
local fiber = require('fiber')
local handover = require('replicaset.handover')
local log = require('log')
local log_rotation = require('replicaset.joins.log_rotation')
local members = require('replicaset.members')
local passwords = require('replicaset.passwords')
local process = require('replicaset.process')
local readiness = require('replicaset.readiness')
local replication_recovery = require('replicaset.replication_recovery')
local resignation = require('replicaset.health.resignation')
local stuck_leader = require('replicaset.stuck_leader')

-- Seconds. Tarantool ends all shutdown triggers after three.
local RESIGN_TIMEOUT = 1

local role = {}
-- Functions that stop what apply() has started.
local running = {}

-- The next leader is writable about 5 ms later, instead of after four heartbeats. This node stays up to vote: otherwise
-- two candidates split the remaining votes, which costs an election timeout (measured: 90 of 103 times).
local function resign()
    local was_leader = box.info.election.state == 'leader'
    handover.announce(early_election.peers, 'shut-down')
    local done, err = pcall(candidate_backoff.retire)
    if not done then
        log.warn('This node stops without resigning: %s', err)
        return
    end
    local function can_be_replaced()
        return members.quorum() > 1 and candidate_backoff.has_voters()
    end
    local deadline = fiber.clock() + RESIGN_TIMEOUT
    while was_leader and box.info.election.leader == 0 and can_be_replaced() and fiber.clock() < deadline do
        fiber.sleep(0.001)
    end
end

function role.validate(config)
    if config ~= nil and next(config) ~= nil then
        error('roles.failover has no settings: remove roles_cfg["roles.failover"]', 0)
    end
end

local function stop_all()
    if #running > 0 then
        box.ctl.on_shutdown(nil, resign)
    end
    for _, stop in ipairs(running) do
        stop()
    end
    running = {}
end

-- Tarantool also calls this at a shutdown, which needs resign().
function role.stop()
    if not process.is_stopping() then
        stop_all()
    end
end

-- Called again when the configuration is reloaded, because the members may have changed.
function role.apply()
    stop_all()
    -- Tarantool 2.6: tarantool2/election.lua does the same. Another way of failover is left alone.
    if box.info.election == nil or not readiness.has_elections() then
        return
    end
    running = {
        early_election.start(),
        replication_recovery.watch(replication_recovery.reconnect),
        candidate_backoff.watch_read_only(),
        passwords.watch(),
        resignation.start(),
        stuck_leader.watch(),
        admission.watch(),
        log_rotation.watch(),
    }
    box.ctl.on_shutdown(resign)
end

return role
