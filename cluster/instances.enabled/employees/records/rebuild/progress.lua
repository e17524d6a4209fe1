-- Reports how far a rebuild is, for `employee-gateway release` and `check`.
local copy = require('records.rebuild.copy')
local fiber = require('fiber')
local row_versions = require('records.storage.row_versions')
local spaces = require('records.catalog.spaces')

local progress = {}

---@class RebuildProgress
---@field space string The declared name.
---@field copied_rows integer
---@field rows integer
---@field seconds_left number? Nil until this node has copied for MIN_SECONDS.

local MIN_SECONDS = 1

-- The speed is measured from the first batch of this leader to its latest batch. Each is {term, row_count, at}.
local first, latest

--- Called after each batch.
---@param state CopyState
function progress.note(state)
    local has_started_over = latest == nil or state.term ~= latest.term or state.row_count <= latest.row_count
    latest = {term = state.term, row_count = state.row_count, at = fiber.clock()}
    if has_started_over then
        first = latest
    end
end

---@param state CopyState
local function estimate_seconds(state, rows_left)
    if latest == nil or latest.term ~= state.term or latest.at - first.at < MIN_SECONDS then
        return nil
    end
    local rows_per_second = (latest.row_count - first.row_count) / (latest.at - first.at)
    return rows_left / rows_per_second
end

--- Returns nil unless this node leads, and is rebuilding a space.
---@return RebuildProgress?
function progress.report()
    local definition = copy.find()
    local state = copy.read_state()
    local source = definition and box.space[definition.space_name]
    if source == nil or state == nil or box.info.ro then
        return nil
    end
    local declared = spaces.declared()[source.name]
    local rows = row_versions.estimate_length(source.index[0])
    local copied_rows = math.min(rows, row_versions.estimate_length(box.space[copy.NAME].index[0]))
    return {
        space = declared and declared.declared_name or source.name,
        copied_rows = copied_rows,
        rows = rows,
        seconds_left = estimate_seconds(state, rows - copied_rows),
    }
end

return progress
