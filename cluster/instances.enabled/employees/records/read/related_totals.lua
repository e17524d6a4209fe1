-- Computes a derived field (read/derived_fields.lua) from the rows of a relation (read/relations.lua) that match its filter. The result
-- is called a total, also if it is the value of a single row. It depends only on the value of `near`, and is cached by that value.
--
-- Related rows are looked up, as read/total_plans.lua decides. Once the lookups have cost about as much as a scan, all totals are computed
-- in one scan, as in a hash join. A read that will probably need most related rows begins that scan much earlier.
local arithmetic = require('records.values.arithmetic')
local block_filters = require('records.read.block_filters')
local blocks = require('records.blocks.blocks')
local cursors = require('records.read.cursors')
local extremes = require('records.read.extremes')
local filter = require('records.read.filter')
local hot_loops = require('records.values.hot_loops')
local paths = require('records.read.paths')
local related_values = require('records.read.related_values')
local relations = require('records.read.relations')
local row_values = require('records.values.row_values')
local row_versions = require('records.storage.row_versions')
local scans = require('records.read.scans')
local sizes = require('records.read.sizes')
local sources = require('records.read.sources')
local total_plans = require('records.read.total_plans')
local tree_depth = require('records.values.tree_depth')
local tree_lists = require('records.read.tree_lists')

hot_loops.add_module()

---@class RelatedTotal What to compute.
---@field field table The derived field.
---@field take 'value'|'count'|'sum'|'min'|'max'
---@field relation table
---@field operand table? The field of the related rows. Nil for a count.
---@field reference_rule table? In a tree: the compiled filter of the rows whose reference the caller sees.
---@field reducer Reducer
---@field without_rows any The total if no related row has a value: 0 or nil.

---@class TotalState What one read has computed.
---@field total RelatedTotal
---@field plan TotalPlan
---@field meter Meter
---@field cache table<any, any> Totals by relations.key_of().
---@field cached_bytes integer
---@field lookup_steps integer
---@field scannable_row_count number The related rows that a scan would read. Infinite if no scan is possible.
---@field expects_many boolean True for the totals of blocks of rows, and for descendants, which can be most of their space.
---@field scanned_row_count integer The related rows that were read, apart from those that a lookup by id or a seek was after.
---@field key_row table<integer, any> Stands for a related row in the test of `plan.key_filter`.
---@field scanned table<any, any>? After the scan: the totals of the directly related rows, by relations.key_of().
---@field edges Edges? After the scan of a tree.

-- Stands for null in a cache.
local NULL = {}
-- Stands for a sum that exceeds its type. A scan also adds up the totals of hidden rows, which must fail no read.
local OVERFLOW = {}
local NO_VALUES = {}
-- The memory for the totals of one field, and the estimates for a total without its string, and for a JSON value.
local MAX_BYTES = 32 * 2 ^ 20
local ENTRY_BYTES = 64
local JSON_BYTES = 2 ^ 16
-- A scan reads about this many rows in the time of one step of a lookup.
local SCANNED_ROWS_PER_STEP = 5
local EARLY_SCANNED_ROWS_PER_STEP = 300
local MIN_STEPS_BEFORE_SCAN = 200

---@class Reducer
---@field read fun(space: table, operand: table?, row: cdata): any The total of one row.
---@field combine fun(field: table, a: any, b: any): any Neither total is null.

---@type table<string, Reducer>
local REDUCERS = {
    value = {
        read = row_values.read_valid,
        combine = function(_, first) return first end,
    },
    count = {
        read = function() return 1 end,
        combine = function(_, a, b) return a + b end,
    },
    sum = {
        read = row_values.read_number,
        combine = function(field, a, b)
            if rawequal(a, OVERFLOW) or rawequal(b, OVERFLOW) then
                return OVERFLOW
            end
            return arithmetic.apply(field, 'add', a, b) or OVERFLOW
        end,
    },
    min = {
        read = row_values.read_valid,
        combine = function(field, a, b) return field.type.less(b, a) and b or a end,
    },
    max = {
        read = row_values.read_valid,
        combine = function(field, a, b) return field.type.less(a, b) and b or a end,
    },
}

local related_totals = {REDUCERS = REDUCERS}

local function combine(total, a, b)
    if rawequal(a, nil) then
        return b
    elseif rawequal(b, nil) then
        return a
    end
    return (total.reducer.combine(total.field, a, b))
end

local function add_row(total, result, row)
    return (combine(total, result, total.reducer.read(total.relation.space, total.operand, row)))
end

local function count_rows(space)
    return row_versions.estimate_length(space.indexes[1].handle)
end

-- Returns the most values that a relation joins by: the ids of the space that its reference leads to.
local function count_keys(relation)
    return count_rows(relation.is_list and relation.near_space or relation.space)
