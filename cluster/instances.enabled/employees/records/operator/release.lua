-- The steps that `employee-gateway plan`, `release` and `start` call on a node to apply a changed declaration (src/admin/release).
-- A served space is the part of a declared space that requests can use already. The leader changes its stored spaces in the background;
-- until that is done, a served space can lack declared fields.
local activation = require('records.schema.activation')
local agreement = require('records.schema.agreement')
local checkpoint = require('records.rebuild.checkpoint')
local expiry_plan = require('records.operator.expiry_plan')
local failures = require('records.rebuild.failures')
local fun = require('fun')
local gateways = require('records.releases.gateways')
local layout = require('records.catalog.layout')
local make_plan = require('records.operator.plan')
local active = require('records.releases.active')
local ownership = require('records.catalog.ownership')
local preparation = require('records.schema.preparation')
local problems = require('records.declaration.problems')
local rebuild = require('records.rebuild.rebuild')
local rebuild_progress = require('records.rebuild.progress')
local refusals = require('records.releases.refusals')
local retired = require('records.releases.retired')
local row_progress = require('records.storage.row_progress')
local schema = require('records.schema.schema')
local spaces = require('records.catalog.spaces')
local steps = require('records.operator.steps')
local storage = require('records.releases.storage')
local stored = require('records.releases.stored')
local value_pages = require('records.storage.value_pages')

local TIMEOUT_SECONDS = 20

local release = {}

release.read_values = steps.on_leader(function(...) return rebuild.scan_between_swaps(value_pages.read, ...) end)

-- Takes {declaration, tests_all, settings}: see operator/plan.lua. With `running_digest`, the declaration lacks the spaces that the one
-- with this digest has alike, and the result is nil if this node has another one. Otherwise the plan has the source of the running one.
release.plan = steps.on_leader(function(request)
    if stored.needs_upgrade() then
        steps.refuse(steps.CODES.FAILED, stored.explain_lack())
    end
    activation.follow()
    if request.running_digest ~= nil then
        return request.running_digest == active.digest and rebuild.scan_between_swaps(make_plan, request.declaration, request)
    end

    local running = stored.find_running()
    local source = running and storage.read_source(running)
    local plan = rebuild.scan_between_swaps(make_plan, request.declaration, request)
    plan.running = source
    return plan
end)

-- Makes a declaration the current one of this shard. The leader then applies it.
---@param declaration SentDeclaration
release.store = steps.writing_on_leader(function(declaration)
    storage.write({declaration}, declaration.hash)
    retired.reinstate({hash = declaration.hash, variant = declaration.summary.variant})
    failures.announce_release()
    activation.renew()
    return true
end)

-- Reads config.yaml again, for the options of Tarantool and the list of nodes.
function release.reload()
    local config = require('config')
    -- Tarantool 2.6 has no config.info.
    if config.info ~= nil and config:info().status:endswith('_in_progress') then
        steps.refuse(steps.CODES.RELOADING, 'It is still applying a configuration')
    end
    config:reload()
    return true
end

local function get_wal_position()
    return {id = box.info.id, lsn = box.info.lsn}
end

-- True if a declared space is served with all of its fields and sort indexes. `served` is nil if the space is not served at all.
local function is_served_completely(space, served)
    if served == nil then
        return false
    end
    for _, field in ipairs(space.listed) do
        if served.by_name[field.name] == nil then
            return false
        end
    end
    for _, fields in ipairs(space.sorted_by or {}) do
        if layout.find_index(box.space[space.name], layout.sort_index(space, fields)) == nil then
            return false
        end
    end
    return true
end

-- True if a problem must stop a release, because its space is not served completely. Stored rows that only violate a new constraint
-- do not keep a space from being served, so they stop no release.
local function is_obstacle(problem, catalog)
    local stored_name = catalog.stored_names[problem.space]
    local space = catalog.declared[stored_name]
    if space == nil then
        return true
    end
    -- An "existing" space belongs to another program, and a release never changes it.
    if ownership.is_existing(space) then
        return false
    end
    return not is_served_completely(space, catalog.served[space.name])
end

-- Returns the messages of the problems that must stop a release.
local function list_obstacles()
    local catalog = spaces.catalog(active.hash)
    local obstacles = {}
    for _, problem in ipairs(schema.problems()) do
        if is_obstacle(problem, catalog) then
            table.insert(obstacles, problem)
        end
    end
    return problems.texts(obstacles)
end

-- Returns how far this leader has applied its declaration. src/admin/steps/step-results.ts describes the keys.
release.progress = steps.on_leader(function()
    local running_rebuild = rebuild_progress.report()
    if running_rebuild == nil then
        -- Wakes the fiber that checks whether all shards and gateways agree.
        agreement.condition:signal()
    end
    -- A command ignores the steps until `is_ensured`, and each change of the schema would make this list rebuild all catalogs.
    local waiting_expiries = preparation.is_done() and expiry_plan.list_waiting() or {}
    local running = stored.find_running()
    return {
        variant = running and running.variant,
        is_ensured = preparation.is_done(),
        is_changing = schema.is_changing(),
        stage = agreement.stage(),
        remaining = fun.chain(schema.remaining(), waiting_expiries):totable(),
        problems = problems.texts(schema.problems()),
        obstacles = list_obstacles(),
        position = get_wal_position(),
        processed_rows = row_progress.get(),
        rebuild = running_rebuild,
        is_snapshot_due = checkpoint.is_due(),
    }
end)

-- Stores {id, hash} of a release. Gateways see the announcement in the status of the leader, and reload.
release.announce = steps.on_leader(function(announcement)
    retired.reinstate(announcement)
    stored.announce(announcement)
    return true
end)

-- Ends the release of `request.variant`: the nodes refuse the earlier rules from now on, except for those of `request.in_use`. Returns
-- the gateways that have missed the release, as far as they are still connected; or nil if this leader has another declaration.
release.retire_others = steps.writing_on_leader(function(request)
    if request.variant ~= active.variant or not preparation.is_done() then
        return nil
    end
    retired.add_others(request.in_use)
    return {silent_gateways = refusals.list_silent_gateways(gateways.QUIET_SECONDS), position = get_wal_position()}
end)

-- Waits until the declared spaces are ready, and returns the WAL position of this leader. `employee-gateway/testing` calls it.
release.wait_for_schema = steps.on_leader(function()
    steps.wait_until(preparation.is_done, TIMEOUT_SECONDS, 'changing the spaces takes more than %d s')

    local obstacles = list_obstacles()
    if #obstacles > 0 then
        error(table.concat(obstacles, '\n'), 0)
    end
    return get_wal_position()
end)

-- Waits until this node has replicated up to the WAL position of another node, and has the declaration of that time.
function release.wait_for_position(position)
    local function has_caught_up()
        local replicated_lsn = box.info.vclock[position.id] or 0
        return replicated_lsn >= position.lsn
    end
    steps.wait_until(has_caught_up, TIMEOUT_SECONDS, 'replication takes more than %d s')
    activation.follow()
end

return release
