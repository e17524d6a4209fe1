-- Relations in filters. The gateway sends {space, by, is_list, filter, access}: `by` is the reference, a field of the other space if
-- `is_list`. A parsed relation is {space, near, far, index, collation, is_exact}: a row is related to those rows of `space` whose
-- field `far` equals its field `near`, as `index` compares them. With `is_exact`, a condition on `near` compares them alike.
--
-- With `is_recursive`, the related rows of a related row are related too, whether or not that row matches: these are the descendants
-- in a tree if `is_list`, and else the ancestors. `near_index` then leads the opposite way. In a rule, the relation has a `limit`
-- (read/rule_walks.lua). It can then also have the filter `through`, and `can_pass(row, meter)` for it: the walk ends at a row that
-- fails it. Each relation of a rule has a `rule_key` (read/repeated_rules.lua).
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
local tree_depth = require('records.values.tree_depth')
local tuple_fields = require('records.values.tuple_fields')
local validation = require('records.values.validation')

hot_loops.add_module()

local relations = {}

local KEYS = validation.set({'space', 'by', 'is_list', 'is_recursive', 'through', 'filter', 'access'})

-- An index that begins with a field, or nil. Unlike those of `space.indexes`, it may omit nulls.
local function find_join_index(space, field)
    if space.join_indexes[field] == nil then
        local handle = indexes.beginning_with(box.space[space.name], {field})
        space.join_indexes[field] = handle and {
            handle = handle, is_tree = handle.type == 'TREE', is_vinyl = space.is_vinyl, equal = indexes.equal_of(handle),
        }
    end
    return space.join_indexes[field]
end

