-- Counts and offsets without a scan. From Tarantool 3.3 on, a tree index of memtx knows the rank of a key: the number of rows before
-- it. That serves a filter whose matches are exactly the rows of a plan (read/plans.lua). A span is {from, to}: the ranks of
-- its first row, and of the one behind its last.
--
-- A rank is slow after a large transaction (storage/row_versions.lua), so all loops end with the `slice` of the scan. A scan for which
-- ranks have been too slow gets `is_slowed`.
local binary = require('records.values.binary')
local conditions = require('records.read.conditions')
local filter = require('records.read.filter')
local indexes = require('records.catalog.indexes')
local iterators = require('records.read.iterators')
local plans = require('records.read.plans')
local row_versions = require('records.storage.row_versions')
local wire = require('records.values.wire')

local ranks = {}

-- Of one call. Each normally takes about 10 microseconds.
local MAX_SPANS = 500

local function row_at(index, rank)
    return index.handle:select({}, {iterator = 'GE', offset = rank, limit = 1, fullscan = true})[1]
end

local function matches_at(scan, index, rank)
    return filter.matches(scan.filter, row_at(index, rank))
end

-- With GE, the rank of the first row that has a key; with GT, of the first behind those.
local function rank_of(index, key, iterator)
    if #key == 0 then
        return iterator == 'GE' and 0 or index.handle:len()
    end
    return tonumber(index.handle:offset_of(binary.pack(key), {iterator = iterator}))
end

