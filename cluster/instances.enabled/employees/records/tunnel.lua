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

-- A gateway needs two. Each takes two file descriptors and one request of `net_msg_max`.
local MAX_TUNNELS = 200
-- Bytes in one call, which are all that this node buffers. Encoding them takes less than 3 ms.
local MAX_CHUNK = 256 * 1024
local MAX_ENCODED_CHUNK = 4 * math.ceil(MAX_CHUNK / 3)
-- Seconds. A gateway always has a read in flight, so a tunnel without calls has lost its gateway.
local CONNECT_TIMEOUT = 0.5
local MAX_WAIT = 5
local MAX_IDLE = 2 * MAX_WAIT

---@class Tunnel
---@field socket table|nil nil while it connects, and after it has closed
---@field called_at number fiber.clock() at the start of the last call
---@field running table<string, boolean> the actions that have a call in flight
---@field closed userdata a condition

---@class TunnelRequest
---@field action 'open'|'read'|'write'
---@field to string|nil for `open`: the name of a member
---@field bytes string|nil for `write`: Base64

---@type table<number, Tunnel> by the id of the session
local tunnels = {}
local count = 0

local function failure(message)
    return {status = 'rejected', code = 'TUNNEL_FAILED', message = message}
end

local function close(session)
    local tunnel = tunnels[session]
    if tunnel == nil then
        return
    end
    tunnels[session] = nil
    count = count - 1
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
        local time_left = tunnel.called_at + MAX_IDLE - fiber.clock()
        if time_left <= 0 then
            close(session)
        else
            tunnel.closed:wait(time_left)
            fiber.testcancel()
        end
    end
end

-- Only config.yaml says where a tunnel can lead.
local function find_address(name)
    for _, peer in ipairs(members.peers()) do
        if peer.name == name then
            return uri.parse(peer.uri)
        end
    end
    return nil
end

local is_watching_sessions = false

---@return Tunnel
local function register(session)
    if not is_watching_sessions then
        box.session.on_disconnect(close_with_session)
        is_watching_sessions = true
    end
    local tunnel = {called_at = fiber.clock(), running = {}, closed = fiber.cond()}
    tunnels[session] = tunnel
    count = count + 1
    fibers.start('tunnel', close_when_idle, session, tunnel)
    return tunnel
end

local function open(session, name)
    local address = find_address(name)
    if address == nil then
        return failure('`to` must be the name of another member of this replica set')
    elseif tunnels[session] ~= nil then
        return failure('This connection already has a tunnel')
    elseif count >= MAX_TUNNELS then
        return failure(('This node already has %d tunnels'):format(MAX_TUNNELS))
    end
    local tunnel = register(session)
    local connection = socket.tcp_connect(address.host, address.service, CONNECT_TIMEOUT)
    if connection == nil then
        local reason = errno.strerror()
        close(session)
        return failure(('No connection to %s: %s'):format(name, reason))
    elseif tunnels[session] ~= tunnel then
        connection:close()
        return failure('The tunnel is closed')
    end
    if address.unix == nil then
        connection:setsockopt('tcp', 'TCP_NODELAY', true)
    end
    tunnel.socket = connection
    return {status = 'ok'}
end

local function must_wait(connection)
    local code = connection:errno()
    return code == errno.EAGAIN or code == errno.EINTR
end

-- Replies as soon as there are bytes, and with none after MAX_WAIT.
---@param tunnel Tunnel
local function read(tunnel)
    tunnel.socket:readable(MAX_WAIT)
    if tunnel.socket == nil then
        return failure('The tunnel is closed')
    end
    local bytes = tunnel.socket:sysread(MAX_CHUNK)
    if bytes == '' then
        return failure('The node closed the connection')
    elseif bytes == nil and not must_wait(tunnel.socket) then
        return failure(tunnel.socket:error())
    end
    return {status = 'ok', bytes = digest.base64_encode(bytes or '', {nowrap = true})}
end

-- Replies with the number of bytes written, which is less than all if the member has not read them within MAX_WAIT.
---@param tunnel Tunnel
---@param request TunnelRequest
local function write(tunnel, request)
    if type(request.bytes) ~= 'string' or #request.bytes > MAX_ENCODED_CHUNK then
        return failure(('`bytes` must be at most %d bytes in Base64'):format(MAX_CHUNK))
    end
    local bytes = digest.base64_decode(request.bytes)
    local deadline = fiber.clock() + MAX_WAIT
    local written = 0
    while written < #bytes and fiber.clock() < deadline do
        if tunnel.socket == nil then
            return failure('The tunnel is closed')
        end
        local accepted = tunnel.socket:syswrite(bytes:sub(written + 1))
        if accepted ~= nil then
            written = written + accepted
        elseif must_wait(tunnel.socket) then
            tunnel.socket:writable(deadline - fiber.clock())
        else
            return failure(tunnel.socket:error())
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
        return failure('`action` must be open, read or write')
    elseif tunnel == nil or tunnel.socket == nil then
        return failure('The tunnel is closed')
    elseif tunnel.running[action] then
        -- Two calls in one direction could change the order of the bytes.
        return failure(('The last %s has not finished'):format(action))
    end
    tunnel.called_at = fiber.clock()
    tunnel.running[action] = true
    return fibers.finally(function() tunnel.running[action] = nil end, TRANSFERS[action], tunnel, request)
end

return serve
