-- Finds what keeps a space from being rebuilt. Each message names the remedy. See rebuild.lua.
local foreign_keys = require('records.catalog.foreign_keys')
local foreign_triggers = require('records.catalog.foreign_triggers')
local indexes = require('records.catalog.indexes')
local members = require('replicaset.members')
local memory = require('records.rebuild.memory')
local memory_limit = require('replicaset.memory_limit')
local survey = require('records.sharding.survey')

local obstacles = {}

local WOULD_LOSE = 'a copy would lose %s; remove that for the release'
local HAS_TRIGGER = 'a copy would lose a trigger of another program; set that by the name of the space, with trigger.set()'
local NO_MEMORY = 'a copy of %d MB does not fit; raise memtx.memory to %.0f on all nodes'

function obstacles.announce()
    box.broadcast(memory_limit.KEY, memory_limit.get())
end

-- The triggers of events with the name of the space stay. Those with its id do not, which includes space:on_replace(). The trigger of a
-- running read is no loss, because that read begins again.
local function has_trigger_by_id(space)
    local mention = ('space[%d]'):format(space.id)
    for event, handlers in pairs(require('trigger').info()) do
        if event:find(mention, 1, true) and foreign_triggers.are_among(handlers) then
            return true
        end
    end
    return false
end

local function find_dependent_object(space)
    for _, row in box.space._space:pairs(box.schema.SYSTEM_ID_MAX, {iterator = 'GT'}) do
        local is_target = foreign_keys.find_targets(row)
        if is_target[space.id] or (row.id == space.id and next(is_target) ~= nil) then
            return 'a foreign key of ' .. row.name
        elseif row.flags.view and row.flags.sql:find('%f[%w_]' .. space.name .. '%f[^%w_]') then
            return 'the SQL view ' .. row.name
        end
    end
    for _, index in ipairs(indexes.handles(space)) do
        if index.func ~= nil then
            return 'the functional index ' .. index.name
        end
    end
    local sql_trigger = box.space._trigger.index.space_id:min(space.id)
    return sql_trigger and 'the SQL trigger ' .. sql_trigger.name
end

--- Returns a message if another program has attached something to a space that its copy cannot get, or nil.
---@param space table A space of Tarantool.
---@return string?
function obstacles.find_loss(space)
    if has_trigger_by_id(space) then
        return HAS_TRIGGER
    end
    local object = find_dependent_object(space)
    return object and WOULD_LOSE:format(object)
end

-- Returns the memtx.memory of each peer that replies. A node that is down is no obstacle.
local function list_peer_limits()
    local function read_limit(connection)
        return connection:watch_once(memory_limit.KEY)
    end
    local own_shard = survey.ask(read_limit, {peers = members.peers(), fetch_schema = false})['']
    return own_shard and own_shard.results or {}
end

--- Returns why a space cannot be rebuilt, or nil. Yields.
---@param space table A space of Tarantool.
---@param options {copy_bytes: number, planned_limit: number?} `planned_limit` is the memtx.memory that a release will give the nodes.
---@return string? obstacle
---@return 'leader'|'peer'|nil short_of_memory Which node lacks memory, if that is the obstacle.
function obstacles.find(space, options)
    local loss = obstacles.find_loss(space)
    if loss ~= nil then
        return loss
    end

    local limit = memory_limit.get()
    for _, peer_limit in ipairs(list_peer_limits()) do
        limit = math.min(limit, peer_limit)
    end
    local needed = memory.find_needed_limit(options.copy_bytes)
    if needed > math.max(limit, options.planned_limit or 0) then
        -- With room for the rows that arrive until the next release.
        local advised_megabytes = math.ceil(1.05 * needed / 2 ^ 20)
        local message = NO_MEMORY:format(math.ceil(options.copy_bytes / 1e6), advised_megabytes * 2 ^ 20)
        return message, needed > memory_limit.get() and 'leader' or 'peer'
    end
    return nil
end

return obstacles
