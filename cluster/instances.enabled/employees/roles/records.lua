-- The declared spaces: their schema, which the leader creates, and the functions that the gateway and the peers call.
local fiber = require('fiber')
local log = require('log')
local candidate_backoff = require('replicaset.candidate_backoff')
local declaration = require('records.declaration')
local diagnosis = require('records.diagnosis')
local early_election = require('replicaset.early_election')
local grants = require('replicaset.grants')
local leadership = require('replicaset.leadership')
local older_leaders = require('changes.older_leaders')
local outcomes = require('records.outcomes')
local query = require('records.query')
local read_changes = require('changes.read')
local recorder = require('changes.recorder')
local retention = require('changes.retention')
local schema = require('records.schema')
local spaces = require('records.spaces')
local status = require('replicaset.status')
local transfer = require('replicaset.transfer')
local transfer_target = require('replicaset.transfer_target')
local version_0_1 = require('replicaset.version_0_1')
local version_0_2 = require('records.version_0_2')
local write = require('records.write')

-- The change log has no function of its own, because an existing config.yaml would not grant it.
local function get(request, options)
    return (type(request) == 'table' and request.changes ~= nil and read_changes or query.get)(request, options)
end

-- config.yaml grants them by name.
local API = {
    ['replicaset.status'] = status,
    ['records.get'] = get,
    ['records.pages'] = query.pages,
    ['records.count'] = query.count,
    ['records.write'] = write.write,
    ['records.diagnosis'] = diagnosis,
    ['replicaset.transfer_leadership'] = transfer.transfer_leadership,
    -- For the peers.
    ['replicaset.is_transferring'] = transfer.is_transferring,
    ['replicaset.can_take_over'] = transfer_target.can_take_over,
    ['replicaset.start_election'] = transfer_target.start_election,
    ['replicaset.yield_candidacy'] = candidate_backoff.yield_candidacy,
    ['replicaset.is_leader_down'] = early_election.is_leader_down,
}
for name, fn in pairs(version_0_2.functions) do
    API[name] = fn
end

local function publish(functions)
    local names = {}
    for name, fn in pairs(functions) do
        local module, key = name:match('^(%w+)%.([%w_]+)$')
        rawset(_G, module, rawget(_G, module) or {})
        _G[module][key] = fn
        table.insert(names, name)
    end
    table.sort(names)
    return names
end

-- Without MVCC, Tarantool shows rows that no majority has confirmed and that may be rolled back.
local function assert_confirmed_reads()
    if leadership.has_synchronous_spaces() and not box.cfg.memtx_use_mvcc_engine then
        error('roles.records needs database.use_mvcc_engine: true, or reads would return unconfirmed rows', 0)
    end
end

local SETTINGS = {changes = true, idempotency_max_records = true, idempotency_ttl = true, spaces = true}

local role = {}
local running = {}

-- Raises one error that lists all problems.
function role.validate(config)
    config = config or {}
    local _, problems = declaration.parse(config.spaces)
    for _, problem in ipairs(outcomes.validate(config)) do
        table.insert(problems, problem)
    end
    for _, problem in ipairs(retention.validate(config.changes)) do
        table.insert(problems, problem)
    end
    for name in pairs(config) do
        if not SETTINGS[name] then
            table.insert(problems, ('%s: is unknown; use changes, idempotency_max_records, idempotency_ttl, spaces'):format(name))
        end
    end
    if #problems > 0 then
        error('roles_cfg["roles.records"] is invalid:\n  ' .. table.concat(problems, '\n  '), 0)
    end
end

-- `name` is the name of the role in config.yaml.
function role.apply_as(name, config)
    if running.name ~= nil and running.name ~= name then
        error('roles.employees is the former name of roles.records: remove it from `roles`', 0)
    end
    assert_confirmed_reads()
    outcomes.configure(config)
    spaces.configure((declaration.parse(config.spaces)))
    older_leaders.start()
    retention.configure(config.changes)
    recorder.configure(config.changes ~= false and spaces.declared or {})
    grants.configure(API, version_0_2.renamed)
    if running.stop ~= nil then
        running.ensure_again()
        return
    end
    running.name = name
    publish(version_0_1)
    local names = publish(API)
    running.stop, running.ensure_again = leadership.on_writable(function()
        local term = leadership.info().term
        local done, result = pcall(schema.ensure, names, version_0_2.renamed)
        if done then
            grants.mark_granted(term)
        else
            box.rollback()
            log.warn('The schema could not be updated; trying again: %s', result)
        end
        return done and result
    end)
    running.sweeper = fiber.new(outcomes.sweep_forever)
    running.sweeper:name('outcome_sweeper', {truncate = true})
    running.change_sweeper = fiber.new(retention.sweep_forever)
    running.change_sweeper:name('change_sweeper', {truncate = true})
    running.stop_watching = leadership.start()
end

-- Called again when the configuration is reloaded.
function role.apply(config)
    role.apply_as('roles.records', config)
end

function role.stop()
    running.stop()
    running.stop_watching()
    pcall(running.sweeper.cancel, running.sweeper)
    pcall(running.change_sweeper.cancel, running.change_sweeper)
    recorder.configure({})
    running = {}
end

return role
