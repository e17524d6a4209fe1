-- For TT_PRELOAD. Holds a new node after its first snapshot, as a large space would, while the file JOIN_LATCH exists.
local fiber = require('fiber')
local fio = require('fio')
---@diagnostic disable-next-line: different-requires
local log = require('log')

box.ctl.on_recovery_state(function(state)
    if state ~= 'wal_recovered' then
        return
    end
    log.info('Held with the UUID %s', box.info.uuid)
    while fio.path.exists(os.getenv('JOIN_LATCH')) do
        fiber.sleep(0.01)
    end
end)

if os.getenv('JOIN_SKIPS_SNAPSHOT') ~= nil then
    rawset(require('replicaset.joins.unfinished_join'), 'finish', function() end)
end
