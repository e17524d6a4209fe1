-- Turns the request for a read into a query. docs/protocol.md has the keys of requests. All functions refuse a request by raising
-- its reply. A list is a page, a count or groups. A path (read/paths.lua) is the parts of one index to read.
local consistency = require('records.read.consistency')
local coverage = require('records.read.coverage')
local derived_fields = require('records.read.derived_fields')
local filter = require('records.read.filter')
local groups = require('records.read.groups')
local indexes = require('records.catalog.indexes')
local merging = require('records.read.merging')
local moments = require('records.moments.moments')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local planner = require('records.read.planner')
local ranks = require('records.read.ranks')
local relations = require('records.read.relations')
local rules = require('records.read.rules')
local selections = require('records.read.selections')
local time_hints = require('records.catalog.time_hints')
local validation = require('records.values.validation')
local wire = require('records.values.wire')

local queries = {}

---@class Query
---@field kind 'rows'|'page'|'count'|'groups'
---@field request table
---@field space table A served space (catalog/served_space.lua).
---@field derived DerivedScope? Set if the request has derived fields (read/derived_fields.lua).
---@field filter table The compiled filter, including the rule of the caller (read/filter.lua).
---@field moment Moment? Set if the query reads earlier rows. Otherwise it sees the rows of the time when it is answered.
---@field mark ReadMark? The time of its rows (moments/marks.lua). Without `moment`, its spaces have not changed since then.
---@field coverage table? The buckets to read (read/coverage.lua).
---@field selection table[]? The fields to send (read/selections.lua).
---@field max_bytes integer A page ends with the row that reaches this size. Set by the call.
---@field is_packed boolean See read/packing.lua. Set by the call.
---@field digested DigestedRow[]? The first rows of a page (read/digested_rows.lua). The call sets an empty list if it needs digests.
---@field order Order A count and groups have an order too, so that another call can continue them from a key.
---@field descending boolean
---@field then_by {descending: boolean}[] The directions of the fields that follow the first.
---@field parts SortPart[]
---@field path Path The path that comes closest to the order.
---@field counting_index table? The index that gives a count or groups their order.
---@field after any[]? Only rows after this key are read.
---@field before any[]? Only rows before this key are read.
---@field limit integer?
---@field expected_rows integer? The size of the page to plan for, if not `limit`.
---@field offset integer?
---@field last_row Tuple? The last row of a full page. Set by a read that no further call can continue.
---@field groups Aggregation?
---@field each {field: table, values: any[], plan: Plan?}? Makes this the query for the lists of many parents.

local MAX_IDS = 500
local NONE = {}
local PAGE_KEYS = {
    'kind', 'space', 'derived', 'access', 'buckets', 'select', 'filter', 'each', 'budget',
    'order', 'then', 'then_by', 'descending', 'after', 'before', 'limit', 'offset', 'logs', 'omits_positions', 'moment', 'hold', 'mark',
}
local KEYS_BY_KIND = {
    rows = validation.set({'kind', 'space', 'derived', 'access', 'buckets', 'select', 'ids', 'mark'}),
    count = validation.set({
        'kind', 'space', 'derived', 'access', 'buckets', 'filter', 'each', 'budget', 'after', 'groups', 'moment', 'hold', 'mark',
    }),
    page = validation.set(PAGE_KEYS),
    merge = validation.set({'merge', unpack(PAGE_KEYS)}),
}
local THEN_BY_KEYS = validation.set({'field', 'descending'})
local EACH_KEYS = validation.set({'field', 'values'})