local function require_join_index(space, field)
    local index = find_join_index(space, field)
    if index == nil and space.is_existing then
        validation.lack('this filter ' .. needs.index(space, {field}), ('No index serves this filter on related rows: read %s first'):format(space.name))
    elseif index == nil then
        validation.explain(('The leader has not created the index of %s.%s yet'):format(space.name, field.name))
    end
    return index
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
    if reference == nil or reference.references ~= target.name or (given.is_recursive and other.name ~= space.name) then
        validation.refuse('a relation from %s.%s to %s', referrer.name, given.by, target.name)
    end
    if given.through ~= nil and type(given.is_recursive) ~= 'table' then
        validation.refuse('through in a relation that is no walk of a rule')
    end
    local near, far = given.is_list and id or reference, given.is_list and reference or id
    if not buckets.are_shared(space, near, other, far) then
        coverage.check_whole(other)
    end
    local index = require_join_index(other, far)
    local collation = index.handle.parts[1].collation
    local has_plain_values = near.type == far.type and near.type.has_one_encoding and not near.type.forms
    return {
        kind = 'related', space = other, is_list = given.is_list, near = near, far = far, index = index, collation = collation,
        near_space = space, is_recursive = given.is_recursive, near_index = given.is_recursive and require_join_index(space, near),
        limit = type(given.is_recursive) == 'table' and table.copy(given.is_recursive) or nil,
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

-- True if a read may scan all rows of the related space in place of lookups.
function relations.can_scan(relation, meter)
    local has_blocks = meter.kind == 'long' and meter:can_read_ahead(relation.space)
    return has_blocks and relation.space.indexes[1].is_tree and relations.can_list(relation)
end

-- True if sources.find_related_values() has found a value.
function relations.is_listed(relation, key, meter)
    local list = meter:state_of(relation).list
    return list ~= nil and list.is_listed[key] == true
end

-- Returns whether a value has a match, or nil if the listed matches do not tell.
function relations.decide_by_list(relation, key, meter)
    local list = meter:state_of(relation).list
    if list ~= nil and (list.is_listed[key] or relations.can_list(relation)) then
        return list.is_listed[key] == true
    end
    return nil
end

-- Opens a cursor over the related rows with a value. A list can be long, so an index of the filter on its rows is used as well.
function relations.open_related(relation, value, meter)
    local related_filter = relation.filters[1]
    local known = meter:state_of(relation)
    if known.path == nil then
        local can_narrow = relation.is_list and relation.is_exact and not relation.is_recursive and #related_filter.fields > 0
        known.path = can_narrow and paths.find_unsorted(residuals.with_parameter(related_filter, relation.far)) or false
    end
    if known.path then
        return scans.open({meter = meter}, known.path, value)
    end
    return cursors.open(relation.index, {value}, relation.index.equal, meter)
end

-- Counts a row or a lookup of a one-to-many relation. Returns true if that is needless, because all matches of
-- the relation are listed.
function relations.is_settled_by_listing(relation, meter)
    -- A walk down a tree can read most of its space for a single value.
    local can_pay_off = meter.has_no_planner or (relation.is_recursive and relations.can_list(relation))
    if not meter.list_if_cheaper or not relation.is_list or not can_pay_off then
        return false
    end
    local known = meter:state_of(relation)
    known.rows_read = known.rows_read + 1
    return known.list ~= nil or meter.list_if_cheaper(relation, known.rows_read, meter)
end

-- True if the related row is found by its id, which needs no cursor.
function relations.is_lookup(relation, value, meter)
    local is_by_id = not relation.is_list and relation.index.handle.id == 0 and type(value) == 'number'
    return is_by_id and (meter.can_borrow or not relation.space.is_existing)
end

-- Returns the related row, or nil. Only if is_lookup() is true.
function relations.look_up(relation, value, meter)
    local target = cursors.look_up(relation.index.handle, value, meter)
    if target and not meter.can_borrow then
        meter:step()
    end
    return target
end

local function find_match(relation, value, meter, examine)
    meter:step()
    if relations.is_lookup(relation, value, meter) then
        local target = relations.look_up(relation, value, meter)
        return target and examine(relation.filters[1], target, meter) or false
    end

    local cursor = relations.open_related(relation, value, meter)
    local other = cursor:next()
    if not other and relations.can_list(relation) then
        -- A list also saves the lookups that find nothing, as for the shares of most folders.
        relations.is_settled_by_listing(relation, meter)
    end
    while other do
        if relations.is_settled_by_listing(relation, meter) then
            return relations.is_listed(relation, relations.key_of(relation, value), meter)
        end
        meter:step()
        if examine(relation.filters[1], other, meter) then
            return true
        end
        other = cursor:next()
    end
    return false
end

-- Marks a value in the cache of a tree while its walk is in progress.
local IN_PROGRESS = {}

-- Returns the function for find_match() that also accepts a row of a tree if the walk from that row finds a match.
local function new_tree_test(relation, examine)
    local depth = 0
    return function(compiled, row, meter)
        depth = depth + 1
        tree_depth.check(relation.space, depth)
        local is_match = examine(compiled, row, meter)
            or relations.has_match(relation, relations.value_of(relation.near, row), meter, examine)
        depth = depth - 1
        return is_match
    end
end

local function walk(relation, value, meter, examine)
    local known = meter:cache(relation)
    local key = relations.key_of(relation, value)
    if known[key] == nil then
        local state = meter:state_of(relation)
        state.tree_test = state.tree_test or new_tree_test(relation, examine)
        known[key] = IN_PROGRESS
        known[key] = relations.is_listed(relation, key, meter) or find_match(relation, value, meter, state.tree_test)
    elseif known[key] == IN_PROGRESS and relation.is_list then
        -- In a cycle, a walk up has seen all ancestors when it comes round. A walk down has not seen all branches yet.
        tree_depth.refuse(relation.space)
    end
    return known[key] == true
end

-- True if examine() accepts a row that is related to a value. Keeps the result for each value, so a relation reads each row at most once.
function relations.has_match(relation, value, meter, examine)
    if value == nil then
        return false
    elseif relation.is_recursive then
        return walk(relation, value, meter, examine)
    end
    local known, key = meter:cache(relation), relations.key_of(relation, value)
    if known[key] == nil then
        local is_match = relations.decide_by_list(relation, key, meter)
        if is_match == nil then
            is_match = find_match(relation, value, meter, examine)
        end
        known[key] = is_match
    end
    return known[key]
end

return relations
