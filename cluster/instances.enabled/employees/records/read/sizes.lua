-- Finds the number of rows in a path (read/paths.lua) by probing its index. The planner needs no statistics: a probe takes
-- microseconds, and is right also for the one customer who has most of the rows.
--
-- A path is the parts of one index to read: `prefixes` have values for the first columns, and `ranges` restrict the next column. The
-- prefixes can have a parameter: a placeholder for a value that is given later, such as the id of a parent row.
local binary = require('records.values.binary')
local blocks = require('records.blocks.blocks')
local cursors = require('records.read.cursors')
local differences = require('records.moments.differences')
local paths = require('records.read.paths')
local ranges = require('records.read.ranges')
local row_versions = require('records.storage.row_versions')

local sizes = {}

-- Fewer rows are read instead of counted: on Tarantool 3.3, each count also visits the recently written rows of the space.
local FEW_ROWS = 16
-- The most rows that an estimate probes in vinyl. A probe cannot be interrupted, and vinyl skips rows slowly.
local MAX_VINYL_ROWS = 2000
-- Probing more values takes as long as scanning tens of thousands of rows, so a sample is probed first.
local MANY_VALUES = 250
local SAMPLE_SIZE = 16

-- Returns the number of rows that a prefix has now, or FEW_ROWS if there are more.
local function count_few(index, prefix, meter)
    return cursors.count_present(index, prefix, FEW_ROWS, meter)
end

--- True if sizes.count() can count a path. On Tarantool 3, a tree of memtx counts a prefix in logarithmic time.
--- In an existing space, a count or an offset scans if its filter has a range on a string or a `number`, or on an index that begins with
--- a time.
---@param path Path
function sizes.can_count(path)
    local handle = path.index.handle
    return ranges.are_whole(path) and handle.offset_of ~= nil and not path.index.is_vinyl and not row_versions.are_many(handle)
end

-- Counts the rows that a prefix has now.
local function count_prefix(index, prefix, meter)
    meter:check()
    local count = count_few(index, prefix, meter)
    if count < FEW_ROWS then
        return count
    end
    return index.handle:count_luac(binary.pack(prefix))
end

local function count_by_reading(index, prefix, meter)
    local cursor = cursors.open(index, prefix, 'EQ', meter)
    local block = meter:take_block()
    local count = 0
    repeat
        local has_more = cursors.read_block(cursor, block, blocks.MAX_ROWS, meter)
        count = count + block.count
    until not has_more
    meter:give_back(block)
    return count
end

-- Counts the rows that a prefix has at the moment of the read.
---@param meter Meter
local function count_exactly(index, prefix, meter)
    local count = count_prefix(index, prefix, meter)
    local view = meter:find_changed(index.handle)
    local overlay = view and view:get_overlay(index.handle, meter)
    if not overlay or overlay:surely_lacks(prefix[1]) or not overlay:find(binary.pack(prefix)) then
        return count
    end

    local is_worth_correcting = count >= FEW_ROWS and count > overlay.size
    local found = is_worth_correcting and differences.find(index.handle.space_id, meter)
    if not found then
        return count_by_reading(index, prefix, meter)
    end
    local key = box.tuple.new(binary.pack(prefix))
    return index.handle:count_luac(binary.pack(prefix)) + differences.count(found, function(row)
        return overlay.definition:compare_with_key(row, key) == 0
    end)
end

--- Returns the exact number of rows in a path, for a value of its parameter.
---@param path Path
---@param meter Meter
function sizes.count(path, value, meter)
    local count = 0
    for _, prefix in ipairs(paths.bind(path, value)) do
        count = count + count_exactly(path.index, prefix, meter)
    end
    return count
end

-- Estimates the number of rows in a range by doubling a guess. The estimate is at least 1, and otherwise less than twice the true
-- number. It is above `max` only if the true number is above `max`.
local function estimate_range(path, prefix, range, max, meter)
    local index = path.index
    if sizes.can_count(path) then
        return math.max(1, count_prefix(index, prefix, meter))
    end

    meter:check()
    local size = 1
    if ranges.are_whole(path) then
        size = count_few(index, prefix, meter)
        if size < FEW_ROWS then
            return math.max(1, size)
        end
    end
    while ranges.has_more_than(index, prefix, range, size) do
        if size >= max then
            return math.huge
        end
        size = math.min(2 * size, max)
        meter:check()
    end
    return size
end

-- Stands for the values of a path without a parameter, which is read once.
local ONCE = {true}

-- Estimates the rows of a path for one value of its parameter. The estimate is above `max` only if the true number is above `max`.
local function estimate_for_value(path, value, max, meter)
    local size = 0
    for _, prefix in ipairs(paths.bind(path, value)) do
        for _, range in ipairs(path.ranges) do
            size = size + estimate_range(path, prefix, range, max - size, meter)
            if size > max then
                return size
            end
        end
    end
    return size
end

-- Estimates the rows of a path for many values from a sample. It takes the median, so a few large values do not inflate the result.
local function extrapolate(path, values, max, meter)
    local sample = {}
    for i = 1, SAMPLE_SIZE do
        sample[i] = estimate_for_value(path, values[math.ceil(i * #values / SAMPLE_SIZE)], max, meter)
    end
    table.sort(sample)
    return sample[SAMPLE_SIZE / 2] * #values
end

--- Estimates the rows and lookups of a path, for all `values` of its parameter. Returns nil if they are more than `max`.
---@param path Path
---@param values any[]?
---@param meter Meter
---@return integer?
function sizes.estimate(path, values, max, meter)
    values = values or ONCE
    if path.index.is_vinyl then
        max = math.min(max, MAX_VINYL_ROWS)
    end

    local lookup_count = #values * #path.prefixes * #path.ranges
    if lookup_count > max then
        return nil
    elseif path.is_lookup or not path.index.is_tree then
        return lookup_count
    elseif #values > MANY_VALUES and meter:can_read_ahead(path.index) and extrapolate(path, values, max, meter) > max then
        return nil
    end

    local size = 0
    for _, value in ipairs(values) do
        size = size + estimate_for_value(path, value, max - size, meter)
        if size > max then
            return nil
        end
    end
    return size
end

return sizes
