-- Remembers which kinds of tasks the gateways run. A project declares its kinds in code, which the nodes never see. So each gateway
-- sends its kinds whenever it asks for tasks. They are kept only in memory, and a new leader must learn them again.
local fiber = require('fiber')

local declared_kinds = {}

---@class DeclaredKind: TaskLimits
---@field name string
---@field concurrency integer
---@field retry_for_ms number
---@field has_each boolean?
---@field on {space: string, kinds: table<string, boolean>, age_ms: number}? `age_ms` is the time since the gateway has loaded the kind.

---@class KindsRequest
---@field hash string? The hash of the gateway's declaration.
---@field kinds DeclaredKind[]

---@class KindAnnouncement The last time that a gateway has sent a kind.
---@field kind DeclaredKind
---@field hash string? The hash of that gateway's declaration.
---@field seen_at number By fiber.clock().

-- Gateways ask for tasks every few seconds. If no gateway has sent a kind for this long, no gateway runs that kind.
local FORGET_SECONDS = 30

---@type table<string, KindAnnouncement> By the name of the kind.
local announcements = {}

-- Records the kinds that a gateway has sent.
---@param request KindsRequest
function declared_kinds.note(request)
    for _, kind in ipairs(request.kinds) do
        announcements[kind.name] = {kind = kind, hash = request.hash, seen_at = fiber.clock()}
    end
end

local function forget_old_announcements()
    for name, announcement in pairs(announcements) do
        if fiber.clock() - announcement.seen_at > FORGET_SECONDS then
            announcements[name] = nil
        end
    end
end

-- Returns the kinds that gateways run now, by name.
---@return table<string, KindAnnouncement>
function declared_kinds.list()
    forget_old_announcements()
    return announcements
end

-- True if a gateway has sent this kind, and this node has not forgotten it since.
function declared_kinds.is_known(name)
    return announcements[name] ~= nil
end

return declared_kinds
