-- A connection to each peer, as the replicator. Detects at once that a peer's process has exited: its sockets close,
-- and its port refuses connections.
local errno = require('errno')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local net_box = require('net.box')
local socket = require('socket')
local uri = require('uri')

-- Seconds.
local CONNECT_TIMEOUT = 0.5
-- Between two failed attempts to connect; doubled each time. The first is short because a process closes its port after its
-- connections.
local SHORTEST_PAUSE, LONGEST_PAUSE = 0.001, 0.05

local Peer = {}
Peer.__index = Peer

-- Returns whether the port is open, and if it is not: the reason, and whether the port refuses.
local function probe(address)
    local connection = socket.tcp_connect(address.host, address.service, CONNECT_TIMEOUT)
    if connection == nil then
        local code = errno()
        -- A node removes its unix socket when it stops.
        return false, errno.strerror(code), code == errno.ECONNREFUSED or (address.unix ~= nil and code == errno.ENOENT)
    end
    connection:close()
    return true
end

function Peer:set_down(is_down)
    if self.is_down ~= is_down then
        self.is_down = is_down
        self.on_change(self)
    end
end

-- Returns when the connection has closed; false if there was none.
function Peer:hold_connection()
    local connection = net_box.connect(self.uri, {
        user = self.login,
        password = self.password,
        connect_timeout = CONNECT_TIMEOUT,
        -- Otherwise the first call after each change of the schema would load the definitions of all spaces.
        fetch_schema = false,
    })
    if connection.state ~= 'active' then
        self.problem = tostring(connection.error)
        connection:close()
        return false
    end
    local closed = fiber.cond()
    connection:on_disconnect(function() closed:broadcast() end)
    self.connection = connection
    self.is_down = false
    self.problem = nil
    self.on_change(self)
    -- On Tarantool 2.6 the state leaves 'active' after each change of the schema, while the connection loads it.
    while connection:is_connected() do
        closed:wait(1)
    end
    self.connection = nil
    self.problem = 'Connection closed'
    connection:close()
    return true
end

function Peer:run()
    local address = uri.parse(self.uri)
    local pause = 0
    while true do
        local is_open, problem, is_refused = probe(address)
        if is_open and self:hold_connection() then
            pause = 0
        else
            pause = math.min(math.max(2 * pause, SHORTEST_PAUSE), LONGEST_PAUSE)
        end
        if not is_open then
            self.problem = ('connect to %s: %s'):format(self.uri, problem)
            self:set_down(is_refused)
        end
        fiber.sleep(pause)
    end
end

function Peer:is_connected()
    return self.connection ~= nil and self.connection:is_connected()
end

-- Calls a function on the peer. Returns its first result, or nil and the reason.
function Peer:call(name, arguments, timeout)
    local connection = self.connection
    if connection == nil then
        return nil, self.problem
    end
    local done, result = pcall(connection.call, connection, name, arguments, {timeout = timeout})
    if not done then
        return nil, tostring(result)
    end
    return result
end

local peers = {}

-- Keeps a connection to each of `list` ({name, uri, login, password}). `on_change(peer)` is called when a connection
-- opens and when `peer.is_down` changes. Returns {name -> peer} and a function that ends this.
function peers.connect(list, on_change)
    local by_name, stops = {}, {}
    for _, peer in ipairs(list) do
        local this = setmetatable({
            name = peer.name, uri = peer.uri, login = peer.login, password = peer.password,
            is_down = false, connection = nil, problem = 'Not connected yet', on_change = on_change,
        }, Peer)
        by_name[peer.name] = this
        table.insert(stops, fibers.loop('peer_' .. peer.name, this.run, this))
    end
    return by_name, function()
        for _, stop in ipairs(stops) do
            stop()
        end
        for _, peer in pairs(by_name) do
            if peer.connection ~= nil then
                peer.connection:close()
            end
        end
    end
end

-- Calls a function on all connected peers at once. Returns {name -> first result} when all have answered, when
-- `is_enough(answers)` is true, or after `timeout`.
function peers.ask_all(by_name, name, arguments, timeout, is_enough)
    local answers = {}
    local answered = fiber.cond()
    local pending = 0
    for _, peer in pairs(by_name) do
        if peer.connection ~= nil then
            pending = pending + 1
            fibers.start('ask_' .. peer.name, function()
                answers[peer.name] = peer:call(name, arguments, timeout)
                pending = pending - 1
                answered:broadcast()
            end)
        end
    end
    local deadline = fiber.clock() + timeout
    while pending > 0 and not (is_enough and is_enough(answers)) and fiber.clock() < deadline do
        answered:wait(deadline - fiber.clock())
    end
    return answers
end

return peers
