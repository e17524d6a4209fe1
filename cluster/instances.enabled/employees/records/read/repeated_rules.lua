-- A request with derived fields has the rule of each space that it reads, and these rules mostly inherit the same relation, such as
-- "a channel of which the caller is a member". Such a relation is compiled once, and evaluated once for each value.
local are_same = require('records.values.same_values')
local relations = require('records.read.relations')

local repeated_rules = {}

--- Like relations.parse(), for a relation in a rule. If the request has had the same relation, the result is a copy of that `original`,
--- with its compiled filter.
---@param space table Has `rule_relations` if it is a space of one request (read/derived_fields.lua).
function repeated_rules.parse_relation(space, given)
    -- A walk in a tree keeps more than its results.
    if space.rule_relations == nil or given.is_recursive then
        return relations.parse(space, given)
    end
    for _, earlier in ipairs(space.rule_relations) do
        if are_same(earlier.given, given) then
            local copy = table.copy(earlier.relation)
            copy.original = earlier.relation
            return copy
        end
    end
    local relation = relations.parse(space, given)
    table.insert(space.rule_relations, {given = given, relation = relation})
    return relation
end

return repeated_rules
