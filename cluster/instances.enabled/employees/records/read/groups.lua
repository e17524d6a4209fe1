-- Aggregation, like GROUP BY in SQL. This is the collector (read/collectors.lua) for a count request that has
-- `groups = {by, sum, min, max, offsets}`. `by` is a list of {field, period}, with a period such as a day or a month. `sum`, `min`
-- and `max` are lists of field names. `offsets` describes the time zone of the periods (values/periods.lua).
--
-- A reply has only the groups of the rows that this call has read. The gateway merges the replies of all calls, so one group may
-- also occur twice in a reply, such as with two spellings of a string. Aggregates skip a value that does not fit its declared type.
--
-- A meter (read/meters.lua) limits the work of a read. Once the time is over, its pause() yields in a 'long' read. A 'short' read never
-- yields, and is deferred instead: abandoned, to be repeated as a long read. A read that `is_whole` has no further call.
local blocks = require('records.blocks.blocks')
local derived_columns = require('records.blocks.derived_columns')
local filter = require('records.read.filter')
local group_keys = require('records.read.group_keys')
local hot_loops = require('records.values.hot_loops')
local indexes = require('records.catalog.indexes')
local msgpack = require('msgpack')
local packing = require('records.read.packing')
local periods = require('records.values.periods')
local ranks = require('records.read.ranks')
local totals = require('records.read.totals')
local validation = require('records.values.validation')

hot_loops.add_module()

---@class Aggregation The parsed request. A query has it as `query.groups`.
---@field by table[] the fields to group by
---@field calendars table<integer, Calendar> by the position in `by`, for the fields with a period
---@field sum table[] the fields to add up
---@field min table[] the fields whose minimum is wanted
---@field max table[] the fields whose maximum is wanted
---@field has_only_counts boolean true if an index of `by` could count the groups without reading their rows (read/ranks.lua)
---@field width integer the number of values in a group
---@field encoded_width integer the values and lists of a group in a reply, not counting the terms of its sums
---@field work integer the cost of one row, as a multiple of the cost of reading it

---@class GroupCollection
---@field grouping Grouping
---@field totals Total[] The sums, then the minimums, then the maximums.
---@field meter Meter
---@field row_count integer
---@field max_rows number
---@field max_groups number
---@field waiting Block[] Rows that are not in the totals yet.
---@field waiting_bytes integer Their size. Each of these rows can become a group, with a long string as its key.
---@field total_bytes integer The most bytes that the numbers of the totals take in a reply.
---@field term_count integer The most terms that the sums of one group have.

local REQUEST_KEYS = validation.set({'by', 'sum', 'min', 'max', 'offsets'})
local GROUP_BY_KEYS = validation.set({'field', 'period'})
-- How an error message names each use of a field.
local USAGE_LABELS = {by = 'groups by', sum = 'a sum of', min = 'a minimum of', max = 'a maximum of'}
local MAX_GROUP_BY_FIELDS = 3
-- Decoding and comparing a decimal takes as long as reading this many rows.
local COMPARISON_COST = 4
-- A call ends once its groups have this many values, or this size. That limits its reply.
local MAX_VALUES = 150000
local MAX_BYTES = 4 * 2 ^ 20
-- A call also ends at this many values and lists in its reply. The gateway refuses 500,000 (src/tarantool/decoded-size.ts), and the last
-- block can add its groups.
local MAX_ENCODED_VALUES = 400000
-- A group is a list with its count and four further lists. A sum is a list with a count, and with an exponent and an amount for each term.
local ENCODED_VALUES = {group = 6, sum = 2, term = 2}
-- The most terms that one value adds to a sum (values/sums.lua).
local TERMS_PER_VALUE = {integer = 3, decimal = 5, float = 1}
-- Replaces MAX_VALUES if the rows of each group are adjacent, so that the next call does not send the same groups again. The gateway
-- then merges one reply while the node computes the next.
local MAX_ADJACENT_VALUES = 4500
-- The next call can send all groups again. So a call gets a slice of time for this many values: a few times what sending them takes.
local VALUES_PER_SLICE = 200
-- The limit of a short read on its number of rows times Aggregation.work: about 2 ms if each row is a group.
local SHORT_READ_WORK = 5000
-- Sums are exact for nine million rows (values/sums.lua).
local MAX_ROWS = 6e6
-- Tarantool encodes a reply without a yield, at about 5 microseconds for a group. More groups than this are encoded between yields.
local MANY_GROUPS = 2000
local GROUPS_PER_PAUSE = 50
-- The most comparisons that correct the counts of an index for a moment: about 2 ms.
local MAX_CORRECTION_STEPS = 20000
local TOTAL_KINDS = {'sum', 'min', 'max'}
local NONE = {}

