-- Finds the stored rows that violate a key with `without_overlaps` (constraints/ranges.lua). Each function yields.
local conditional_keys = require('records.constraints.conditional_keys')
local contradictions = require('records.schema.contradictions')
local fun = require('fun')
local garbage = require('records.storage.garbage')
local indexes = require('records.catalog.indexes')
local problems = require('records.declaration.problems')
local range_list = require('records.schema.range_list')
local ranges = require('records.constraints.ranges')
local released_rows = require('records.schema.released_rows')
local row_progress = require('records.storage.row_progress')
local stamps = require('records.values.stamps')
local values = require('records.values.values')

local stored_overlaps = {}

-- A search ends when it has found this many pairs of rows. Their ids must fit into a message of declaration/problems.lua.
local MAX_PAIRS = 3

--- Returns the words with which each message about the overlaps of a key begins.
---@param key ConditionalKey
function stored_overlaps.describe_key(key)
    local start_field, end_field = unpack(key.fields, #key.equal_fields + 1)
    local scope = #key.equal_fields > 0 and ' for the same ' .. indexes.names_of(key.equal_fields, ' and ') or ''
    return ('the ranges from %s to %s must not overlap%s'):format(start_field.name, end_field.name, scope)
end

---@param named string[] A text for each pair.
local function describe_pairs(key, named)
    if #named == 0 then
        return nil
    end
    local message = ('%s, but %s do'):format(stored_overlaps.describe_key(key), named[1])
    local rest = #named == MAX_PAIRS and ', and possibly others' or ''
    return table.concat({message, unpack(named, 2)}, '; so do ') .. rest
end

local function name_pair(space, row, other)
    if space.key_definition:compare(row, other) > 0 then
        row, other = other, row
    end
    return problems.rows({values.key_of(space.key, row), values.key_of(space.key, other)}, 2)
end

-- Returns the space with the key_def of its primary key, which only a served space has.
local function with_key_definition(space)
    return setmetatable({key_definition = indexes.definition_of(box.space[space.name].index[0])}, {__index = space})
end

local function is_still_stored(space, row)
    return indexes.get(space.name, space.key_definition:extract_key(row)) == row
end

---@class IndexWalk
---@field key ConditionalKey
---@field index table The index of Tarantool.
---@field is_compared fun(row: table): boolean
---@field pace function

-- Returns a function that returns the next row that the key compares, or nil. The rows begin with `prefix` in the index.
---@param walk IndexWalk
local function open_cursor(walk, prefix)
    local read_next = indexes.open({handle = walk.index}, prefix, {iterator = 'EQ'})
    return function()
        for row in read_next do
            walk.pace()
            if walk.is_compared(row) then
                return row
            end
        end
        return nil
    end
end

-- Returns a function that takes rows in the order of their starts, and returns for each an overlapping row of a group, or nil.
---@param walk IndexWalk
local function new_group_matcher(walk, group)
    local read_next = open_cursor(walk, group)
    local other = read_next()
    return function(row)
        while other ~= nil and ranges.precedes(walk.key, other, row) do
            other = read_next()
        end
        return other ~= nil and ranges.overlap(walk.key, row, other) and other or nil
    end
end

-- Returns a function that tells whether two rows have equal values in the first `count` columns of an index.
local function new_prefix_test(index, count)
    local definition = count > 0 and indexes.definition_of(index, count)
    return function(a, b) return not definition or definition:compare(a, b) == 0 end
end

-- Calls report(row, other) for overlapping rows until it returns true, and at least once if any ranges overlap. The index has each group
-- of rows (constraints/conditional_keys.lua) in the order of the starts. So a row is compared with the previous row of its group, and
-- with one row of each earlier group that has the same values in the key.
---@param walk IndexWalk
local function walk_index(walk, report)
    local key, index = walk.key, walk.index
    local group_length = key.range.start_column - 1
    local is_same_key = new_prefix_test(index, #key.equal_fields)
    local is_same_group = new_prefix_test(index, group_length)
    local by_group = group_length > 0 and indexes.definition_of(index, group_length)
    local previous
    local earlier_groups = {}
    local matchers = {}
    local function begin_group(row)
        if is_same_key(row, previous) then
            table.insert(earlier_groups, assert(by_group):extract_key(previous))
        else
            earlier_groups = {}
        end
        matchers = fun.map(function(group) return new_group_matcher(walk, group) end, earlier_groups):totable()
    end

    for row in open_cursor(walk, {}) do
        if previous ~= nil and not is_same_group(row, previous) then
            begin_group(row)
        elseif previous ~= nil and ranges.overlap(key, row, previous) and report(row, previous) then
            return
        end
        for _, find_overlap in ipairs(matchers) do
            local other = find_overlap(row)
            if other ~= nil and report(row, other) then
                return
            end
        end
        previous = row
        row_progress.add(1)
    end
end

--- Returns a message that names the first overlapping rows, or nil. `index` is a result of indexes.find_for_conditional_key().
---@param key ConditionalKey
function stored_overlaps.find_by_index(bound_space, key, index)
    local space = with_key_definition(bound_space)
    local matches = conditional_keys.compile_condition(bound_space, key)
    local function is_compared(row)
        local has_null = fun.any(function(field) return row[field.number] == nil end, key.equal_fields)
        return not has_null and matches(row) and not ranges.is_empty(key, row)
    end

    local named = {}
    walk_index({key = key, index = index, is_compared = is_compared, pace = garbage.pacer()}, function(row, other)
        -- A write can move a row while the walk yields.
        if is_still_stored(space, row) and is_still_stored(space, other) then
            table.insert(named, name_pair(space, row, other))
        end
        return #named == MAX_PAIRS
    end)
    return describe_pairs(key, named)
end

-- Returns a number that is not less for a greater value. Close values can get the same number.
local function to_number(field, value)
    if field.type_name == 'date' then
        return tonumber((value:gsub('%-', '')))
    elseif field.type_name == 'datetime' then
        return field.type.milliseconds(value)
    end
    return tonumber(value) or tonumber(tostring(value))
end

-- Returns a function that returns the NumberRange of a row as it will be after the release, or nil if the key does not compare that row.
---@param key ConditionalKey
local function new_range_reader(space, key)
    local read_released = released_rows.new_reader(space)
    local matches = conditional_keys.compile_condition(space, key)
    local field = key.fields[#key.fields]
    return function(stored_row)
        local row = read_released(stored_row)
        local group = #key.equal_fields == 0 and '' or contradictions.encode_key(key.equal_fields, row)
        if group == nil or not matches(row) then
            return nil
        end
        local start, finish = ranges.get_bounds(key, row)
        -- A value that cannot be converted to a new type prevents the release by itself.
        if (start ~= nil and not field.type.has(start)) or (finish ~= nil and not field.type.has(finish)) then
            return nil
        end
        local range = {
            group = range_list.digest(tostring(group)),
            start = start == nil and -math.huge or to_number(field, start),
            finish = finish == nil and math.huge or to_number(field, finish),
        }
        return range.start < range.finish and range or nil
    end
end

local function is_same_range(a, b)
    return a.group == b.group and a.start == b.start and a.finish == b.finish
end

-- Reads all rows again, to name those that have these pairs of ranges. A write between the two scans can leave a pair without its rows.
---@param found [NumberRange, NumberRange][]
local function name_pairs(space, found, read_range)
    local rows_by_pair = {}
    for i = 1, #found do
        rows_by_pair[i] = {}
    end
    contradictions.find_rows(space, function(row)
        local range = read_range(row)
        for i, pair in ipairs(range and found or {}) do
            local rows = rows_by_pair[i]
            if rows.first == nil and is_same_range(range, pair[1]) then
                rows.first = row
            elseif rows.second == nil and is_same_range(range, pair[2]) then
                rows.second = row
            end
        end
    end)

    local named = {}
    local is_named = {}
    for _, rows in ipairs(rows_by_pair) do
        local text = rows.first ~= nil and rows.second ~= nil and name_pair(space, rows.first, rows.second)
        if text and not is_named[text] then
            is_named[text] = true
            table.insert(named, text)
        end
    end
    return named
end

--- Like find_by_index(), without an index, and for the rows as they will be after the release. It misses an overlap of less than a
--- millisecond, or beyond the 15th digit of a number. The leader finds those when it has built the index.
---@param key ConditionalKey
function stored_overlaps.find_by_scan(space, key)
    local read_range = new_range_reader(space, key)
    -- With room for the rows that arrive during the scan.
    local list = range_list.new(math.ceil(1.1 * box.space[space.name]:len()) + 1000)
    -- The rows without a `default: now` can all get the same time.
    return stamps.with_time(nil, function()
        contradictions.find_rows(space, function(row)
            local range = read_range(row)
            if range ~= nil then
                range_list.add(list, range)
            end
        end, {can_borrow = true})
        local found = range_list.find_overlaps(list, MAX_PAIRS)
        return #found > 0 and describe_pairs(key, name_pairs(with_key_definition(space), found, read_range)) or nil
    end)
end

return stored_overlaps
