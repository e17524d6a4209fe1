-- Shows `employee-gateway wait` that this node is loading or copying its data (Tarantool 3). The node accepts no login meanwhile, so
-- it broadcasts an event, which any connection can read: src/tarantool/loading-node.ts.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local load_progress = {}

local EVENT = 'replicaset.loading'
-- The command polls once a second.
local INTERVAL_SECONDS = 0.5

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

-- Broadcasts the usage of this process. Returns a function that withdraws the event.
---@return fun()
function load_progress.broadcast()
    local is_loading = true
    fibers.loop('load_progress', function()
        if not is_loading then
            return false
        end
        box.broadcast(EVENT, {
            memoryBytes = 1024 * read_counter('status', 'VmHWM'),
            ioBytes = read_counter('io', 'rchar') + read_counter('io', 'write_bytes'),
        })
        fiber.sleep(INTERVAL_SECONDS)
        return true
    end)
    return function()
        is_loading = false
        box.broadcast(EVENT, nil)
    end
end

return load_progress
