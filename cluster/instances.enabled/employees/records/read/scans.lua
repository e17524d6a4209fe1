-- Reads all prefixes of a path (read/paths.lua) as one sequence of rows, sorted by the first `path.depth` parts of the order.
--
-- A path is the parts of one index to read: each prefix has values for the first `path.length` columns, and `path.ranges` restrict the
-- next column. If the order matters (`depth` > 0), the rows of several prefixes are merged. Otherwise the prefixes are read one by one.
local cursors = require('records.read.cursors')
local orders = require('records.read.orders')
local paths = require('records.read.paths')
local ranges = require('records.read.ranges')
local wire = require('records.values.wire')

local scans = {}

-- Scans can share this table: a cursor over all rows of a prefix encodes the prefix when it is opened, and does not keep the table.
local reused_prefix = {}

-- Opens a skip scan of the rows with a prefix, from the key `from` on. It seeks each value of the next column, and then reads the
-- rows with that value in the same way. So one index serves any combination of directions.
local function open_skip_scan(scan, path, prefix, from)
    local level = #prefix - path.length + 1
    local part = scan.parts[level]
    local column_scan = {meter = scan.meter, descending = part.descending}
    local column_ranges = level == 1 and path.ranges or paths.WHOLE_RANGE
    local start = from and {value = from[part.slot]}

    local function seek()
        local remaining = start and ranges.clip(column_ranges, part, start, column_scan) or column_ranges
        return ranges.open(column_scan, {index = path.index, ranges = remaining}, prefix)
    end
    if level == path.depth then
        return seek()
    end

    local rows_of_value
    local function next_row()
        local row = rows_of_value and rows_of_value:next()
        while not row do
            local first = seek():next()
            if not first then
                return nil
            end
            local value = wire.to_index_key({part.field}, first)[1]
            local is_value_of_key = from ~= nil and part.compare(value, from[part.slot]) == 0
            start = {value = value, is_exclusive = true}
            rows_of_value = open_skip_scan(scan, path, paths.with_value(prefix, #prefix + 1, value), is_value_of_key and from or nil)
            row = rows_of_value:next()
        end
        return row
    end
    return {next = next_row}
end

local function open_skip_scan_after(scan, path, prefix)
    local cursor = open_skip_scan(scan, path, prefix, scan.after)
    if scan.after == nil or path.depth < #scan.parts then
        return cursor
    end
    return cursors.skip_until(cursor, function(row) return orders.has_begun(scan, row) end, scan.meter)
end

local function open_prefix(scan, path, prefix)
    if path.is_skip_scan then
        return open_skip_scan_after(scan, path, prefix)
    end
    return ranges.open(scan, path, prefix)
end

-- Reads the next row of one prefix, and sorts that prefix into `merge.heads`, which has the earliest row last.
local function advance(merge, head)
    head.row = head.cursor:next()
    if not head.row then
        return
    end
    head.key = orders.read_key(merge.scan.order, head.row)

    local low = 1
    local high = #merge.heads + 1
    while low < high do
        local middle = math.floor((low + high) / 2)
        if orders.compare_keys(merge.scan.parts, head.key, merge.heads[middle].key, merge.depth) < 0 then
            low = middle + 1
        else
            high = middle
        end
    end
    table.insert(merge.heads, low, head)
end

local function next_merged(merge)
    local head = table.remove(merge.heads)
    if head == nil then
        return nil
    end
    local row = head.row
    advance(merge, head)
    return row
end

local function open_merge(scan, path, prefixes)
    local merge = {next = next_merged, scan = scan, depth = path.depth, heads = {}}
    for _, prefix in ipairs(prefixes) do
        scan.meter:check()
        advance(merge, {cursor = open_prefix(scan, path, prefix)})
    end
    return merge
end

local function next_chained(chain)
    local row = chain.current and chain.current:next()
    if row or chain.opened_count == #chain.prefixes then
        return row
    end
    chain.scan.meter:check()
    chain.opened_count = chain.opened_count + 1
    chain.current = ranges.open(chain.scan, chain.path, chain.prefixes[chain.opened_count])
    return next_chained(chain)
end

--- Opens a cursor over the rows of a path. It can return rows before `scan.after`, unless the path is sorted by the whole order.
---@param scan Scan
---@param path Path
---@param value any The value for the parameter of the path, if it has one: a placeholder in its prefixes, such as for the id of a parent.
---@return Cursor
function scans.open(scan, path, value)
    if path.depth == 0 and scan.after ~= nil then
        scan = {meter = scan.meter, descending = scan.descending}
    end

    -- The most frequent scan reads all rows of one parent, and is opened for each parent. This shortcut saves allocating its prefix.
    local has_only_parameter = path.parameter_position == 1 and path.length == 1
    local reads_from_start = not path.is_skip_scan and scan.after == nil
    if has_only_parameter and reads_from_start and ranges.are_whole(path) then
        reused_prefix[1] = value
        return ranges.open(scan, path, reused_prefix)
    end

    local prefixes = paths.bind(path, value)
    if #prefixes == 1 then
        return open_prefix(scan, path, prefixes[1])
    elseif path.depth > 0 then
        return open_merge(scan, path, prefixes)
    end
    return {next = next_chained, fill = cursors.fill_from_current, scan = scan, path = path, prefixes = prefixes, opened_count = 0}
end

return scans
