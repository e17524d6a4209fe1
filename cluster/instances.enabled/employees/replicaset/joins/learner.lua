-- Adds this node to a replica set so that it counts for the quorum only when it can confirm writes (Tarantool 3).
--
-- Tarantool's own join registers a node before it builds its indexes and its first snapshot. Here, a node has three states:
--
--   learner     An anonymous replica: it copies the data and catches up. It has no vote, and its death affects no other node.
--   registered  It has an id in `_cluster`, and confirms writes. It may vote, but is no candidate: its own quorum rises only when
--               it has the commit of its registration, and the name follows that commit in the log.
--   named       An ordinary member.
--
-- No quorum is ever set: every node computes it from `_cluster`. So the leader can be of any version.
--
-- A learner does not listen. Members cannot replicate from it, and a leader that tried so in a reload would become a read-only orphan.
local bootstrap = require('replicaset.bootstrap')
local clock = require('clock')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local load_progress = require('replicaset.load_progress')
local log = require('log')
local memory_limit = require('replicaset.memory_limit')
local net_box = require('net.box')
local process = require('replicaset.process')
local socket = require('socket')
local unfinished_join = require('replicaset.joins.unfinished_join')
local uri = require('uri')

local learner = {}

local POLL_SECONDS = 0.005
local RETRY_SECONDS = 0.25
-- A learner registers when it is at most this far behind the leader. Writes can then wait as long for it.
local MAX_LAG_SECONDS = 0.25
-- A learner that is behind, and gets no row for this long, exits. Its next start copies again if the leader's log has a gap.
local STUCK_AFTER_SECONDS = 60
-- A request to the leader takes milliseconds, unless that leader has failed or lost its quorum.
local REQUEST_TIMEOUT_SECONDS = 10
-- A new member cannot vote while it waits for absent nodes, such as other learners. Tarantool connects to them later.
local CONNECT_TIMEOUT_SECONDS = 1
-- Tarantool ends a fiber that has not yielded for a second.
local LOAD_SLICE_SECONDS = 60
-- The roles of other programs can expect a member when they are loaded.
local IS_OWN_ROLE = {['roles.records'] = true, ['roles.failover'] = true}

---@class DataDirectories
---@field snapshots string
---@field logs string

---@class NodeStart
---@field options table the options of box.cfg() that config.yaml results in
---@field nodes {uri: string}[] all nodes of config.yaml
---@field directories DataDirectories
---@field roles string[]

---@class Membership
---@field members table[] the rows of the leader's `_cluster`
---@field is_founded boolean false while the replica set is being founded

---@param condition fun(): boolean
---@param seconds number
---@return boolean is_met
local function wait_until(condition, seconds)
    local deadline = clock.monotonic() + seconds
    while not condition() and clock.monotonic() < deadline do
        fiber.sleep(POLL_SECONDS)
    end
    return condition()
end

-- Like any node that has not joined, this one waits for as long as there is no leader.
---@param nodes {uri: string}[]
---@return {uri: string} leader
---@return table<integer, integer> vclock
local function wait_for_leader(nodes)
    local report_at = clock.monotonic()
    while true do
        local found = bootstrap.survey(nodes)
        if found.leader ~= nil then
            return found.leader, found.leader_vclock
        end
        if clock.monotonic() >= report_at then
            log.warn('Joining: waiting for a leader. Missing nodes: %s', table.concat(found.missing, ', '))
            report_at = clock.monotonic() + bootstrap.REPORT_INTERVAL
        end
        fiber.sleep(RETRY_SECONDS)
    end
end

-- Calls `fn` with the leader's space `_cluster`, which the user of replication may write, and with all spaces. Returns what pcall() does.
---@param leader {uri: string}
---@param fn fun(members: table, spaces: table): any
---@return boolean has_succeeded
---@return any result
local function use_members(leader, fn)
    local address = uri.parse(leader)
    local connection = net_box.connect(leader, {
        user = address.login,
        password = address.password,
        wait_connected = REQUEST_TIMEOUT_SECONDS,
    })
    local has_succeeded = false
    local result = connection.error or 'No reply'
    if connection.state == 'active' then
        has_succeeded, result = pcall(fn, connection.space._cluster, connection.space)
    end
    connection:close()
    return has_succeeded, result
end

---@param listen table? the option of box.cfg()
---@return boolean
local function can_listen(listen)
    for _, address in ipairs(uri.parse_many(listen) or {}) do
        local server = socket.tcp_server(address.host or '0.0.0.0', address.service, function() end)
        if server == nil then
            return false
        end
        server:close()
    end
    return true
end

