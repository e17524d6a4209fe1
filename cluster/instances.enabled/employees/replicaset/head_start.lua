-- Gives the requests that have waited for a new leader a head start over work that they do not need (Tarantool 3):
--
-- - A node that has loaded config.yaml as a follower compares its users with that file as soon as it is writable. Tarantool does not
--   yield for the 5 to 10 ms that this takes.
-- - LuaJIT would spend as long on compiling code that a leader runs only once.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local head_start = {}

-- Shorter than the head start in schema/schema.lua, whose grants need the users.
local SECONDS = 0.03
-- Tarantool's fiber for the users. It waits in box.ctl.wait_rw().
local CREDENTIALS_FIBER = 'sync_credentials'

local function delay_credentials()
    local wait_rw = box.ctl.wait_rw
    box.ctl.wait_rw = function(...)
        if fiber.self():name() ~= CREDENTIALS_FIBER then
            return wait_rw(...)
        end
        repeat
            wait_rw(...)
            fiber.sleep(SECONDS)
        until not box.info.ro
    end
end

-- Code that is already compiled still runs.
local function pause_compiler_if_elected()
    local election = box.info.election
    local is_taking_over = election.state == 'leader' and box.info.synchro.queue.term < election.term
    if not is_taking_over or not jit.status() then
        return
    end
    jit.off()
    fibers.start('head_start', function()
        fiber.sleep(SECONDS)
        jit.on()
    end)
end

--- Must be called once, before Tarantool applies config.yaml.
function head_start.install()
    delay_credentials()
    require('trigger').set('box.ctl.on_election', 'replicaset.head_start', pause_compiler_if_elected)
end

return head_start
