-- Whether the followers of this leader can replicate the move of a bucket. With an older vshard, they stop or exit.
local members = require('replicaset.members')
local vshard = require('records.catalog.vshard')

local followers = {}

-- {name -> true, or false if its vshard is too old}. No entry if it has not replied since it began to follow.
local is_supported = {}

local function follows(name)
    local downstream = (members.replica_of(name) or {}).downstream
    return downstream ~= nil and downstream.status == 'follow'
end

-- On the leader. Yields. An absent member can return with any version, so only a result of false is kept.
function followers.ask_versions()
    local found = {}
    for _, peer in ipairs(members.peers()) do
        local known = is_supported[peer.name]
        if follows(peer.name) then
            found[peer.name] = known or vshard.is_supported_on(peer.name)
        elseif known == false then
            found[peer.name] = false
        end
    end
    is_supported = found
end

function followers.forget_versions()
    is_supported = {}
end

function followers.version_problem()
    for name, is_recent in pairs(is_supported) do
        if not is_recent then
            return vshard.too_old('the vshard of ' .. name)
        end
    end
    return nil
end

-- Why no bucket can arrive now, or nil.
function followers.arrival_obstacle()
    for _, peer in ipairs(members.peers()) do
        if follows(peer.name) and not is_supported[peer.name] then
            return ('%s has not confirmed its version of vshard'):format(peer.name)
        end
    end
    return nil
end

-- Why no bucket can leave now, or nil. vshard makes a bucket read-only, and then waits for every member.
function followers.departure_obstacle()
    for _, peer in ipairs(members.peers()) do
        if not follows(peer.name) then
            return ('%s does not follow its leader'):format(peer.name)
        end
    end
    return followers.arrival_obstacle()
end

return followers
