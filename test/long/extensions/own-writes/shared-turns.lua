-- Plays commits of several gateways on one row to write/turns.lua, in simulated time, and returns the code of each reply. Does not yield.
-- A step is {gateway, after_ms, is_stale?, is_last?, is_slow?}. The commit of a stale run is refused, and queues for a turn.
local steps = ...
local clock = require('clock')
local turns = require('records.write.turns')

local read_clock = clock.monotonic
local now = read_clock()

--- Returns the parts of a write that turns need. With its deadline, a refused commit queues without waiting.
---@return any
local function create_write(id, turn)
    return {id = id, request = {turn = turn}, expires_at = now}
end

local function commit(number, step)
    local turn = {
        gateway = step.gateway, claims = {{read = 'row', uses = {1}, changes = {1}}}, seconds = 0.1,
        is_quick = not step.is_slow, has_successors = not step.is_last,
    }
    local write = create_write(tostring(number), turn)
    local may_commit, refusal = pcall(turns.respect, write, function()
        turns.check(write)
        return {status = 'ok'}
    end)
    local reply = {status = 'ok'}
    if not may_commit then
        reply = refusal
    elseif step.is_stale then
        reply = {status = 'rejected', code = 'READS_CHANGED'}
    end
    turns.finish(write, reply)
    return reply.code or 'ok'
end

local codes = {}
rawset(clock, 'monotonic', function() return now end)
local is_done, err = pcall(function()
    for number, step in ipairs(steps) do
        now = now + (step.after_ms or 0) / 1000
        codes[number] = commit(number, step)
    end
    -- Lets the remaining turns begin and run out, one by one.
    for _ = 1, 10 do
        now = now + 1
        turns.respect(create_write('plain', nil), function() return {} end)
    end
end)
rawset(clock, 'monotonic', read_clock)
assert(is_done, err)
return codes