-- False while a replica set is being founded: it has nothing to copy, and no client writes yet.
---@param spaces table
---@return boolean
local function has_synchronous_space(spaces)
    for _, space in pairs(spaces) do
        if space.is_sync and not space.name:startswith('_') then
            return true
        end
    end
    return false
end

-- Returns nil, and logs why, if the leader does not reply.
---@param leader {uri: string}
---@return Membership?
function learner.read_membership(leader)
    local has_reply, reply = use_members(leader, function(members, spaces)
        return {members = members:select({}, {timeout = REQUEST_TIMEOUT_SECONDS}), is_founded = has_synchronous_space(spaces)}
    end)
    if not has_reply then
        log.warn('The leader has not listed its members, so writes can pause while this node joins: %s', reply)
        return nil
    end
    return reply
end

-- True if this node, which has no data, is an additional member. Otherwise Tarantool's own join is the right one: a node that
-- replaces a member does not change the quorum, and a wrong configuration is refused there before the registration.
---@param start NodeStart
---@param membership Membership
---@return boolean
function learner.is_needed(start, membership)
    local options = start.options
    local is_voter = options.instance_name ~= nil and options.election_mode ~= nil and options.election_mode ~= 'off'
    if not is_voter or options.bootstrap_strategy ~= 'auto' or not unfinished_join.CAN_RESUME then
        return false
    end

    for _, member in ipairs(membership.members) do
        if member[2] == options.instance_uuid or member[3] == options.instance_name then
            return false
        end
    end
    return membership.is_founded and #membership.members <= #start.nodes and can_listen(options.listen)
end

---@param start NodeStart
---@param leader {uri: string}
---@return table
local function build_learner_options(start, leader)
    local options = table.copy(start.options)
    options.listen = nil
    options.read_only = true
    options.election_mode = 'off'
    options.replication_anon = true
    options.replication = {leader}
    return options
end

-- Runs the first box.cfg() through `configure`. With a name, Tarantool would register at once.
---@param configure fun(options: table, directory: string?)
---@param options table
---@param directory string?
local function start_without_name(configure, options, directory)
    options.instance_name = nil
    -- box.cfg() takes missing options from the environment.
    local variable = os.getenv('TT_INSTANCE_NAME')
    os.setenv('TT_INSTANCE_NAME', nil)
    configure(options, directory)
    os.setenv('TT_INSTANCE_NAME', variable)
end

---@param vclock table<integer, integer>
---@return boolean
local function has_reached(vclock)
    local own = box.info.vclock
    for id, lsn in pairs(vclock) do
        -- Component 0 counts the rows that are not replicated.
        if id ~= 0 and (own[id] or 0) < lsn then
            return false
        end
    end
    return true
end

-- The registration must not begin while the upstream reconnects. That connection would ask for it too, and Tarantool would close
-- the connection before the reply.
---@return boolean
local function is_following()
    for _, replica in pairs(box.info.replication) do
        if replica.upstream ~= nil and replica.upstream.status == 'follow' then
            return true
        end
    end
    return false
end

-- Follows whichever node leads, until this node is close behind it. Returns that leader.
---@param nodes {uri: string}[]
---@return {uri: string}
local function catch_up(nodes)
    local idle_seconds = 0
    while idle_seconds < STUCK_AFTER_SECONDS do
        local leader, vclock = wait_for_leader(nodes)
        local signature = box.info.signature
        if box.cfg.replication[1].uri ~= leader.uri then
            box.cfg({replication = {leader}})
        elseif wait_until(function() return has_reached(vclock) and is_following() end, MAX_LAG_SECONDS) then
            return leader
        end
        if box.info.signature == signature then
            idle_seconds = idle_seconds + MAX_LAG_SECONDS
        else
            idle_seconds = 0
        end
    end
    error(('This node cannot join: no row has arrived for %d s. See the errors above, and start it again'):format(idle_seconds), 0)
end

---@param leader {uri: string}
local function register(leader)
    local deadline = clock.monotonic() + STUCK_AFTER_SECONDS
    -- Tarantool would wait forever for a leader that has died.
    local stop_watching = fibers.loop('learner', function()
        fiber.sleep(REQUEST_TIMEOUT_SECONDS)
        -- A restart can lose the registration, so a leader that is only slow gets more time.
        if bootstrap.survey({leader}).leader == nil or clock.monotonic() > deadline then
            process.restart('continue the join: the leader has not completed the registration')
        end
    end)
    fibers.finally(stop_watching, box.cfg, {replication_anon = false})
end

