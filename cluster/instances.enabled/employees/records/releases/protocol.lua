-- The version of the protocol between nodes, gateways and commands. src/tarantool/protocol-version.ts has the same numbers and words,
-- and explains them.
local protocol = {VERSION = 3, MINIMUM = 2}

-- The release that has the minimum protocol.
local PREVIOUS_RELEASE = '0.11.0'
local TOO_OLD = '%s is older than version %s. Upgrade through %s, or stop the cluster first: docs/upgrading.md'

--- Returns the message for a gateway or a command whose protocol is below the minimum.
---@param peer string
---@return string
function protocol.describe_too_old(peer)
    return TOO_OLD:format(peer, PREVIOUS_RELEASE, PREVIOUS_RELEASE)
end

--- Raises an error for the status poll of a caller whose protocol is below the minimum. That caller then uses no node, and shows the
--- message. Monitoring scripts, and commands that access no rows, poll without an argument.
---@param poll any
function protocol.check_poll(poll)
    if type(poll) == 'table' and (tonumber(poll.protocol) or 0) < protocol.MINIMUM then
        error(protocol.describe_too_old('This gateway or command'), 0)
    end
end

return protocol
