-- Counts and skips rows without reading them. On Tarantool 3, a tree index of memtx knows the rank of a key: the number of
-- rows before it. If the matches of a filter are exactly some ranges of an index, their number is a difference of ranks.
--
--   path  the parts of an `index` to read (read/paths.lua): each of its `prefixes` has values for the first `length` columns, and
--         its `ranges` restrict the next column
--   index its `columns` are its own `width` parts, and then the rest of the primary key. `is_complete` is true if all of these
--         columns are usable. `handle` is the Tarantool index (catalog/indexes.lua)
--   span  {from, to}: the rows with from <= rank < to
--
-- Computing a rank is slow while the old row versions of a large transaction remain (storage/row_versions.lua). So all loops stop
-- when the time in `ranking.slice` is over, and set `is_slowed` of the meter.
local binary = require('records.values.binary')
local conditions = require('records.read.conditions')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local row_versions = require('records.storage.row_versions')
local scans = require('records.read.scans')
local slices = require('records.storage.slices')
local wire = require('records.values.wire')

local ranks = {}

-- The most spans, or groups, that one call counts. Each normally takes about 10 microseconds.
local MAX_SPANS = 500
-- The CPU time for a 'bounded' read, which another call cannot continue. The loops here never yield, because each write changes ranks.
local BOUNDED_SECONDS = 0.04

---@class Ranking The state of one attempt to use ranks.
---@field query Query
---@field path Path
---@field filter table
---@field meter Meter
---@field slice Slice

---@param plan Plan
---@return Ranking
function ranks.begin(query, plan, meter)
    local has_more_time = meter.kind == 'bounded' and meter.seconds > BOUNDED_SECONDS
    local slice = slices.start(has_more_time and BOUNDED_SECONDS or slices.SECONDS)
    return {query = query, path = plan.path, filter = plan.filter, meter = meter, slice = slice}
end

local function get_row_at(index, rank)
    return index.handle:select({}, {iterator = 'GE', offset = rank, limit = 1, fullscan = true})[1]
end

-- Returns the rank of the first row that is at least (GE) or greater than (GT) the key. An empty key is equal to all rows.
local function find_rank(index, key, iterator)
    if #key == 0 then
        return iterator == 'GE' and 0 or index.handle:len()
    end
    return tonumber(index.handle:offset_of(binary.pack(key), {iterator = iterator}))
end

