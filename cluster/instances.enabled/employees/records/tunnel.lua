-- Relays bytes between a gateway and another member of this replica set that the gateway cannot reach.
--
-- The gateway logs in at that member through the tunnel, so this node lends it no privilege. A session has at most one
-- tunnel, which closes with it. Bytes travel as Base64, because Tarantool 2.6 cannot reply with a binary value.
local digest = require('digest')
local errno = require('errno')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local members = require('replicaset.members')
local socket = require('socket')
local uri = require('uri')

-- A gateway needs two tunnels. Each tunnel takes two file descriptors and one request of `net_msg_max`.
local MAX_TUNNELS = 200
-- The most bytes in one call; this node buffers no more than that. Encoding them takes less than 3 ms.
local MAX_CHUNK = 256 * 1024
local MAX_ENCODED_CHUNK = 4 * math.ceil(MAX_CHUNK / 3)
local CONNECT_TIMEOUT_SECONDS = 0.5
-- How long a read or a write waits for the socket.
local MAX_WAIT_SECONDS = 5
-- A gateway always has a read in flight, so a tunnel without a call for this long has lost its gateway.
local MAX_IDLE_SECONDS = 2 * MAX_WAIT_SECONDS

---@class Tunnel
---@field socket table|nil nil while it connects, and after it has closed
---@field called_at number fiber.clock() at the start of the last call
---@field running table<string, boolean> the actions that have a call in flight
---@field closed userdata a fiber.cond that is signaled when the tunnel closes

---@class TunnelRequest
---@field op 'tunnel'
---@field action 'open'|'read'|'write'
---@field to string|nil for `open`: the name of a member
---@field bytes string|nil for `write`: Base64

---@type table<number, Tunnel> by the id of the session
local tunnels = {}
local tunnel_count = 0

local function build_rejection(message)
    return {status = 'rejected', code = 'TUNNEL_FAILED', message = message}
end

local function close(session)
    local tunnel = tunnels[session]
    if tunnel == nil then
        return
    end
    tunnels[session] = nil
    tunnel_count = tunnel_count - 1
    tunnel.closed:broadcast()
    local connection = tunnel.socket
    tunnel.socket = nil
    if connection ~= nil then
        -- Also wakes the calls that wait for the socket.
        connection:close()
    end
end

local function close_with_session()
    close(box.session.id())
end

---@param tunnel Tunnel
local function close_when_idle(session, tunnel)
    while tunnels[session] == tunnel do
        local time_left = tunnel.called_at + MAX_IDLE_SECONDS - fiber.clock()
        if time_left <= 0 then
            close(session)
        else
            tunnel.closed:wait(time_left)
            fiber.testcancel()
        end
    end
end

-- Returns the address of another member, or nil for an unknown name. A tunnel can lead only to the members in config.yaml.
local function find_address(name)
    for _, peer in ipairs(members.peers()) do
        if peer.name == name then
            return uri.parse(peer.uri)
        end
    end
    return nil
end

local is_watching_sessions = false

-- Creates the tunnel of a session, still without a socket. The tunnel closes with the session, or when it is idle.
---@return Tunnel
local function register_tunnel(session)
    if not is_watching_sessions then
        box.session.on_disconnect(close_with_session)
        is_watching_sessions = true
    end
    local tunnel = {called_at = fiber.clock(), running = {}, closed = fiber.cond()}
    tunnels[session] = tunnel
    tunnel_count = tunnel_count + 1
    fibers.start('tunnel', close_when_idle, session, tunnel)
    return tunnel
end

local function open(session, name)
    local address = find_address(name)
    if address == nil then
        return build_rejection('`to` must be the name of another member of this replica set')
    elseif tunnels[session] ~= nil then
        return build_rejection('This connection already has a tunnel')
    elseif tunnel_count >= MAX_TUNNELS then
        return build_rejection(('This node already has %d tunnels'):format(MAX_TUNNELS))
    end

    local tunnel = register_tunnel(session)
    local connection = socket.tcp_connect(address.host, address.service, CONNECT_TIMEOUT_SECONDS)
    if connection == nil then
        local reason = errno.strerror()
        close(session)
        return build_rejection(('No connection to %s: %s'):format(name, reason))
    elseif tunnels[session] ~= tunnel then
        -- The tunnel was closed while tcp_connect() yielded.
        connection:close()
        return build_rejection('The tunnel is closed')
    end

    if address.unix == nil then
        connection:setsockopt('tcp', 'TCP_NODELAY', true)
    end
    tunnel.socket = connection
    return {status = 'ok'}
end

local function would_block(connection)
    local code = connection:errno()
    return code == errno.EAGAIN or code == errno.EINTR
end

-- Replies as soon as the member has sent bytes, or with an empty string after MAX_WAIT_SECONDS.
---@param tunnel Tunnel
local function read(tunnel)
    tunnel.socket:readable(MAX_WAIT_SECONDS)
    if tunnel.socket == nil then
        return build_rejection('The tunnel is closed')
    end
    local bytes = tunnel.socket:sysread(MAX_CHUNK)
    if bytes == '' then
        return build_rejection('The node closed the connection')
    elseif bytes == nil and not would_block(tunnel.socket) then
        return build_rejection(tunnel.socket:error())
    end
    return {status = 'ok', bytes = digest.base64_encode(bytes or '', {nowrap = true})}
end

-- Replies with the number of bytes written, which is less than all if the member has not read them within MAX_WAIT_SECONDS.
---@param tunnel Tunnel
---@param request TunnelRequest
local function write(tunnel, request)
    if type(request.bytes) ~= 'string' or #request.bytes > MAX_ENCODED_CHUNK then
        return build_rejection(('`bytes` must be at most %d bytes in Base64'):format(MAX_CHUNK))
    end

    local bytes = digest.base64_decode(request.bytes)
    local deadline = fiber.clock() + MAX_WAIT_SECONDS
    local written = 0
    while written < #bytes and fiber.clock() < deadline do
        if tunnel.socket == nil then
            return build_rejection('The tunnel is closed')
        end
        local accepted = tunnel.socket:syswrite(bytes:sub(written + 1))
        if accepted ~= nil then
            written = written + accepted
        elseif would_block(tunnel.socket) then
            tunnel.socket:writable(deadline - fiber.clock())
        else
            return build_rejection(tunnel.socket:error())
        end
    end
    return {status = 'ok', written = written}
end

local TRANSFERS = {read = read, write = write}

-- Serves one call of a gateway.
---@param request TunnelRequest
local function serve(request)
    local session = box.session.id()
    local action = request.action
    if action == 'open' then
        return open(session, request.to)
    end
    local tunnel = tunnels[session]
    if TRANSFERS[action] == nil then
        return build_rejection('`action` must be open, read or write')
    elseif tunnel == nil or tunnel.socket == nil then
        return build_rejection('The tunnel is closed')
    elseif tunnel.running[action] then
        -- Two calls in one direction could change the order of the bytes.
        return build_rejection(('The last %s has not finished'):format(action))
    end

    tunnel.called_at = fiber.clock()
    tunnel.running[action] = true
    local function mark_finished()
        tunnel.running[action] = nil
    end
    return fibers.finally(mark_finished, TRANSFERS[action], tunnel, request)
end

return serve