local function check_id_count(ids)
    if #ids > MAX_IDS then
        validation.refuse('a read of %d ids: %d are the most', #ids, MAX_IDS)
    end
end

-- Returns the names of the fields that follow the first field of an order.
local function list_following_names(request)
    if request.then_by == nil then
        return request['then'] ~= nil and request['then'] or NONE
    elseif request['then'] ~= nil then
        validation.refuse('then together with then_by')
    end
    local names = {}
    for i, tie_breaker in ipairs(request.then_by) do
        validation.check_keys(tie_breaker, THEN_BY_KEYS, 'an order')
        names[i] = tostring(tie_breaker.field)
    end
    return names
end

-- Returns the index whose first column the filter restricts to the fewest values, or else to a range.
local function find_restricted_index(compiled)
    local best, fewest_values
    for _, index in ipairs(compiled.space.indexes) do
        local ranges = index.is_tree and index.is_complete and paths.find_ranges(compiled, index, 1)
        if ranges then
            local value_count = ranges.are_values and #ranges or math.huge
            if best == nil or value_count < fewest_values then
                best = index
                fewest_values = value_count
            end
        end
    end
    return best
end

local function find_index_by_field(space, field)
    for _, index in ipairs(space.indexes) do
        -- True if a call can start exactly at a key: the index has the primary key among its parts, or Tarantool can start after a
        -- tuple. Otherwise each call would have to pass all earlier rows with the same value again: see indexes.start_after().
        local can_seek = #index.columns == index.width or index.handle.tuple_pos ~= nil
        if index.is_tree and index.is_complete and can_seek and index.columns[1].field == field then
            return index
        end
    end
    return nil
end

-- Returns the index in whose order a count or groups are read, or nil for the order by id. Another node, also of another version,
-- can continue the count from a key of that order. So this choice must not change, nor depend on the rows.
local function choose_counting_index(query)
    local aggregation = query.groups
    local ranked_path = aggregation and aggregation.has_only_counts and ranks.find_path(query.filter, aggregation.by)
    if ranked_path then
        return ranked_path.index
    end

    local index = find_restricted_index(query.filter)
    -- Grouping by a reference to another space gives many groups. In the order of that field, the rows of a group are adjacent, so
    -- each call sends only its own groups. In another order, each call could send all groups again.
    local first_field = aggregation and aggregation.by[1]
    if index == nil and first_field ~= nil and first_field.references then
        return find_index_by_field(query.space, first_field)
    end
    return index
end

local function fits_column(column, value)
    if value == nil then
        return column.is_nullable
    end
    return column.ordering ~= indexes.DECLARED_ORDERING or column.field.type.has(value)
end

-- Returns the key from which a count or groups continue. If a release has built or dropped an index since the previous call, the key
-- belongs to another order. The gateway learns that from a refusal or from `key_fields` of the answer, and begins again.
local function parse_counting_key(query)
    local key = wire.parse_key(query.order, query.request.after)
    if key == nil or query.counting_index == nil then
        return key
    end
    for _, column in ipairs(query.counting_index.columns) do
        if not fits_column(column, key[query.order.slots[column.number]]) then
            validation.refuse('a key of another order')
        end
    end
    return key
end

-- Completes the query for a single list.
local function prepare_list(query)
    if query.kind ~= 'page' then
        query.counting_index = choose_counting_index(query)
        query.order = orders.of_index(query.space, query.counting_index)
        query.after = parse_counting_key(query)
    end
    time_hints.check_scan(query.space, query.order, query.filter)
    planner.prepare(query, query.filter)
    if query.kind == 'page' and query.coverage ~= nil then
        merging.check(query)
    end
    return query
end

local function prepare_each(query, each)
    validation.check_keys(each, EACH_KEYS, 'the parents of a read')
    check_id_count(each.values)
    local field = query.space.by_name[each.field] or validation.refuse('%s in a filter', tostring(each.field))
    query.each = {field = field, values = each.values}
    -- One plan serves all parents, unless each list needs prepare_list(): to parse the key of a continued count, or to check its scan.
    local is_continued_count = query.kind ~= 'page' and query.request.after ~= nil
    if not is_continued_count and not time_hints.can_refuse_scans(query.space) then
        query.each.plan = planner.plan_for_each(query, field)
    end
    return query
end

local function parse_page_arguments(query, request)
    query.order = orders.by_names(query.space, request.order, list_following_names(request))
    query.then_by = request.then_by ~= nil and request.then_by or NONE
    query.after = wire.parse_key(query.order, request.after)
    query.before = wire.parse_key(query.order, request.before)
    query.limit = math.max(1, tonumber(request.limit) or math.huge)
    query.offset = tonumber(request.offset)
end

---@param moment Moment|ReadMark|nil
local function parse(kind, request, catalog, moment)
    local derived = request.derived and derived_fields.parse(catalog, request.derived)
    local space = (derived or catalog):find(request.space) or validation.refuse('the space %s', request.space)
    consistency.check_space(space)

    -- For rows by id, `true` says that the gateway tests the rule itself.
    local is_tested_by_gateway = kind == 'rows' and request.access == true
    local query = {
        kind = kind,
        request = request,
        space = space,
        derived = derived,
        filter = filter.compile(space, request.filter, is_tested_by_gateway and NONE or request.access),
        coverage = coverage.parse(space, request.buckets, moment),
        selection = selections.parse(space, request.select),
        descending = request.descending == true,
        then_by = NONE,
        max_bytes = math.huge,
    }
    query.filter.coverage = query.coverage

    if kind == 'rows' then
        check_id_count(request.ids)
        return query
    elseif kind == 'page' then
        parse_page_arguments(query, request)
    elseif request.groups ~= nil then
        query.kind = 'groups'
        query.groups = groups.parse(space, request.groups)
    end
    if request.each ~= nil then
        return prepare_each(query, request.each)
    end
    return prepare_list(query)
end

local function add_related_spaces(names, compiled)
    relations.visit(compiled, function(relation)
        names[relation.space.name] = true
        add_related_spaces(names, relation.filters[1])
    end)
end

--- Returns the stored names of all spaces that a query reads, as keys.
---@param query Query
---@return table<string, true>
function queries.list_spaces(query)
    local names = {[query.space.name] = true}
    add_related_spaces(names, query.filter)
    for space in pairs(query.derived and query.derived.spaces or NONE) do
        names[space.name] = true
    end
    return names
end

local function parse_at_mark(kind, request, catalog)
    local mark = moments.find_mark(request.mark)
    local query
    if mark:is_present() then
        query = parse(kind, request, catalog)
    else
        query = moments.probe(mark, parse, kind, request, catalog, mark)
        local names = queries.list_spaces(query)
        query.moment = mark:has_any_changed(names) and moments.share(names, mark) or nil
    end
    query.mark = mark
    return query
end

local function parse_at_moment(read_kind, request, catalog)
    local known_keys = KEYS_BY_KIND[read_kind] or validation.refuse('a read of the kind %s', tostring(read_kind))
    -- A merge needs the order of the page whose keys it sorts.
    local kind = read_kind == 'merge' and 'page' or read_kind
    validation.check_keys(request, known_keys, 'a read')
    if request.mark ~= nil then
        return parse_at_mark(kind, request, catalog)
    elseif request.moment == nil then
        return parse(kind, request, catalog)
    end
    local moment = moments.resume(request.moment)
    local query = moments.run(moment, parse, kind, request, catalog, moment)
    moment:require_spaces(queries.list_spaces(query))
    query.moment = moment
    return query
end

--- Can yield if the request has a `moment`.
---@param kind 'rows'|'page'|'count'|'merge'
---@return Query
function queries.parse(kind, request, catalog)
    return validation.parse_or_raise(parse_at_moment, kind, request, catalog)
end

local function narrow_to_parent(query, id)
    local single = table.copy(query)
    single.each = nil
    single.filter = filter.with_conditions(query.filter, query.each.field, {eq = id})
    return prepare_list(single)
end

--- Returns the query for the list of one parent of `query.each`. `id` is as the gateway has sent it.
---@param query Query
---@return Query
function queries.for_parent(query, id)
    return validation.parse_or_raise(narrow_to_parent, query, id)
end

--- True if all spaces that a query reads have the given engine.
---@param query Query
---@param engine 'memtx'|'vinyl'
function queries.reads_only(query, engine)
    local is_vinyl = engine == 'vinyl'
    if query.derived ~= nil then
        for space in pairs(query.derived.spaces) do
            if space.is_vinyl ~= is_vinyl then
                return false
            end
        end
    end
    return query.space.is_vinyl == is_vinyl and not rules.reads_engine(query.filter, not is_vinyl)
end

return queries
