-- Matches a filter and an order with the indexes of a space (catalog/indexes.lua). The result is an access path: the parts of one
-- index that have all matching rows. For `org in (1, 2) and year > 2000`, the index [org, year] has the prefixes {1} and {2}, and one
-- range of the year.
--
-- A filter can have a `parameter`: a field that equals a value which is not known yet, such as the id of each parent row. Its path
-- is made once, and bound to each value.
--
-- `compiled` is a compiled filter (read/filter.lua). The `columns` of an index are its own `width` parts, and then the rest of the
-- primary key; `is_complete` is true if all of them are usable. The `parts` of an order are its fields with their directions.
local conditions = require('records.read.conditions')

local paths = {}

---@class Range {low, high}. Each bound is {value, is_exclusive}, or nil for an open end.

---@class Path
---@field index table
---@field prefixes any[][] Each has a value for the first `length` columns.
---@field length integer
---@field ranges Range[] The ascending ranges of the next column. The list has `are_values` if each range is a single value.
---@field has_null boolean True if a prefix has a null, which a unique index can have many times.
---@field is_lookup boolean True if each prefix has at most one row.
---@field parameter_position integer? The position of the parameter in the prefixes.
---@field depth integer The rows arrive sorted by this many leading parts of the order.
---@field is_skip_scan boolean? True if the scan seeks from value to value, so that each of these parts can have its own direction.
---@field must_fit_reply boolean? True if a scan for groups is given up once they outgrow one reply (read/group_scans.lua).
---@field is_hash_order boolean? True if the order of a hash index stands for the order by id.

-- Each prefix costs a lookup. Custom code can give 1,000 values of a field, and a client 100 strings of up to 5 stored forms.
local MAX_PREFIXES = 1000
-- A list of prefixes that has only the empty prefix.
local EMPTY_PREFIX = {{}}
local PLACEHOLDER = {value = '?'}
local PARAMETER_RANGES = {{low = PLACEHOLDER, high = PLACEHOLDER}, are_values = true}

-- The ranges of a column that is not restricted.
paths.WHOLE_RANGE = {{}}

--- Returns the ranges of the column at a position of an index, or nil if the filter does not restrict that column.
---@param prefixes any[][]? The values of the earlier columns, if they are known.
---@return Range[]?
function paths.find_ranges(compiled, index, position, prefixes)
    local column = index.columns[position]
    if column == nil or position > index.width then
        return nil
    elseif column.field == compiled.parameter then
        return PARAMETER_RANGES
    end

    local field_filter = compiled.by_number[column.number]
    if field_filter ~= nil and compiled.ranges[column] == nil then
        compiled.ranges[column] = conditions.ranges(field_filter, index, column, position == 1 and EMPTY_PREFIX or prefixes)
    end
    return compiled.ranges[column]
end

--- Returns the path over all rows of an index.
---@return Path
function paths.whole(index)
    return {index = index, prefixes = EMPTY_PREFIX, length = 0, ranges = paths.WHOLE_RANGE, has_null = false, is_lookup = false, depth = 0}
end

-- Returns the path of an index that restricts at most its first column.
local function widest(compiled, index)
    local path = paths.whole(index)
    path.ranges = paths.find_ranges(compiled, index, 1) or paths.WHOLE_RANGE
    return path
end

