-- Shows `employee-gateway wait` that this node is loading or copying its data (Tarantool 3). The node accepts no login meanwhile, so
-- it broadcasts an event, which any connection can read: src/tarantool/loading-node.ts.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local msgpack = require('msgpack')
local socket = require('socket')
local uri = require('uri')

local load_progress = {}

local EVENT = 'replicaset.loading'
-- The command polls once a second.
local INTERVAL_SECONDS = 0.5
-- The command sends its request as soon as it has connected.
local REQUEST_TIMEOUT_SECONDS = 0.2
-- IPROTO: the size of a greeting, and the keys of a reply.
local GREETING_BYTES = 128
local STATUS, SYNC, DATA = 0x00, 0x01, 0x30
local MAX_REQUEST_BYTES = 1024

-- Returns a counter of this process, or 0 if it cannot be read: see proc(5).
---@param file_name string
---@param counter_name string
---@return number
local function read_counter(file_name, counter_name)
    local file = io.open('/proc/self/' .. file_name)
    if file == nil then
        return 0
    end
    local text = file:read('*a') or ''
    file:close()
    return tonumber(text:match(counter_name .. ':%s*(%d+)')) or 0
end

---@return {memoryBytes: number, ioBytes: number}
local function read_usage()
    return {
        memoryBytes = 1024 * read_counter('status', 'VmHWM'),
        ioBytes = read_counter('io', 'rchar') + read_counter('io', 'write_bytes'),
    }
end

-- Only the command sends a request before the greeting. Nodes and gateways get no greeting, so they treat this node as down.
---@param connection table
local function reply_with_usage(connection)
    if not connection:readable(REQUEST_TIMEOUT_SECONDS) then
        return
    end
    connection:sysread(MAX_REQUEST_BYTES)
    local as_map = {__serialize = 'map'}
    local header = msgpack.encode(setmetatable({[STATUS] = 0, [SYNC] = 1}, as_map))
    local body = msgpack.encode(setmetatable({[DATA] = {read_usage()}}, as_map))
    -- A length always has 32 bits, and this one is below 256.
    local length = string.char(0xce, 0, 0, 0, #header + #body)
    connection:write((' '):rep(GREETING_BYTES) .. length .. header .. body, REQUEST_TIMEOUT_SECONDS)
end

-- Replies to the command while Tarantool must not listen: see joins/learner.lua. Returns a function that frees the addresses.
---@param listen table? the option of box.cfg()
---@return fun()
function load_progress.serve(listen)
    local servers = {}
    for _, address in ipairs(uri.parse_many(listen) or {}) do
        servers[#servers + 1] = socket.tcp_server(address.host or '0.0.0.0', address.service, reply_with_usage)
    end
    return function()
        for _, server in ipairs(servers) do
            server:close()
        end
    end
end

-- Broadcasts the usage of this process. Returns a function that withdraws the event.
---@return fun()
function load_progress.broadcast()
    local is_loading = true
    fibers.loop('load_progress', function()
        if not is_loading then
            return false
        end
        box.broadcast(EVENT, read_usage())
        fiber.sleep(INTERVAL_SECONDS)
        return true
    end)
    return function()
        is_loading = false
        box.broadcast(EVENT, nil)
    end
end

return load_progress
