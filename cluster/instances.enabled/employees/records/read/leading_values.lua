-- Narrows a sorted join (read/sources.lua) to the values whose rows can be on a page. The 20 newest comments of 250 issues belong to the 20
-- issues that were commented last. So one lookup for each issue rules out the others, and only those 20 need a cursor.
--
-- The rank of a value is a number that grows with the position of its first row in the order of the page.
local columns = require('records.blocks.columns')
local hot_loops = require('records.values.hot_loops')
local indexes = require('records.catalog.indexes')
local integer_keys = require('records.values.integer_keys')
local ranges = require('records.read.ranges')
local residuals = require('records.read.residuals')

hot_loops.add_module()

local leading_values = {}

-- Each value that stays is looked up twice, which pays off if there are this many values for each row of the page.
local MIN_VALUES_PER_ROW = 3
-- The rank of a value that must stay, because only a comparison of rows can place it.
local UNKNOWN = 0 / 0
local NO_ROWS = math.huge

-- True if the first row in the index for a value is also its first row in the page.
---@param run Run
local function are_first_rows_matches(found, run)
    local path = found[1].path
    local has_only_parameter = path.parameter_position == 1 and path.length == 1
    local reads_from_start = run.after == nil and path.depth > 0 and ranges.are_whole(path)
    local sees_present_rows = run.meter.can_borrow and run.meter:find_changed(path.index.handle) == nil
    return has_only_parameter and reads_from_start and sees_present_rows and residuals.matches_all(found.residual)
end

---@param run Run
local function can_narrow(found, run)
    local values = #found == 1 and found[1].values
    if not values or run.query.kind ~= 'page' or #values < MIN_VALUES_PER_ROW * run.query.limit then
        return false
    end
    local part = run.parts[1]
    return are_first_rows_matches(found, run) and part.ordering == indexes.DECLARED_ORDERING and columns.has_numbers(part.field)
end

---@param run Run
local function list_ranks(join, run)
    local handle = join.path.index.handle
    local field = run.parts[1].field
    local peek = run.descending and indexes.peek_last or indexes.peek_first
    local sign = run.descending and -1 or 1

    local ranks = table.new(#join.values, 0)
    for i, value in ipairs(join.values) do
        if integer_keys.fits(value) then
            local row = peek(handle, value)
            ranks[i] = row and sign * columns.read_number(row, field) or NO_ROWS
        else
            ranks[i] = UNKNOWN
        end
        run.meter:step()
    end
    return ranks
end

-- Returns the rank that `count` values have at least reached, or NO_ROWS if fewer values have rows.
local function find_last_rank(ranks, count)
    local lowest = table.new(count, 0)
    for position = 1, count do
        lowest[position] = NO_ROWS
    end
    for _, rank in ipairs(ranks) do
        if rank < lowest[count] then
            local position = count
            while position > 1 and lowest[position - 1] > rank do
                lowest[position] = lowest[position - 1]
                position = position - 1
            end
            lowest[position] = rank
        end
    end
    return lowest[count]
end

--- Returns candidates that have the same page: those that were given, or a join with fewer values.
---@param found Candidates
---@param run Run
---@return Candidates
function leading_values.narrow(found, run)
    if not can_narrow(found, run) then
        return found
    end
    local join = found[1]
    local ranks = list_ranks(join, run)
    -- Ranks are rounded, so a value with about the same rank can still come first.
    local last_rank = find_last_rank(ranks, run.query.limit)
    local highest_rank = last_rank + math.abs(last_rank) * columns.TOLERANCE

    local values = {}
    for i, rank in ipairs(ranks) do
        local is_ruled_out = rank > highest_rank or rank == NO_ROWS
        if not is_ruled_out then
            values[#values + 1] = join.values[i]
        end
    end
    return {{path = join.path, values = values, relation = join.relation}, size = #values, residual = found.residual}
end

return leading_values
