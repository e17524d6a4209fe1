-- Begins a new file of the leader's write-ahead log when a learner begins to copy the data (Tarantool 3): see learner.lua.
--
-- The leader reads the current file from its beginning to send a registration, and again to resume replication. The new node
-- already counts for the quorum then, so writes can wait for both reads. Only a snapshot makes Tarantool begin a new file.
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local files = require('replicaset.files')
local fio = require('fio')
local log = require('log')

local log_rotation = {}

local CHECK_INTERVAL_SECONDS = 0.5
-- A shorter file is not worth a snapshot. By default, a file grows to 256 MiB.
local LONG_FILE_BYTES = 8 * 2 ^ 20

---@type table<string, table>? the anonymous replicas at the last check, by their UUIDs
local known_replicas

---@return boolean
local function is_current_file_long()
    local paths = files.find(box.cfg.wal_dir, '*.xlog')
    if #paths == 0 then
        return false
    end
    local stat = fio.stat(paths[#paths])
    return stat ~= nil and stat.size > LONG_FILE_BYTES
end

-- A learner cannot be told from other anonymous replicas, so a new archive also causes a snapshot.
local function rotate_for_new_replica()
    local replicas = box.info.replication_anon()
    local has_new_replica = false
    for uuid in pairs(replicas) do
        if known_replicas ~= nil and known_replicas[uuid] == nil then
            has_new_replica = true
        end
    end
    known_replicas = replicas

    if has_new_replica and not box.info.ro and is_current_file_long() then
        -- In a fiber of its own, which a reload does not cancel.
        fibers.start('log_rotation', function()
            local is_saved, err = pcall(box.snapshot)
            if not is_saved then
                log.warn('No snapshot was taken for a new replica: %s', err)
            end
        end)
    end
end

-- Returns a function that stops watching.
---@return fun()
function log_rotation.watch()
    return fibers.loop('log_rotation', function()
        rotate_for_new_replica()
        fiber.sleep(CHECK_INTERVAL_SECONDS)
    end)
end

return log_rotation
