-- Aggregation, like GROUP BY in SQL. This is the collector (read/collectors.lua) for a count request that has
-- `groups = {by, sum, min, max, offsets}`. `by` is a list of {field, period}, where a period is a day, month or year. `sum`, `min`
-- and `max` are lists of field names. `offsets` describes the time zone of the periods (values/periods.lua).
--
-- A reply has only the groups of the rows that this call has read. The gateway merges the replies of all calls, so one group may
-- also occur twice in a reply, such as with two spellings of a string.
local fiber = require('fiber')
local msgpack = require('msgpack')
local periods = require('records.values.periods')
local plans = require('records.read.plans')
local ranks = require('records.read.ranks')
local slices = require('records.storage.slices')
local sums = require('records.values.sums')
local validation = require('records.values.validation')
local wire = require('records.values.wire')
local yield_points = require('records.values.yield_points')

local groups = {}

---@class Aggregation The parsed request. A scan, which is the state of one read, has it as `scan.groups`.
---@field by table[] the fields to group by
---@field periods table<integer, function> by the position in `by`: maps a date or time to its period
---@field sum table[] the fields to add up
---@field min table[] the fields whose minimum is wanted
---@field max table[] the fields whose maximum is wanted
---@field order table the order in which the rows are read
---@field plan table? set if an index can count the groups without reading their rows (read/ranks.lua)
---@field work integer the cost of one row, as a multiple of the cost of reading it

---@class GroupTotals
---@field groups {row: table, count: integer}[] each group, with its first row
---@field tree table the groups by their keys, with one level for each key: tree[key1][key2]
---@field sum table[] for each field of Aggregation.sum: {group -> sum}
---@field min table[] for each field of Aggregation.min: {group -> minimum}
---@field max table[] for each field of Aggregation.max: {group -> maximum}

local REQUEST_KEYS = validation.set({'by', 'sum', 'min', 'max', 'offsets'})
local GROUP_BY_KEYS = validation.set({'field', 'period'})
local ADD_BY_NUMBER_KIND = {integer = sums.add, decimal = sums.add, float = sums.add_float}
-- How an error message names each use of a field.
local USAGE_LABELS = {by = 'groups by', sum = 'a sum of', min = 'a minimum of', max = 'a maximum of'}
local MAX_GROUP_BY_FIELDS = 3
-- Decoding and comparing a decimal takes as long as reading this many rows.
local COMPARISON_COST = 4
-- The total size of the rows of one call. It limits the reply, because each row can be its own group with a long string as key.
local MAX_BYTES = 4 * 2 ^ 20
-- The number of rows that are aggregated between two chances to yield.
local CHUNK_ROWS = 250
-- Tarantool encodes a reply without a yield, at about 5 microseconds for a group. More groups than this are encoded one by one.
local MANY_GROUPS = 2000
-- The group key for null, because nil cannot be a table key.
local NULL_KEY = {}
-- Stands for NaN, and for a stored value that does not have the type of its field.
local INVALID = {}

-- Returns the field with this name. Refuses the request if the field is unknown, or its type does not allow the usage.
---@param usage 'by'|'sum'|'min'|'max'
local function parse_field(space, name, usage)
    local field = space.by_name[name]
    local is_ordered = field ~= nil and not field.type.is_unordered
    if not is_ordered or (usage == 'sum' and field.type.number_kind == nil) then
        validation.refuse('%s %s', USAGE_LABELS[usage], tostring(name))
    end
    return field
end

local function parse_fields(space, names, usage)
    local fields = {}
    for i, name in ipairs(names or {}) do
        fields[i] = parse_field(space, name, usage)
    end
    return fields
end

