-- Relations in filters. The gateway sends {space, by, is_list, filter, access}: `by` is the reference, a field of the other space if
-- `is_list`. A parsed relation is {space, near, far, handle}: a row is related to those rows of `space` whose field `far`
-- equals its field `near`. `handle` is an index of `far`.
local buckets = require('records.catalog.buckets')
local consistency = require('records.read.consistency')
local coverage = require('records.read.coverage')
local indexes = require('records.catalog.indexes')
local needs = require('records.catalog.needs')
local validation = require('records.values.validation')

local relations = {}

local KEYS = validation.set({'space', 'by', 'is_list', 'filter', 'access'})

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
    local handle = indexes.beginning_with(box.space[other.name], {far})
    if handle == nil and other.is_existing then
        validation.lack('this filter ' .. needs.index(other, {far}))
    elseif handle == nil then
        validation.explain(('The leader has not created the index of %s.%s yet'):format(other.name, far.name))
    end
    return {kind = 'related', space = other, is_list = given.is_list, near = near, far = far, handle = handle}
end

-- The value of `near` or `far` as a key for an index. Nil for null, and for a value of another type.
function relations.value_of(field, row)
    local value, field_type = row[field.number], field.type
    if value == nil then
        return field.default
    elseif not field_type.has(value) then
        return nil
    end
    return field_type.parse(field_type.text and field_type.text(value) or value)
end

local function key_of(relation, value)
    return type(value) == 'cdata' and relation.near.type.key(value) or value
end

-- Tells has_match() that a related row with this value matches.
function relations.note_match(relation, value, meter)
    meter:cache(relation)[key_of(relation, value)] = true
end

local function find_match(relation, value, meter, examine)
    meter:step()
    for other in indexes.open(relation, {value}, {iterator = indexes.equal_of(relation.handle)}) do
        meter:step()
        if examine(relation.filters[1], other, meter) then
            return true
        end
    end
    return false
end

-- True if examine() accepts a related row. Keeps the result for each value, so a relation reads each row at most once.
function relations.has_match(relation, row, meter, examine)
    local value = relations.value_of(relation.near, row)
    if value == nil then
        return false
    end
    local known, key = meter:cache(relation), key_of(relation, value)
    if known[key] == nil then
        known[key] = find_match(relation, value, meter, examine)
    end
    return known[key]
end

return relations
