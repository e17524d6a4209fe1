-- Computes a derived field (read/derived_fields.lua) from the rows of a relation (read/relations.lua) that match its filter. The result
-- is called a total, also if it is the value of a single row. It depends only on the value of `near`, and is cached by that value.
--
-- Related rows are looked up. Once the lookups have cost a good part of a scan, all totals are computed in one scan, as in a hash join.
local arithmetic = require('records.values.arithmetic')
local block_filters = require('records.read.block_filters')
local blocks = require('records.blocks.blocks')
local cursors = require('records.read.cursors')
local filter = require('records.read.filter')
local hot_loops = require('records.values.hot_loops')
local paths = require('records.read.paths')
local relations = require('records.read.relations')
local residuals = require('records.read.residuals')
local row_values = require('records.values.row_values')
local row_versions = require('records.storage.row_versions')
local scans = require('records.read.scans')
local sizes = require('records.read.sizes')
local sources = require('records.read.sources')
local tree_depth = require('records.values.tree_depth')

hot_loops.add_module()

---@class RelatedTotal What to compute.
---@field field table The derived field.
---@field relation table
---@field operand table? The field of the related rows. Nil for a count.
---@field reducer Reducer

---@class TotalState What one read has computed.
---@field meter Meter
---@field cache table<any, any> Totals by relations.key_of().
---@field cached_count integer
---@field lookup_steps integer
---@field scan_at_step number The `lookup_steps` at which the scan begins.
---@field counting_path Path? Set if an index counts the related rows.
---@field scanned table<any, any>? After the scan: the totals of the directly related rows, by relations.key_of().
---@field onward table<any, any[]>? After the scan of a tree: the values of `near` in these rows, also in those that do not match.

-- Stands for null in a cache.
local NULL = {}
local NO_VALUES = {}
-- The most totals that a read keeps for one field: about 20 MB.
local MAX_TOTALS = 500000
local SCANNED_ROWS_PER_STEP = 100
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
        combine = function(field, a, b) return arithmetic.apply(field, 'add', a, b) end,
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

local function find_counting_path(total)
    local relation = total.relation
    if total.reducer ~= REDUCERS.count or relation.is_recursive or not relation.is_exact then
        return nil
    end
    local compiled = relation.filters[1]
    local path = paths.find_unsorted(residuals.with_parameter(compiled, relation.far))
    if path == nil or not sizes.can_count(path) or not residuals.is_empty(residuals.of_path(compiled, path)) then
        return nil
    end
    return path
end

local function count_rows(space)
    return row_versions.estimate_length(space.indexes[1].handle)
end

local function choose_scan_step(relation, meter)
    local can_scan = meter.kind == 'long' and meter:can_read_ahead(relation.space) and relation.space.indexes[1].is_tree
    local referenced_space = relation.is_list and relation.near_space or relation.space
    if not can_scan or not relations.can_list(relation) or count_rows(referenced_space) > MAX_TOTALS then
        return math.huge
    end
    return math.max(MIN_STEPS_BEFORE_SCAN, count_rows(relation.space) / SCANNED_ROWS_PER_STEP)
end

---@param total RelatedTotal
---@param meter Meter
---@return TotalState
function related_totals.begin(total, meter)
    return {
        meter = meter,
        cache = {},
        cached_count = 0,
        lookup_steps = 0,
        scan_at_step = choose_scan_step(total.relation, meter),
        counting_path = find_counting_path(total),
    }
end

local function add_matches(total, block, scanned)
    local relation = total.relation
    for i = 1, block.selection.count do
        local row = blocks.get_row(block, block.selection.positions[i])
        local value = relations.value_of(relation.far, row)
        if value ~= nil then
            local key = relations.key_of(relation, value)
            scanned[key] = add_row(total, scanned[key], row)
        end
    end
end

local function add_onward_values(relation, block, onward)
    for position = 1, block.count do
        local row = blocks.get_row(block, position)
        local value = relations.value_of(relation.far, row)
        if value ~= nil then
            local key = relations.key_of(relation, value)
            onward[key] = onward[key] or {}
            table.insert(onward[key], relations.value_of(relation.near, row) or box.NULL)
        end
    end
end

local function scan(total, state)
    local relation = total.relation
    local meter = state.meter
    local scanned = {}
    local onward = {}
    local cursor = scans.open({meter = meter}, paths.whole(relation.space.indexes[1]))
    local block = meter:take_block()
    repeat
        sources.list_busy_relations(relation.filters[1], meter)
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        block_filters.keep_matches(block, relation.filters[1], meter)
        add_matches(total, block, scanned)
        if relation.is_recursive then
            add_onward_values(relation, block, onward)
        end
    until not has_more
    meter:give_back(block)
    meter:allow_last_scan()
    state.scanned = scanned
    state.onward = onward
end

-- Returns the total of the rows whose field `far` has a value. In a tree, also returns the values with which the walk goes on.
local function look_up(total, state, value)
    local relation = total.relation
    local meter = state.meter
    meter:step()
    if state.counting_path ~= nil then
        return sizes.count(state.counting_path, value, meter), NO_VALUES
    end

    local result
    local onward = {}
    local cursor = relations.open_related(relation, value, meter)
    for row in cursor.next, cursor do
        meter:step()
        if filter.matches(relation.filters[1], row, meter) then
            result = add_row(total, result, row)
        end
        if relation.is_recursive then
            table.insert(onward, relations.value_of(relation.near, row) or box.NULL)
        end
    end
    return result, onward
end

-- Returns the same as look_up(), in the way that is cheaper by now.
local function read_directly_related(total, state, value, key)
    if state.scanned == nil and state.lookup_steps >= state.scan_at_step then
        scan(total, state)
    end
    if state.scanned ~= nil then
        state.meter:step(0)
        return state.scanned[key], state.onward[key] or NO_VALUES
    end
    local steps_before = state.meter.steps
    local result, onward = look_up(total, state, value)
    state.lookup_steps = state.lookup_steps + (state.meter.steps - steps_before)
    return result, onward
end

local function remember(state, key, result)
    if state.cached_count == MAX_TOTALS then
        state.cache = {}
        state.cached_count = 0
    end
    state.cached_count = state.cached_count + 1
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
    elseif state.scanned ~= nil and not total.relation.is_recursive then
        return state.scanned[key]
    end

    local result, onward = read_directly_related(total, state, value, key)
    for _, next_value in ipairs(onward) do
        tree_depth.check(total.relation.space, depth)
        result = combine(total, result, find_total(total, state, next_value, depth + 1))
    end
    remember(state, key, result)
    return result
end

--- Returns the total for a row, or nil if no related row has a value.
---@param total RelatedTotal
---@param state TotalState
function related_totals.compute(total, state, row)
    return (find_total(total, state, relations.value_of(total.relation.near, row), 1))
end

return related_totals
