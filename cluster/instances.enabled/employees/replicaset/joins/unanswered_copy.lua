-- Notices that a new node or an archive has asked for a copy of the data, and will never get it (Tarantool 3).
--
-- A copy begins when the earlier writes have their quorum. After `replication.synchro_timeout`, the sending node gives up, but neither
-- sends an error nor closes the connection (iproto.cc, tx_process_replication). The receiver would wait forever.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')

local unanswered_copy = {}

unanswered_copy.CAUSE = 'the copy of the data has not begun, probably because a write lacked its quorum'

--- Calls `give_up` after `seconds`, unless a copy has begun by then. To be called just before the first box.cfg().
---@param seconds number
---@param give_up fun()
function unanswered_copy.watch(seconds, give_up)
    fibers.start('unanswered_copy', function()
        fiber.sleep(seconds)
        -- The first message of a copy has the position of the log.
        if box.info.signature <= 0 then
            give_up()
        end
    end)
end

return unanswered_copy
