-- Tracks which custom code the gateways that poll this node run, for `employee-gateway release` and `check`. The node knows only a digest
-- of that code, and the id of the last release for which each gateway has loaded its files (src/admin/release/follower.ts).
local fiber = require('fiber')
local fun = require('fun')
local gateways = require('records.releases.gateways')

local gateway_code = {}

-- Enough to tell an operator where to look.
local MAX_GROUPS = 20
local MAX_HOSTS = 20
-- Bytes of a digest, and of the id of a release.
local MAX_TEXT_BYTES = 40

--- The gateways with the same code and the same release.
---@class CodeGroup
---@field code string
---@field release string? Empty before the first release. Nil for the gateways that follow no releases.
---@field hosts string[]

--- The last poll on each connection, by the id of its session.
---@type table<integer, {code: string, release: string?, host: string, polled_at: number}>
local polls = {}

local function parse_text(value)
    return type(value) == 'string' and value:sub(1, MAX_TEXT_BYTES) or nil
end

--- Records the optional argument of a status poll. Commands send no `code`.
function gateway_code.note_poll(poll)
    local code = type(poll) == 'table' and parse_text(poll.code)
    if code then
        local host = gateways.get_calling_host()
        polls[box.session.id()] = {code = code, release = parse_text(poll.release), host = host, polled_at = fiber.clock()}
    end
end

---@param groups CodeGroup[]
local function add_to_group(groups, poll)
    for _, group in ipairs(groups) do
        if group.code == poll.code and group.release == poll.release then
            if #group.hosts < MAX_HOSTS and fun.index(poll.host, group.hosts) == nil then
                table.insert(group.hosts, poll.host)
            end
            return
        end
    end
    if #groups < MAX_GROUPS then
        table.insert(groups, {code = poll.code, release = poll.release, hosts = {poll.host}})
    end
end

--- Returns the gateways that poll now, or nil if there are none. Forgets those that have stopped.
---@return CodeGroup[]?
function gateway_code.list()
    local groups = {}
    local oldest_time = fiber.clock() - gateways.QUIET_SECONDS
    for session_id, poll in pairs(polls) do
        if poll.polled_at < oldest_time then
            polls[session_id] = nil
        else
            add_to_group(groups, poll)
        end
    end
    return #groups > 0 and groups or nil
end

return gateway_code
