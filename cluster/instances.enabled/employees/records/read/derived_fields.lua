-- A derived field is computed when it is read. A request defines the derived fields that it needs, with the rules of its caller filled
-- in, so a node stores nothing about them. A scope stands in for the catalog of such a request: its spaces also have these fields.
-- Filters, orders, groups and selections thus find them by name, and the planner sees fields without an index.
local derivations = require('records.read.derivations')
local validation = require('records.values.validation')

local derived_fields = {}

local DEFINITION_KEYS = validation.set({
    'space', 'name', 'kind', 'type', 'field', 'relation', 'take', 'rule', 'keys', 'collation', 'terms', 'scale', 'values',
})

---@class DerivedScope
---@field catalog table
---@field stored_names table<string, string> As in the catalog.
---@field spaces table<table, table> Maps each served space that the request reads to its variant with the derived fields.
---@field meter Meter Set when the read begins.
local Scope = {}
Scope.__index = Scope

-- Copying a served space would take a tenth of a small read.
local function inherit(own, base)
    return setmetatable(own, {__index = base})
end

--- Like Catalog:find().
function Scope:find(name)
    local served = self.catalog:find(name)
    if served ~= nil and self.spaces[served] == nil then
        local own = {catalog = self, by_name = inherit({}, served.by_name), orders = {}, rule_relations = {}}
        self.spaces[served] = inherit(own, served)
    end
    return self.spaces[served]
end

---@param definitions table[] Each comes after the definitions that it uses.
---@return DerivedScope
function derived_fields.parse(catalog, definitions)
    local scope = setmetatable({catalog = catalog, stored_names = catalog.stored_names, spaces = {}}, Scope)
    for position, definition in ipairs(definitions) do
        validation.check_keys(definition, DEFINITION_KEYS, 'a derived field')
        local define = derivations[definition.kind] or validation.refuse('a derived field of the kind %s', tostring(definition.kind))
        local space = scope:find(definition.space) or validation.refuse('the space %s', tostring(definition.space))
        -- No stored field has a negative number.
        local field = {name = definition.name, number = -position, derivation = {}}
        define(field, definition, space)
        space.by_name[field.name] = field
    end
    return scope
end

return derived_fields
