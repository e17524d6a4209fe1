-- Tracks which declarations the gateways that call this node have. Each call has the hash of the gateway's declaration. If that is not
-- stored, the node asks for an outline in the next status poll. An outline has the names of
-- the spaces and of their fields, in order: a list of `NamedSpace` (catalog/meanings.lua).
local fiber = require('fiber')
local active = require('records.releases.active')
local own_version = require('records.releases.version')
local stored = require('records.releases.stored')

-- A declaration is no longer in use after this time without a call. Even an idle gateway polls every second.
local QUIET_SECONDS = 2

local gateways = {QUIET_SECONDS = QUIET_SECONDS}

local MAX_DECLARATIONS = 20
-- Enough to tell an operator where to look.
local MAX_OTHER_VERSION_HOSTS = 20
local MAX_VERSION_BYTES = 40

-- {hash of a declaration -> {called_at, outline}}. All gateways with the same declaration share one entry, as do commands such as `export`.
-- An entry of this table or the next also has `command_polled_at` and `gateway_polled_at`, after such a poll.
local callers = {}
-- {variant -> {hash, called_at}} of the polls.
local variant_callers = {}
-- {version and host -> {host, version, called_at}} of the gateways with another version than this node.
local other_version_callers = {}

local function is_recent(time)
    return time ~= nil and fiber.clock() < time + QUIET_SECONDS
end

local function has_called_recently(caller)
    return is_recent(caller.called_at)
end

local function evict_oldest_if_full(entries)
    local count = 0
    local oldest_hash
    for hash, caller in pairs(entries) do
        count = count + 1
        if oldest_hash == nil or caller.called_at < entries[oldest_hash].called_at then
            oldest_hash = hash
        end
    end
    if count >= MAX_DECLARATIONS then
        entries[oldest_hash] = nil
    end
end

-- Records a call, and its outline if it has one. Returns the outline for the hash, or nil if no gateway has sent it yet.
function gateways.note_call(hash, outline)
    if callers[hash] == nil then
        evict_oldest_if_full(callers)
        callers[hash] = {}
    end
    local caller = callers[hash]
    caller.called_at = fiber.clock()
    caller.outline = caller.outline or outline
    return caller.outline
end

-- Returns the gateways that poll now with another version than this node, or nil if there are none. Forgets those that have stopped.
---@return {host: string, version: string}[]?
function gateways.other_versions()
    local list
    for key, caller in pairs(other_version_callers) do
        if has_called_recently(caller) then
            list = list or {}
            table.insert(list, {host = caller.host, version = caller.version})
        else
            other_version_callers[key] = nil
        end
    end
    return list
end

-- Returns the address of the caller, without its port.
---@return string
function gateways.get_calling_host()
    local address = box.session.peer() or 'an unknown host'
    return (address:gsub(':%d+$', ''))
end

local function note_other_version(version)
    local host = gateways.get_calling_host()
    local key = version .. ' ' .. host
    if other_version_callers[key] ~= nil or #(gateways.other_versions() or {}) < MAX_OTHER_VERSION_HOSTS then
        other_version_callers[key] = {host = host, version = version, called_at = fiber.clock()}
    end
end

local function note_variant(variant, hash)
    if variant_callers[variant] == nil then
        evict_oldest_if_full(variant_callers)
        variant_callers[variant] = {}
    end
    local caller = variant_callers[variant]
    caller.hash, caller.called_at = hash, fiber.clock()
end

local function note_kind_of_caller(caller, poll)
    if poll.is_command == true then
        caller.command_polled_at = fiber.clock()
    else
        caller.gateway_polled_at = fiber.clock()
    end
end

-- Records a status poll, whose optional argument is {hash, variant, version, protocol, outline, is_command}. Returns true if the next
-- poll needs the outline.
function gateways.note_poll(poll)
    if type(poll) ~= 'table' then
        return false
    end
    -- Monitoring scripts, and commands that access no rows, send no hash.
    if poll.hash ~= nil and poll.version ~= own_version then
        note_other_version(tostring(poll.version):sub(1, MAX_VERSION_BYTES))
    end
    if type(poll.variant) == 'string' then
        note_variant(poll.variant, poll.hash)
        note_kind_of_caller(variant_callers[poll.variant], poll)
    end
    local outline = gateways.note_call(tostring(poll.hash), poll.outline)
    note_kind_of_caller(callers[tostring(poll.hash)], poll)
    return outline == nil and poll.hash ~= active.hash and not stored.has(poll.hash)
end

-- Returns the sorted hashes of the other declarations that gateways use now. One with the hash of this node is listed by its variant.
function gateways.others()
    -- The metatable makes even an empty table a list in the reply.
    local hashes = setmetatable({}, {__serialize = 'seq'})
    for hash, caller in pairs(callers) do
        if hash ~= active.hash and has_called_recently(caller) then
            table.insert(hashes, hash)
        end
    end
    for variant, caller in pairs(variant_callers) do
        if caller.hash == active.hash and variant ~= active.variant and has_called_recently(caller) then
            table.insert(hashes, variant)
        end
    end
    table.sort(hashes)
    return hashes
end

-- Returns the hashes and variants that only commands use now, or nil if there are none. A command keeps its declaration until it ends.
---@return string[]?
function gateways.of_commands()
    local names
    for _, entries in ipairs({callers, variant_callers}) do
        for name, caller in pairs(entries) do
            if is_recent(caller.command_polled_at) and not is_recent(caller.gateway_polled_at) then
                names = names or {}
                table.insert(names, name)
            end
        end
    end
    return names
end

-- True if any gateway polls now. A command does not count.
---@return boolean
function gateways.any_polls()
    for _, caller in pairs(variant_callers) do
        if is_recent(caller.gateway_polled_at) then
            return true
        end
    end
    return false
end

-- True if a gateway with the declaration of this node has polled it recently.
function gateways.any_agrees()
    local caller = callers[active.hash]
    return caller ~= nil and has_called_recently(caller)
end

-- True if no gateway uses another declaration than this node. False just after the start, when some gateways may not have polled yet.
function gateways.all_agree()
    return #gateways.others() == 0 and box.info.uptime > QUIET_SECONDS
end

return gateways