end

local function measure(result)
    if type(result) == 'string' then
        return ENTRY_BYTES + #result
    end
    return type(result) == 'table' and JSON_BYTES or ENTRY_BYTES
end

-- Returns the most memory that one total of a field can take.
local function measure_largest(field)
    if field.type_name == 'string' or field.type_name == 'varbinary' then
        return ENTRY_BYTES + (field.max or math.huge)
    end
    return field.type.less == nil and math.huge or ENTRY_BYTES
end

local function count_scannable_rows(total, meter)
    local relation = total.relation
    local fits_memory = count_keys(relation) * measure_largest(total.field) <= MAX_BYTES
    -- A scan would also compute derived values that no result needs. That takes long, and can fail.
    local reads_derived = relation.filters[1].has_derived or (total.operand ~= nil and total.operand.derivation ~= nil)
    if not relations.can_scan(relation, meter) or not fits_memory or reads_derived or total.reference_rule ~= nil then
        return math.huge
    end
    return count_rows(relation.space)
end

---@param state TotalState
local function is_scan_due(state)
    -- A seek costs the same for a list of any length. Only the seeks of most lists, or seeks that pass many rows, cost as much as a scan.
    local is_early = state.expects_many and state.plan.method ~= 'seek'
    local rows_per_step = is_early and EARLY_SCANNED_ROWS_PER_STEP or SCANNED_ROWS_PER_STEP
    return state.lookup_steps >= math.max(MIN_STEPS_BEFORE_SCAN, state.scannable_row_count / rows_per_step)
end

---@param total RelatedTotal
---@param meter Meter
---@return TotalState
function related_totals.begin(total, meter)
    local plan = total_plans.choose(total)
    local state = {
        total = total,
        plan = plan,
        meter = meter,
        cache = {},
        cached_bytes = 0,
        lookup_steps = 0,
        scannable_row_count = count_scannable_rows(total, meter),
        expects_many = total.relation.is_list == true and total.relation.is_recursive ~= nil,
        scanned_row_count = 0,
        key_row = {},
    }
    meter.totals = meter.totals or {}
    table.insert(meter.totals, state)
    return state
end

local function count_matches(total, block, scanned)
    local selection = block.selection
    local values = related_values.read(block, selection, total.relation.far)
    for i = 1, selection.count do
        local value = values[selection.positions[i]]
        if value ~= nil then
            local key = relations.key_of(total.relation, value)
            scanned[key] = (scanned[key] or 0) + 1
        end
    end
end

local function add_matches(total, block, scanned)
    local selection = block.selection
    local values = related_values.read(block, selection, total.relation.far)
    for i = 1, selection.count do
        local position = selection.positions[i]
        if values[position] ~= nil then
            local key = relations.key_of(total.relation, values[position])
            scanned[key] = add_row(total, scanned[key], blocks.get_row(block, position))
        end
    end
end

local function scan(total, state)
    local relation = total.relation
    local meter = state.meter
    local scanned = table.new(0, math.floor(count_keys(relation) / 2))
    local add = total.reducer == REDUCERS.count and count_matches or add_matches
    local cursor = scans.open({meter = meter}, paths.whole(relation.space.indexes[1]))
    local block = meter:take_block()
    repeat
        sources.list_busy_relations(relation.filters[1], meter)
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        state.scanned_row_count = state.scanned_row_count + block.count
        block_filters.keep_matches(block, relation.filters[1], meter)
        add(total, block, scanned)
    until not has_more
    meter:give_back(block)
    if relation.is_recursive then
        state.edges = tree_lists.scan_edges(relation, {from = relation.far, to = relation.near}, meter)
    end
    meter:allow_last_scan()
    state.scanned = scanned
    state.cache = {}
end

