-- replicaset.status(): the state of this node and of its replication. The gateway polls it on every node.
local admission = require('replicaset.joins.admission')
local archive_mark = require('records.storage.archive_mark')
local capacity = require('records.storage.capacity')
local clock = require('clock')
local fiber = require('fiber')
local gateway_code = require('records.releases.gateway_code')
local gateways = require('records.releases.gateways')
local active = require('records.releases.active')
local preparation = require('records.schema.preparation')
local protocol = require('records.releases.protocol')
local refusals = require('records.releases.refusals')
local shard = require('records.sharding.shard')
local slices = require('records.storage.slices')
local spaces = require('records.catalog.spaces')
local stored = require('records.releases.stored')
local task_inspection = require('records.tasks.inspection')
local uuid = require('uuid')
local fibers = require('replicaset.fibers')
local grants = require('replicaset.grants')
local handover = require('replicaset.handover')
local leadership = require('replicaset.leadership')
local members = require('replicaset.members')
local resignation = require('replicaset.health.resignation')
local schema = require('records.schema.schema')
local trusted_clock = require('replicaset.trusted_clock')
local version = require('records.releases.version')

-- Changes with every start of the process, which tells a restart from a late reply.
local boot_id = uuid.str()
local MAX_PROBLEMS = 20
local MAX_HOLD_SECONDS = 0.1
-- Polls spend about a fiftieth of the time on comparing spaces.
local REUSE_FACTOR = 50
local MAX_REUSE_SECONDS = 2

-- Tarantool 3 repeats the system's message in its own, Tarantool 2.6 does not.
local function message_of(source)
    local message, cause = source.message, source.system_message
    if message ~= nil and cause ~= nil and not message:find(cause, 1, true) then
        return ('%s: %s'):format(message, cause)
    end
    return message or cause
end

local function stream(source)
    if source == nil then
        return nil
    end
    return {
        status = source.status,
        lag = source.lag,
        idle = source.idle,
        message = message_of(source),
    }
end

-- Tarantool reports the lag of this node's last own transaction. On a former leader, that figure would stay for good.
local function downstream(source)
    local described = stream(source)
    if described == nil or described.lag == nil or source.vclock == nil then
        return described
    end
    if box.info.ro and source.vclock[box.info.id] == box.info.lsn then
        described.lag = 0
    end
    return described
end

local function links()
    local by_name = {}
    for _, replica in pairs(box.info.replication) do
        local name = members.name_of(replica)
        if name ~= nil then
            by_name[name] = replica
        end
    end
    local result = {}
    for _, name in ipairs(members.peer_names()) do
        local replica = by_name[name] or {}
        table.insert(result, {
            peer = name,
            upstream = stream(replica.upstream) or members.missing_upstream(name),
            downstream = downstream(replica.downstream),
        })
    end
    return result
end

-- The members in _cluster, from whose number Tarantool 3 computes its quorum.
local function membership()
    local registered = setmetatable({}, {__serialize = 'seq'})
    for id, replica in pairs(box.info.replication) do
        table.insert(registered, {id = id, uuid = replica.uuid, name = members.name_of(replica)})
    end
    return {members = registered, quorum = box.info.synchro and box.info.synchro.quorum}
end

-- Wraps a function whose result is computed anew after each change of the schema. With hundreds of spaces, that takes tens of
-- milliseconds, and a release can make thousands of changes. So a result that has taken long is reused for a while, but
-- not after a release.
local function limit_cost(compute)
    local result
    local reuse_until = 0
    local computed_for
    return function()
        if clock.monotonic() >= reuse_until or computed_for ~= spaces.parsed then
            computed_for = spaces.parsed
            local started_at = clock.thread()
            result = compute()
            local seconds = clock.thread() - started_at
            reuse_until = seconds > slices.SECONDS and clock.monotonic() + math.min(REUSE_FACTOR * seconds, MAX_REUSE_SECONDS) or 0
        end
        return result
    end
end

