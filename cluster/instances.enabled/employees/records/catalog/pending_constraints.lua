-- A unique key or a reference is pending while a declaration has it, but the leader has not built the index that checks it. A write
-- that could break a pending constraint is not applied, and its gateway repeats it until its deadline. It does not wait on the node,
-- where it would take the place of other writes.
--
-- Only the declaration of the caller counts. A release normally switches the gateways after the builds, so no write waits then.
-- The refusal is raised in the transaction, so that the retry of an applied write still gets its stored reply.
local indexes = require('records.catalog.indexes')

local pending_constraints = {}

---@class PendingConstraint
---@field name string For messages, such as `the unique key code of books`.
---@field space_name string The stored name of the space that lacks the index.

--- A reply to a write. An older gateway ignores `pending_constraint`, and repeats the write too.
---@class PendingRefusal
---@field status 'not_applied'
---@field code 'TRY_AGAIN'
---@field message string rebuild/pending_reasons.lua adds how far the index is.
---@field pending_constraint PendingConstraint

---@param space BoundSpace
---@param fields BoundField[]
---@return PendingConstraint
function pending_constraints.new_unique_key(space, fields)
    local name = ('the unique key %s of %s'):format(indexes.names_of(fields, ' with '), space.declared_name)
    return {name = name, space_name = space.name}
end

---@param space BoundSpace The space that has the field.
---@param field BoundField
---@return PendingConstraint
function pending_constraints.new_reference(space, field)
    return {name = ('the reference %s of %s'):format(field.name, space.declared_name), space_name = space.name}
end

--- Ends the running write with a PendingRefusal.
---@param constraint PendingConstraint
function pending_constraints.refuse(constraint)
    local message = ('The leader cannot check %s yet'):format(constraint.name)
    error({status = 'not_applied', code = 'TRY_AGAIN', message = message, pending_constraint = constraint}, 0)
end

--- True if a reply or an error is a PendingRefusal.
function pending_constraints.is_refusal(value)
    return type(value) == 'table' and value.pending_constraint ~= nil
end

--- Returns the pending constraints of a catalog, sorted by their names.
---@param catalog Catalog
---@return PendingConstraint[]
function pending_constraints.list(catalog)
    local by_name = {}
    for _, space in pairs(catalog.served) do
        for _, unique in ipairs(space.unique_keys) do
            if unique.pending ~= nil then
                by_name[unique.pending.name] = unique.pending
            end
        end
        for _, reference in ipairs(space.pending_referrers) do
            by_name[reference.name] = reference
        end
    end

    local found = {}
    for _, constraint in pairs(by_name) do
        table.insert(found, constraint)
    end
    table.sort(found, function(a, b) return a.name < b.name end)
    return found
end

return pending_constraints
