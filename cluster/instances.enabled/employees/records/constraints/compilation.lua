-- Builds the constraints of a space (constraints/kinds.lua) from those that src/records/declaration/compile-space.ts has compiled.
local fun = require('fun')
local kinds = require('records.constraints.kinds')

local compilation = {}

-- Returns the field of a bound or served space that has this name in its declaration, or nil. The `name` of the field itself can be
-- the name that a gateway with another declaration uses.
local function find_field(space, name)
    local declared = fun.filter(function(field) return field.name == name end, space.origin.fields):nth(1)
    if declared == nil then
        return nil
    end
    -- A served space has the fields that the leader has yet to add only in `listed`.
    return fun.chain(space.fields, space.listed):filter(function(field) return field.origin == declared end):nth(1)
end

local function require_field(space, name)
    return find_field(space, name) or error(('%s has no field %s'):format(space.declared_name, name), 0)
end

local function compile_same(space, reference, names, bound_spaces)
    local target = bound_spaces[reference.references] or error('it refers to no declared space', 0)
    local pairs_of_fields = {}
    for i, name in ipairs(names) do
        pairs_of_fields[i] = {own = require_field(space, name), target = require_field(target, name)}
    end
    return kinds.same(space, reference, pairs_of_fields)
end

local function build(space, compiled, bound_spaces)
    local kind, given = compiled.kind, compiled.given
    if kind == 'check' then
        return kinds.check(space, given, function(name) return find_field(space, name) end)
    end

    local field = require_field(space, compiled.field)
    if kind == 'immutable' then
        return kinds.immutable(space, field)
    elseif kind == 'transitions' then
        return kinds.transitions(field, given)
    elseif kind == 'tree' then
        return kinds.tree(space, field)
    elseif kind == 'scale' then
        return kinds.scale(field, given)
    elseif kind == 'same' then
        return compile_same(space, field, given, bound_spaces)
    end
    error(('this node has no constraint of the kind %s; upgrade the nodes'):format(kind), 0)
end

---@return Constraint[]
local function build_all(space, list, bound_spaces)
    local constraints = {}
    for i, compiled in ipairs(list) do
        local constraint = build(space, compiled, bound_spaces)
        constraint.name = compiled.name
        constraint.given = compiled.given
        constraint.tests_each_update = compiled.tests_each_update
        constraints[i] = constraint
    end
    return constraints
end

--- Returns only the `checks` of a bound or served space. Raises an error if one is invalid.
---@return Constraint[]
function compilation.compile_checks(space)
    return build_all(space, fun.filter(function(compiled) return compiled.kind == 'check' end, space.declared_constraints):totable())
end

--- Returns the constraints of a space. Raises an error if one is invalid.
---@param space table A bound or served space.
---@param bound_spaces table<string, BoundSpace> All spaces of its declaration, by stored name.
---@return Constraint[]
function compilation.compile(space, bound_spaces)
    return build_all(space, space.declared_constraints, bound_spaces)
end

return compilation
