-- records.diagnosis(): the configuration and state of this node, for `employee-gateway check`. Changes nothing.
local clock = require('clock')
local expiry = require('records.expiry.expiry')
local key_sequences = require('records.catalog.key_sequences')
local leadership = require('replicaset.leadership')
local ownership = require('records.catalog.ownership')
local pending_reasons = require('records.rebuild.pending_reasons')
local problems = require('records.declaration.problems')
local process = require('replicaset.process')
local public_role = require('records.schema.public_role')
local rebuild_progress = require('records.rebuild.progress')
local schema = require('records.schema.schema')
local shard = require('records.sharding.shard')
local spaces = require('records.catalog.spaces')
local trusted_clock = require('replicaset.trusted_clock')
local withheld_spaces = require('records.releases.withheld_spaces')

-- The privileges of a user, including those of its roles: a list of {privileges, object, name}.
local function privileges_of(user)
    local found = {}
    -- Reported separately: other applications can need its privileges.
    local seen = {public = true}
    local function collect(list)
        for _, grant in ipairs(list) do
            local privileges, object, name = unpack(grant)
            if object ~= 'role' then
                table.insert(found, {privileges = privileges, object = object, name = tostring(name)})
            elseif not seen[name] then
                seen[name] = true
                collect(box.schema.role.info(name))
            end
        end
    end
    collect(box.schema.user.info(user))
    return found
end

-- The spaces whose rows must not be lost: {name, is_synchronous}.
local function durable_spaces()
    local list = {}
    local names = {ownership.requests_name()}
    for name, space in pairs(spaces.declared()) do
        -- For an existing space, the problems of the schema say what it lacks.
        names[#names + 1] = not ownership.is_existing(space) and name or nil
    end
    table.sort(names)
    for _, name in ipairs(names) do
        local space = box.space[name]
        if space ~= nil then
            -- On Tarantool 2.6, tarantool2/commitment.lua makes every write wait for a majority.
            local is_synchronous = not leadership.has_synchronous_spaces() or space.is_sync
            table.insert(list, {name = name, is_synchronous = is_synchronous})
        end
    end
    return list
end

-- The writable spaces of other programs whose new rows must bring their ids: {space, statement}.
local function missing_sequences()
    local list = {}
    for name, space in pairs(spaces.catalog().served) do
        local statement = space.is_existing and not space.is_read_only and key_sequences.find_missing(space)
        if statement then
            table.insert(list, {space = name, statement = statement})
        end
    end
    table.sort(list, function(a, b) return a.space < b.space end)
    return list
end

-- True if Tarantool 3 is newer than its system spaces. It tells that only by an alert.
local function needs_schema_upgrade()
    local alerts = leadership.has_synchronous_spaces() and require('config'):info().alerts or {}
    for _, alert in ipairs(alerts) do
        if alert.message:find('box.schema.upgrade()', 1, true) then
            return true
        end
    end
    return false
end

local function diagnosis()
    local user = box.session.user()
    return {
        status = 'ok',
        -- Wall clock, in seconds since 1970.
        time = clock.time(),
        clock = trusted_clock.report(),
        user = user,
        rights = privileges_of(user),
        -- Privileges that every user has, even without a login.
        public_rights = public_role.excess_privileges(),
        spaces = durable_spaces(),
        schema = {version = schema.version, stored = schema.stored_version(), problems = problems.texts(schema.problems())},
        missing_sequences = missing_sequences(),
        sharding_conflict = shard.conflict(),
        untested_config_version = withheld_spaces.find_untested_version(),
        expiry = expiry.report(),
        rebuild = rebuild_progress.report(),
        pending_constraints = pending_reasons.report(),
        fencing = leadership.fencing(),
        quorum = box.info.synchro and box.info.synchro.quorum,
        replication_timeout = box.cfg.replication_timeout,
        election_timeout = leadership.election_timeout(),
        net_msg_max = box.cfg.net_msg_max,
        wal_mode = box.cfg.wal_mode,
        needs_schema_upgrade = needs_schema_upgrade(),
        lacks_start_hook = leadership.has_synchronous_spaces() and not process.has_start_hook,
    }
end

return diagnosis
