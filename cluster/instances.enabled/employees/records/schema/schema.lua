-- Creates the spaces, indexes, functions and initial rows, on the leader. Each step is idempotent: several nodes can
-- start at once, a leader can fail between two steps, and a later version can add an index.
local activation = require('records.schema.activation')
local agreement = require('records.schema.agreement')
local alter = require('records.schema.alteration_runs')
local attempts = require('records.schema.attempts')
local binding = require('records.catalog.binding')
local bound_spaces = require('records.catalog.bound_spaces')
local buckets = require('records.catalog.buckets')
local comparisons = require('records.catalog.comparisons')
local conditional_duplicates = require('records.schema.conditional_duplicates')
local earlier_outcomes = require('records.sharding.earlier_outcomes')
local enums = require('records.schema.enums')
local fiber = require('fiber')
local home_format = require('records.schema.home_format')
local fibers = require('replicaset.fibers')
local leadership = require('replicaset.leadership')
local log = require('log')
local members = require('replicaset.members')
local migrations = require('records.schema.migrations')
local orders = require('records.rebuild.orders')
local outcomes = require('records.storage.outcomes')
local active = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local problems = require('records.declaration.problems')
local public_role = require('records.schema.public_role')
local readiness = require('replicaset.readiness')
local rebuild = require('records.rebuild.rebuild')
local recorded_spaces = require('records.changes.recorded_spaces')
local recorder = require('records.changes.recorder')
local retired = require('records.releases.retired')
local shard = require('records.sharding.shard')
local space_drops = require('records.schema.space_drops')
local space_schema = require('records.schema.space_schema')
local spaces = require('records.catalog.spaces')
local storage = require('records.releases.storage')
local stored = require('records.releases.stored')
local synchronous_schema = require('replicaset.health.synchronous_schema')
local task_storage = require('records.tasks.storage')
local upgrades = require('records.upgrades.upgrades')
local verified_fields = require('records.schema.verified_fields')
local vinyl_writes = require('records.write.vinyl_writes')
local word_schema = require('records.schema.word_schema')
local write_pause = require('records.storage.write_pause')

local schema = {}

-- The schema version after ensure().
schema.version = migrations.last_version

-- Seconds.
local FIRST_JOINS_TIMEOUT = 10
local PAUSE_BETWEEN_SPACES = 0.001
-- The requests that have waited for a new leader are served within this time.
local HEAD_START = 0.05

-- The problems that ensure() found last; {text -> true} of those in the log; the cached result of problems().
local failures, logged, cached = {}, {}, {}
-- The declaration that ensure() last went through, and the steps of schema/alterations.lua that it has left.
local ensured, remaining = nil, {}
-- The last term in which requests have had their head start.
local head_start_term

local function create_function(name)
    box.schema.func.create(name, {setuid = true, if_not_exists = true})
end

local function grant(user, name)
    if box.space._func.index.name:get(name) ~= nil then
        box.schema.user.grant(user, 'execute', 'function', name, {if_not_exists = true})
    end
end

-- Creates the functions with setuid, so that callers need no privilege on a space, and grants them as config.yaml says.
-- Tarantool 3 grants a new function by itself, but not if the leader fails at that moment.
local function ensure_functions(names)
    for _, name in ipairs(names) do
        create_function(name)
    end
    for user, settings in pairs(members.users()) do
        for _, privilege in ipairs(settings.privileges or {}) do
            for _, name in ipairs(privilege.functions or {}) do
                grant(user, name)
            end
        end
    end
end

-- Returns all problems that this node knows, sorted. Every node knows where spaces differ from their declaration; the
-- leader also knows which schema changes failed. Cached, because every status poll calls it.
function schema.problems()
    local differences, own, need = spaces.problems(), leadership.may_write() and failures, readiness.problem()
    if cached.differences ~= differences or cached.own ~= own or cached.need ~= need then
        local list = problems.sorted(differences, need and {problems.at('spaces', need)} or own or {})
        cached = {differences = differences, own = own, need = need, list = list}
    end
    return cached.list
end

