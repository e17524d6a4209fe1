-- Writes sales directly, from four fibers. A write is offered to each node once, and fails if none accepts it. Arguments: the ports.
local fiber = require('fiber')
io.stdout:setvbuf('line')

local nodes = {}
for i, port in ipairs(arg) do
    nodes[i] = require('net.box').connect('till:till-secret@127.0.0.1:' .. port, {reconnect_after = 0.01})
end

local function sell(id)
    local problems = {}
    for i, node in ipairs(nodes) do
        local done, problem = pcall(function()
            assert(node:is_connected(), 'not connected')
            node.space.sales:replace({id, node:call('opening_hours', {}, {timeout = 10})}, {timeout = 10})
        end)
        if done then
            return 'sold ' .. id
        end
        problems[i] = tostring(problem)
    end
    return 'failed: ' .. table.concat(problems, '; ')
end

for first = 1, 4 do
    fiber.create(function()
        for id = first, math.huge, 4 do
            print(sell(id))
            fiber.sleep(0.005)
        end
    end)
end
