-- The gateways whose declaration is not that of this node. Each call has the hash of theirs. If that is not stored either, a status
-- poll brings its outline: a list of the `NamedSpace` of catalog/meanings.lua, with the fields in their order.
local fiber = require('fiber')
local own_file = require('records.releases.own_file')
local stored = require('records.releases.stored')

local gateways = {}

-- Seconds. An idle gateway polls every second.
local QUIET_TIME = 2
-- The one that has not called for the longest time gives way.
local MAX_DECLARATIONS = 20

-- {hash -> {called_at, outline}}
local callers = {}

local function make_room()
    local count, oldest = 0, nil
    for hash, caller in pairs(callers) do
        count, oldest = count + 1, (oldest == nil or caller.called_at < callers[oldest].called_at) and hash or oldest
    end
    if count >= MAX_DECLARATIONS then
        callers[oldest] = nil
    end
end

-- Returns the outline of a declaration, if any has come.
function gateways.note_call(hash, outline)
    if callers[hash] == nil then
        make_room()
        callers[hash] = {}
    end
    callers[hash].called_at, callers[hash].outline = fiber.clock(), callers[hash].outline or outline
    return callers[hash].outline
end

-- For the argument of a status poll, {hash, outline}. Returns true if the next one must have the outline.
function gateways.note_poll(caller)
    return type(caller) == 'table' and gateways.note_call(tostring(caller.hash), caller.outline) == nil
        and caller.hash ~= own_file.hash and not stored.has(caller.hash)
end

-- The hashes of the other declarations that gateways have now.
function gateways.others()
    local hashes = setmetatable({}, {__serialize = 'seq'})
    for hash, caller in pairs(callers) do
        hashes[#hashes + 1] = hash ~= own_file.hash and fiber.clock() < caller.called_at + QUIET_TIME and hash or nil
    end
    table.sort(hashes)
    return hashes
end

-- True if a gateway with the declaration of this node has polled it recently.
function gateways.any_agrees()
    local caller = callers[own_file.hash]
    return caller ~= nil and fiber.clock() < caller.called_at + QUIET_TIME
end

-- False also just after the start of this node, before they have polled it.
function gateways.all_agree()
    return #gateways.others() == 0 and box.info.uptime > QUIET_TIME
end

return gateways
