-- The release of vshard that is installed. Can be used before the first box.cfg().
local vshard_version = {}

-- Earlier releases do not ask the followers before a move, and cannot tell after a failover which copy of a bucket is newer.
local MIN_VERSION = '0.1.41'
local TESTED_VERSION = '1.0.0'

local TOO_OLD = 'vshard %s is too old: a shard needs %s or later. Run "tt rocks install vshard %s" on each host, and start the node again'

local function to_number(version)
    local major, minor, patch = version:match('(%d+)%.(%d+)%.(%d+)')
    return (major * 1000 + minor) * 1000 + patch
end

-- In the order in which Tarantool looks for the module.
---@return string
local function read_installed()
    local is_found, vshard = pcall(require, 'vshard')
    if not is_found then
        vshard = require('vshard-ee')
    end
    return vshard.consts.VERSION
end

---@param version string
function vshard_version.is_older_than(version)
    return to_number(read_installed()) < to_number(version)
end

--- Raises a message for the operator if this node is a storage, and its vshard is too old.
---@param roles string[]? The option `sharding.roles` of this node.
function vshard_version.assert_supported(roles)
    for _, role in ipairs(roles ~= nil and roles or {}) do
        if role == 'storage' and vshard_version.is_older_than(MIN_VERSION) then
            error(TOO_OLD:format(read_installed(), MIN_VERSION, TESTED_VERSION), 0)
        end
    end
end

return vshard_version
