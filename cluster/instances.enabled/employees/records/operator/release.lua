-- The steps that `employee-gateway plan`, `release` and `start` call on a node to apply a changed config.yaml (src/admin/release).
-- The `spaces` of that file are the declaration. A served space is the part of a declared space that requests can use already. The
-- leader changes its stored spaces in the background; until that is done, a served space can lack declared fields.
local agreement = require('records.schema.agreement')
local alterations = require('records.schema.alterations')
local binding = require('records.catalog.binding')
local checkpoint = require('records.rebuild.checkpoint')
local entries = require('records.declaration.entries')
local expiry_plan = require('records.operator.expiry_plan')
local failures = require('records.rebuild.failures')
local fun = require('fun')
local gateways = require('records.releases.gateways')
local layout = require('records.catalog.layout')
local make_plan = require('records.operator.plan')
local own_file = require('records.releases.own_file')
local ownership = require('records.catalog.ownership')
local preparation = require('records.schema.preparation')
local problems = require('records.declaration.problems')
local rebuild = require('records.rebuild.rebuild')
local rebuild_progress = require('records.rebuild.progress')
local refusals = require('records.releases.refusals')
local retired = require('records.releases.retired')
local row_progress = require('records.storage.row_progress')
local schema = require('records.schema.schema')
local space_drops = require('records.schema.space_drops')
local spaces = require('records.catalog.spaces')
local steps = require('records.operator.steps')
local stored = require('records.releases.stored')
local value_pages = require('records.storage.value_pages')

local TIMEOUT_SECONDS = 20

local release = {}

release.read_values = steps.on_leader(function(...) return rebuild.scan_between_swaps(value_pages.read, ...) end)

-- Takes {spaces, access, removed_spaces} of a config.yaml, and `tests_all`: true to test the stored rows against old constraints too.
-- `settings` are those of operator/build_plan.lua.
release.plan_with_options = steps.on_leader(function(request)
    return rebuild.scan_between_swaps(make_plan, request.spaces, request)
end)

-- Like `plan_with_options`, but `spaces` lacks the spaces in `unchanged_names`, which are the same as in the declaration with the
-- `running_variant`. Returns nil if this node has another declaration.
release.plan_changes = steps.on_leader(function(request)
    if request.running_variant ~= own_file.variant then
        return nil
    end
    local given = table.copy(request.spaces)
    for _, name in ipairs(request.unchanged_names) do
        given[name] = own_file.given[name]
    end
    return rebuild.scan_between_swaps(make_plan, given, request)
end)

-- Reads config.yaml again. Returns the hash and the variant of its declaration.
function release.reload(options)
    local config = require('config')
    -- Tarantool 2.6 has no config.info.
    if config.info ~= nil and config:info().status:endswith('_in_progress') then
        steps.refuse(steps.CODES.RELOADING, 'It is still applying a configuration')
    end

    -- Only a release passes options.
    if options ~= nil then
        failures.announce_release()
    end
    config:reload()
    -- Lets the leaders see the new hash of this node.
    agreement.publish()
    return {hash = own_file.hash, variant = own_file.variant}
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
    local catalog = spaces.catalog(own_file.hash)
    local obstacles = {}
    for _, problem in ipairs(schema.problems()) do
        if is_obstacle(problem, catalog) then
            table.insert(obstacles, problem)
        end
    end
    return problems.texts(obstacles)
end

-- Returns how far this leader has applied its file. src/admin/steps/step-results.ts describes the keys.
release.progress = steps.on_leader(function()
    local running_rebuild = rebuild_progress.report()
    if running_rebuild == nil then
        -- Wakes the fiber that checks whether all nodes have the file.
        agreement.condition:signal()
    end
    -- A command ignores the steps until `is_ensured`, and each change of the schema would make this list rebuild all catalogs.
    local waiting_expiries = preparation.is_done() and expiry_plan.list_waiting() or {}
    return {
        hash = own_file.hash,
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

-- Adds `space.field` to the set `is_erased` for each field that is listed as `removed`, and is still stored.
local function add_pending_erasures(is_erased, space)
    local box_space = box.space[space.name]
    if box_space == nil or space.conflict ~= nil then
        return
    end

    local format = box_space:format()
    for _, name in ipairs(space.removed or {}) do
        if binding.find_field(format, name) ~= nil then
            is_erased[('%s.%s'):format(space.declared_name, name)] = true
        end
    end
end

-- Returns `space.field` for each field, and the name of each space, that this leader has erased since its start, or will erase.
release.erasures = steps.on_leader(function()
    local is_erased = table.copy(alterations.erased)
    for _, space in pairs(spaces.declared()) do
        add_pending_erasures(is_erased, space)
    end
    for name in pairs(space_drops.dropped) do
        is_erased[name] = true
    end
    for _, space in ipairs(space_drops.find_pending().spaces) do
        is_erased[space.declared_name] = true
    end
    return setmetatable(entries.sorted_keys(is_erased), {__serialize = 'seq'})
end)

-- Stores {id, hash} of a release. Gateways see the announcement in the status of the leader, and reload.
release.announce = steps.on_leader(function(announcement)
    retired.reinstate(announcement)
    stored.announce(announcement)
    return true
end)

-- Ends the release of `request.variant`: the nodes refuse the earlier rules from now on, except for those of `request.in_use`. Returns
-- the gateways that have missed the release, as far as they are still connected; or nil if this leader has another file.
release.retire_others = steps.writing_on_leader(function(request)
    if request.variant ~= own_file.variant or not preparation.is_done() then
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

-- Waits until this node has replicated up to the WAL position of another node.
function release.wait_for_position(position)
    local function has_caught_up()
        local replicated_lsn = box.info.vclock[position.id] or 0
        return replicated_lsn >= position.lsn
    end
    steps.wait_until(has_caught_up, TIMEOUT_SECONDS, 'replication takes more than %d s')
end

return release
