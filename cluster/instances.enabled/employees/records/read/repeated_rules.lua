-- The rules of a request mostly inherit the same relation, such as "a channel of which the caller is a member": the rules for reading
-- and for writing, those of a space and of its parent, and those of derived fields. All copies of such a relation get the same
-- `rule_key`, by which a meter keeps its results. So it is evaluated once for each value.
local msgpack = require('msgpack')
local relations = require('records.read.relations')

local repeated_rules = {}

--- Like relations.parse(), for a relation in a rule. The result can be a copy of an earlier relation, with its compiled filter.
---@param space table Has `rule_relations` if it is a space of one request (read/derived_fields.lua).
function repeated_rules.parse_relation(space, given)
    -- The gateway has filled in the caller's claims, so equal keys mean equal results for the same rows.
    local rule_key = msgpack.encode({space.name, given})
    local earlier = space.rule_relations and space.rule_relations[rule_key]
    if earlier ~= nil then
        return table.copy(earlier)
    end
    local relation = relations.parse(space, given)
    relation.rule_key = rule_key
    if space.rule_relations ~= nil then
        space.rule_relations[rule_key] = relation
    end
    return relation
end

return repeated_rules
