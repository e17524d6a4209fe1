-- Tells the leader whether its followers can replicate the move of a bucket between shards. A follower whose vshard is too old would
-- stop replicating, or exit.
local members = require('replicaset.members')
local vshard = require('records.catalog.vshard')

local followers = {}

-- {name of a follower -> true, or false if its vshard is too old}. Nil if the follower has not replied since it began to follow.
local is_supported = {}

local function is_following(name)
    local replica = members.replica_of(name) or {}
    local downstream = replica.downstream
    return downstream ~= nil and downstream.status == 'follow'
end

-- Asks each follower that is not yet known to have a supported vshard. Runs on the leader, and yields.
function followers.ask_versions()
    local results = {}
    for _, name in ipairs(members.peer_names()) do
        local last_result = is_supported[name]
        if is_following(name) then
            results[name] = last_result or vshard.is_supported_on(name)
        elseif last_result == false then
            -- A disconnected member can reconnect with any version, so only a negative result is kept for it.
            results[name] = false
        end
    end
    is_supported = results
end

function followers.forget_versions()
    is_supported = {}
end

-- Returns a message about a follower whose vshard is too old, or nil.
function followers.version_problem()
    for name, has_supported_vshard in pairs(is_supported) do
        if not has_supported_vshard then
            return vshard.too_old('the vshard of ' .. name)
        end
    end
    return nil
end

-- Returns why no bucket can arrive now, or nil.
function followers.arrival_obstacle()
    for _, name in ipairs(members.peer_names()) do
        if is_following(name) and not is_supported[name] then
            return ('%s has not confirmed its version of vshard'):format(name)
        end
    end
    return nil
end

-- Returns why no bucket can leave now, or nil. To send a bucket, vshard makes it read-only, and then waits for every member. With a
-- member missing, the bucket would stay read-only during that whole wait.
function followers.departure_obstacle()
    for _, name in ipairs(members.peer_names()) do
        if not is_following(name) then
            return ('%s does not follow its leader'):format(name)
        end
    end
    return followers.arrival_obstacle()
end

return followers