local function rank_at(index, prefix, bound, inclusive, exclusive)
    local key = table.copy(prefix)
    key[#key + 1] = bound and bound.value
    return rank_of(index, key, bound and bound.is_exclusive and exclusive or inclusive)
end

-- True if the conditions on the column at a position select only whole ranges of it.
local function is_exact(plan, one, position)
    local field, part = one.field, plan.index.handle.parts[position]
    for name in pairs(one.operands) do
        if not conditions.OPERATORS[name].is_interval then
            return false
        end
    end
    -- Values of another type, and other spellings, can stand anywhere in a range.
    local can_have_others = field.collation ~= nil
        or (one.is_untyped and (part.type ~= indexes.stored_type(field) or part.type == 'string' or part.type == 'number'))
    return part.collation == field.collation and (position <= plan.length or plan.ranges.are_values or not can_have_others)
end

-- True if a plan has all conditions of a filter.
local function covers(plan, compiled)
    local positions = {}
    for position = 1, math.min(plan.length + 1, plan.index.width) do
        positions[plan.index.columns[position].field] = position
    end
    for _, one in ipairs(compiled.fields) do
        if #one.conditions > 0 and not (positions[one.field] and is_exact(plan, one, positions[one.field])) then
            return false
        end
    end
    return compiled.clauses == nil
end

-- True if all rows of a range are covered, or none.
local function is_covered_alike(scan)
    for _, field in ipairs(scan.coverage and not scan.coverage.is_whole and scan.space.sharding_key or {}) do
        local one = scan.filter.by_number[field.number]
        if one == nil or one.operands.eq == nil then
            return false
        end
    end
    return true
end

-- The ascending spans that have exactly the rows of a scan, or nil. The plan must cover its filter.
local function spans_of(scan, plan)
    local index, spans = plan.index, {}
    local has_ranks = index.handle.offset_of ~= nil and not index.is_vinyl and not index.has_time_hints
    if not has_ranks or #plan.prefixes * #plan.ranges > MAX_SPANS or not is_covered_alike(scan) then
        return nil
    end
    for _, prefix in ipairs(plan.prefixes) do
        for _, range in ipairs(plan.ranges) do
            if scan.slice:is_over() or row_versions.are_many(index.handle) then
                scan.is_slowed = true
                return nil
            end
            local from, to = rank_at(index, prefix, range.low, 'GE', 'GT'), rank_at(index, prefix, range.high, 'GT', 'GE')
            -- A range can be wider than its conditions, or begin with NaN.
            if from < to and not (matches_at(scan, index, from) and matches_at(scan, index, to - 1)) then
                return nil
            end
            spans[#spans + 1] = from < to and {from = from, to = to} or nil
        end
    end
    return spans
end

-- The number of columns by which the rows of a plan are in groups with equal `fields`. Nil if others split these groups.
local function depth_of(plan, fields)
    local is_wanted, missing, depth = {}, #fields, 0
    for _, field in ipairs(fields) do
        is_wanted[field] = true
    end
    while missing > 0 do
        depth = depth + 1
        local column = depth <= plan.index.width and plan.index.columns[depth]
        if not column or column.collation ~= column.field.collation or (not is_wanted[column.field] and depth > plan.length) then
            return nil
        end
        missing = missing - (is_wanted[column.field] and 1 or 0)
    end
    return depth
end

-- The plan by which ranks count the matches of a filter for each value of `fields`, or nil. It has the `depth` of these groups.
function ranks.plan(compiled, fields)
    for _, index in ipairs(compiled.clauses == nil and compiled.space.indexes or {}) do
        local plan = index.is_tree and index.is_complete and plans.narrowest(compiled, index, math.min(index.width, #index.columns) - 1)
        if plan and covers(plan, compiled) then
            plan.depth = depth_of(plan, fields)
            if plan.depth ~= nil then
                return plan
            end
        end
    end
    return nil
end

-- The number of the rows of a scan, or nil if that needs the scan.
function ranks.count(scan)
    local plan = scan.after == nil and ranks.plan(scan.filter, {})
    local spans, count = plan and spans_of(scan, plan), 0
    for _, span in ipairs(spans or {}) do
        count = count + span.to - span.from
    end
    return spans and count or nil
end

-- The values of fields in a row, as an index takes them.
local function key_in(fields, row)
    return wire.parse_key(fields, wire.key(fields, row))
end

-- Calls visit(row, count) with the first row of each group of ranks.plan(), which has the order of the scan. Returns false if that
-- needs the scan; otherwise true, and the row at which it has stopped if groups remain.
function ranks.each_group(scan, plan, visit)
    local index, spans, fields, last = plan.index, spans_of(scan, plan), {}, {}
    for i = 1, plan.depth do
        fields[i] = index.columns[i].field
        last[i] = scan.after and scan.after[scan.order.slots[fields[i].number]]
    end
    local rank, left = spans and scan.after and rank_of(index, last, 'GT') or 0, MAX_SPANS
    -- A scan can have stopped inside a group.
    if spans == nil or (rank > 0 and iterators.has_begun(scan, row_at(index, rank - 1))) then
        return false
    end
    for _, span in ipairs(spans) do
        rank = math.max(rank, span.from)
        while rank < span.to do
            local row = row_at(index, rank)
            local behind = math.min(span.to, rank_of(index, key_in(fields, row), 'GT'))
            visit(row, behind - rank)
            rank, left = behind, left - 1
            scan.is_slowed = scan.slice:is_over()
            if (left <= 0 or scan.is_slowed) and rank < spans[#spans].to then
                return true, row_at(index, rank - 1)
            end
        end
    end
    return true, nil
end

-- Lets a page begin behind its first `offset` rows. Returns false if that needs a scan.
function ranks.skip(scan, offset)
    local plan, last = scan.plan, nil
    local is_in_order = #plan.prefixes == 1 and plan.depth == nil and plan.index.is_tree and not plan.is_lookup
    local spans = is_in_order and covers(plan, scan.filter) and spans_of(scan, plan)
    for i = 1, spans and #spans or 0 do
        local span = spans[scan.descending and #spans + 1 - i or i]
        local taken = math.min(offset, span.to - span.from)
        last, offset = taken > 0 and (scan.descending and span.to - taken or span.from + taken - 1) or last, offset - taken
    end
    scan.after = last and key_in(scan.order, row_at(plan.index, last))
    return spans and true or false
end

return ranks
