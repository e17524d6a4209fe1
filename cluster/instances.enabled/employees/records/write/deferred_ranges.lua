-- Tests the keys with `without_overlaps` after the last step of a write, so that two rows can swap their ranges.
--
-- The search of constraints/ranges.lua tests one neighbor of a row. Here the stored ranges can overlap, so it can miss an overlap of
-- that row, but not all overlaps: if any ranges overlap, two neighbors do, and the write has changed one of them.
local constraints = require('records.write.constraints')
local indexes = require('records.catalog.indexes')
local yield_points = require('records.values.yield_points')

local deferred_ranges = {}

---@class DeferredRow
---@field space table
---@field row table As it was stored. A later step can change or remove it.
---@field previous table? Nil for a new row.
---@field write table The `write` of its target (write/targets.lua).
---@field is_dependent boolean? True if `write` is the removal of a row to which this row has referred.

--- Notes a stored row, if its write has `deferred_rows`. rejections.change_one() takes that list from the progress of the attempt.
function deferred_ranges.note(space, write, row, previous)
    if write.deferred_rows ~= nil and row ~= nil then
        table.insert(write.deferred_rows, {space = space, row = row, previous = previous, write = write})
    end
end

---@param deferred DeferredRow
local function check_row(deferred)
    local space = deferred.space
    local row = indexes.get(space.name, space.key_definition:extract_key(deferred.row))
    if row == nil then
        return nil
    elseif not deferred.is_dependent then
        return constraints.check_stored_ranges(space, row, deferred.previous, deferred.write)
    end
    -- The rules of the removal do not tell whether the caller may read the other row.
    local rejection = constraints.check_stored_ranges(space, row, deferred.previous)
    if rejection ~= nil then
        rejection.id = nil
    end
    return rejection
end

--- Returns the rejection of the last written row that overlaps another row, or nil.
---@param deferred_rows DeferredRow[]
---@param targets table[] The targets of the whole write, whose positions are the places of a rejection.
function deferred_ranges.check(deferred_rows, targets)
    for i = #deferred_rows, 1, -1 do
        yield_points.pass()
        local rejection = check_row(deferred_rows[i])
        if rejection ~= nil then
            for position, target in ipairs(targets) do
                if target.write == deferred_rows[i].write then
                    rejection.place = position - 1
                end
            end
            for _, other in ipairs(rejection.others or {}) do
                other.place = rejection.place
            end
            return rejection
        end
    end
    return nil
end

return deferred_ranges