local function list_onward_values(edges, key)
    local row = edges and edges.first[key]
    if row == nil then
        return NO_VALUES
    end
    local values = {}
    while row > 0 do
        values[#values + 1] = edges.values[row] or box.NULL
        row = edges.next[row]
    end
    return values
end

local function has_hidden_reference(total, row, meter)
    return total.reference_rule ~= nil and not filter.matches(total.reference_rule, row, meter)
end

-- Returns the value that leads from a row to its related rows, or nil.
local function read_near_value(total, row, meter)
    if not total.relation.is_list and has_hidden_reference(total, row, meter) then
        return nil
    end
    return (relations.value_of(total.relation.near, row))
end

local function visit_row(total, found, row, meter)
    local relation = total.relation
    if relation.is_list and has_hidden_reference(total, row, meter) then
        return
    end
    if filter.matches(relation.filters[1], row, meter) then
        found.result = add_row(total, found.result, row)
    end
    if relation.is_recursive then
        table.insert(found.onward, read_near_value(total, row, meter) or box.NULL)
    end
end

-- False if the filter or the rule excludes all rows whose field `far` has a value.
local function matches_key(state, value)
    local key_filter = state.plan.key_filter
    if key_filter == nil then
        return true
    end
    state.key_row[state.total.relation.far.number] = value
    return filter.matches(key_filter, state.key_row, state.meter)
end

-- Returns the total of the rows whose field `far` has a value. In a tree, also returns the values with which the walk goes on.
local function look_up(total, state, value)
    local relation = total.relation
    local meter = state.meter
    local plan = state.plan
    meter:step()
    if not matches_key(state, value) then
        return nil, NO_VALUES
    elseif plan.method == 'count' then
        return sizes.count(assert(plan.path), value, meter), NO_VALUES
    elseif plan.method == 'seek' then
        return extremes.find(total, state, value), NO_VALUES
    end

    local found = {onward = {}}
    if relations.is_lookup(relation, value, meter) then
        local row = relations.look_up(relation, value, meter)
        if row then
            visit_row(total, found, row, meter)
        end
    else
        local cursor = relations.open_related(relation, value, meter)
        for row in cursor.next, cursor do
            state.scanned_row_count = state.scanned_row_count + 1
            meter:step()
            visit_row(total, found, row, meter)
        end
    end
    return found.result, found.onward
end

-- Returns the same as look_up(), in the way that is cheaper by now.
local function read_directly_related(total, state, value, key)
    if state.scanned == nil and is_scan_due(state) then
        scan(total, state)
    end
    if state.scanned ~= nil then
        state.meter:step(0)
        return state.scanned[key], list_onward_values(state.edges, key)
    end
    local steps_before = state.meter.steps
    local result, onward = look_up(total, state, value)
    state.lookup_steps = state.lookup_steps + (state.meter.steps - steps_before)
    return result, onward
end

local function remember(state, key, result)
    if state.cached_bytes > MAX_BYTES then
        state.cache = {}
        state.cached_bytes = 0
    end
    state.cached_bytes = state.cached_bytes + measure(result)
    state.cache[key] = rawequal(result, nil) and NULL or result
end

local function find_total(total, state, value, depth)
    if value == nil then
        return nil
    end
    local key = relations.key_of(total.relation, value)
    local cached = state.cache[key]
    if rawequal(cached, NULL) then
        return nil
    elseif not rawequal(cached, nil) then
        return cached
    end

    local result, onward = read_directly_related(total, state, value, key)
    for _, next_value in ipairs(onward) do
        tree_depth.check(total.relation.space, depth)
        result = combine(total, result, find_total(total, state, next_value, depth + 1))
    end
    remember(state, key, result)
    return result
end

local function or_default(total, result)
    if rawequal(result, nil) then
        return total.without_rows
    end
    return result
end

---@param total RelatedTotal
---@param state TotalState
function related_totals.compute(total, state, row)
    local result = find_total(total, state, read_near_value(total, row, state.meter), 1)
    if rawequal(result, OVERFLOW) then
        arithmetic.refuse(total.relation.near_space, total.field, row)
    end
    return (or_default(total, result))
end

-- These two functions replace each selected value by its total.

local function take_scanned(total, state, selection, values)
    local scanned = state.scanned
    for i = 1, selection.count do
        local position = selection.positions[i]
        values[position] = or_default(total, scanned[relations.key_of(total.relation, values[position])])
    end
end

local function find_totals(total, state, selection, values)
    for i = 1, selection.count do
        local position = selection.positions[i]
        values[position] = or_default(total, find_total(total, state, values[position], 1))
    end
end

local function refuse_overflow(total, block, selection, totals)
    for i = 1, selection.count do
        local position = selection.positions[i]
        if rawequal(totals[position], OVERFLOW) then
            arithmetic.refuse(total.relation.near_space, total.field, blocks.get_row(block, position))
        end
    end
end

--- Like compute(), for the selected rows of a block. Returns the totals by position.
function related_totals.compute_block(total, state, block, selection)
    state.expects_many = true
    local values = related_values.read(block, selection, total.relation.near)
    local has_all_totals = state.scanned ~= nil and state.edges == nil
    local replace = has_all_totals and take_scanned or find_totals
    replace(total, state, selection, values)
    if total.reducer == REDUCERS.sum then
        refuse_overflow(total, block, selection, values)
    end
    return values
end

--- Returns the state of the total for which a read has scanned the most related rows. Returns nil if these are below `min_rows`.
---@param meter Meter
---@return TotalState?
function related_totals.find_largest_scan(meter, min_rows)
    local largest
    for _, state in ipairs(meter.totals or NO_VALUES) do
        if state.scanned_row_count >= (largest and largest.scanned_row_count or min_rows) then
            largest = state
        end
    end
    return largest
end

return related_totals
