-- Builds the constraints of a space (constraints/kinds.lua) from its entry in config.yaml. Only the gateway explains mistakes in
-- them (src/records/declaration/declared-constraints.ts), because it never starts with one.
local entries = require('records.declaration.entries')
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

-- True if a permission or a rule can hide a field from callers.
local function can_be_hidden(space, field)
    local entry = space.entry.fields[field.place]
    return entry.permission ~= nil or entry.read ~= nil
end

--- Returns only the `checks` of a bound or served space. Raises an error if one is invalid.
---@return Constraint[]
function compilation.compile_checks(space)
    local given_checks = entries.table_of(space.entry.checks)
    local checks = {}
    for i, name in ipairs(entries.sorted_keys(given_checks)) do
        local check = kinds.check(space, given_checks[name], function(field_name) return find_field(space, field_name) end)
        check.name = name
        check.given = given_checks[name]
        -- The refusal of an update of other fields would tell the caller something about a hidden field.
        check.tests_each_update = not fun.any(function(field) return can_be_hidden(space, field) end, check.fields)
        checks[i] = check
    end
    return checks
end

--- Returns the constraints of a space that has `has_constraints`. Raises an error if one is invalid.
---@param space table A bound or served space.
---@param bound_spaces table<string, BoundSpace> All spaces of its declaration, by stored name.
---@return Constraint[]
function compilation.compile(space, bound_spaces)
    local constraints = {}
    local function add(name, given, constraint)
        constraint.name = name
        constraint.given = given
        table.insert(constraints, constraint)
    end

    for _, entry in ipairs(space.entry.fields) do
        local field = require_field(space, entry.name)
        if entry.immutable then
            add(entry.name .. '.immutable', true, kinds.immutable(space, field))
        end
        if entry.transitions ~= nil then
            add(entry.name .. '.transitions', entry.transitions, kinds.transitions(field, entry.transitions))
        end
        if field.is_tree then
            add(entry.name .. '.tree', true, kinds.tree(space, field))
        end
        if entry.scale ~= nil then
            add(entry.name .. '.scale', entry.scale, kinds.scale(field, entry.scale))
        end
        if entry.same ~= nil then
            add(entry.name .. '.same', entry.same, compile_same(space, field, entry.same, bound_spaces))
        end
    end

    for _, check in ipairs(compilation.compile_checks(space)) do
        table.insert(constraints, check)
    end
    return constraints
end

return compilation