-- Stores the problems that ensure() found, and logs the new ones.
local function report(found)
    failures = found
    local texts = {}
    for _, problem in ipairs(schema.problems()) do
        local text = problems.text(problem)
        texts[text] = true
        if not logged[text] then
            log.error('roles_cfg["roles.records"].%s', text)
        end
    end
    logged = texts
end

-- The schema version in the database; nil until the first leader has created the spaces.
function schema.stored_version()
    local row = box.space._schema:get('employees_version')
    return row and row[2]
end

-- Never lowers the version: a node that lacks the newest migrations can lead.
local function store_version(version)
    if (schema.stored_version() or 0) < version then
        box.begin()
        box.space._schema:replace({'employees_version', version})
        leadership.commit()
    end
end

-- An error of a migration counts as a failure of this fiber, so that the status shows it. A change of the leader does not.
local function run_migration(migration)
    local is_done, err = pcall(synchronous_schema.run, function() write_pause.run_if_needed(migration.run) end)
    if is_done then
        return
    elseif leadership.may_write() then
        fibers.record_failure(err)
    end
    error(err, 0)
end

-- Runs pending migrations. A version is stored only when a majority has all of its changes.
local function migrate()
    for _, migration in ipairs(migrations.all) do
        if schema.stored_version() < migration.version then
            log.info('Migration %s begins', migration.name)
            run_migration(migration)
            store_version(migration.version)
            log.info('Migration %s is done', migration.name)
        end
    end
end

local function all_members_follow()
    local following = 0
    for id, replica in pairs(box.info.replication) do
        if id ~= box.info.id and replica.downstream ~= nil and replica.downstream.status == 'follow' then
            following = following + 1
        end
    end
    return following >= #members.peer_names()
end

-- A node exits if it joins while synchronous rows wait for their quorum (measured on 3.3.0: 4 of 10 first starts). The
-- first schema therefore waits until all nodes have joined, or for FIRST_JOINS_TIMEOUT.
local function wait_for_first_joins()
    local deadline = fiber.clock() + FIRST_JOINS_TIMEOUT
    while ownership.requests() == nil and not all_members_follow() and fiber.clock() < deadline do
        fiber.sleep(0.01)
    end
    synchronous_schema.end_founding()
end

local function bind(declared)
    return bound_spaces.get(declared, spaces.parsed)
end

-- In another term, or with other buckets, an unchanged space can need other work.
local function describe_era()
    return ('%d %s'):format(leadership.term(), spaces.describe_share())
end

