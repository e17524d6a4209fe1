-- Keeps large writes from using up `lua.memory`, at which Tarantool can exit. A write holds its rows in Lua for as long as it waits, and
-- each gateway can have 256 writes of 2 MiB in flight. So if memory is scarce, further large writes wait in their gateways instead.
local fibers = require('replicaset.fibers')
local msgpack = require('msgpack')

local lua_memory = {}

-- The default of Tarantool 3, and the most that Tarantool 2.6 can have.
local DEFAULT_LIMIT_BYTES = 2 ^ 31
-- LuaJIT lets its heap double before it collects garbage, and does not collect when an allocation fails.
local SCARCE_RATIO = 1 / 4
-- With smaller writes, a gateway can occupy only 16 MiB.
local LARGE_WRITE_BYTES = 64 * 1024
-- Some large writes are always admitted, because caches or another program can occupy the memory for good.
local MAX_LARGE_WRITES = 4
-- LuaJIT collects in one small step for each allocation, however large. So a large write pays for this multiple of its size.
local COLLECTION_FACTOR = 8

local scarce_bytes = SCARCE_RATIO * DEFAULT_LIMIT_BYTES
-- The large writes in progress that have begun while memory was scarce.
local large_write_count = 0

--- Reads `lua.memory`. Called with each configuration.
function lua_memory.configure()
    if not _TARANTOOL:startswith('2.') then
        scarce_bytes = SCARCE_RATIO * tonumber(require('config'):get('lua.memory'))
    end
end

local function end_large_write()
    large_write_count = large_write_count - 1
end

--- Returns the reply of `write(request)`, or TRY_AGAIN without calling `write`.
---@param write fun(request: table): table
---@param request table
function lua_memory.admit(write, request)
    local is_scarce = 1024 * collectgarbage('count') > scarce_bytes
    local bytes = is_scarce and #msgpack.encode(request) or 0
    if bytes < LARGE_WRITE_BYTES then
        return write(request)
    end

    collectgarbage('step', COLLECTION_FACTOR * bytes / 1024)
    if large_write_count >= MAX_LARGE_WRITES then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = 'Too many large writes are in progress for lua.memory'}
    end
    large_write_count = large_write_count + 1
    return fibers.finally(end_large_write, write, request)
end

return lua_memory