-- Returns Aggregation.by and Aggregation.periods.
local function parse_group_by(space, request)
    if #request.by > MAX_GROUP_BY_FIELDS then
        validation.refuse('groups by %d fields', #request.by)
    end

    local fields = {}
    local period_mappers = {}
    for i, key in ipairs(request.by) do
        validation.check_keys(key, GROUP_BY_KEYS, 'a key of groups')
        fields[i] = parse_field(space, key.field, 'by')
        if key.period ~= nil then
            period_mappers[i] = periods.new_mapper(fields[i], key.period, request.offsets)
            if period_mappers[i] == nil then
                validation.refuse('groups by %s', key.period)
            end
        end
    end
    return fields, period_mappers
end

local function choose_order(compiled_filter, aggregation)
    local space = compiled_filter.space
    if aggregation.plan ~= nil then
        return plans.order_of(space, aggregation.plan.index)
    end

    -- A reference to another space has many distinct values. In the order of that field, a group is not sent again by each call.
    local first_field = aggregation.by[1]
    local preferred_field
    if first_field ~= nil and first_field.references then
        preferred_field = first_field
    end
    return plans.order_to_count(space, compiled_filter, preferred_field)
end

-- Validates the `groups` of a count request, and decides how to read the rows.
---@return Aggregation
function groups.parse(compiled_filter, request)
    validation.check_keys(request, REQUEST_KEYS, 'groups')
    local space = compiled_filter.space
    local aggregation = {
        sum = parse_fields(space, request.sum, 'sum'),
        min = parse_fields(space, request.min, 'min'),
        max = parse_fields(space, request.max, 'max'),
    }
    aggregation.by, aggregation.periods = parse_group_by(space, request)

    local comparison_count = #aggregation.min + #aggregation.max
    aggregation.work = 1 + #aggregation.by + #aggregation.sum + COMPARISON_COST * comparison_count

    local only_counts = #aggregation.sum == 0 and comparison_count == 0
    local has_periods = next(aggregation.periods) ~= nil
    if only_counts and not has_periods then
        aggregation.plan = ranks.find_plan(compiled_filter, aggregation.by)
    end
    aggregation.order = choose_order(compiled_filter, aggregation)
    return aggregation
end

-- Returns the value of a field as clients see it, nil for null, or INVALID.
local function read_value(space, field, row)
    local value = row[field.number]
    if value == nil then
        return field.default
    end

    local is_nan = value ~= value
    -- Other types occur in a space that another program has created, and in a field whose type has changed.
    local can_have_other_types = space.is_existing or field.type.convert ~= nil
    if is_nan or (can_have_other_types and not field.type.has(value)) then
        return INVALID
    end
    return value
end

local function can_aggregate(value)
    return value ~= nil and not rawequal(value, INVALID)
end

-- Returns the table key of a row for the field at `position` in Aggregation.by.
local function read_group_key(scan, position, row)
    local field = scan.groups.by[position]
    local to_period = scan.groups.periods[position]
    local value = read_value(scan.space, field, row)
    if value == nil then
        return NULL_KEY
    elseif rawequal(value, INVALID) then
        return INVALID
    elseif to_period ~= nil then
        return to_period(value)
    end
    -- A table compares cdata keys by identity, not by value.
    return type(value) == 'cdata' and field.type.key(value) or value
end

local function get_or_create_table(parent, key)
    local child = parent[key]
    if child == nil then
        child = {}
        parent[key] = child
    end
    return child
end

-- Returns the group of a row. The loop over the keys is unrolled, because LuaJIT compiles short inner loops badly.
---@param totals GroupTotals
local function get_or_create_group(scan, totals, row)
    local key_count = #scan.groups.by
    local group = totals.tree
    if key_count >= 1 then
        group = get_or_create_table(group, read_group_key(scan, 1, row))
    end
    if key_count >= 2 then
        group = get_or_create_table(group, read_group_key(scan, 2, row))
    end
    if key_count >= 3 then
        group = get_or_create_table(group, read_group_key(scan, 3, row))
    end

    if group.count == nil then
        group.row = row
        group.count = 0
        table.insert(totals.groups, group)
    end
    return group
end

-- Adds one field of each row to the sum of its group. `row_groups[i]` is the group of `rows[i]`.
local function update_sums(space, field, rows, row_groups, sum_by_group)
    local add = ADD_BY_NUMBER_KIND[field.type.number_kind]
    local convert = field.type.convert
    for i, group in ipairs(row_groups) do
        local sum = sum_by_group[group]
        if sum == nil then
            sum = sums.new()
            sum_by_group[group] = sum
        end
        if not sums.try_add_encoded(sum, rows[i], field) then
            local value = read_value(space, field, rows[i])
            if can_aggregate(value) then
                add(sum, convert and convert(value) or value)
            end
        end
    end
end

-- True if `value` replaces the `current` minimum or maximum, which is nil before the first value.
---@param kind 'min'|'max'
local function is_new_extreme(kind, field, value, current)
    if current == nil then
        return true
    elseif kind == 'max' then
        return field.type.less(current, value)
    end
    return field.type.less(value, current)
end

-- Updates the minimum or maximum of one field in each group. `row_groups[i]` is the group of `rows[i]`.
local function update_extremes(kind, space, field, rows, row_groups, extreme_by_group)
    for i, group in ipairs(row_groups) do
        local value = read_value(space, field, rows[i])
        if can_aggregate(value) and is_new_extreme(kind, field, value, extreme_by_group[group]) then
            extreme_by_group[group] = value
        end
    end
end

-- Adds rows to the totals, one field at a time: that keeps the loops over the rows simple.
---@param totals GroupTotals
local function add_to_totals(scan, totals, rows)
    local row_groups = {}
    for i, row in ipairs(rows) do
        local group = get_or_create_group(scan, totals, row)
        group.count = group.count + 1
        row_groups[i] = group
    end

    for i, field in ipairs(scan.groups.sum) do
        update_sums(scan.space, field, rows, row_groups, get_or_create_table(totals.sum, i))
    end
    for _, kind in ipairs({'min', 'max'}) do
        for i, field in ipairs(scan.groups[kind]) do
            update_extremes(kind, scan.space, field, rows, row_groups, get_or_create_table(totals[kind], i))
        end
    end
end

-- Returns the keys of the group of a row, in the format of the reply.
local function encode_keys(scan, row)
    local keys = {}
    for i, field in ipairs(scan.groups.by) do
        local value = read_value(scan.space, field, row)
        local to_period = scan.groups.periods[i]
        if rawequal(value, INVALID) then
            -- The marker by which the gateway recognizes a value of a wrong type.
            keys[i] = wire.MISFIT
        elseif value ~= nil and to_period ~= nil then
            keys[i] = to_period(value)
        else
            keys[i] = wire.value(field.type, value)
        end
    end
    return keys
end

-- Returns a group in the format of the reply.
---@param totals GroupTotals? can be nil if the request asks only for counts
local function encode_group(scan, totals, group)
    local keys = encode_keys(scan, group.row)
    local group_sums = {}
    for i = 1, #scan.groups.sum do
        group_sums[i] = sums.to_wire(totals.sum[i][group])
    end
    local minimums = {}
    for i, field in ipairs(scan.groups.min) do
        minimums[i] = wire.value(field.type, totals.min[i][group])
    end
    local maximums = {}
    for i, field in ipairs(scan.groups.max) do
        maximums[i] = wire.value(field.type, totals.max[i][group])
    end
    return {keys, group.count, group_sums, minimums, maximums}
end

function groups.new()
    return {rows = {}, bytes = 0}
end

-- Keeps a row for finish(). Returns true if this call can take no more rows.
function groups.add(result, row)
    result.rows[#result.rows + 1] = row
    result.bytes = result.bytes + box.tuple.bsize(row)
    return result.bytes >= MAX_BYTES
end

-- Lets other fibers run if the time slice is over, and returns the slice to continue with. One call can have thousands of rows.
-- They are immutable, so a yield is safe, unless the scan has borrowed them: borrowed rows are valid only until the next yield.
local function yield_if_due(scan, slice)
    if box.is_in_txn() then
        -- The code that has opened the transaction decides whether to yield.
        yield_points.pass()
        return slice
    elseif scan.is_borrowing or not slice:is_over() then
        return slice
    end
    fiber.yield()
    return slices.start()
end

-- Aggregates the collected rows, except those of buckets that have left this shard during the read, and returns the reply.
function groups.finish(result, scan, scanned_to, examined)
    local rows = scan.coverage and scan.coverage:finish_rows(result.rows) or result.rows
    local totals = {groups = {}, tree = {}, sum = {}, min = {}, max = {}}
    local slice = slices.start()
    for first = 1, #rows, CHUNK_ROWS do
        slice = yield_if_due(scan, slice)
        local last = math.min(#rows, first + CHUNK_ROWS - 1)
        local chunk = table.move(rows, first, last, 1, {})
        add_to_totals(scan, totals, chunk)
    end

    -- msgpack.object() encodes a group now, between yields. Tarantool 2.6 lacks that function.
    local encodes_early = #totals.groups > MANY_GROUPS and msgpack.object ~= nil
    local entries = {}
    for i, group in ipairs(totals.groups) do
        slice = yield_if_due(scan, slice)
        local entry = encode_group(scan, totals, group)
        entries[i] = encodes_early and msgpack.object(entry) or entry
    end
    return {groups = entries, scanned_to = scanned_to, examined = examined}
end

-- Counts the groups by their positions in an index (read/ranks.lua). Returns the reply, or nil if the rows must be read instead.
function groups.by_ranks(scan)
    local plan = scan.groups.plan
    if plan == nil then
        return nil
    end

    local entries = {}
    local is_counted, last_row = ranks.visit_groups(scan, plan, function(row, count)
        entries[#entries + 1] = encode_group(scan, nil, {row = row, count = count})
    end)
    if not is_counted then
        return nil
    end
    return {groups = entries, scanned_to = last_row and wire.key(scan.order, last_row), examined = 0}
end

return groups
