-- Ends a write as soon as its rows pass the limit in bytes. A small request can change large rows, each of which the leader must copy.
local outcomes = require('records.storage.outcomes')
local tuple_fields = require('records.values.tuple_fields')

local written_bytes = {}

-- A new row of a trial is no tuple, and is limited by its request.
local function measure(row)
    return type(row) == 'cdata' and tuple_fields.measure(row) or 0
end

--- Counts a row that a step has added, updated or removed. Raises a rejection if the write is now too large.
---@param progress {written_bytes: integer?} write/steps.lua.
---@param row any Nil if the step was refused.
---@param former_row any The row before an update. The change log keeps it, so the larger version counts.
function written_bytes.charge(progress, row, former_row)
    progress.written_bytes = (progress.written_bytes or 0) + math.max(measure(row), measure(former_row))
    if progress.written_bytes > outcomes.MAX_BYTES then
        error({status = 'rejected', code = 'REPLY_TOO_LARGE', max = outcomes.MAX_BYTES}, 0)
    end
end

return written_bytes
