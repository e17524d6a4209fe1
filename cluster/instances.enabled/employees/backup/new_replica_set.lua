-- Gives the data of a backup the names, UUIDs and passwords of another replica set: `RestoreTarget` in src/admin/backup/targets.ts.
-- Each host runs this by itself, and all must arrive at the same rows and vclock: the writes depend only on backup and target.
local archive_mark = require('records.storage.archive_mark')
local context = require('tarantool2.context')
local credentials = require('tarantool2.credentials')
local entries = require('records.declaration.entries')
local task_pause = require('records.tasks.pause')
local uuid = require('uuid')

local new_replica_set = {}

local IS_TARANTOOL_3 = not _TARANTOOL:startswith('2.')

-- Positions in the rows of system spaces. KEY is the primary key in each of them.
local KEY = 1
local CLUSTER_UUID = 2
local BUCKET_DESTINATION = 3

-- Builds the row of `_cluster` that registers a member. Only Tarantool 3 stores the name.
local function build_cluster_row(id, member)
    if IS_TARANTOOL_3 then
        return box.tuple.new({id, member.uuid, member.name})
    end
    return box.tuple.new({id, member.uuid})
end

-- Sets triggers that replace names and UUIDs while the snapshot loads, because Tarantool refuses these changes later.
local function rename_during_recovery(target)
    -- By the key in `_schema`. Tarantool 2 stores the UUID of the replica set as `cluster`, and Tarantool 3 as `replicaset_uuid`.
    local new_values = {cluster = target.uuid, replicaset_uuid = target.uuid, replicaset_name = target.name}
    box.space._schema:before_replace(function(_, row)
        local new_value = row and new_values[row[KEY]]
        if new_value then
            return box.tuple.new({row[KEY], new_value})
        end
        return row
    end)

    -- The node that wrote the snapshot, `target.source`, becomes the first member. The other former members stay registered until
    -- replace_members() deletes them. Meanwhile they have random UUIDs, which cannot collide with the UUID of a new member.
    box.space._cluster:before_replace(function(_, row)
        if row[CLUSTER_UUID] == target.source then
            return build_cluster_row(row[KEY], target.members[1])
        end
        return build_cluster_row(row[KEY], {uuid = uuid.str()})
    end)
end

-- Deletes the former members, and registers the new members. This process is already registered as members[1].
local function replace_members(members)
    local cluster = box.space._cluster
    -- Removes the trigger of rename_during_recovery().
    local recovery_trigger = cluster:before_replace()[1]
    cluster:before_replace(nil, recovery_trigger)

    for _, row in ipairs(cluster:select()) do
        if row[KEY] ~= box.info.id then
            cluster:delete(row[KEY])
        end
    end

    -- The other members get the ids from 1 upwards, skipping the id of this process.
    local next_id = 1
    for i = 2, #members do
        if next_id == box.info.id then
            next_id = next_id + 1
        end
        cluster:insert(build_cluster_row(next_id, members[i]))
        next_id = next_id + 1
    end
end

-- Deletes the replication positions of the former members. Tarantool would otherwise keep all write-ahead logs for these members.
local function delete_log_consumers()
    local consumers = box.space._gc_consumers
    if consumers == nil then
        return
    end
    for _, row in ipairs(consumers:select()) do
        consumers:delete(row[KEY])
    end
end

-- Stores the passwords, and the privileges that the nodes need to elect their first leader. That leader grants all other privileges.
-- `replicator` is the name of the user with which the nodes log in to each other.
local function store_logins(users, replicator)
    for _, name in ipairs(entries.sorted_keys(users)) do
        local user = {password = users[name].password}
        if name == replicator then
            user.roles = {'replication'}
        end
        credentials.ensure({[name] = user})
    end

    -- On Tarantool 2.6, the election runs through stored functions.
    if not IS_TARANTOOL_3 then
        for _, row in ipairs(box.space._func:select()) do
            if row.name:startswith('election.') then
                credentials.ensure_peer_functions(replicator, {row.name})
            end
        end
    end
end

-- Renames the shards in the buckets that were sent away. Such a bucket names its destination until vshard has removed its rows.
local function rename_bucket_destinations(new_shard_names)
    local bucket_space = box.space._bucket
    if bucket_space == nil then
        return
    end
    for _, row in ipairs(bucket_space.index.status:select('sent')) do
        local former_name = row[BUCKET_DESTINATION]
        local new_name = new_shard_names[former_name] or former_name
        bucket_space:update(row[KEY], {{'=', BUCKET_DESTINATION, new_name}})
    end
end

-- Begins the conversion; must be called before box.cfg(). Returns the function that completes the conversion after box.cfg().
function new_replica_set.begin(target)
    -- Reads the passwords that config.yaml takes from files and from the environment.
    local users = context.fill(target.logins).users
    box.ctl.on_schema_init(function() rename_during_recovery(target) end)

    return function()
        if IS_TARANTOOL_3 then
            box.ctl.promote()
            box.space._schema:replace({'replicaset_name', target.name})
            box.space._schema:replace({archive_mark.ORIGIN_KEY, target.origin})
        end
        replace_members(target.members)
        delete_log_consumers()
        store_logins(users, target.logins.replicator)
        rename_bucket_destinations(target.shards)
        task_pause.begin()
    end
end

return new_replica_set