local groups = {MAX_ROWS = MAX_ROWS, MAX_VALUES = MAX_VALUES}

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

-- Returns Aggregation.by and Aggregation.calendars.
local function parse_group_by(space, request)
    if #request.by > MAX_GROUP_BY_FIELDS then
        validation.refuse('groups by %d fields', #request.by)
    end

    local fields = {}
    local calendars = {}
    for i, key in ipairs(request.by) do
        validation.check_keys(key, GROUP_BY_KEYS, 'a key of groups')
        fields[i] = parse_field(space, key.field, 'by')
        if key.period ~= nil then
            calendars[i] = periods.new_calendar(fields[i], key.period, request.offsets)
            if calendars[i] == nil then
                validation.refuse('groups by %s', key.period)
            end
        end
    end
    return fields, calendars
end

-- Validates the `groups` of a count request.
---@return Aggregation
function groups.parse(space, request)
    validation.check_keys(request, REQUEST_KEYS, 'groups')
    local aggregation = {
        sum = parse_fields(space, request.sum, 'sum'),
        min = parse_fields(space, request.min, 'min'),
        max = parse_fields(space, request.max, 'max'),
    }
    aggregation.by, aggregation.calendars = parse_group_by(space, request)

    local comparison_count = #aggregation.min + #aggregation.max
    aggregation.width = 1 + #aggregation.by + #aggregation.sum + comparison_count
    aggregation.encoded_width = ENCODED_VALUES.group + #aggregation.by + ENCODED_VALUES.sum * #aggregation.sum + comparison_count
    aggregation.work = 1 + #aggregation.by + #aggregation.sum + COMPARISON_COST * comparison_count

    local only_counts = #aggregation.sum == 0 and comparison_count == 0
    local has_periods = next(aggregation.calendars) ~= nil
    aggregation.has_only_counts = only_counts and not has_periods
    return aggregation
end

local function new_totals(aggregation)
    local list = {}
    for _, kind in ipairs(TOTAL_KINDS) do
        for _, field in ipairs(aggregation[kind]) do
            list[#list + 1] = totals.new(kind, field)
        end
    end
    return list
end

local function find_max_values(query, meter)
    if meter.is_whole then
        return MAX_VALUES
    end
    local are_adjacent = query.order ~= nil and query.order[1] == query.groups.by[1]
    -- Each call evaluates its relations anew.
    return are_adjacent and not query.filter.has_relations and MAX_ADJACENT_VALUES or MAX_VALUES
end

---@return GroupCollection
function groups.new(query, meter)
    return {
        grouping = group_keys.new(query),
        totals = new_totals(query.groups),
        meter = meter,
        row_count = 0,
        max_rows = meter.kind == 'short' and SHORT_READ_WORK / query.groups.work or MAX_ROWS,
        max_groups = find_max_values(query, meter) / query.groups.width,
        waiting = {},
        waiting_bytes = 0,
        total_bytes = 0,
        term_count = 0,
    }
end

--- Returns how many groups fit into one reply.
---@param aggregation Aggregation
---@param term_count integer The terms of all sums of one group.
function groups.count_fitting(aggregation, term_count)
    return math.floor(MAX_ENCODED_VALUES / (aggregation.encoded_width + ENCODED_VALUES.term * term_count))
end

--- Returns how many rows fit into one reply, even if each is a group. For a plan that no further call can continue.
---@param aggregation Aggregation
function groups.count_fitting_rows(aggregation)
    local term_count = 0
    for _, field in ipairs(aggregation.sum) do
        term_count = term_count + TERMS_PER_VALUE[field.type.number_kind]
    end
    return groups.count_fitting(aggregation, term_count)
end

--- True if the reply could become too large with further rows.
---@param collection GroupCollection
function groups.is_too_large(collection)
    local grouping = collection.grouping
    local has_most_values = #grouping.counts >= groups.count_fitting(grouping.query.groups, collection.term_count)
    return has_most_values or grouping.bytes + collection.total_bytes + collection.waiting_bytes >= MAX_BYTES
end

local function is_full(collection)
    local has_most_groups = #collection.grouping.counts >= collection.max_groups
    return collection.row_count >= collection.max_rows or has_most_groups or groups.is_too_large(collection)
end

-- A short read that has about `max_rows` is almost done, so it skips meter:pause(), which could defer it and waste its work.
local function pause(collection)
    if collection.meter.kind ~= 'short' or collection.row_count > 2 * collection.max_rows then
        collection.meter:pause()
    end
end

local function add_to_totals(collection, block)
    for _, field in ipairs(collection.grouping.query.groups.by) do
        derived_columns.prepare(block, block.selection, field)
    end
    group_keys.add(collection.grouping, block)
    pause(collection)
    collection.total_bytes = 0
    collection.term_count = 0
    for _, total in ipairs(collection.totals) do
        derived_columns.prepare(block, block.selection, total.field)
        totals.add(total, block, collection.grouping)
        collection.total_bytes = collection.total_bytes + #collection.grouping.counts * totals.measure_number(total)
        collection.term_count = collection.term_count + (total.sums and #total.sums.exponents or 0)
        pause(collection)
    end
end

local function add_waiting_rows(collection)
    for _, block in ipairs(collection.waiting) do
        blocks.select_all(block)
        add_to_totals(collection, block)
        collection.meter:give_back(block)
    end
    collection.waiting = {}
    collection.waiting_bytes = 0
end

-- Keeps a row for finish(). Returns true if this call should take no more rows.
---@param collection GroupCollection
function groups.add(collection, row)
    local block = collection.waiting[#collection.waiting]
    if block == nil or not blocks.has_room(block, blocks.MAX_ROWS) then
        block = collection.meter:take_block()
        table.insert(collection.waiting, block)
    end
    collection.waiting_bytes = collection.waiting_bytes + blocks.append(block, row)
    collection.row_count = collection.row_count + 1
    if collection.meter.is_whole and is_full(collection) then
        add_waiting_rows(collection)
    end
    return (is_full(collection))
end

---@param collection GroupCollection
---@param block Block
function groups.add_block(collection, block, query)
    add_waiting_rows(collection)
    collection.row_count = collection.row_count + block.selection.count
    add_to_totals(collection, block)
    collection.meter:allow_slices(#collection.grouping.counts * query.groups.width / VALUES_PER_SLICE)
    return is_full(collection) and block.count or nil
end

-- The positions of the lists in a group of the reply.
local REPLY_POSITIONS = {keys = 1, sum = 3, min = 4, max = 5}

local function append(entry, position, value)
    local list = entry[position]
    if list == NONE then
        entry[position] = {value}
    else
        list[#list + 1] = value
    end
end

-- Returns the groups from `first` to `last` in the format of the reply. The inner loops are the long ones, as LuaJIT needs it.
local function encode_groups(grouping, all_totals, first, last)
    local entries = table.new(last - first + 1, 0)
    for group = first, last do
        entries[group - first + 1] = {NONE, grouping.counts[group], NONE, NONE, NONE}
    end
    for _, keys in ipairs(grouping.keys) do
        for i, entry in ipairs(entries) do
            append(entry, REPLY_POSITIONS.keys, keys[first + i - 1])
        end
    end
    for _, total in ipairs(all_totals) do
        local values = totals.encode(total, first, last)
        for i, entry in ipairs(entries) do
            append(entry, REPLY_POSITIONS[total.kind], values[i])
        end
    end
    return entries
end

local function encode_reply(collection)
    local group_count = #collection.grouping.counts
    if group_count <= GROUPS_PER_PAUSE then
        return (encode_groups(collection.grouping, collection.totals, 1, group_count))
    end

    -- Tarantool 2.6 cannot send raw bytes.
    local packs = group_count > MANY_GROUPS and msgpack.object_from_raw ~= nil
    local parts = {}
    for first = 1, group_count, GROUPS_PER_PAUSE do
        pause(collection)
        local entries = encode_groups(collection.grouping, collection.totals, first, math.min(first + GROUPS_PER_PAUSE - 1, group_count))
        if packs then
            table.insert(parts, packing.encode_items(entries))
        else
            table.move(entries, 1, #entries, first, parts)
        end
    end
    return packs and packing.join(parts, group_count) or parts
end

---@param collection GroupCollection
---@return Outcome
function groups.finish(collection, _, _, last_row)
    add_waiting_rows(collection)
    return {result = encode_reply(collection), bytes = collection.grouping.bytes, last_row = last_row}
end

---@alias CountedGroup {row: Tuple, count: integer}

-- Returns the groups of the moment, for those of the present rows.
---@param ranking Ranking
---@param counted CountedGroup[]
---@param found Difference[]
---@return CountedGroup[]
local function correct_groups(ranking, counted, found)
    local path = ranking.path
    local definition = path.group_width > 0 and indexes.definition_of(path.index.handle, path.group_width)
    local corrected = {}
    -- The ranges of a filter can divide a group, whose parts are then neighbors.
    local function add(row, count, first_candidate)
        for i = first_candidate, #corrected do
            if not definition or definition:compare(corrected[i].row, row) == 0 then
                corrected[i].count = corrected[i].count + count
                return
            end
        end
        table.insert(corrected, {row = row, count = count})
    end

    for _, group in ipairs(counted) do
        add(group.row, group.count, math.max(1, #corrected))
    end
    for _, difference in ipairs(found) do
        if filter.matches(ranking.query.filter, difference.row, ranking.meter) then
            add(difference.row, difference.sign, 1)
        end
    end
    return corrected
end

-- Counts the groups by their positions in an index (read/ranks.lua). Returns nil if the rows must be read instead.
---@param ranking Ranking
---@param found Difference[] What has changed since the moment of the read.
---@return Outcome?
function groups.count_by_ranks(ranking, found)
    local query = ranking.query
    -- Another call continues from a key of `query.counting_index`, so counting in any other index must begin and end in this call.
    local can_continue = ranking.path.index == query.counting_index and not ranking.meter.is_whole and #found == 0
    if query.after ~= nil and not can_continue then
        return nil
    end

    local counted = {}
    local is_counted, last_row = ranks.visit_groups(ranking, function(row, count)
        table.insert(counted, {row = row, count = count})
    end)
    if not is_counted or (last_row ~= nil and not can_continue) or (#counted + #found) * #found > MAX_CORRECTION_STEPS then
        return nil
    elseif #found > 0 then
        counted = correct_groups(ranking, counted, found)
    end

    local grouping = group_keys.new(query)
    for _, group in ipairs(counted) do
        if group.count > 0 then
            group_keys.add_counted(grouping, group.row, group.count)
        end
    end
    return {result = encode_groups(grouping, NONE, 1, #grouping.counts), bytes = grouping.bytes, last_row = last_row}
end

return groups
