-- What all calls that read rows have in common: their freshness (read/consistency.lua), the declaration of their gateway, and the
-- positions of the change logs.
--
-- A live query names spaces in `logs`. Its reply gets a stamp: the numbers of the last entries in the change logs of these
-- spaces, before and after the read. The stamp tells the gateway which changes the result includes.
local consistency = require('records.read.consistency')
local fiber = require('fiber')
local long_reads = require('records.storage.long_reads')
local recorder = require('records.changes.recorder')
local spaces = require('records.catalog.spaces')
local validation = require('records.values.validation')

local calls = {
    -- The limit on the size of the rows in a reply. A large reply delays all others on its connection.
    BYTES = 2 ^ 20,
    -- The limit for a list that cannot be continued. Gateways accept replies of 8 MiB, and the last row can exceed this size.
    MAX_LIST_BYTES = 6 * 2 ^ 20,
}

---@class ReadCall: Freshness
---@field hash string? Identifies the declaration of the gateway.
---@field logs string[]?

-- The CPU time of a call: see calls.get_seconds().
local SECONDS = 3e-3
-- The call of a live query gets more time, because all of its pages should come from one snapshot.
local STAMPED_SECONDS = 5e-3
-- Stands in a stamp for a space whose changes are not recorded, or not yet.
local INCOMPLETE_LOG = -1

--- Returns the CPU time after which a call begins no further read. The gateway sends the remaining reads again.
---@param call ReadCall
function calls.get_seconds(call)
    return call.logs and STAMPED_SECONDS or SECONDS
end

local function find_position(catalog, name)
    return recorder.position(catalog.stored_names[name] or '')
end

--- Adds to `positions`, by space name, the current end of the change log of a page's space, and of each space in `request.logs`.
--- Call it before the page is read.
---@param query Query
function calls.add_positions(positions, query)
    local request = query.request
    positions[request.space] = positions[request.space] or recorder.position(query.space.name)
    for i = 1, request.logs and #request.logs or 0 do
        local name = request.logs[i]
        positions[name] = positions[name] or find_position(query.space.catalog, name)
    end
end

--- Returns what add_positions() would have added at the mark of a query.
---@param query Query
function calls.list_earlier_positions(query)
    local positions = {}
    for _, name in ipairs({query.request.space, unpack(query.request.logs or {})}) do
        local stored_name = query.space.catalog.stored_names[name]
        positions[name] = stored_name and query.mark:find_position(stored_name)
    end
    return setmetatable(positions, {__serialize = 'map'})
end

local function list_log_ends(catalog, names)
    local numbers = {}
    for i, name in ipairs(names) do
        local position = find_position(catalog, name)
        numbers[i] = position and position[1] or INCOMPLETE_LOG
    end
    return numbers
end

-- Returns a number that each yield of this fiber changes. Returns NaN on Tarantool 2.6, which cannot tell.
local function count_switches()
    local current = fiber.self()
    return current.csw and current:csw() or 0 / 0
end

local function read_and_stamp(read, call)
    local catalog = validation.parse_or_raise(spaces.catalog, call.hash)
    local first = call.logs and list_log_ends(catalog, call.logs)
    local switches = first and count_switches()
    local reply = read(call, catalog)
    reply.status = reply.status or 'ok'
    if first then
        local has_yielded = count_switches() ~= switches
        reply.stamp = {first = first, last = has_yielded and list_log_ends(catalog, call.logs) or first}
    end
    return reply
end

--- Returns the reply of `read` once this node is fresh enough, or else a refusal.
---@param read fun(call: table, catalog: table): table Can also raise its reply.
---@param call ReadCall
function calls.serve(read, call)
    local _, refusal = validation.parse(consistency.check, call)
    if refusal ~= nil then
        return refusal
    end
    return consistency.read(function()
        return long_reads.catch_reply(read_and_stamp, read, call)
    end, call)
end

return calls
