-- Nodes without data cannot tell a first start from the loss of all disks. If RECORDS_FOUNDING_PERMIT names a file, they found a
-- replica set only while that file exists: docs/decisions/0026.
local bootstrap = require('replicaset.bootstrap')
local fiber = require('fiber')
local fio = require('fio')
local log = require('log')

local founding_permit = {}

local POLL_SECONDS = 0.25
local WAITING = 'No data here, and no leader to join. If the data is lost, restore a backup. '
    .. 'To begin a new, empty cluster, create %s on each node. Nodes with data: %s'

local given_path = os.getenv('RECORDS_FOUNDING_PERMIT') or ''
-- Nil if no permit is needed. Absolute, because process.work_dir changes the working directory.
local path = given_path ~= '' and fio.abspath(given_path) or nil

--- Waits until one of the nodes leads, or this node may found a replica set. Only an operator can end the wait otherwise.
---@param nodes {uri: string}[]
---@return {uri: string}? leader
function founding_permit.wait(nodes)
    local report_at = fiber.clock()
    while true do
        local found = bootstrap.survey(nodes)
        if found.leader ~= nil or path == nil or fio.path.exists(path) then
            return found.leader
        end
        if fiber.clock() >= report_at then
            log.warn(WAITING, path, #found.holders > 0 and table.concat(found.holders, ', ') or 'none')
            report_at = fiber.clock() + bootstrap.REPORT_INTERVAL
        end
        fiber.sleep(POLL_SECONDS)
    end
end

--- Call this once the node has data: a permit is valid for one founding.
function founding_permit.revoke()
    if path ~= nil then
        fio.unlink(path)
    end
end

return founding_permit
