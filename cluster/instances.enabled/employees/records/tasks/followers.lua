-- Shows operators which kinds follow the changes of a space, and lets a kind skip its backlog. The cursor of a kind stays when its code
-- is gone, because a leader cannot tell that from a downtime of the gateways. All functions work without the spaces of tasks.
local backlogs = require('records.tasks.backlogs')
local batches = require('records.storage.batches')
local declared_kinds = require('records.tasks.declared_kinds')
local fiber = require('fiber')
local log = require('records.changes.log')
local spaces = require('records.catalog.spaces')
local storage = require('records.tasks.storage')

local followers = {}

-- Longer than the time between two requests of a running gateway: tasks/calls.lua.
local ROLL_CALL_SECONDS = 1.5
local POLL_SECONDS = 0.02

---@class Follower
---@field name string
---@field space string The declared name.
---@field backlog integer The entries of the change log that the kind has not read.
---@field kinds table<string, boolean>? The kinds of changes that make tasks. Nil if no running gateway has this follower.

-- Returns the `on` that a gateway has sent for a kind and a stored space since a time, or nil.
local function find_trigger(kind_name, space_name, since)
    local declared = declared_kinds.list()[kind_name]
    local on = declared and declared.seen_at >= since and declared.kind.on
    if on and spaces.catalog(declared.hash).stored_names[on.space] == space_name then
        return on
    end
    return nil
end

-- A gateway counts as running if it has made a request since a time.
---@return Follower[]
local function collect(catalog, since)
    local found = {}
    for _, kind in box.space[storage.KINDS]:pairs() do
        for space_name, cursor in pairs(kind.cursors) do
            local space = catalog.declared[space_name]
            local last = log.last(space_name)
            if space ~= nil and last ~= nil and not storage.get_extras(kind).starts_anew then
                local on = find_trigger(kind.name, space_name, since)
                local backlog = math.max(0, last.number - cursor)
                table.insert(found, {name = kind.name, space = space.declared_name, backlog = backlog, kinds = on and on.kinds})
            end
        end
    end
    return found
end

---@param found Follower[]
local function has_unattended_backlog(found, names)
    for _, follower in ipairs(found) do
        if names[follower.name] and follower.backlog > 0 and follower.kinds == nil then
            return true
        end
    end
    return false
end

-- Lists the followers. If one of the kinds in `awaited` has a backlog, first waits to see whether a gateway still runs it. Yields.
---@param request {hash: string?, awaited: table<string, boolean>?}
function followers.list(request)
    if storage.tasks() == nil then
        return {followers = {}}
    end
    local catalog = spaces.catalog(request.hash)
    local began_at = fiber.clock()
    while fiber.clock() < began_at + ROLL_CALL_SECONDS and has_unattended_backlog(collect(catalog, began_at), request.awaited or {}) do
        fiber.sleep(POLL_SECONDS)
    end
    return {followers = collect(catalog, fiber.clock() - ROLL_CALL_SECONDS)}
end

-- Drops the backlog of a kind, in the open transaction. If no gateway has the kind, it later begins like a new kind.
---@param request {kind: string}
function followers.skip(request)
    local cursors = storage.tasks() and storage.read_kind(request.kind).cursors or {}
    if next(cursors) == nil then
        return {is_follower = false, skipped = 0}
    end

    local skipped = 0
    for space_name, cursor in pairs(cursors) do
        local last = log.last(space_name)
        if last ~= nil and last.number > cursor then
            skipped = skipped + last.number - cursor
            cursors[space_name] = last.number
        end
    end
    storage.update_kind(request.kind, {{'=', 'cursors', cursors}})
    storage.set_extra(request.kind, 'starts_anew', true)
    backlogs.forget(request.kind)
    return {is_follower = true, skipped = skipped}
end

-- Removes the cursors of all kinds for a space, so that a later space with this name has no missed changes. Yields.
---@param space_name string
function followers.forget_space(space_name)
    if storage.tasks() == nil then
        return
    end
    batches.change_rows(box.space[storage.KINDS].index[0], nil, function(kind)
        local cursors = kind.cursors
        if cursors[space_name] ~= nil then
            cursors[space_name] = nil
            storage.update_kind(kind.name, {{'=', 'cursors', cursors}})
        end
    end)
end

return followers
