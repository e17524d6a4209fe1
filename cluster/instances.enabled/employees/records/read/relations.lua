-- Relations in filters. The gateway sends {space, by, is_list, filter, access}: `by` is the reference, a field of the other space if
-- `is_list`. A parsed relation is {space, near, far, index, collation, is_exact}: a row is related to those rows of `space` whose
-- field `far` equals its field `near`, as `index` compares them. With `is_exact`, a condition on `near` compares them alike.
local buckets = require('records.catalog.buckets')
local columns = require('records.blocks.columns')
local consistency = require('records.read.consistency')
local coverage = require('records.read.coverage')
local cursors = require('records.read.cursors')
local hot_loops = require('records.values.hot_loops')
local indexes = require('records.catalog.indexes')
local needs = require('records.catalog.needs')
local paths = require('records.read.paths')
local residuals = require('records.read.residuals')
local scans = require('records.read.scans')
local tuple_fields = require('records.values.tuple_fields')
local validation = require('records.values.validation')

hot_loops.add_module()

local relations = {}

local KEYS = validation.set({'space', 'by', 'is_list', 'filter', 'access'})

-- An index that begins with a field, or nil. Unlike those of `space.indexes`, it may omit nulls.
local function find_join_index(space, field)
    if space.join_indexes[field] == nil then
        local handle = indexes.beginning_with(box.space[space.name], {field})
        space.join_indexes[field] = handle and {handle = handle, is_tree = handle.type == 'TREE', equal = indexes.equal_of(handle)}
    end
    return space.join_indexes[field]
end

function relations.parse(space, given)
    validation.check_keys(given, KEYS, 'a relation')
    local other = space.catalog:find(given.space) or validation.refuse('the space %s', given.space)
    consistency.check_space(other)
    local referrer, target = space, other
    if given.is_list then
        referrer, target = other, space
    end
    local reference, id = referrer.by_name[given.by], target.key[1]
    if reference == nil or reference.references ~= target.name then
        validation.refuse('a relation from %s.%s to %s', referrer.name, given.by, target.name)
    end
    local near, far = given.is_list and id or reference, given.is_list and reference or id
    if not buckets.are_shared(space, near, other, far) then
        coverage.check_whole(other)
    end
    local index = find_join_index(other, far)
    if index == nil and other.is_existing then
        validation.lack('this filter ' .. needs.index(other, {far}))
    elseif index == nil then
        validation.explain(('The leader has not created the index of %s.%s yet'):format(other.name, far.name))
    end
    local collation = index.handle.parts[1].collation
    local has_plain_values = near.type == far.type and near.type.has_one_encoding and not near.type.forms
    return {
        kind = 'related', space = other, is_list = given.is_list, near = near, far = far, index = index, collation = collation,
        near_space = space,
        is_exact = has_plain_values and collation == nil and near.collation == nil and far.default == nil,
    }
end

-- Calls visit(relation) for each relation of a filter, also inside $or and $not, but not inside another relation.
function relations.visit(compiled_filter, visit)
    for _, clause in ipairs(compiled_filter.clauses or {}) do
        if clause.kind == 'related' then
            visit(clause)
        else
            for _, branch in ipairs(clause.filters or {}) do
                relations.visit(branch, visit)
            end
        end
    end
end

-- The value of `near` or `far` as a key for an index. Nil for null, and for a value of another type.
function relations.value_of(field, row)
    local value, field_type = tuple_fields.read(row, field.number), field.type
    if value == nil then
        return field.default
    elseif not field_type.has(value) then
        return nil
    elseif field_type.has_one_encoding and field_type.convert == nil then
        return value
    end
    return field_type.parse(field_type.text and field_type.text(value) or value)
end

-- A table key for a value of a relation.
function relations.key_of(relation, value)
    if type(value) == 'number' and relation.near.type.number_kind == 'integer' and math.abs(value) < columns.MAX_NUMERIC_KEY then
        return value + hot_loops.KEY_OFFSET
    end
    return type(value) == 'cdata' and relation.near.type.key(value) or value
end

-- True if two values of a relation are equal only if they have the same key_of().
function relations.can_list(relation)
    local is_converted = relation.near.type.convert ~= nil or relation.far.type.convert ~= nil
    return relation.collation == nil and relation.near.type.has_one_encoding and not is_converted and relation.far.default == nil
end

-- True if sources.find_related_values() has found a value.
local function is_listed(relation, key, meter)
    local list = meter:state_of(relation).list
    return list ~= nil and list.is_listed[key] == true
end

-- Opens a cursor over the related rows with a value. A list can be long, so an index of the filter on its rows is used as well.
local function open_related(relation, value, meter)
    local related_filter = relation.filters[1]
    local known = meter:state_of(relation)
    if known.path == nil then
        local can_narrow = relation.is_list and relation.is_exact and #related_filter.fields > 0
        known.path = can_narrow and paths.find_unsorted(residuals.with_parameter(related_filter, relation.far)) or false
    end
    if known.path then
        return scans.open({meter = meter}, known.path, value)
    end
    return cursors.open(relation.index, {value}, relation.index.equal, meter)
end

-- Counts a row that a one-to-many relation is about to read. Returns true if that is needless, because all matches of
-- the relation are listed.
local function is_settled_by_listing(relation, meter)
    if meter.list_if_cheaper == nil or not relation.is_list then
        return false
    end
    local known = meter:state_of(relation)
    known.rows_read = known.rows_read + 1
    return known.list ~= nil or meter.list_if_cheaper(relation, known.rows_read, meter)
end

local function find_match(relation, value, meter, examine)
    meter:step()
    local handle = relation.index.handle
    -- A lookup by id needs no cursor.
    local is_lookup = not relation.is_list and handle.id == 0 and type(value) == 'number'
    if is_lookup and meter.can_borrow then
        local target = indexes.peek(handle, value)
        return target and examine(relation.filters[1], target, meter) or false
    elseif is_lookup and not relation.space.is_existing then
        local target = indexes.lookup(handle, value)
        if not target then
            return false
        end
        meter:step()
        return examine(relation.filters[1], target, meter)
    end

    local cursor = open_related(relation, value, meter)
    local other = cursor:next()
    while other do
        if is_settled_by_listing(relation, meter) then
            return is_listed(relation, relations.key_of(relation, value), meter)
        end
        meter:step()
        if examine(relation.filters[1], other, meter) then
            return true
        end
        other = cursor:next()
    end
    return false
end

-- True if examine() accepts a related row. Keeps the result for each value, so a relation reads each row at most once.
function relations.has_match(relation, row, meter, examine)
    local value = relations.value_of(relation.near, row)
    if value == nil then
        return false
    end
    local known, key = meter:cache(relation), relations.key_of(relation, value)
    if known[key] == nil then
        known[key] = is_listed(relation, key, meter) or find_match(relation, value, meter, examine)
    end
    return known[key]
end

return relations