-- At most 20, which are enough to begin with; nil if there are none. `records.diagnosis` has all.
local function declaration_problems()
    local first = {unpack(schema.problems(), 1, MAX_PROBLEMS)}
    return #first > 0 and setmetatable(first, {__serialize = 'seq'}) or nil
end

local compare_spaces = limit_cost(function()
    return {problems = declaration_problems(), shard = shard.describe_spaces()}
end)

local function declaration(caller)
    local needs_outline = gateways.note_poll(caller)
    gateway_code.note_poll(caller)
    if active.hash == nil then
        return nil
    end
    return {
        hash = active.hash,
        variant = active.variant,
        digest = active.digest,
        age = fiber.clock() - active.loaded_at,
        is_preparing = preparation.is_advancing() or nil,
        needs_outline = needs_outline,
        refused = refusals.note_poll(caller),
        of_gateways = gateways.others(),
        of_commands = gateways.of_commands(),
        has_gateways = gateways.any_agrees(),
        gateway_versions = gateways.other_versions(),
        gateway_code = gateway_code.list(),
        release = stored.announced(),
    }
end

-- Never below 0: the time can come from an earlier leader, whose clock was ahead.
local function seconds_since(microseconds)
    return math.max(0, trusted_clock.now() - tonumber(microseconds) / 1e6)
end

-- Returns the seconds since the newest moment in the archive, and since the last mark; nil if the cluster has no archive.
local function archive()
    local mark = archive_mark.read()
    if mark == nil and archive_mark.is_expected() then
        return {age = box.info.uptime, mark_age = box.info.uptime, is_missing = true}
    elseif mark == nil then
        return nil
    end
    return {age = seconds_since(mark.archived_until), mark_age = seconds_since(mark.at), gap = mark.gap}
end

---@class StatusRequest
---@field hash string? Set by a caller that accesses rows, together with the other keys that releases/gateways.lua describes.
---@field hold_seconds number? Set by a caller without a leader. The reply waits for that long, unless this node becomes the leader.
---@field is_command boolean? Exempts the later calls of this connection from releases/refusals.lua.

---@param request StatusRequest
local function status(request)
    if request.is_command == true then
        refusals.note_command()
    end
    local caller = request.hash ~= nil and request or nil
    protocol.check_poll(caller)
    local hold_seconds = request.hold_seconds
    if type(hold_seconds) == 'number' and hold_seconds > 0 then
        leadership.wait_until_writable(math.min(hold_seconds, MAX_HOLD_SECONDS))
    end
    local leader = leadership.info()
    local handover_term, handover_cause = handover.find_recent()
    local comparison = compare_spaces()
    return {
        status = 'ok',
        name = members.self(),
        instance_uuid = box.info.uuid,
        boot_id = boot_id,
        version = box.info.version,
        uptime = box.info.uptime,
        pid = box.info.pid,
        role = leader.role,
        term = leader.term,
        leader = leader.leader,
        writable = leader.writable,
        read_only_reason = leader.read_only_reason,
        stalled_seconds = leadership.stalled_seconds(),
        handover_term = handover_term,
        handover_cause = handover_cause,
        lsn = box.info.lsn,
        schema_version = schema.stored_version(),
        is_starting = refusals.find_delay() ~= nil or nil,
        awaits_grants = grants.are_pending(leader.term),
        package_version = version,
        protocol = protocol.VERSION,
        declaration = declaration(caller),
        lacks_declaration = stored.explain_lack(),
        declaration_problems = comparison.problems,
        buckets = shard.status(comparison.shard),
        health = resignation.report(),
        disturbed_joins = admission.disturbed_joins(),
        fiber_failures = fibers.failures(),
        -- Seconds. Deadlines are measured by the monotonic clock; the gateway compares the wall clock with its own.
        monotonic_time = clock.monotonic(),
        wall_time = clock.time(),
        trusted_time = trusted_clock.now(),
        memory = capacity.memory(),
        disk = capacity.disk(),
        archive = archive(),
        tasks = task_inspection.get_status(),
        membership = membership(),
        replication = setmetatable(links(), {__serialize = 'seq'}),
    }
end

return status
