-- Ends the moves of buckets in the scratch copy of one shard in the working directory, and writes a snapshot. It is run by
-- src/admin/backup/archive/replay.ts. Reads {memory, activate, discard} as JSON, and prints the list of the new files.
local fio = require('fio')

package.path = fio.dirname(fio.dirname(arg[0])) .. '/?.lua;' .. package.path

local scratch = require('backup.scratch')

---@param ids integer[]
local function set_status(ids, status)
    for _, id in ipairs(ids) do
        box.space._bucket:update(id, {{'=', 'status', status}, {'=', 'destination', box.NULL}})
    end
end

local function settle(request)
    scratch.load(request.memory)
    box.ctl.promote()
    set_status(request.activate, 'active')
    -- vshard removes the rows of these buckets when the restored nodes run. Reads never see them.
    set_status(request.discard, 'garbage')
    box.snapshot()
    return box.backup.start()
end

scratch.run_script(settle)