-- The declared spaces of this project that can need work, and that no other one is in the way of.
local function own_spaces()
    local list, era = {}, describe_era()
    for _, space in pairs(spaces.declared()) do
        local is_settled = space.results.settled_in == era
        if not is_settled and not ownership.is_existing(space) and not space.changes_meaning then
            list[#list + 1] = space.origin
        end
    end
    return list
end

-- While this is true, the earlier declarations stay stored: they have what the names must mean.
local function changes_meanings()
    for _, space in pairs(spaces.declared()) do
        if space.changes_meaning then
            return true
        end
    end
    return false
end

-- Iterates over a list of own_spaces(), with a pause before each space: a new leader checks them all while clients wait for it, and
-- each takes up to a millisecond. Ends early if a release has replaced the declaration.
local function each_with_pause(own)
    local position = 0
    return function()
        position = position + 1
        local declared = own[position]
        if declared == nil then
            return nil
        end
        fiber.sleep(PAUSE_BETWEEN_SPACES)
        return spaces.parsed[declared.name] == declared and declared or nil
    end
end

-- Returns false while the space waits for the home shard.
local function add_to(declared, found)
    local space = bind(declared)
    if home_format.is_needed(space) then
        attempts.run(found, space, nil, 'home', function() home_format.copy(space) end)
        space = bind(declared)
        if home_format.is_needed(space) then
            return false
        end
    end
    -- A declaration with which the space cannot be served leaves it alone.
    if #comparisons.conflicts(space) == 0 then
        alter(declared, function(step) return step.makes_room end, {})
        space_schema.ensure(bind(declared), found)
    end
    return true
end

-- Runs the steps that restrict or remove, as far as they may run now. Returns those that remain, that stage, and true if any has run.
-- Adds the names of the spaces with remaining steps to the set `unfinished`.
local function restrict(own, found, unfinished)
    local left, stage, version = {}, agreement.stage(), binding.schema_version()
    for declared in each_with_pause(own) do
        local space = bind(declared)
        local is_served = #comparisons.conflicts(space) == 0
        -- A step can resolve a conflict of a type or of the key. If it cannot, that conflict is reported already.
        local is_fit = is_served or #comparisons.conflicts(space, true) == 0 or comparisons.has_other_key(space)
        -- A former index must serve until a rebuild has made its successor.
        local last_stage = orders.list()[space.name] and agreement.AT_ONCE or stage
        local remaining_steps = {}
        if is_fit then
            local reported = is_served and found or {}
            remaining_steps = alter(declared, function(step) return step.stage <= last_stage end, reported)
        end
        for _, step in ipairs(remaining_steps) do
            local text = ('%s: %s'):format(declared.name, step.text)
            table.insert(left, {stage = step.stage, text = text, has_failed = step.has_failed})
            unfinished[declared.name] = true
        end
    end
    return left, stage, binding.schema_version() ~= version
end

-- Drops the removed spaces if `is_agreed()` allows it. Returns the steps that remain.
local function drop_spaces(removals, found, is_agreed)
    for _, obstacle in ipairs(removals.obstacles) do
        table.insert(found, obstacle)
    end
    local has_failed = #removals.obstacles > 0 or not space_drops.run(removals, found, is_agreed)
    return space_drops.list_remaining({has_failed = has_failed})
end

-- Lets later passes of this era skip the bound spaces in `checked`, unless they have work left or are part of a release.
local function settle(checked, unfinished, era)
    local changing = spaces.find_changing()
    for _, space in ipairs(checked) do
        local has_work = unfinished[space.declared_name] or orders.list()[space.name] ~= nil
        if not has_work and not changing[space.origin] then
            space.results.settled_in = era
        end
    end
end

-- Returns true if all spaces have what they can get now; and true if a step has restricted or removed something.
local function ensure_spaces(found, ensure_again)
    local parsed, hash, term = spaces.parsed, active.hash, leadership.term()
    local own, era, is_complete = own_spaces(), describe_era(), true
    -- {parsed space -> bound space after its additions}, and the set of the names of the spaces with work that remains.
    local extended, unfinished = {}, {}
    vinyl_writes.ensure(spaces.declared())
    orders.begin_pass()
    for declared in each_with_pause(own) do
        if add_to(declared, found) then
            extended[declared] = bind(declared)
        else
            is_complete = false
        end
    end
    if parsed ~= spaces.parsed then
        return false, false
    end
    -- Requests are served from now on. Not before the initial rows: a waiting client could write first, and take their ids.
    store_version(migrations.first_version)
    local left, stage, has_changed = restrict(own, found, unfinished)
    local checked = {}
    for declared in each_with_pause(own) do
        local space = bind(declared)
        if #comparisons.conflicts(space) == 0 then
            space_schema.check_rows(space, found)
            -- A step that has changed the space since its additions can have made room for others.
            checked[#checked + 1] = space == extended[declared] and bind(declared) or nil
        end
    end
    if parsed ~= spaces.parsed then
        return false, false
    end
    for _, problem in ipairs(found) do
        unfinished[problem.space] = true
    end
    settle(checked, unfinished, era)
    for _, name in ipairs(rebuild.settle({is_complete = is_complete, ensure_again = ensure_again})) do
        table.insert(left, {stage = agreement.AT_ONCE, text = name .. ': rebuild the space'})
        is_complete = false
    end
    local function is_still_current()
        return parsed == spaces.parsed and stored.is_followed()
    end
    local is_released = is_complete and stage == agreement.ALL_AGREE and not has_changed and is_still_current()
    local removals = space_drops.find_pending()
    if is_released and #stored.list() > 1 then
        retired.add_others({})
    end
    -- An earlier declaration can be the only record that a removed space belongs to another program.
    if is_released and #stored.list() > 1 and not changes_meanings() and #removals.obstacles == 0 then
        local changed_spaces = spaces.find_changing()
        storage.remove_others(hash)
        enums.check_again(changed_spaces)
        conditional_duplicates.check_again(changed_spaces)
    end
    word_schema.ensure(found)
    local function is_agreed()
        return is_released and #stored.list() == 1 and is_still_current() and term == leadership.term()
    end
    for _, step in ipairs(drop_spaces(removals, found, is_agreed)) do
        table.insert(left, step)
    end
    enums.check_rows(spaces.declared(), found)
    conditional_duplicates.check_rows(spaces.declared(), found)
    remaining = left
    agreement.watch(schema.is_changing() and ensure_again or nil, stage)
    return is_complete and not has_changed, has_changed
end

-- After a failover, the spaces are usually complete, and the waiting requests are more urgent than a check of the spaces.
local function give_requests_head_start()
    if head_start_term ~= leadership.term() and schema.stored_version() ~= nil then
        fiber.sleep(HEAD_START)
    end
    head_start_term = leadership.term()
end

-- Returns false while the cluster has no declaration, or while a new shard waits for the others.
local function prepare_cluster()
    if not stored.is_followed() then
        return false
    end
    upgrades.run()
    return shard.join() or buckets.is_undivided()
end

-- Brings the schema up to date, on a writable leader. Raises Tarantool's errors. Returns false while a space has a problem, or while
-- the leader waits for a declaration or for the other shards. The other spaces are still served.
function schema.ensure(function_names, ensure_again)
    activation.follow()
    recorded_spaces.update()
    if readiness.problem() then
        -- Enough for reads.
        ensure_functions(function_names)
        report({})
        return false
    end
    wait_for_first_joins()
    if not prepare_cluster() then
        -- The status says what the leader waits for, and a gateway can install the first declaration.
        ensure_functions(function_names)
        return false
    end
    public_role.revoke_public_privileges(spaces.parsed)
    recorder.ensure()
    outcomes.ensure()
    task_storage.ensure()
    give_requests_head_start()
    ensure_functions(function_names)
    -- Removing rows can have resolved a problem. Otherwise the catalog stays, because the first requests would wait for a new one.
    if schema.is_changing() or #spaces.problems() > 0 or next(spaces.differences()) ~= nil then
        spaces.recheck()
    end
    -- A release can replace the declaration meanwhile.
    local parsed, found = spaces.parsed, {}
    retired.reinstate(active)
    verified_fields.refresh()
    -- Before the steps: an owner can create a space between them.
    local has_differences = next(spaces.differences()) ~= nil
    local is_complete, has_changed = ensure_spaces(found, ensure_again)
    -- A release ends the pass before it has checked all rows. The known problems then stay until the next pass.
    if parsed ~= spaces.parsed then
        return false
    end
    report(found)
    migrate()
    if has_changed then
        -- A step can make room for others.
        ensure_again()
    end
    if not earlier_outcomes.copy_for_existing(spaces.declared()) or not is_complete then
        return false
    end
    ensured = parsed
    return #found == 0 and not has_differences and next(spaces.differences()) == nil and (schema.is_changing() or shard.is_prepared())
end

-- True if ensure() has gone through the current declaration, with or without problems.
function schema.is_ensured()
    return ensured == spaces.parsed and stored.is_followed()
end

--- True if a pass of this term has found nothing to do for a bound space.
---@param space BoundSpace
function schema.is_settled(space)
    return space.results.settled_in == describe_era()
end

-- The steps that wait or have failed, on the leader: {stage, text, has_failed}.
function schema.remaining()
    return remaining
end

-- True from the first step of a release to the last.
function schema.is_changing()
    return #stored.list() > 1 or #remaining > 0
end

-- True while another shard can have other positions or values. A gateway with another declaration alone does not matter for that.
function schema.can_differ()
    return #remaining > 0 or (#stored.list() > 1 and not agreement.do_shards_agree())
end

return schema
