-- The operations that gateways, commands and peers can request: docs/protocol.md.
--
-- A call has one argument: a map, whose key `op` names the operation. A stored function is only the unit of privileges. It serves the
-- operations that are listed under its name, and replicaset/default_options.lua says which users may call it.
local announcements = require('records.write.announcements')
local batches = require('records.read.batches')
local candidate_backoff = require('replicaset.candidate_backoff')
local changes = require('records.read.changes')
local clock_survey = require('replicaset.clock_survey')
local comparison = require('records.comparison.comparison')
local diagnosis = require('records.diagnosis')
local early_election = require('replicaset.early_election')
local entries = require('records.declaration.entries')
local failed_keys = require('records.write.failed_keys')
local install = require('records.schema.installation')
local lua_memory = require('records.write.lua_memory')
local pending_reasons = require('records.rebuild.pending_reasons')
local protocol = require('records.releases.protocol')
local queue_drain = require('replicaset.health.queue_drain')
local refusals = require('records.releases.refusals')
local shifts = require('records.write.shifts')
local snapshots = require('records.read.snapshots')
local status = require('records.status')
local succession = require('replicaset.health.succession')
local task_calls = require('records.tasks.calls')
local task_turns = require('records.write.task_turns')
local transfer = require('replicaset.transfer')
local transfer_target = require('replicaset.transfer_target')
local tunnel = require('records.tunnel')
local validation = require('records.values.validation')
local write = require('records.write.write')

---@alias Operation fun(request: table): table

-- Tarantool gives each call a new Lua stack of 45 slots, which LuaJIT would double twice during a write. Adding as many slots at once
-- saves a tenth of the garbage of an update.
local WRITE_STACK_SLOTS = 150
local NO_VALUES = {}
-- Monitoring scripts call `replicaset.status` without an argument.
local PLAIN_STATUS_REQUEST = {op = 'status'}

-- LuaJIT enlarges the stack for the results of unpack(), although they are dropped.
local function reserve_stack(slot_count)
    ---@diagnostic disable-next-line: discard-returns
    unpack(NO_VALUES, 1, slot_count)
end

--- Wraps an operation that reads rows, so that it refuses a gateway with replaced rules.
---@param read Operation
---@return Operation
local function unless_replaced(read)
    return function(request)
        return refusals.check(request.hash) or read(request)
    end
end

local function serve_write(request)
    reserve_stack(WRITE_STACK_SLOTS)
    return refusals.check(request.hash) or pending_reasons.complete(lua_memory.admit(write.write, request))
end

local function serve_tasks(request)
    -- A turn is not a part of the queue: it belongs to the writes, and is only in memory.
    if request.queue == 'release_turn' then
        return task_turns.release(entries.table_of(request.arguments))
    end
    return refusals.check(entries.table_of(request.arguments).hash) or task_calls.serve(request)
end

---@type table<string, table<string, Operation>>
local OPERATIONS = {
    -- For gateways and commands.
    ['replicaset.status'] = {status = status, tunnel = tunnel},
    ['replicaset.transfer_leadership'] = {transfer_leadership = transfer.transfer_leadership},
    ['records.pages'] = {read = unless_replaced(batches.serve)},
    ['records.get'] = {
        read_snapshot = unless_replaced(snapshots.serve),
        read_changes = unless_replaced(changes.read),
        search_changes = unless_replaced(changes.search),
        test_texts = unless_replaced(changes.test_texts),
        measure_log_reach = changes.measure_reach,
    },
    ['records.write'] = {
        write = serve_write,
        install = install,
        announce = unless_replaced(announcements.serve),
        tasks = serve_tasks,
        failed_keys = failed_keys.serve,
        shift = shifts.serve,
    },
    ['records.diagnosis'] = {diagnose = diagnosis, compare = comparison.serve},

    -- For the peers.
    ['replicaset.is_leader_down'] = {is_leader_down = early_election.is_leader_down, report_clock = clock_survey.answer},
    ['replicaset.yield_candidacy'] = {yield_candidacy = candidate_backoff.yield_candidacy},
    ['replicaset.can_take_over'] = {
        can_take_over = transfer_target.can_take_over,
        report_fitness = succession.report_fitness,
        prepare_election = succession.prepare_election,
        drain_queue = queue_drain.drain_queue,
    },
    ['replicaset.start_election'] = {start_election = transfer_target.start_election},
    ['replicaset.is_transferring'] = {is_transferring = transfer.is_transferring},
}

---@param function_name string
---@return Operation
local function create_stored_function(function_name)
    local by_name = OPERATIONS[function_name]
    return function(request)
        if request == nil then
            request = PLAIN_STATUS_REQUEST
        end
        ---@type Operation|false|nil
        local serve = type(request) == 'table' and by_name[request.op]
        if not serve then
            if function_name == 'replicaset.status' and entries.table_of(request).op == nil then
                protocol.check_poll(request)
            end
            local names = table.concat(entries.sorted_keys(by_name), ', ')
            return validation.unsupported(('%s takes a map whose `op` is one of: %s'):format(function_name, names))
        end
        return serve(request)
    end
end

local operations = {}

--- The stored functions, by their names.
---@type table<string, Operation>
operations.functions = {}
for function_name in pairs(OPERATIONS) do
    operations.functions[function_name] = create_stored_function(function_name)
end

return operations