-- Returns the index key for one end of a range. `bound` is nil if that end is open.
local function build_bound_key(prefix, bound)
    local key = table.copy(prefix)
    if bound then
        key[#key + 1] = bound.value
    end
    return key
end

-- Returns `from` and `to` of the span of the rows that have the prefix and are in the range.
local function find_range_ranks(index, prefix, range)
    local excludes_low = range.low and range.low.is_exclusive
    local excludes_high = range.high and range.high.is_exclusive
    local from = find_rank(index, build_bound_key(prefix, range.low), excludes_low and 'GT' or 'GE')
    local to = find_rank(index, build_bound_key(prefix, range.high), excludes_high and 'GE' or 'GT')
    return from, to
end

-- True if rows that do not match can stand anywhere in a range: other spellings of a string, or values of another type.
local function can_range_have_mismatches(field_filter, index_part)
    if field_filter.field.collation ~= nil then
        return true
    elseif not field_filter.is_untyped then
        -- All stored values have the declared type.
        return false
    end
    -- These index types accept more than a declared type does, such as strings that are no dates, or decimals among floats.
    local is_broad_type = index_part.type == 'string' or index_part.type == 'number'
    return is_broad_type or index_part.type ~= indexes.stored_type(field_filter.field)
end

-- True if all rows of a path match `field_filter`: the conditions on the index column at `position`.
local function enforces_conditions(path, field_filter, position)
    for operator in pairs(field_filter.operands) do
        if not conditions.OPERATORS[operator].is_interval then
            return false
        end
    end

    local index_part = path.index.handle.parts[position]
    if index_part.collation ~= field_filter.field.collation then
        return false
    end
    -- `are_values` is true if each range is a single value.
    local selects_single_values = position <= path.length or path.ranges.are_values
    return selects_single_values or not can_range_have_mismatches(field_filter, index_part)
end

-- True if all rows of a path match the filter, so that they need not be tested one by one.
local function enforces_filter(path, compiled_filter)
    local position_by_field = {}
    for position = 1, math.min(path.length + 1, path.index.width) do
        position_by_field[path.index.columns[position].field] = position
    end

    for _, field_filter in ipairs(compiled_filter.fields) do
        if #field_filter.conditions > 0 then
            local position = position_by_field[field_filter.field]
            if position == nil or not enforces_conditions(path, field_filter, position) then
                return false
            end
        end
    end
    -- A path never enforces a clause, such as $or or $not.
    return compiled_filter.clauses == nil
end

-- True if the read is for only some buckets of this shard, and the matching rows can be in several. Ranks cannot tell them apart.
local function needs_bucket_check(ranking)
    if not ranking.query.coverage or ranking.query.coverage.is_whole then
        return false
    end
    for _, field in ipairs(ranking.query.space.sharding_key or {}) do
        local field_filter = ranking.filter.by_number[field.number]
        if field_filter == nil or field_filter.operands.eq == nil then
            return true
        end
    end
    return false
end

-- With `has_time_hints`, a bug of Tarantool can put the times of an index in a wrong order (catalog/time_hints.lua).
local function supports_ranks(index)
    return index.handle.offset_of ~= nil and not index.is_vinyl and not index.has_time_hints
end

local function matches_at(ranking, index, rank)
    return filter.matches(ranking.filter, get_row_at(index, rank))
end

-- Returns the ascending spans that have exactly the matching rows, or nil if the rows must be read instead.
-- The path must enforce the filter.
local function find_spans(ranking)
    local path = ranking.path
    local index = path.index
    local span_count = #path.prefixes * #path.ranges
    if not supports_ranks(index) or span_count > MAX_SPANS or needs_bucket_check(ranking) then
        return nil
    end

    local spans = {}
    for _, prefix in ipairs(path.prefixes) do
        for _, range in ipairs(path.ranges) do
            if ranking.slice:is_over() or row_versions.are_many(index.handle) then
                ranking.meter.is_slowed = true
                return nil
            end
            local from, to = find_range_ranks(index, prefix, range)
            if from < to then
                -- A range can be wider than its conditions, or begin with NaN. The rows that do not match are then at its ends.
                local both_ends_match = matches_at(ranking, index, from) and matches_at(ranking, index, to - 1)
                if not both_ends_match then
                    return nil
                end
                table.insert(spans, {from = from, to = to})
            end
        end
    end
    return spans
end

-- Returns how many leading columns of the index are needed to include all `group_fields`. Returns nil if the index does not keep
-- the rows of a group together: it lacks a field, compares it differently, or first sorts by a column that no prefix fixes.
local function count_group_columns(path, group_fields)
    local is_group_field = {}
    for _, field in ipairs(group_fields) do
        is_group_field[field] = true
    end

    local fields_left = #group_fields
    local position = 0
    while fields_left > 0 do
        position = position + 1
        local column = position <= path.index.width and path.index.columns[position]
        if not column or column.collation ~= column.field.collation then
            return nil
        elseif is_group_field[column.field] then
            fields_left = fields_left - 1
        elseif position > path.length then
            return nil
        end
    end
    return position
end

-- Returns a path with which ranks can count the matches of a filter for each value of `group_fields`, or nil if no index fits.
-- The `group_width` of the path is the number of leading index columns that identify a group.
function ranks.find_path(compiled_filter, group_fields)
    if compiled_filter.clauses ~= nil then
        return nil
    end
    for _, index in ipairs(compiled_filter.space.indexes) do
        if index.is_tree and index.is_complete then
            -- The last column is left for the ranges.
            local max_prefix_length = math.min(index.width, #index.columns) - 1
            local path = paths.narrowest(compiled_filter, index, max_prefix_length)
            if enforces_filter(path, compiled_filter) then
                path.group_width = count_group_columns(path, group_fields)
                if path.group_width ~= nil then
                    return path
                end
            end
        end
    end
    return nil
end

-- Returns the number of the matching rows, or nil if the rows must be read to count them.
function ranks.count(ranking)
    local spans = find_spans(ranking)
    if spans == nil then
        return nil
    end

    local count = 0
    for _, span in ipairs(spans) do
        count = count + span.to - span.from
    end
    return count
end

-- Returns the rank of the first group that earlier calls have not counted, or nil if the last call has stopped inside a group.
local function find_resume_rank(query, index, group_fields)
    if not query.after then
        return 0
    end

    local last_group_key = {}
    for i, field in ipairs(group_fields) do
        local position_in_order = query.order.slots[field.number]
        last_group_key[i] = query.after[position_in_order]
    end
    local rank = find_rank(index, last_group_key, 'GT')

    -- has_begun() is true for a row behind `query.after`.
    local last_group_has_more_rows = rank > 0 and orders.has_begun(query, get_row_at(index, rank - 1))
    if last_group_has_more_rows then
        return nil
    end
    return rank
end

-- Calls visit(first_row, row_count) for each group. A continued query must have the order of the index.
---@return boolean is_counted false if the rows must be read instead
---@return table? last_row the last row that was counted, if groups remain for another call
function ranks.visit_groups(ranking, visit)
    local path = ranking.path
    local index = path.index
    local spans = find_spans(ranking)
    if spans == nil then
        return false
    end

    local group_fields = {}
    for i = 1, path.group_width do
        group_fields[i] = index.columns[i].field
    end
    local rank = find_resume_rank(ranking.query, index, group_fields)
    if rank == nil then
        return false
    end

    local group_count = 0
    for _, span in ipairs(spans) do
        rank = math.max(rank, span.from)
        while rank < span.to do
            local first_row = get_row_at(index, rank)
            local next_group_rank = find_rank(index, wire.to_index_key(group_fields, first_row), 'GT')
            local group_end = math.min(span.to, next_group_rank)
            visit(first_row, group_end - rank)
            rank = group_end
            group_count = group_count + 1

            ranking.meter.is_slowed = ranking.slice:is_over()
            local must_stop = group_count >= MAX_SPANS or ranking.meter.is_slowed
            local has_more_groups = rank < spans[#spans].to
            if must_stop and has_more_groups then
                return true, get_row_at(index, rank - 1)
            end
        end
    end
    return true, nil
end

-- Returns the rank of the last of the first `offset` rows, in the direction of the query. Returns nil if no row is skipped.
local function find_last_skipped_rank(query, spans)
    local last_rank
    local rows_left = query.offset
    for i = 1, #spans do
        local span = query.descending and spans[#spans + 1 - i] or spans[i]
        local skipped = math.min(rows_left, span.to - span.from)
        if skipped > 0 and query.descending then
            last_rank = span.to - skipped
        elseif skipped > 0 then
            last_rank = span.from + skipped - 1
        end
        rows_left = rows_left - skipped
    end
    return last_rank
end

-- True if a page has its rows in the order of their ranks: they are neither merged from several prefixes, nor sorted afterwards.
local function reads_in_rank_order(path)
    local walks_tree = path.index.is_tree and not path.is_lookup
    return walks_tree and #path.prefixes == 1 and path.depth > 0 and not path.is_skip_scan
end

-- Returns the last of the first `offset` matches, for an index whose ranks have changed since the moment of the read.
local function read_last_skipped_row(ranking)
    local query = ranking.query
    local cursor = scans.open({meter = ranking.meter, descending = query.descending}, ranking.path)
    local last_row
    local rows_left = query.offset
    for row in cursor.next, cursor do
        if rows_left == 0 then
            break
        elseif filter.matches(ranking.filter, row, ranking.meter) then
            last_row = row
            rows_left = rows_left - 1
        end
        ranking.meter:step()
    end
    return last_row
end

-- Skips the rows of the offset of a page.
---@return boolean has_skipped false if these rows must be read instead
---@return any[]? key the key behind which the page begins, unless no row was skipped
function ranks.skip(ranking)
    local path = ranking.path
    if not reads_in_rank_order(path) or not enforces_filter(path, ranking.filter) then
        return false
    elseif ranking.meter:find_changed(path.index.handle) then
        local last_row = read_last_skipped_row(ranking)
        return true, last_row and wire.to_index_key(ranking.query.order, last_row)
    end
    local spans = find_spans(ranking)
    if spans == nil then
        return false
    end

    local last_rank = find_last_skipped_rank(ranking.query, spans)
    return true, last_rank and wire.to_index_key(ranking.query.order, get_row_at(path.index, last_rank))
end

return ranks
