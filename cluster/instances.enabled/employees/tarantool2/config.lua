-- Reads the part of Tarantool 3's config.yaml that this application needs.
local digest = require('digest')
local fio = require('fio')
local fun = require('fun')
local yaml = require('yaml')
local context = require('tarantool2.context')
local default_options = require('replicaset.default_options')
local options = require('tarantool2.options')
local sources = require('tarantool2.sources')

local config = {}

-- Lists are replaced, also by an empty one.
local function is_list(value)
    return #value > 0 or (getmetatable(value) or {}).__serialize == 'seq'
end

local function merge(base, over)
    if type(base) ~= 'table' or type(over) ~= 'table' or is_list(over) then
        return over == nil and base or over
    end
    local result = {}
    for key, value in pairs(base) do
        result[key] = value
    end
    for key, value in pairs(over) do
        result[key] = merge(result[key], value)
    end
    return result
end

local function read(path)
    local file, err = fio.open(path, {'O_RDONLY'})
    if file == nil then
        error(('Cannot read the cluster configuration %s: %s'):format(path, err), 0)
    end
    local text = file:read()
    file:close()
    local done, document = pcall(yaml.decode, text)
    if not done or type(document) ~= 'table' then
        error(('%s is not valid YAML: %s'):format(path, document), 0)
    end
    return sources.resolve(document, merge)
end

-- Replaces `{{ instance_name }}` and the like in Tarantool's own options. The settings of roles and applications have no variables.
local function fill(scope, variables)
    local roles_cfg = scope.roles_cfg
    scope.groups, scope.roles_cfg, scope.app = nil, nil, nil
    local filled = context.fill(context.replace(scope, '', variables, 'Unknown variable %s in the configuration'))
    filled.roles_cfg = roles_cfg
    return filled
end

-- Merges the settings of the four scopes; the narrower scope has priority. Also returns the replica set and its name.
local function scope_of(document, wanted)
    for group_name, group in pairs(options.get(document, 'groups') or {}) do
        for replicaset_name, replicaset in pairs(options.get(group, 'replicasets') or {}) do
            for name, instance in pairs(options.get(replicaset, 'instances') or {}) do
                if name == wanted then
                    if instance ~= nil and type(instance) ~= 'table' then
                        error(('the instance %s must be a map: {} if it has no options'):format(name), 0)
                    end
                    local scope = merge(merge(merge(document, group), replicaset), instance)
                    options.check(scope)
                    local names = {instance_name = name, replicaset_name = replicaset_name, group_name = group_name}
                    return fill(scope, names), replicaset, replicaset_name
                end
            end
        end
    end
    error(('No instance is named %s: use a name under `groups` in the configuration'):format(wanted), 0)
end

-- Derived from names, so that all nodes know the UUIDs of all members. Also in src/admin/backup/targets.ts.
local function uuid_of(...)
    local hex = digest.md5_hex(table.concat({...}, '/'))
    return ('%s-%s-4%s-a%s-%s'):format(hex:sub(1, 8), hex:sub(9, 12), hex:sub(14, 16), hex:sub(18, 20), hex:sub(21, 32))
end

local function is_unix_socket(uri)
    return uri:match('^unix/') or uri:match('^%.*/')
end

-- Tarantool 2.6 listens on one address: the one that others use, if none is advertised. Unix sockets are for this machine only.
local function listen_of(iproto, is_advertised)
    local first
    for _, entry in ipairs(iproto.listen) do
        local uri = tostring(entry.uri)
        if not is_unix_socket(uri) then
            first = first or uri
            if is_advertised or not (uri:match('^0%.0%.0%.0:') or uri:match('^%[::%]:') or uri:match('^%*:')) then
                return uri
            end
        end
    end
    return first or error('iproto.listen has no address such as 127.0.0.1:3301', 0)
end

-- The address for peers, and the one to listen on. Tarantool 2.6 parses IPv6 only in lower case.
local function uris_of(document, name)
    local iproto = scope_of(document, name).iproto
    local peer = iproto.advertise.peer.uri
    local advertised = peer and not is_unix_socket(tostring(peer)) and peer or iproto.advertise.client
    local listen = listen_of(iproto, advertised ~= nil)
    return tostring(advertised or listen):lower(), listen:lower()
end

