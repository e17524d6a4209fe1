-- Keeps fencing on through a reload of config.yaml (Tarantool 3).
--
-- From 3.9 on, a reload that changes the address of a peer turns fencing off until all peers follow again, or for
-- `replication.connect_timeout`. A leader that is cut off would stay writable beside the next leader: it would serve stale reads, and
-- acknowledge asynchronous writes. With fencing, such a reload can cost an election instead.
local box_options = require('replicaset.box_options')
local tarantool_versions = require('replicaset.tarantool_versions')

local fencing = {}

local is_started = false

-- An `off` in config.yaml looks the same, and so takes effect only at a restart.
---@param mode string
---@param options table All options of this call of box.cfg().
---@return string
local function ignore_off_of_reload(mode, options)
    -- A reload passes all options at once. busy_followers.lua, which replaces fencing for a while, passes only this option.
    local is_from_reload = options.replication_timeout ~= nil and require('config'):info().status == 'reload_in_progress'
    if mode == 'off' and is_from_reload then
        return box.cfg.election_fencing_mode
    end
    return mode
end

--- Idempotent. Must be called after the first box.cfg().
function fencing.keep_through_reloads()
    if is_started or tarantool_versions.is_older_than('3.9.0') then
        return
    end
    is_started = true
    box_options.intercept('election_fencing_mode', ignore_off_of_reload)
end

return fencing
