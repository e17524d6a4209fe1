-- Explains to clients and operators why a constraint is still pending (catalog/pending_constraints.lua). These functions read memtx,
-- so they run outside the transaction of a write, which can be in vinyl.
local failures = require('records.rebuild.failures')
local leadership = require('replicaset.leadership')
local orders = require('records.rebuild.orders')
local active = require('records.releases.active')
local pending_constraints = require('records.catalog.pending_constraints')
local progress = require('records.rebuild.progress')
local spaces = require('records.catalog.spaces')

local pending_reasons = {}

---@param rebuild RebuildProgress
local function describe_progress(rebuild)
    local percent = math.floor(100 * rebuild.copied_rows / math.max(1, rebuild.rows))
    local text = ('it is rebuilding %s: %d %%'):format(rebuild.space, percent)
    if rebuild.seconds_left == nil or rebuild.seconds_left == 0 then
        return text
    end
    return ('%s, about %d s left'):format(text, math.ceil(rebuild.seconds_left))
end

-- Returns why the leader has given up the index of a constraint, or nil.
---@param constraint PendingConstraint
---@return string?
local function find_failure(constraint)
    -- A direct build records its failure in advance.
    if orders.is_building_directly(constraint.space_name) then
        return nil
    end
    return failures.find(constraint.space_name)
end

---@param constraint PendingConstraint
local function explain(constraint)
    local failure = find_failure(constraint)
    if failure ~= nil then
        return ('its index is missing, because %s. Only employee-gateway release tries again'):format(failure)
    end
    local rebuild = progress.report()
    if rebuild ~= nil then
        return describe_progress(rebuild)
    end
    return 'its index is not built. If this lasts, employee-gateway check shows why'
end

--- Adds the reason to the message of a PendingRefusal. Returns any other reply unchanged.
---@param reply table
---@return table
function pending_reasons.complete(reply)
    if pending_constraints.is_refusal(reply) then
        reply.message = ('%s: %s'):format(reply.message, explain(reply.pending_constraint))
    end
    return reply
end

--- Returns the pending constraints of the declaration of this node, for `employee-gateway check`. Nil on a follower.
---@return {name: string, has_stopped: boolean}[]?
function pending_reasons.report()
    if not leadership.may_write() then
        return nil
    end
    local reports = {}
    for i, constraint in ipairs(pending_constraints.list(spaces.catalog(active.hash))) do
        reports[i] = {name = constraint.name, has_stopped = find_failure(constraint) ~= nil}
    end
    return reports
end

return pending_reasons
