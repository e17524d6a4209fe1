-- A token names a moment (moments/moments.lua) to the gateway, which sends it back with the next call of the read. It also has the
-- positions of the change logs at that moment. A node that lacks the moment, such as a new leader, restores it from its change log.
local digest = require('digest')
local fiber = require('fiber')
local formats = require('records.catalog.formats')
local garbage = require('records.storage.garbage')
local json = require('json')
local log = require('records.changes.log')
local long_reads = require('records.storage.long_reads')
local slices = require('records.storage.slices')
local space_identity = require('records.catalog.space_identity')
local uuid = require('uuid')

local tokens = {}

---@class TokenSpace One space at a moment.
---@field layout string See describe_layout().
---@field number integer? With `at`, the position of its change log. Nil if its changes are not recorded.
---@field at string?

---@class Token
---@field id string
---@field buckets integer? The checksum of the readable buckets.
---@field spaces table<string, TokenSpace> By the stored name.

-- The fields of an entry of the change log.
local ENTRY = {space = 1, number = 2, at = 3, kind = 4}
-- The tuples that reading one change leaves to the garbage collector.
local GARBAGE_PER_CHANGE = 4

--- Former rows fit a space while it has the same rows and types. New fields only extend this description.
function tokens.describe_layout(space)
    local identity = space_identity.read(space)
    local parts = {identity.id, identity.truncations}
    for _, entry in ipairs(formats.read_shared(space.name)) do
        table.insert(parts, tostring(entry.type) .. (entry.is_nullable and '?' or ''))
    end
    return table.concat(parts, ' ') .. ' '
end

local function checksum_buckets(readable)
    return readable and digest.crc32(readable.text)
end

--- Returns a new token. The schema must be that of the moment.
---@param positions table<string, table|false> For each space: the result of recorder.position() at the moment.
---@param readable table? The result of buckets.readable() at the moment.
---@return string
function tokens.encode(positions, readable)
    local spaces = {}
    for name, position in pairs(positions) do
        local state = {layout = tokens.describe_layout(box.space[name])}
        if position then
            state.number = position[1]
            state.at = tostring(position[2])
        end
        spaces[name] = state
    end
    return json.encode({id = uuid.str(), buckets = checksum_buckets(readable), spaces = spaces})
end

--- Returns nil if a space of the token is gone, or if its former rows no longer fit it.
---@param text string
---@return Token?
function tokens.decode_if_fitting(text)
    local token = json.decode(text)
    for name, state in pairs(token.spaces) do
        local space = box.space[name]
        if space == nil or not tokens.describe_layout(space):startswith(state.layout) then
            return nil
        end
    end
    return token
end

---@param state TokenSpace
local function has_position(name, state)
    local entry = log.index():get({name, state.number})
    return entry ~= nil and tostring(entry[ENTRY.at]) == state.at
end

local function new_pause()
    local slice = slices.start()
    local change_count = 0
    return function()
        change_count = change_count + 1
        if slice:is_over() then
            garbage.collect_after(GARBAGE_PER_CHANGE * change_count)
            long_reads.pause(fiber.sleep, 0)
            slice = slices.start()
            change_count = 0
        end
    end
end

-- Moves a view back from the entry `last_number` of the change log to a token. Returns false if the log lacks a change between them.
---@param view View
---@param state TokenSpace
local function rewind_view(view, name, state, last_number)
    local pause = new_pause()
    for _, entry in log.index():pairs({name, last_number}, {iterator = 'LE'}) do
        if entry[ENTRY.space] ~= name or entry[ENTRY.number] <= state.number then
            break
        elseif entry[ENTRY.kind] ~= 'part' then
            local change = log.exact_rows(name, entry[ENTRY.number])
            if change == nil then
                return false
            end
            view:prepend(change)
        end
        pause()
    end
    -- The oldest entries are removed first.
    return has_position(name, state)
end

--- Moves a new moment back to that of a token. Returns false if the change logs do not lead there. Yields.
---@param moment Moment
---@param token Token
function tokens.rewind(moment, token)
    -- The rows of a moving bucket are in no change log.
    if checksum_buckets(moment.readable) ~= token.buckets then
        return false
    end
    for name, state in pairs(token.spaces) do
        local position = moment.positions[name]
        if not position or state.number == nil or position[1] < state.number or not has_position(name, state) then
            return false
        elseif not rewind_view(moment.views[box.space[name].id], name, state, position[1]) then
            return false
        end
    end
    return true
end

return tokens