--- Returns a copy of a prefix with `value` at a position, which can be the one behind its end.
function paths.with_value(prefix, position, value)
    if position == 1 and #prefix <= 1 then
        return {value}
    end
    local copy = table.move(prefix, 1, #prefix, 1, {})
    copy[position] = value
    return copy
end

-- Returns the path whose prefixes have one more column, or nil unless the filter restricts that column to a few values.
local function narrow(compiled, path)
    local ranges = path.ranges
    if not ranges.are_values or #path.prefixes * #ranges > MAX_PREFIXES then
        return nil
    end

    local length = path.length + 1
    local prefixes = {}
    for _, prefix in ipairs(path.prefixes) do
        for _, range in ipairs(ranges) do
            prefixes[#prefixes + 1] = paths.with_value(prefix, length, range.low.value)
        end
    end

    local index = path.index
    local has_null = path.has_null or (#ranges > 0 and ranges[1].low.value == nil)
    local parameter_position = ranges == PARAMETER_RANGES and length or path.parameter_position
    local known_prefixes = parameter_position == nil and prefixes or nil
    return {
        index = index,
        prefixes = prefixes,
        length = length,
        ranges = paths.find_ranges(compiled, index, length + 1, known_prefixes) or paths.WHOLE_RANGE,
        has_null = has_null,
        is_lookup = length == index.width and index.handle.unique and not has_null,
        parameter_position = parameter_position,
        depth = 0,
    }
end

--- Returns the path of an index with the longest prefixes, of up to `max_length` values if that is given.
---@return Path
function paths.narrowest(compiled, index, max_length)
    local path = widest(compiled, index)
    while path.length ~= max_length do
        local narrower = narrow(compiled, path)
        if narrower == nil then
            break
        end
        path = narrower
    end
    return path
end

--- Returns the number of leading columns that a path restricts to single values.
function paths.count_fixed_columns(path)
    return path.ranges.are_values and path.length + 1 or path.length
end

--- Returns the number of leading columns that a path restricts in any way.
function paths.count_restricted_columns(path)
    return path.ranges == paths.WHOLE_RANGE and path.length or path.length + 1
end

-- Rates how much a path restricts. A column with single values is in both counts, and so weighs twice as much as a column with a range.
local function score(path)
    return paths.count_fixed_columns(path) + paths.count_restricted_columns(path)
end

-- True if `path` restricts more columns than `other`, or as many with fewer lookups. `other` can be nil.
local function is_better(path, other)
    if other == nil then
        return true
    elseif score(path) ~= score(other) then
        return score(path) > score(other)
    end
    return #path.prefixes * #path.ranges < #other.prefixes * #other.ranges
end

local function is_filtered(compiled, column)
    return column ~= nil and (column.field == compiled.parameter or compiled.by_number[column.number] ~= nil)
end

--- Lists the narrowest path of each index that the filter restricts.
---@return Path[]
function paths.list(compiled)
    local found = {}
    for _, index in ipairs(compiled.space.indexes) do
        local lacks_parameter = compiled.parameter ~= nil and index.by_number[compiled.parameter.number] == nil
        if is_filtered(compiled, index.columns[1]) and not lacks_parameter then
            local path = paths.narrowest(compiled, index)
            -- A hash index finds only whole keys.
            local is_usable = index.is_tree or paths.count_fixed_columns(path) == index.width
            if is_usable and score(path) > 0 then
                table.insert(found, path)
            end
        end
    end
    return found
end

--- Returns the column of the parameter in a path, or nil if the prefixes lack the parameter.
function paths.get_parameter_column(path)
    return path.parameter_position and path.index.columns[path.parameter_position]
end

--- Returns the best path in any order, or nil if no index serves the filter. If the filter has a parameter, a path qualifies
--- only if its prefixes have the parameter, in a column with the given collation.
---@return Path?
function paths.find_unsorted(compiled, collation)
    local best
    for _, path in ipairs(paths.list(compiled)) do
        local column = paths.get_parameter_column(path)
        local has_parameter = column ~= nil and column.collation == collation
        if (compiled.parameter == nil or has_parameter) and is_better(path, best) then
            best = path
        end
    end
    return best
end

--- True if a field is among the first `count` columns of a path.
function paths.has_field(path, field, count)
    local column = path.index.by_number[field.number]
    return column ~= nil and column.position <= count
end

-- True if a column sorts by a part of an order. `ordering` names a comparison; a part without one yet accepts any comparison.
local function sorts_by(column, part)
    if column == nil or column.field ~= part.field then
        return false
    end
    return part.ordering == nil or part.ordering == column.ordering
end

-- True if the columns behind the prefixes are exactly those parts of the order that the prefixes do not fix.
local function is_sorted(path, parts)
    local columns = path.index.columns
    local position = path.length
    for _, part in ipairs(parts) do
        if not paths.has_field(path, part.field, path.length) then
            position = position + 1
            if not sorts_by(columns[position], part) then
                return false
            end
        end
    end
    return position == #columns
end

-- Tries the paths of an index from the widest to the narrowest. Returns the best path that has the order of the query, or
-- `best` if no such path is better.
local function improve(best, compiled, query, index)
    local path = widest(compiled, index)
    -- True while the scan of each prefix can start at the key where the previous page has ended. That no longer holds once the prefixes
    -- have several values for a field of the order: the key has only one of these values, and so is no position in the other prefixes.
    local can_seek = index.is_tree
    while path ~= nil do
        if (can_seek or path.is_lookup) and is_sorted(path, query.parts) and is_better(path, best) then
            best = path
        end
        if #path.ranges > 1 and query.order.slots[index.columns[path.length + 1].number] then
            can_seek = false
        end
        path = narrow(compiled, path)
    end
    return best
end

--- Returns the best path that has the whole order of a query when it is read in one direction, or nil.
---@param query Query
---@return Path?
function paths.find_sorted(compiled, query)
    for _, part in ipairs(query.parts) do
        if part.descending ~= query.descending then
            return nil
        end
    end

    local best
    for _, index in ipairs(compiled.space.indexes) do
        local first = index.columns[1]
        local has_first_field = index.is_complete and index.by_number[query.order[1].number] ~= nil
        if has_first_field and (first.field == query.order[1] or is_filtered(compiled, first)) then
            best = improve(best, compiled, query, index)
        end
    end
    if best ~= nil then
        best.depth = #query.parts
    end
    return best
end

-- Returns the skip scan of an index, or nil. The filter must fix the columns before the first part of the order.
local function build_skip_scan(compiled, parts, index)
    local first = index.by_number[parts[1].field.number]
    if first == nil or not index.is_tree then
        return nil
    end

    local length = first.position - 1
    local max_depth = math.min(#parts, index.width - length)
    local depth = 0
    while depth < max_depth and sorts_by(index.columns[length + depth + 1], parts[depth + 1]) do
        depth = depth + 1
    end
    local path = paths.narrowest(compiled, index, length)
    if depth == 0 or path.length < length then
        return nil
    end
    path.depth = depth
    path.is_skip_scan = true
    return path
end

--- Returns the path that sorts by the most leading parts of an order, in any combination of directions, or nil.
---@param parts SortPart[]
---@return Path?
function paths.find_skip_scan(compiled, parts)
    local best
    for _, index in ipairs(compiled.space.indexes) do
        local path = build_skip_scan(compiled, parts, index)
        if path ~= nil and (best == nil or path.depth > best.depth) then
            best = path
        elseif path ~= nil and path.depth == best.depth and path.length > best.length then
            best = path
        end
    end
    return best
end

--- Returns the prefixes of a path, with `value` for its parameter if it has one.
function paths.bind(path, value)
    local position = path.parameter_position
    if position == nil then
        return path.prefixes
    elseif #path.prefixes == 1 then
        return {paths.with_value(path.prefixes[1], position, value)}
    end

    local prefixes = {}
    for i, prefix in ipairs(path.prefixes) do
        prefixes[i] = paths.with_value(prefix, position, value)
    end
    return prefixes
end

return paths