-- Raises an error if the leader has stored a registration that this node has not: Tarantool neither repeats it nor sends further
-- rows. The copy stays unusable after `expel`, because this node would replay the registration, and take an id that is free again.
---@param start NodeStart
---@param leader {uri: string}
---@param uuid string
local function refuse_lost_registration(start, leader, uuid)
    local has_reply, reply = use_members(leader, function(members)
        return members.index.uuid:get(uuid, {timeout = REQUEST_TIMEOUT_SECONDS})
    end)
    if not has_reply then
        error(('The leader has not listed its members: %s. Start this node again'):format(reply), 0)
    end
    if reply ~= nil then
        local reason = ('The registration of this node was interrupted. Remove it from config.yaml, '
            .. 'run `employee-gateway expel %d` once, and add it again with an empty data directory. '
            .. 'If writes have stopped, see "Start from one node" in docs/backup.md'):format(reply[1])
        unfinished_join.abandon(start.directories.snapshots, start.options.instance_name, reason)
        error(reason, 0)
    end
end

-- Writes the name on the leader. box.cfg() would stop replication to do that, and then wait behind writes that need this node.
---@param leader {uri: string}
---@param name string
---@return boolean has_name
local function request_name(leader, name)
    local function has_name()
        return box.info.name == name
    end
    local is_stored, err = use_members(leader, function(members)
        local request = members.index.uuid:update(box.info.uuid, {{'=', 3, name}}, {is_async = true})
        wait_until(function() return has_name() or request:is_ready() end, REQUEST_TIMEOUT_SECONDS)
        if not has_name() then
            local row, problem = request:result()
            assert(row, problem or 'this node is no member. Start it with an empty data directory')
        end
    end)
    if not is_stored then
        log.warn('Joining: the leader has not stored the name of this node: %s', err)
    end
    if not wait_until(has_name, RETRY_SECONDS) then
        return false
    end
    -- At once: until then, an upstream that reconnects would ask for the removal of the name.
    box.cfg({instance_name = name})
    return true
end

---@param start NodeStart
local function wait_for_name(start)
    repeat
        local leader = wait_for_leader(start.nodes)
    until request_name(leader, start.options.instance_name)
end

---@param options table
local function connect_as_voter(options)
    box.cfg({election_mode = 'voter', replication_connect_timeout = CONNECT_TIMEOUT_SECONDS})
    box.cfg({listen = options.listen, replication = options.replication})
    box.cfg({replication_connect_timeout = options.replication_connect_timeout})
end

-- Loading the modules does not yield. On a busy host, a member would miss its heartbeats meanwhile, and the leader could resign.
---@param roles string[]
local function load_roles(roles)
    fiber.extend_slice(LOAD_SLICE_SECONDS)
    for _, role in ipairs(roles) do
        if IS_OWN_ROLE[role] then
            require(role)
        end
    end
    -- Updates the time of the event loop, from which the next timeouts count.
    fiber.sleep(POLL_SECONDS)
end

-- Takes a learner through the other two states.
---@param start NodeStart
local function become_member(start)
    log.info('Joining: this node has the data, and catches up with the leader')
    load_roles(start.roles)
    local leader = catch_up(start.nodes)
    register(leader)
    local has_name = request_name(leader, start.options.instance_name)
    -- Also without a name: if the leader has failed, the next one can need this vote.
    connect_as_voter(start.options)
    if not has_name then
        wait_for_name(start)
    end
end

---@param start NodeStart
local function finish(start)
    box.cfg({election_mode = start.options.election_mode, read_only = false})
    unfinished_join.finish(start.directories.snapshots, start.options.instance_name)
end

-- The first box.cfg() of a node without data. Returns when the node is a member.
---@param start NodeStart
---@param leader {uri: string}
function learner.join(start, leader)
    unfinished_join.mark(start.directories.snapshots, start.options.instance_name)
    local stop_serving = load_progress.serve(start.options.listen)
    start_without_name(box.cfg, build_learner_options(start, leader))
    stop_serving()
    become_member(start)
    finish(start)
end

-- The first box.cfg() of a node that was stopped in join(), after the copy. Returns when the node is a member.
---@param start NodeStart
function learner.resume(start)
    local directory = start.directories.snapshots
    local progress = unfinished_join.read_progress(start.directories)
    if progress.has_name then
        memory_limit.load_data(start.options, directory)
    elseif progress.id ~= nil then
        local options = table.copy(start.options)
        options.election_mode = 'voter'
        start_without_name(memory_limit.load_data, options, directory)
        wait_for_name(start)
    else
        unfinished_join.refuse_if_abandoned(directory, start.options.instance_name)
        local leader = wait_for_leader(start.nodes)
        refuse_lost_registration(start, leader, progress.uuid)
        local stop_serving = load_progress.serve(start.options.listen)
        start_without_name(memory_limit.load_data, build_learner_options(start, leader), directory)
        stop_serving()
        become_member(start)
    end
    finish(start)
end

return learner