-- Tarantool 2.6 takes the login of a peer only as part of a URI, and would log one that it misreads with the password.
local function password_of(users, login)
    local password = users[login].password
    local parsed = require('uri').parse(('%s:%s@host:1'):format(login, password or ''))
    if password ~= nil and (parsed == nil or parsed.password ~= tostring(password)) then
        error(('Tarantool 2.6 needs the password of %s in a URI: remove characters such as @ / : # ? and spaces'):format(login), 0)
    end
    return password
end

local function directory(variable, name)
    return os.getenv(variable) or fio.pathjoin(fio.abspath('var/lib'), name)
end

local function members_of(document, replicaset, replicaset_name)
    local members = {}
    for name in pairs(replicaset.instances) do
        table.insert(members, {
            name = name,
            uri = (uris_of(document, name)),
            uuid = uuid_of(replicaset_name, name),
        })
    end
    table.sort(members, function(a, b) return a.name < b.name end)
    return members
end

local function is_storage(scope)
    return fun.index('storage', options.get(scope, 'sharding.roles') or {}) ~= nil
end

-- Returns nil for a replica set that is no storage.
local function shard_of(document, replicaset)
    local shard
    for name in pairs(options.get(replicaset, 'instances') or {}) do
        local scope = scope_of(document, name)
        if is_storage(scope) then
            local login = (scope.iproto.advertise.sharding or scope.iproto.advertise.peer).login
            local password = password_of(scope.credentials.users, login)
            shard = shard or {weight = scope.sharding.weight or 1, replicas = {}}
            shard.replicas[name] = {uri = ('%s:%s@%s'):format(login, password, uris_of(document, name))}
        end
    end
    return shard
end

-- The argument of vshard.storage.cfg().
local function sharding_of(document, scope)
    local shards = {}
    for _, group in pairs(document.groups) do
        for name, replicaset in pairs(options.get(group, 'replicasets') or {}) do
            shards[name] = shard_of(document, replicaset)
        end
    end
    return merge({bucket_count = 3000, sharding = shards}, scope.sharding)
end

local function names_of(members)
    local names = {}
    for _, member in ipairs(members) do
        names[member.uuid] = member.name
    end
    return names
end

-- Returns the configuration of the instance `name`. Raises a message that says what is wrong.
function config.load(path, name)
    local document = read(path)
    local configured, replicaset, replicaset_name = scope_of(document, name)
    local scope = merge(default_options.of(configured), configured)
    local members = members_of(document, replicaset, replicaset_name)
    local users = scope.credentials.users
    local login = scope.iproto.advertise.peer.login
    local replication = scope.replication or {}
    local _, listen = uris_of(document, name)
    return {
        name = name,
        uuid = uuid_of(replicaset_name, name),
        replicaset_uuid = uuid_of(replicaset_name),
        listen = listen,
        members = members,
        sharding = is_storage(scope) and sharding_of(document, scope) or nil,
        -- {uuid -> name}
        names = names_of(members),
        -- The variable is set to 1 after a majority has lost its data: docs/backup.md.
        quorum = tonumber(os.getenv('TT_REPLICATION_SYNCHRO_QUORUM')) or math.floor(#members / 2) + 1,
        users = users,
        login = login,
        password = password_of(users, login),
        timeout = replication.timeout or 1,
        election_timeout = replication.election_timeout or 5,
        readahead = scope.iproto.readahead,
        net_msg_max = scope.iproto.net_msg_max or 768,
        memtx_memory = scope.memtx and scope.memtx.memory or 268435456,
        memtx_max_tuple_size = scope.memtx and scope.memtx.max_tuple_size or 1048576,
        wal_mode = scope.wal and scope.wal.mode or 'write',
        snapshot_wal_size = scope.snapshot and scope.snapshot.by and scope.snapshot.by.wal_size,
        roles = scope.roles or {},
        roles_cfg = scope.roles_cfg or {},
        wal_dir = directory('TT_WAL_DIR', name),
        snapshot_dir = directory('TT_SNAPSHOT_DIR', name),
        vinyl_dir = directory('TT_VINYL_DIR', name),
        pid_file = os.getenv('TT_PROCESS_PID_FILE') or fio.abspath(fio.pathjoin('var/run', name, 'tarantool.pid')),
        -- Relative: Tarantool parses it as a URI, which the name of the working directory may not fit.
        console_socket = os.getenv('TT_CONSOLE_SOCKET')
            or fio.pathjoin('./var/run', name, 'tarantool.control'),
    }
end

return config
