-- Gives the data of a backup the names, UUIDs and passwords of another replica set: `Target` in src/admin/backup/targets.ts.
-- Each host runs this by itself, and all must arrive at the same rows and vclock: the writes depend only on backup and target.
local context = require('tarantool2.context')
local credentials = require('tarantool2.credentials')
local entries = require('records.declaration.entries')
local uuid = require('uuid')
local word_indexes = require('records.catalog.word_indexes')

local new_replica_set = {}

local IS_TARANTOOL_3 = not _TARANTOOL:startswith('2.')

local function row_of(id, member)
    return box.tuple.new({id, member.uuid, IS_TARANTOOL_3 and member.name or nil})
end

-- Tarantool refuses these changes later. The node that wrote the snapshot becomes the first member.
local function rename_during_recovery(target)
    local values = {cluster = target.uuid, replicaset_uuid = target.uuid, replicaset_name = target.name}
    box.space._schema:before_replace(function(_, row)
        return row and values[row[1]] and box.tuple.new({row[1], values[row[1]]}) or row
    end)
    box.space._cluster:before_replace(function(_, row)
        return row_of(row[1], row[2] == target.source and target.members[1] or {uuid = uuid.str()})
    end)
end

-- This begins a term, in which the indexes of words stay valid.
local function become_writable()
    local are_words_valid = word_indexes.stored_term() == box.info.synchro.queue.term
    box.ctl.promote()
    if are_words_valid then
        box.space._schema:replace({word_indexes.TERM, box.info.synchro.queue.term})
    end
end

local function replace_members(members)
    local cluster = box.space._cluster
    cluster:before_replace(nil, cluster:before_replace()[1])
    for _, row in ipairs(cluster:select()) do
        if row[1] ~= box.info.id then
            cluster:delete(row[1])
        end
    end
    for i = 2, #members do
        cluster:insert(row_of(i <= box.info.id and i - 1 or i, members[i]))
    end
    -- Former members would keep all logs from being removed.
    for _, row in ipairs(box.space._gc_consumers and box.space._gc_consumers:select() or {}) do
        box.space._gc_consumers:delete(row[1])
    end
end

-- The first leader grants the rest. The nodes must log in to each other to elect it.
local function store_logins(users, replicator)
    for _, name in ipairs(entries.sorted_keys(users)) do
        local roles = name == replicator and {'replication'} or nil
        credentials.ensure({[name] = {password = users[name].password, roles = roles}})
    end
    for _, row in ipairs(IS_TARANTOOL_3 and {} or box.space._func:select()) do
        if row.name:startswith('election.') then
            credentials.ensure_peer_functions(replicator, {row.name})
        end
    end
end

-- A bucket that has left names its receiver until vshard has removed its rows.
local function rename_receivers(shards)
    for _, row in ipairs(box.space._bucket and box.space._bucket.index.status:select('sent') or {}) do
        box.space._bucket:update(row[1], {{'=', 3, shards[row[3]] or row[3]}})
    end
end

-- Call before box.cfg(). Returns the function to call after it.
function new_replica_set.begin(target)
    local users = context.fill(target.logins).users
    box.ctl.on_schema_init(function() rename_during_recovery(target) end)
    return function()
        if IS_TARANTOOL_3 then
            become_writable()
            box.space._schema:replace({'replicaset_name', target.name})
        end
        replace_members(target.members)
        store_logins(users, target.logins.replicator)
        rename_receivers(target.shards)
    end
end

return new_replica_set
