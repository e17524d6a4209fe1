-- Keeps the first rows of a page among rows that arrive in any order. It never has more rows than the page.
local columns = require('records.blocks.columns')
local indexes = require('records.catalog.indexes')
local orders = require('records.read.orders')

local best_rows = {}

---@class BestRows
---@field rows cdata[] In the order of the query.
---@field keys any[][] The key of each row.
---@field estimates number[] For each row: see estimate().
---@field end_key any[]? Only rows before this key are wanted. It is the last key of a full page, or else `before` of the query.

---@param query Query
---@return BestRows
function best_rows.new(query)
    return {rows = {}, keys = {}, estimates = {}, end_key = query.before}
end

local NO_ESTIMATE = 0 / 0
local ESTIMATED_KINDS = {decimal = true, float = true, time = true}

-- Returns a number that grows with the position of a row in the order, or NaN. Comparing two decimals takes a hundred times as long.
local function estimate(query, row)
    local part = query.parts[1]
    local is_stored = part.field.derivation == nil
    if not ESTIMATED_KINDS[columns.kind_of(part.field)] or not is_stored or part.ordering ~= indexes.DECLARED_ORDERING then
        return NO_ESTIMATE
    end
    local number = columns.read_number(row, part.field)
    return part.descending and -number or number
end

-- Returns the difference of two estimates, or nil if the rows themselves must be compared.
local function compare_estimates(a, b)
    local difference = a - b
    return math.abs(difference) > math.abs(a) * columns.TOLERANCE and difference or nil
end

--- True if a row sorts at or after `end_key`, and so cannot be on the page.
---@param best BestRows
function best_rows.is_too_late(best, query, row)
    if best.end_key == nil then
        return false
    end
    local difference = compare_estimates(estimate(query, row), best.estimates[query.limit] or NO_ESTIMATE)
    return (difference or orders.compare_row(query.parts, row, best.end_key)) >= 0
end

--- Adds a row that is not too late, and drops the last row if the page was full.
---@param best BestRows
function best_rows.add(best, query, row)
    local key = orders.read_key(query.order, row)
    local number = estimate(query, row)
    local low = 1
    local high = #best.keys + 1
    while low < high do
        local middle = math.floor((low + high) / 2)
        local difference = compare_estimates(number, best.estimates[middle]) or orders.compare_keys(query.parts, key, best.keys[middle])
        if difference < 0 then
            high = middle
        else
            low = middle + 1
        end
    end

    table.insert(best.keys, low, key)
    table.insert(best.estimates, low, number)
    table.insert(best.rows, low, row)
    if #best.keys >= query.limit then
        best.keys[query.limit + 1] = nil
        best.estimates[query.limit + 1] = nil
        best.rows[query.limit + 1] = nil
        best.end_key = best.keys[query.limit]
    end
end

---@param best BestRows
---@return {rows: cdata[], keys: any[][]}
function best_rows.finish(best)
    return best
end

return best_rows
