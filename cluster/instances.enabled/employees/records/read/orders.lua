-- The order of a list, and comparisons in it. An order ends in the primary key, so it has no ties. A key is a position in an
-- order: a list with a value for each of its fields.
local indexes = require('records.catalog.indexes')
local row_values = require('records.values.row_values')
local validation = require('records.values.validation')

local orders = {}

---@class Order A list of the requested fields, followed by the fields of the primary key.
---@field fields table[] The requested fields. Empty in the order by id.
---@field has_derived boolean True if any of these fields is derived.
---@field slots table<integer, integer> Maps the number of a field to the first position of that field in a key.

---@class SortPart A field that decides the order.
---@field field table
---@field slot integer Its position in a key.
---@field descending boolean
---@field compare fun(a: any, b: any): number Negative if `a` is smaller. Null is the smallest value.
---@field ordering string Names that comparison, as for a column of an index (catalog/indexes.lua).

---@return Order
local function new_order(space, fields)
    local order = {fields = fields, slots = {}}
    for _, list in ipairs({fields, space.key}) do
        for _, field in ipairs(list) do
            table.insert(order, field)
            order.slots[field.number] = order.slots[field.number] or #order
            order.has_derived = order.has_derived or field.derivation ~= nil
        end
    end
    return order
end

local function find_sortable_field(space, name)
    local field = space.by_name[name]
    if field == nil or field.type.is_unordered then
        validation.refuse('the order %s', name)
    end
    return field
end

--- Returns the order by a field, and then by the `following` ones. The first field of the primary key alone stands for the whole key.
---@param name string
---@param following string[]
---@return Order
function orders.by_names(space, name, following)
    local fields = {find_sortable_field(space, name)}
    if #following == 0 then
        if space.orders[name] == nil then
            space.orders[name] = new_order(space, fields[1] == space.key[1] and {} or fields)
        end
        return space.orders[name]
    end

    for _, other in ipairs(following) do
        table.insert(fields, find_sortable_field(space, other))
    end
    return new_order(space, fields)
end

--- Returns the order of the rows in an index, or the order by id if `index` is nil.
---@return Order
function orders.of_index(space, index)
    local fields = {}
    for i, column in ipairs(index and index.columns or {}) do
        fields[i] = column.field
    end
    -- The order ends in the primary key anyway.
    for i = #space.key, 1, -1 do
        if fields[#fields] ~= space.key[i] then
            break
        end
        table.remove(fields)
    end
    return new_order(space, fields)
end

--- Lists the parts of the order of a query, without those that cannot decide: a repeated field, and any field after the whole
--- primary key. The parts have no comparisons yet.
---@param query Query
---@return SortPart[]
function orders.list_parts(query)
    local parts = {}
    local key_fields_left = #query.space.key
    for slot, field in ipairs(query.order) do
        if key_fields_left > 0 and query.order.slots[field.number] == slot then
            -- The first field, and the appended primary key, have no entry in `then_by`: they take the direction of the query.
            local tie_breaker = query.then_by[slot - 1]
            local descending = (tie_breaker or query).descending == true
            table.insert(parts, {field = field, slot = slot, descending = descending})
            if field.is_key then
                key_fields_left = key_fields_left - 1
            end
        end
    end
    return parts
end

-- Returns a comparison of values as clients see them: a null counts as the field's default, and a value of a wrong type as null.
local function build_comparison(space, field)
    local compare = indexes.comparison(field, {type = indexes.stored_type(field), collation = field.collation})
    local can_have_other_types = row_values.can_have_other_types(space, field)
    local function as_shown(value)
        if value == nil then
            return field.default
        elseif can_have_other_types and not field.type.has(value) then
            return nil
        end
        return value
    end
    return function(a, b)
        return compare(as_shown(a), as_shown(b))
    end
end

--- Gives each part the comparison of its column in `index`, which another program can have created with any collation. A part
--- without such a column is compared by the declared type and collation of its field.
---@param parts SortPart[]
---@param index table?
function orders.add_comparisons(space, parts, index)
    for _, part in ipairs(parts) do
        local column = index and index.by_number[part.field.number]
        if column then
            part.compare = column.compare
            part.ordering = column.ordering
        else
            part.compare = build_comparison(space, part.field)
            part.ordering = indexes.DECLARED_ORDERING
        end
    end
end

--- Returns the values of these fields in a row.
function orders.read_key(fields, row)
    local key = table.new(#fields, 0)
    for i = 1, #fields do
        local value = row_values.read(row, fields[i])
        key[i] = rawequal(value, nil) and box.NULL or value
    end
    return key
end

local function compare_values(part, a, b)
    if rawequal(a, b) then
        return 0
    end
    local difference = part.compare(a, b)
    return part.descending and -difference or difference
end

-- In the two functions below, the first part stands outside the loop: it mostly decides, and LuaJIT compiles short loops badly.

--- Returns a negative number if the key `a` comes before `b`, and 0 if they are equal, by the first `depth` parts or by all.
---@param parts SortPart[]
function orders.compare_keys(parts, a, b, depth)
    local difference = compare_values(parts[1], a[1], b[1])
    if difference ~= 0 then
        return difference
    end
    for i = 2, depth or #parts do
        local part = parts[i]
        difference = compare_values(part, a[part.slot], b[part.slot])
        if difference ~= 0 then
            break
        end
    end
    return difference
end

--- Like compare_keys(), for a row and a key. Decodes only the fields that it needs.
---@param parts SortPart[]
function orders.compare_row(parts, row, key, depth)
    local difference = compare_values(parts[1], row_values.read(row, parts[1].field), key[1])
    if difference ~= 0 then
        return difference
    end
    for i = 2, depth or #parts do
        local part = parts[i]
        difference = compare_values(part, row_values.read(row, part.field), key[part.slot])
        if difference ~= 0 then
            break
        end
    end
    return difference
end

--- True if a row comes after the key `after` of a query or scan, or if there is no such key.
function orders.has_begun(scan, row)
    return scan.after == nil or orders.compare_row(scan.parts, row, scan.after) > 0
end

return orders
