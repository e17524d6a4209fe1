-- Refuses the calls of a gateway whose rules or permissions a complete release has replaced (releases/retired.lua). Commands are never
-- refused, because no rule applies to them. A command begins each of its connections with a status poll, which says that it is one.
-- Also puts off all calls until the node can serve rows.
local fiber = require('fiber')
local active = require('records.releases.active')
local retired = require('records.releases.retired')

local refusals = {}

---@class PolledConnection
---@field hash string
---@field variant string?
---@field host string
---@field polled_at number

local MESSAGE = 'A release has replaced the rules or permissions that this gateway has. Put the released files on its host'
local REPLACED = {status = 'not_applied', code = 'RULES_REPLACED', message = MESSAGE}

-- Both are keyed by the id of a session. A gateway polls over one connection, and calls over another.
---@type table<integer, PolledConnection>
local connections = {}
---@type table<integer, true>
local is_of_command = {}

-- The set of the refused hashes and variants, and the result of retired.list() from which it was made.
local is_refused = {}
local followed_list

--- Nil once it has returned nil.
---@type (fun(): string?)?
local explain_delay

--- Makes callers try again until `explain` first returns no message.
---@param explain fun(): string?
function refusals.wait_until_ready(explain)
    explain_delay = explain
end

--- Returns why this node cannot serve rows yet, or nil.
---@return string?
function refusals.find_delay()
    local message = explain_delay and explain_delay()
    if message == nil then
        explain_delay = nil
    end
    return message
end

local function follow_list()
    local list = retired.list()
    if list == followed_list then
        return
    end
    followed_list = list
    is_refused = {}
    for _, entry in ipairs(list) do
        is_refused[entry.name] = entry.state == 'refused'
    end
end

--- Returns the refusal of a read or a write with the hash of a declaration, or nil.
---@param hash string?
---@return table?
function refusals.check(hash)
    local delay = refusals.find_delay()
    if delay ~= nil then
        return {status = 'not_applied', code = 'TRY_AGAIN', message = delay}
    end
    -- The usual call ends here. For it, the polls keep `is_refused` current.
    if hash == nil or (hash == active.hash and not is_refused[hash]) then
        return nil
    end
    follow_list()
    if not is_refused[hash] or is_of_command[box.session.id()] then
        return nil
    end
    return REPLACED
end

---@param connection PolledConnection
---@return string? name The hash or the variant by which the caller is refused.
local function find_refused_name(connection)
    if is_refused[connection.hash] then
        return connection.hash
    end
    return is_refused[connection.variant] and connection.variant or nil
end

local function forget_closed(by_session)
    for id in pairs(by_session) do
        if not box.session.exists(id) then
            by_session[id] = nil
        end
    end
end

--- Exempts the later calls of this connection.
function refusals.note_command()
    forget_closed(is_of_command)
    is_of_command[box.session.id()] = true
end

--- Records a status poll (releases/gateways.lua). Returns the variant of the caller if it is refused, or else nil.
---@param poll any
---@return string?
function refusals.note_poll(poll)
    follow_list()
    if type(poll) ~= 'table' or type(poll.hash) ~= 'string' or poll.is_command == true then
        return nil
    end
    local id = box.session.id()
    if connections[id] == nil then
        forget_closed(connections)
    end
    local address = box.session.peer() or 'an unknown host'
    local host = address:gsub(':%d+$', '')
    local connection = {hash = poll.hash, variant = poll.variant, host = host, polled_at = fiber.clock()}
    connections[id] = connection

    return find_refused_name(connection) and poll.variant
end

--- Returns the gateways that are connected with another declaration than that of this node, and have not polled for `seconds`.
---@param seconds number
---@return {host: string, hash: string, is_refused: boolean}[]
function refusals.list_silent_gateways(seconds)
    follow_list()
    forget_closed(connections)
    local silent = setmetatable({}, {__serialize = 'seq'})
    for _, connection in pairs(connections) do
        local name = connection.variant or connection.hash
        local is_outdated = name ~= active.variant and name ~= active.hash
        if is_outdated and fiber.clock() >= connection.polled_at + seconds then
            table.insert(silent, {host = connection.host, hash = connection.hash, is_refused = find_refused_name(connection) ~= nil})
        end
    end
    return silent
end

return refusals
