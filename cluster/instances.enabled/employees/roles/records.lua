-- The declared spaces: their schema, which the leader creates, and the functions that the gateway and the peers call.
local agreement = require('records.schema.agreement')
local attempts = require('records.schema.attempts')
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
local hash = require('records.declaration.hash')
local leadership = require('replicaset.leadership')
local local_writes = require('replicaset.health.local_writes')
local log = require('log')
local lua_memory = require('records.write.lua_memory')
local operations = require('records.operations')
local outcomes = require('records.storage.outcomes')
local own_file = require('records.releases.own_file')
local private_interfaces = require('replicaset.private_interfaces')
local problems = require('records.declaration.problems')
local process = require('replicaset.process')
local rebuild = require('records.rebuild.rebuild')
local recorded_spaces = require('records.changes.recorded_spaces')
local retention = require('records.changes.retention')
local row_versions = require('records.storage.row_versions')
local samples = require('records.catalog.samples')
local schema = require('records.schema.schema')
local shard = require('records.sharding.shard')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local sweeper = require('records.storage.sweeper')
local synchronous_queue = require('replicaset.synchronous_queue')
local synchronous_schema = require('replicaset.health.synchronous_schema')
local task_backlogs = require('records.tasks.backlogs')
local task_cleanup = require('records.tasks.cleanup')
local trusted_clock = require('replicaset.trusted_clock')
local upgrades = require('records.upgrades.upgrades')
local validation = require('records.values.validation')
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

local SETTINGS = {
    access = true, changes = true, idempotency_max_records = true, idempotency_ttl = true, isolation = true,
    rebuild_min_rows = true, removed_spaces = true, spaces = true,
}
local CHANGES = {max_bytes = true, max_rows = true, ttl = true}
-- By the names of their fibers.
local SWEEPERS = {
    outcome_sweeper = outcomes, change_sweeper = retention, vinyl_sweeper = vinyl_writes, agreement = agreement,
    word_backlog = word_backlog, row_versions = row_versions, task_cleanup = task_cleanup, expiry = expiry, rebuild = copier,
    rebuild_checkpoint = checkpoint,
    declarations = {idle_pause = 0.1, sweep = function()
        agreement.publish()
        spaces.follow_stored(slices.new_pause())
        recorded_spaces.update()
    end},
    catalogs = {idle_pause = 0.25, sweep = function() spaces.follow_schema(slices.new_pause()) end},
}

-- LuaJIT discards all compiled code when that outgrows 512 kB or 1,000 traces. A few kinds of nested reads need three times that
-- size, so the node would compile them again every second.
local JIT_LIMITS = {'maxmcode=16384', 'sizemcode=256', 'maxtrace=8000'}

-- Tarantool 3 ends a fiber that has not yielded for a second, and with it a starting node. On a busy host, loading the modules and
-- the declaration can take that long.
local APPLY_SLICE_SECONDS = 60

local role = {}
local running = {}

-- {given, declared, mistakes} of the reload in progress, which validates a declaration and then applies it.
local last_parsed

local function parse(given)
    if last_parsed == nil or last_parsed.given ~= given then
        local declared, mistakes = spaces.parse(given, slices.new_pause())
        last_parsed = {given = given, declared = declared, mistakes = mistakes}
    end
    return last_parsed.declared, last_parsed.mistakes
end

