-- An index counts the present rows. The differences of a space turn such a count into that of a moment (moments/moments.lua), so that
-- a few writes do not make a count read all rows. Only for memtx.
local indexes = require('records.catalog.indexes')

local differences = {}

-- Listing this many changed rows takes about a millisecond, without a yield.
local MAX_CHANGED_ROWS = 500
local NONE = {}

---@class Difference
---@field row Tuple
---@field sign 1|-1 1 if only the moment has the row, -1 if only the present has it.

---@param overlay Overlay That of the primary index.
---@return Difference[]
local function list(overlay, space_id)
    local found = {}
    for _, chunk in ipairs(overlay.chunks) do
        for _, entry in ipairs(chunk) do
            if not overlay.is_absent[entry] then
                table.insert(found, {row = entry, sign = 1})
            end
            local present_row = indexes.get(space_id, overlay.definition:extract_key(entry))
            if present_row then
                table.insert(found, {row = present_row, sign = -1})
            end
        end
    end
    return found
end

--- Returns the differences of a space, which are valid until the next yield; or nil if they are too many. Can yield.
---@param space_id integer
---@param meter Meter
---@return Difference[]?
function differences.find(space_id, meter)
    local primary = box.space[space_id].index[0]
    local view = meter:find_changed(primary)
    if view == nil then
        return NONE
    end
    local overlay = view:get_overlay(primary, meter)
    if overlay.size > MAX_CHANGED_ROWS then
        return nil
    end
    if view.differences == nil or view.differences.last ~= view.journal.last then
        view.differences = {last = view.journal.last, list = list(overlay, space_id)}
    end
    return view.differences.list
end

--- Returns what the differences that pass a test add to a count.
---@param found Difference[]
---@param is_counted fun(row: Tuple): boolean
function differences.count(found, is_counted)
    local sum = 0
    for _, difference in ipairs(found) do
        if is_counted(difference.row) then
            sum = sum + difference.sign
        end
    end
    return sum
end

return differences
