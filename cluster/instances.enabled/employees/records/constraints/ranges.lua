-- Unique keys with `without_overlaps`: no two rows that match the condition, and have equal values in the other fields of the key,
-- have overlapping ranges. A range includes its start, and excludes its end. A null bound is open.
--
-- Such a key is a key with a condition (constraints/conditional_keys.lua), whose index has the start after the groups of columns that
-- are explained there. If the stored ranges do not overlap, they end in the order in which they start. So of the rows that start before
-- the end of a range, only the last one needs a test. Three things keep that premise true:
--
--   a transaction     can leave overlaps between its steps, and is tested after the last one: write/deferred_ranges.lua
--   stored overlaps   are found by the leader. Until they are corrected, a search tests all earlier rows: constraints/overlap_marks.lua
--   other programs    could store overlaps at any time, so their spaces cannot have such a key
local field_values = require('records.constraints.field_values')
local values = require('records.values.values')
local yield_points = require('records.values.yield_points')

local ranges = {}

---@param key ConditionalKey
local function get_bound_fields(key)
    local position = key.range.start_column
    return key.columns[position], key.columns[position + 1]
end

--- Returns the start and the end of the range of a row. Nil is an open bound.
---@param key ConditionalKey
function ranges.get_bounds(key, row)
    local start_field, end_field = get_bound_fields(key)
    return field_values.get(row, start_field), field_values.get(row, end_field)
end

---@param key ConditionalKey
local function starts_before(key, start, finish)
    local start_field = get_bound_fields(key)
    return start == nil or finish == nil or start_field.type.less(start, finish)
end

--- True for a range that does not end after its start. A check refuses such a row, but an older row can stay. It overlaps nothing.
---@param key ConditionalKey
function ranges.is_empty(key, row)
    return not starts_before(key, ranges.get_bounds(key, row))
end

--- True if the range of `row` has ended when that of `other` starts.
---@param key ConditionalKey
function ranges.precedes(key, row, other)
    local start_field, end_field = get_bound_fields(key)
    return not starts_before(key, field_values.get(other, start_field), field_values.get(row, end_field))
end

--- True if two ranges that are not empty overlap.
---@param key ConditionalKey
function ranges.overlap(key, row, other)
    return not ranges.precedes(key, other, row) and not ranges.precedes(key, row, other)
end

-- Iterates backward from the last row of a group that starts before the end of `row`. The iteration goes on into earlier groups.
---@param search KeySearch
local function iterate_earlier_rows(search, group, row)
    local _, end_field = get_bound_fields(search.key)
    local finish = field_values.get(row, end_field)
    if finish == nil then
        return search.handle:pairs(group, {iterator = 'LE'})
    end
    local position = search.key.range.start_column
    local index_key = box.tuple.new(group):update({{'=', position, values.for_index(end_field, finish)}})
    return search.handle:pairs(index_key, {iterator = 'LT'})
end

--- Returns a matching row that overlaps the wanted row, or nil. `group` has a value for each column before the start.
---@param search KeySearch
---@param wanted WantedRow
function ranges.search_group(search, group, wanted)
    local key = search.key
    for _, other in iterate_earlier_rows(search, group, wanted.row) do
        if search.by_group ~= nil and search.by_group:compare_with_key(other, group) ~= 0 then
            return nil
        end
        if search.matches(other) and not ranges.is_empty(key, other) and not wanted.is_ignored(other) then
            if ranges.overlap(key, wanted.row, other) then
                return other
            elseif not wanted.tests_all_ranges then
                return nil
            end
        end
        yield_points.pass()
    end
    return nil
end

return ranges
