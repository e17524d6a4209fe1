-- Keeps a node that has data, but no declaration that it can load, from taking the lead from a node that serves (Tarantool 3). That is
-- the state of a node that was upgraded before `employee-gateway upgrade` has run. If no node serves, one must lead: only a leader can
-- store the declaration.
local candidate_backoff = require('replicaset.candidate_backoff')
local active = require('records.releases.active')
local fiber = require('fiber')
local fibers = require('replicaset.fibers')
local log = require('log')
local members = require('replicaset.members')
local ownership = require('records.catalog.ownership')
local stored = require('records.releases.stored')
local survey = require('records.sharding.survey')

local abstention = {}

-- Broadcast as true by a node without a declaration. The nodes of the previous release always have one, and broadcast nothing.
local KEY = 'records.lacks_declaration'
local POLL_SECONDS = 0.1

local function does_any_peer_serve()
    local function is_serving(connection)
        return connection:watch_once(KEY) ~= true
    end
    local peers = survey.ask(is_serving, {peers = members.peers(), fetch_schema = false})['']
    return peers ~= nil and #peers.results > 0
end

--- Called at the start of a node, after it has tried to load the declaration.
function abstention.start()
    if active.hash ~= nil or ownership.requests() == nil then
        return
    end
    log.warn('%s', stored.explain_lack())
    if box.info.election == nil then
        return
    end

    box.broadcast(KEY, true)
    candidate_backoff.set_unable(true)
    fibers.loop('abstention', function()
        if active.hash ~= nil then
            box.broadcast(KEY, nil)
            candidate_backoff.set_unable(false)
            return false
        end
        candidate_backoff.set_unable(does_any_peer_serve())
        fiber.sleep(POLL_SECONDS)
    end)
end

return abstention
