-- Serves the requests with which `employee-gateway check` compares the rows of the nodes. src/admin/checks/rows/compare-nodes.ts
-- explains the procedure.
local marks = require('records.comparison.marks')
local row_counts = require('records.comparison.row_counts')
local row_ranges = require('records.comparison.row_ranges')

local comparison = {}

-- The longest wait for a mark. `check` reports a node that lags more.
local MAX_WAIT_SECONDS = 5

-- The question of a mark is a RowRange, or has no `space` to ask for the numbers of rows.
local function read_at_mark(question)
    if question.space == nil then
        return {spaces = row_counts.list()}
    end
    return row_ranges.capture(question)
end

-- Each returns the `result` of the reply, or raises its `problem`.
local ACTIONS = {}

function ACTIONS.count()
    return {spaces = row_counts.list()}
end

---@param request {range: RowRange}
function ACTIONS.checksum(request)
    return row_ranges.checksum(request.range)
end

---@param request {id: string, range: RowRange?}
function ACTIONS.mark(request)
    local range = request.range or {}
    -- A wrong type would raise an error in the trigger of each node.
    assert(range.space == nil or type(range.space) == 'string', 'range.space must be a string')
    marks.write({id = request.id, question = {space = range.space, after = range.after, last = range.last}})
    return true
end

-- Returns nothing if the mark has not arrived.
---@param request {id: string}
function ACTIONS.collect(request)
    local result = marks.collect(request.id, MAX_WAIT_SECONDS)
    if result == nil then
        return nil
    elseif not result.has_succeeded then
        error(result.value, 0)
    elseif result.value.rows ~= nil then
        return row_ranges.list(result.value)
    end
    return result.value
end

--- Makes this node answer the marks of the leader. Idempotent.
function comparison.start()
    marks.start(read_at_mark)
end

---@param request {compare: string}
---@return {status: 'ok', result: any, problem: string?}
function comparison.serve(request)
    local action = ACTIONS[request.compare]
    if action == nil then
        return {status = 'ok', problem = ('this version does not know the request %s'):format(request.compare)}
    end
    local has_succeeded, result = pcall(action, request)
    if not has_succeeded then
        box.rollback()
        return {status = 'ok', problem = tostring(result)}
    end
    return {status = 'ok', result = result}
end

return comparison
