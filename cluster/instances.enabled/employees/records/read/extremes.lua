-- Finds the minimum or maximum of related rows (read/related_totals.lua) in an index that sorts them by the operand: it is the value
-- of the first row from one end that matches the filter, and has a value.
--
-- If few rows match, another index can have far fewer rows than the seek passes. The rows of that rival are then read in step with the
-- seek, and the first of the two to end has the result. So a seek reads at most twice the rows of the better way.
local filter = require('records.read.filter')
local hot_loops = require('records.values.hot_loops')
local paths = require('records.read.paths')
local ranges = require('records.read.ranges')
local relations = require('records.read.relations')
local row_values = require('records.values.row_values')

hot_loops.add_module()

local extremes = {}

---@class Seek The search for one value of the join.
---@field total RelatedTotal
---@field state TotalState
---@field join_value any
---@field result any The best value so far, or nil.
---@field rival Cursor?
---@field is_complete boolean True once the rival has ended.

-- Returns the operand of a row that matches a filter, or nil.
---@param seek Seek
local function read_match(seek, compiled, row)
    local total = seek.total
    local meter = seek.state.meter
    meter:step()
    if not filter.matches(compiled, row, meter) then
        return nil
    end
    return (row_values.read_valid(total.relation.space, total.operand, row))
end

---@param seek Seek
local function add_value(seek, value)
    if rawequal(seek.result, nil) then
        seek.result = value
    elseif not rawequal(value, nil) then
        seek.result = seek.total.reducer.combine(seek.total.field, seek.result, value)
    end
end

---@param seek Seek
local function advance_rival(seek)
    local relation = seek.total.relation
    seek.rival = seek.rival or relations.open_related(relation, seek.join_value, seek.state.meter)
    local row = seek.rival:next()
    if row then
        seek.state.scanned_row_count = seek.state.scanned_row_count + 1
        add_value(seek, read_match(seek, relation.filters[1], row))
    else
        seek.is_complete = true
    end
end

-- Returns the first value of a cursor. Returns nil if it has none, or if the rival has ended first.
---@param seek Seek
---@param cursor Cursor
local function read_first_value(seek, cursor)
    local state = seek.state
    while not seek.is_complete do
        local row = cursor:next()
        if not row then
            return nil
        end
        local value = read_match(seek, state.plan.filter, row)
        if not rawequal(value, nil) then
            return value
        end
        state.scanned_row_count = state.scanned_row_count + 1
        if state.plan.has_rival then
            advance_rival(seek)
        end
    end
    return nil
end

-- True if clients can tell equal values apart, such as "bob" and "Bob", or 1.5 and 1.50.
local function has_spellings(field)
    return field.collation ~= nil or field.type.number_kind == 'decimal'
end

-- Of equal values, a scan keeps the first. A seek from the end of the index has found the last.
---@param seek Seek
---@param path Path
local function read_first_spelling(seek, path, prefix, value)
    local bound = {value = value}
    local path_of_value = table.copy(path)
    path_of_value.ranges = {{low = bound, high = bound}}
    return read_first_value(seek, ranges.open({meter = seek.state.meter}, path_of_value, prefix)) or value
end

--- Returns the total for one value of the join, or nil. The plan of `state` must be a seek.
---@param total RelatedTotal
---@param state TotalState
function extremes.find(total, state, join_value)
    local path = assert(state.plan.path)
    local seek = {total = total, state = state, join_value = join_value, is_complete = false}
    local scan = {meter = state.meter, descending = total.take == 'max'}
    local needs_first_spelling = scan.descending and has_spellings(total.field) and path.length < path.index.width
    for position, prefix in ipairs(paths.bind(path, join_value)) do
        if position > 1 then
            state.meter:step()
        end
        local value = read_first_value(seek, ranges.open(scan, path, prefix))
        if needs_first_spelling and not rawequal(value, nil) then
            value = read_first_spelling(seek, path, prefix, value)
        end
        add_value(seek, value)
        if seek.is_complete then
            break
        end
    end
    return seek.result
end

return extremes
