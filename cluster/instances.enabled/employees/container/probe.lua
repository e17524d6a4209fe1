-- The health check of a Tarantool 3 node in a container. Exits with 0 if the node has loaded its data, and leads or follows the
-- leader. Otherwise it prints the reason, and exits with 1. In the working directory of the node:
--
--     env -u TT_INSTANCE_NAME tarantool container/probe.lua
--
-- If TT_INSTANCE_NAME were set, Tarantool would start as a node. The probe asks the console socket, which needs no password: during
-- a change of passwords, the password in the environment is not valid yet.
local fio = require('fio')
local socket = require('socket')
local yaml = require('yaml')

local TIMEOUT_SECONDS = 1
local GREETING_BYTES = 128
-- A follower with a greater lag is still catching up. The lag includes the difference between two hosts' clocks, which is far smaller.
local MAX_LAG_SECONDS = 5
local YAML_DOCUMENT_END = '\n...\n'
-- A Lua expression, which the console evaluates to a ProbedState.
local STATE_QUERY = '{status = box.info.status, is_read_only = box.info.ro, election = box.info.election,'
    .. ' leader = box.info.replication[box.info.election.leader],'
    .. ' needs_upgrade = box.info.status == "running" and package.loaded["records.releases.stored"] ~= nil'
    .. ' and require("records.releases.stored").needs_upgrade()}\n'

---@class ProbedState
---@field status string
---@field is_read_only boolean
---@field needs_upgrade boolean
---@field election {state: string}
---@field leader? {upstream?: {status: string, lag?: number}}

---@param path string
---@return ProbedState? state nil if the node does not reply
local function read_state(path)
    local console = socket.tcp_connect('unix/', path, TIMEOUT_SECONDS)
    if console == nil then
        return nil
    end
    console:read(GREETING_BYTES, TIMEOUT_SECONDS)
    console:write(STATE_QUERY, TIMEOUT_SECONDS)
    local reply = console:read(YAML_DOCUMENT_END, TIMEOUT_SECONDS)
    console:close()
    if reply == nil or reply == '' then
        return nil
    end
    return yaml.decode(reply)[1]
end

---@param state ProbedState?
---@return string? problem nil if the node is ready
local function find_problem(state)
    if state == nil then
        return 'the node does not reply on its console socket'
    elseif state.status ~= 'running' then
        return ('the status of the node is %s'):format(state.status or 'unknown')
    elseif state.needs_upgrade then
        -- A rollout then stops, while the other nodes still serve.
        return 'the node serves no rows: run `employee-gateway upgrade`'
    elseif state.election.state == 'leader' then
        return state.is_read_only and 'the node is elected, but not writable yet' or nil
    elseif state.leader == nil then
        return 'the node knows no leader'
    end

    local upstream = state.leader.upstream or {status = 'missing'}
    if upstream.status ~= 'follow' then
        return ('the replication from the leader is %s'):format(upstream.status)
    elseif upstream.lag > MAX_LAG_SECONDS then
        return ('the node is %d s behind the leader'):format(upstream.lag)
    end
    return nil
end

local path = fio.glob('var/run/*/tarantool.control')[1]
local problem = find_problem(path and read_state(path))
print(problem or 'ready')
os.exit(problem == nil and 0 or 1)
