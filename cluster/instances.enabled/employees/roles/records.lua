-- The declared spaces: their schema, which the leader creates, and the functions that the gateway and the peers call.
-- The role ignores its settings in config.yaml. Commands compile them, and the cluster stores the result: records/releases/stored.lua.
local abstention = require('records.schema.abstention')
local activation = require('records.schema.activation')
local active = require('records.releases.active')
local agreement = require('records.schema.agreement')
local change_log = require('records.changes.log')
local clock_survey = require('replicaset.clock_survey')
local checkpoint = require('records.rebuild.checkpoint')
local comparison = require('records.comparison.comparison')
local copier = require('records.rebuild.copier')
local entries = require('records.declaration.entries')
local expiry = require('records.expiry.expiry')
local fencing = require('replicaset.fencing')
local fiber = require('fiber')
local globals = require('records.schema.globals')
local grants = require('replicaset.grants')
local leadership = require('replicaset.leadership')
local local_writes = require('replicaset.health.local_writes')
local log = require('log')
local lua_memory = require('records.write.lua_memory')
local operations = require('records.operations')
local outcomes = require('records.storage.outcomes')
local private_interfaces = require('replicaset.private_interfaces')
local process = require('replicaset.process')
local recorded_spaces = require('records.changes.recorded_spaces')
local refusals = require('records.releases.refusals')
local retention = require('records.changes.retention')
local readiness = require('replicaset.readiness')
local row_versions = require('records.storage.row_versions')
local schema = require('records.schema.schema')
local shard = require('records.sharding.shard')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local stored = require('records.releases.stored')
local sweeper = require('records.storage.sweeper')
local synchronous_queue = require('replicaset.synchronous_queue')
local synchronous_schema = require('replicaset.health.synchronous_schema')
local task_cleanup = require('records.tasks.cleanup')
local trusted_clock = require('replicaset.trusted_clock')
local upgrades = require('records.upgrades.upgrades')
local vinyl_writes = require('records.write.vinyl_writes')
local withheld_spaces = require('records.releases.withheld_spaces')
local word_backlog = require('records.storage.word_backlog')

-- The steps of commands are loaded now. By the time of their first call, an upgrade can have replaced the files.
require('records.operator.archive')
require('records.operator.backup')
require('records.operator.erasure')
require('records.operator.members')
require('records.operator.release')
require('records.operator.undo')
require('records.operator.upgrade')

-- By the names of their fibers. They depend on the declaration and its settings, so they wait for it.
local SWEEPERS = {
    outcome_sweeper = outcomes, change_sweeper = retention, vinyl_sweeper = vinyl_writes, agreement = agreement,
    word_backlog = word_backlog, row_versions = row_versions, task_cleanup = task_cleanup, expiry = expiry, rebuild = copier,
    rebuild_checkpoint = checkpoint,
    catalogs = {idle_pause = 0.25, sweep = function() spaces.follow_schema(slices.new_pause()) end},
}
local DECLARATION_FOLLOWER = {idle_pause = 0.1, sweep = function()
    activation.follow()
    spaces.follow_stored(slices.new_pause())
    recorded_spaces.update()
end}

-- LuaJIT discards all compiled code when that outgrows 512 kB or 1,000 traces. A few kinds of nested reads need three times that
-- size, so the node would compile them again every second.
local JIT_LIMITS = {'maxmcode=16384', 'sizemcode=256', 'maxtrace=8000'}

-- Tarantool 3 ends a fiber that has not yielded for a second, and with it a starting node. On a busy host, loading the modules and
-- the declaration can take that long.
local APPLY_SLICE_SECONDS = 60

local role = {}
local running = {}

function role.validate() end

local function extend_slice()
    if fiber.extend_slice ~= nil then
        fiber.extend_slice(APPLY_SLICE_SECONDS)
    end
end

-- Lets the leader check the schema again. Before start_fibers(), its first check is still to come.
local function ensure_again()
    if running.ensure_again ~= nil then
        running.ensure_again()
    end
end

-- These calls are idempotent, and independent of each other.
local function install_hooks()
    jit.opt.start(unpack(JIT_LIMITS))
    fencing.keep_through_reloads()
    local_writes.guard()
    synchronous_queue.start()
    synchronous_schema.start()
    comparison.start()
    withheld_spaces.install()
end

-- Returns a problem for each Lua global that another program has taken.
local function publish_functions()
    local published, global_problems = globals.publish(operations.functions)
    running.functions = entries.sorted_keys(published)
    grants.configure(published)
    return global_problems
end

-- Returns why this node cannot serve rows yet, or nil.
local function explain_delay()
    if active.hash == nil then
        return stored.explain_lack() or 'This node is loading the declaration'
    elseif not upgrades.can_read_data() then
        return 'The leader has not upgraded the stored data yet'
    elseif schema.stored_version() == nil and readiness.problem() == nil then
        return 'The leader is creating the spaces'
    end
    return nil
end

local function ensure_schema()
    local term = leadership.info().term
    local done, result = pcall(schema.ensure, running.functions, ensure_again)
    if done then
        grants.mark_granted(term)
    else
        box.rollback()
        log.warn('The schema could not be updated; trying again: %s', result)
    end
    return done and result
end

local function start_sweepers()
    for fiber_name, job in pairs(SWEEPERS) do
        table.insert(running.stops, sweeper.start(fiber_name, job))
    end
    running.has_sweepers = true
end

local function on_switch()
    if running.stops ~= nil and not running.has_sweepers then
        start_sweepers()
    end
    ensure_again()
end

local function start_fibers()
    trusted_clock.check_against_data(change_log.find_newest_time())
    abstention.start()
    -- First, because on Tarantool 2 a held poll would otherwise wait for ensure_schema.
    local stop_leadership = leadership.start()
    local stop_ensuring, wake_ensuring = leadership.on_writable(ensure_schema)
    running.ensure_again = wake_ensuring
    running.stops = {stop_ensuring, shard.stop, stop_leadership, sweeper.start('declarations', DECLARATION_FOLLOWER), clock_survey.start()}
    if active.hash ~= nil and not running.has_sweepers then
        start_sweepers()
    end
end

-- Called at the start of the node, and again when the configuration is reloaded.
function role.apply()
    extend_slice()
    private_interfaces.check()
    install_hooks()
    lua_memory.configure()
    upgrades.start()
    word_backlog.configure(ensure_again)

    refusals.wait_until_ready(explain_delay)
    activation.configure({problems = publish_functions(), ensure_again = ensure_again, on_switch = on_switch})
    shard.configure({is_ensured = schema.is_ensured, can_differ = schema.can_differ, ensure_again = ensure_again})
    activation.renew()

    -- Only now may the leader change the schema.
    extend_slice()
    if running.stops == nil then
        start_fibers()
    else
        ensure_again()
    end
end

-- Tarantool 3 also calls this at a shutdown, while the node still accepts writes: they must be recorded.
function role.stop()
    if process.is_stopping() then
        return
    end
    for _, stop in ipairs(running.stops) do
        stop()
    end
    recorded_spaces.configure(false)
    running = {}
end

return role
