-- Decides in which spaces the leader removes expired rows now.
--
-- A removal cannot be taken back. So a space expires only while every stored declaration (releases/stored.lua) has `expires` on the
-- same stored field. A new `expires` thus begins when its release is complete, and a rollback before that has removed nothing. An
-- `expires` ends as soon as a declaration without it is released. A release that leaves `expires` alone does not interrupt it.
local buckets = require('records.catalog.buckets')
local expiry_needs = require('records.catalog.expiry_needs')
local active = require('records.releases.active')
local spaces = require('records.catalog.spaces')

local eligibility = {
    WAITS_FOR_RELEASE = 'not all gateways have the config.yaml with this expires',
}

---@class ExpiringSpace
---@field name string The declared name.
---@field space table? The served space. Nil if `hindrance` is set.
---@field index table? The Tarantool index that begins with the time. Nil if `hindrance` is set.
---@field hindrance string? Why no row of the space is removed now.

local function has_any_expires()
    for _, space in pairs(spaces.parsed) do
        if space.expires ~= nil then
            return true
        end
    end
    return false
end

---@param space BoundSpace
local function is_released(space)
    for _, catalog in ipairs(spaces.other_catalogs()) do
        local other = catalog.declared[space.name]
        local has_same_field = other ~= nil and other.expires ~= nil and other.expires.number == space.expires.number
        local is_refused = (catalog.served[space.name] or {}).expiry_obstacle ~= nil
        if not has_same_field or is_refused then
            return false
        end
    end
    return true
end

---@param space BoundSpace
---@param catalog Catalog
---@return ExpiringSpace
local function examine(space, catalog)
    local name = space.declared_name
    local served = catalog.served[space.name]
    if served == nil or served.by_name[space.expires.name] == nil then
        return {name = name, hindrance = 'the space is not served with ' .. space.expires.name}
    end

    local obstacle = served.expiry_obstacle or served.write_obstacle
    local index = expiry_needs.find_index(served)
    if obstacle ~= nil then
        return {name = name, hindrance = obstacle}
    elseif index == nil then
        return {name = name, hindrance = 'the space has no tree index that begins with ' .. space.expires.name}
    elseif not is_released(space) then
        return {name = name, hindrance = eligibility.WAITS_FOR_RELEASE}
    elseif served.pending_referrers[1] ~= nil then
        return {name = name, hindrance = served.pending_referrers[1].name .. ' has no index yet'}
    end
    return {name = name, space = served, index = index}
end

--- Returns the spaces of this shard that have `expires` in the declaration of this node, by their stored names.
---@return table<string, ExpiringSpace>
function eligibility.list()
    local expiring = {}
    if not has_any_expires() then
        return expiring
    end
    local catalog = spaces.catalog(active.hash)
    for stored_name, space in pairs(catalog.declared) do
        local is_on_this_shard = space.sharding_key ~= nil or buckets.is_home()
        if space.expires ~= nil and is_on_this_shard then
            expiring[stored_name] = examine(space, catalog)
        end
    end
    return expiring
end

return eligibility
