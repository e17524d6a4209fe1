-- Tells the leader whether its followers can replicate the departure of a bucket.
local members = require('replicaset.members')

local followers = {}

local function is_following(name)
    local replica = members.replica_of(name) or {}
    local downstream = replica.downstream
    return downstream ~= nil and downstream.status == 'follow'
end

-- Returns why no bucket can leave now, or nil. To send a bucket, vshard makes it read-only, and then waits for every member. With a
-- member missing, the bucket would stay read-only during that whole wait.
function followers.departure_obstacle()
    for _, name in ipairs(members.peer_names()) do
        if not is_following(name) then
            return ('%s does not follow its leader'):format(name)
        end
    end
    return nil
end

return followers
