-- Tells from two versions of a row whether the result of a list can differ between them. In doubt, it can.
local filter = require('records.read.filter')
local meters = require('records.read.meters')
local msgpack = require('msgpack')
local orders = require('records.read.orders')
local relations = require('records.read.relations')
local tuple_fields = require('records.values.tuple_fields')
local used_fields = require('records.write.used_fields')
local wire = require('records.values.wire')

local list_dependencies = {}

---@class SpaceUse One way in which a list reads a space.
---@field space table A served space.
---@field takes_part fun(row: Tuple): boolean False if the list does not depend on this row.
---@field show (fun(row: Tuple): string)? Encodes what the code has seen of a row.
---@field fields table[]? The stored fields that the request names.

---@class Dependencies
---@field names table<string, true> The names of all fields that the list tests, sorts or aggregates, and other strings.
---@field uses table<integer, SpaceUse[]> By the id of the space.
---@field meter Meter
local Dependencies = {}
Dependencies.__index = Dependencies

local UNLIMITED = {rows = math.huge, seconds = math.huge, can_yield = true}

-- A request names each field that it uses, as a key or as a value.
local function add_strings(names, value)
    if type(value) == 'string' then
        names[value] = true
    elseif type(value) == 'table' then
        for key, item in pairs(value) do
            add_strings(names, key)
            add_strings(names, item)
        end
    end
    return names
end

local function accept_any()
    return true
end

---@param use SpaceUse
function Dependencies:add_use(use)
    use.fields = {}
    for name in pairs(self.names) do
        local field = use.space.by_name[name]
        if field ~= nil and field.derivation == nil then
            table.insert(use.fields, field)
        end
    end
    local space_id = box.space[use.space.name].id
    self.uses[space_id] = self.uses[space_id] or {}
    table.insert(self.uses[space_id], use)
end

-- A test can fail, as on the overflow of a derived value. The list would then fail too.
function Dependencies:can_match(compiled, row)
    local is_tested, is_match = pcall(filter.matches, compiled, row, self.meter)
    return is_match or not is_tested
end

function Dependencies:add_relations(compiled)
    relations.visit(compiled, function(relation)
        local related_filter = relation.filters[1]
        local function can_match(row)
            return self:can_match(related_filter, row)
        end
        -- A walk in a tree also passes rows that do not match.
        self:add_use({space = relation.space, takes_part = relation.is_recursive and accept_any or can_match})
        self:add_relations(related_filter)
    end)
end

---@param query Query
local function has_derived_relations(query)
    local names = add_strings({}, query.request.derived)
    return names.relation or names['$related']
end

---@param query Query
---@param end_key any[]?
local function is_within_page(query, end_key, row)
    if query.kind ~= 'page' or query.order.has_derived then
        return true
    end
    return orders.has_begun(query, row) and (end_key == nil or orders.compare_row(query.parts, row, end_key) <= 0)
end

-- The request names the fields of a selection.
---@param query Query
---@param used UsedFields?
local function choose_show(query, used)
    if query.kind ~= 'page' or query.selection ~= nil then
        return nil
    end
    return function(row)
        local rows = wire.rows(query.space, {row})
        return used and used_fields.encode(used, rows, query.space.columns) or msgpack.encode(rows)
    end
end

--- Rows are tested with the related rows of the present. So a verdict holds only if no change of any space concerns the list.
---@param query Query
---@param result {end_key: any[]?, used: UsedFields?} The key of the last row of a full page, and what the code has used of its rows.
---@return Dependencies
function list_dependencies.of(query, result)
    local self = setmetatable({names = add_strings({}, query.request), uses = {}, meter = meters.bounded(UNLIMITED)}, Dependencies)
    local function takes_part(row)
        return is_within_page(query, result.end_key, row) and self:can_match(query.filter, row)
    end
    self:add_use({space = query.space, takes_part = takes_part, show = choose_show(query, result.used)})
    self:add_relations(query.filter)

    if query.derived ~= nil then
        query.derived.meter = self.meter
        for space in pairs(has_derived_relations(query) and query.derived.spaces or {}) do
            self:add_use({space = space, takes_part = accept_any})
        end
    end
    return self
end

local function encode_value(row, field)
    return msgpack.encode((tuple_fields.read(row, field.number)))
end

---@param use SpaceUse
local function look_alike(use, first, second)
    for _, field in ipairs(use.fields) do
        if encode_value(first, field) ~= encode_value(second, field) then
            return false
        end
    end
    return use.show == nil or use.show(first) == use.show(second)
end

--- True if the result can differ between two versions of a row. Nil stands for a missing row.
---@param first Tuple?
---@param second Tuple?
function Dependencies:can_tell_apart(space_id, first, second)
    for _, use in ipairs(self.uses[space_id] or {}) do
        local takes_part = (first and use.takes_part(first)) or (second and use.takes_part(second))
        if takes_part and not (first and second and look_alike(use, first, second)) then
            return true
        end
    end
    return false
end

return list_dependencies
