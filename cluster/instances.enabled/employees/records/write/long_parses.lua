-- Lets the validation of a large write yield, so that the leader goes on sending heartbeats. Normalizing 1 MiB of text can take a second.
--
-- One such write goes on at a time. If all shared the CPU time, all would miss their deadlines in a burst.
local clock = require('clock')
local fiber = require('fiber')
local lines = require('records.storage.lines')
local yield_points = require('records.values.yield_points')

local long_parses = {}

local line = lines.new()

--- Returns the results of `parse(...)`, which must not raise an error. A yield point raises one inside `parse` after the deadline.
---@param deadline number On the monotonic clock.
---@param parse function
---@return any step
---@return table? refusal
---@return boolean has_yielded
function long_parses.run(deadline, parse, ...)
    local has_yielded = false
    local is_at_head = false
    local function yield()
        has_yielded = true
        is_at_head = is_at_head or line:enter(deadline)
        if clock.monotonic() > deadline then
            error('The deadline has passed', 0)
        end
        fiber.sleep(0)
    end
    local has_succeeded, step, refusal = yield_points.pcall_in_write(yield, parse, ...)
    if is_at_head then
        line:leave()
    end
    assert(has_succeeded, step)
    return step, refusal, has_yielded
end

return long_parses