-- A node starts with any declaration, and serves its valid spaces. A reload must not add a mistake: the last declaration stays.
local function new_mistakes(given)
    local found = {}
    for _, text in ipairs(running.mistakes and problems.texts(select(2, parse(given))) or {}) do
        found[#found + 1] = not running.mistakes[text] and text or nil
    end
    return found
end

local function problem_with_name(prefix, name, known)
    return not known[name] and ('%s%s: is unknown; use %s'):format(prefix, name, table.concat(entries.sorted_keys(known), ', ')) or nil
end

local function problem_with_count(path, value)
    local is_count = type(value) == 'number' and value >= 1 and value == math.floor(value)
    return not is_count and ('%s: must be an integer from 1 on, not %s'):format(path, tostring(value)) or nil
end

local function problem_with_removed_spaces(names)
    -- An empty key is '' on Tarantool 2.6.
    if names == nil or names == '' then
        return nil
    elseif type(names) ~= 'table' or entries.is_map(names) then
        return 'removed_spaces: must be a list'
    end
    for i, name in ipairs(names) do
        if not entries.is_name(name) then
            return ('removed_spaces[%d]: %s'):format(i - 1, entries.NAME_RULE)
        end
    end
    return nil
end

-- Raises one error that lists all problems.
function role.validate(config)
    config = config or {}
    last_parsed = nil
    local found, changes = new_mistakes(config.spaces), config.changes
    for _, name in ipairs({'idempotency_ttl', 'idempotency_max_records', 'rebuild_min_rows'}) do
        found[#found + 1] = config[name] ~= nil and problem_with_count(name, config[name]) or nil
    end
    if type(changes) == 'table' and changes[1] == nil then
        for name, value in pairs(changes) do
            found[#found + 1] = problem_with_name('changes.', name, CHANGES) or problem_with_count('changes.' .. name, value)
        end
    -- An empty key is '' on Tarantool 2.6.
    elseif changes ~= nil and changes ~= '' and type(changes) ~= 'boolean' then
        table.insert(found, 'changes: must be false, or a map with max_bytes, max_rows, ttl')
    end
    found[#found + 1] = problem_with_removed_spaces(config.removed_spaces)
    for name in pairs(config) do
        found[#found + 1] = problem_with_name('', name, SETTINGS)
    end
    if #found > 0 then
        error('roles_cfg["roles.records"] is invalid:\n  ' .. table.concat(found, '\n  '), 0)
    end
end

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

-- Does the work for each new or changed space in advance, and yields meanwhile. replace_declaration() then finds that work done.
local function prepare_declaration(config)
    local pause = slices.new_pause()
    spaces.prepare((parse(config.spaces)), pause)
    hash.compute(config.spaces, config.access, config.removed_spaces, pause)
end

-- These calls are independent of each other.
local function set_limits(config)
    outcomes.configure(config)
    lua_memory.configure()
    retention.configure(config.changes, task_backlogs.list_kept)
end

-- Returns a problem for each Lua global that another program has taken.
local function publish_functions()
    local published, global_problems = globals.publish(operations.functions)
    running.functions = entries.sorted_keys(published)
    grants.configure(published)
    return global_problems
end

local function replace_declaration(config, global_problems)
    local declared, mistakes = parse(config.spaces)
    last_parsed = nil
    running.mistakes = validation.set(problems.texts(mistakes))

    -- A sharded space is served only if its stored rows fit its buckets, so a sample of them is tested first.
    shard.configure({is_ensured = schema.is_ensured, can_differ = schema.can_differ, ensure_again = ensure_again})
    samples.take(declared)

    -- No request may run between these two calls: it would get the former spaces for the new hash.
    own_file.configure(config.spaces, config.access, config.removed_spaces)
    spaces.configure(declared, problems.sorted(mistakes, global_problems))
    attempts.forget()
end

-- Sets the triggers by which the change log, the word indexes and the copies of a rebuild follow the rows of the declared spaces.
local function follow_writes(config)
    upgrades.start()
    recorded_spaces.configure(config.changes ~= false)
    word_backlog.configure(ensure_again)
    rebuild.configure({min_rows = tonumber(config.rebuild_min_rows), ensure_again = ensure_again})
end

local function ensure_schema()
    local term = leadership.info().term
    recorded_spaces.update()
    local done, result = pcall(schema.ensure, running.functions, ensure_again)
    if done and result ~= nil then
        grants.mark_granted(term)
    elseif not done then
        box.rollback()
        log.warn('The schema could not be updated; trying again: %s', result)
    end
    return done and result
end

local function start_fibers()
    trusted_clock.check_against_data(change_log.find_newest_time())
    -- First, because on Tarantool 2 a held poll would otherwise wait for ensure_schema.
    local stop_leadership = leadership.start()
    local stop_ensuring, wake_ensuring = leadership.on_writable(ensure_schema)
    running.ensure_again = wake_ensuring
    running.stops = {stop_ensuring, shard.stop, stop_leadership}
    for fiber_name, job in pairs(SWEEPERS) do
        table.insert(running.stops, sweeper.start(fiber_name, job))
    end
    table.insert(running.stops, clock_survey.start())
end

-- Called at the start of the node, and again when the configuration is reloaded.
function role.apply(config)
    config = config or {}

    -- Requests can run meanwhile. After a reload, they still get the former declaration.
    extend_slice()
    private_interfaces.check()
    install_hooks()
    prepare_declaration(config)

    -- The node switches to the new configuration. No request may see a part of it, so these steps take no pauses.
    extend_slice()
    set_limits(config)
    local global_problems = publish_functions()
    replace_declaration(config, global_problems)
    follow_writes(config)

    -- Only now may the leader change the schema.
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
