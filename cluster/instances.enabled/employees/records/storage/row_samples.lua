-- Draws rows from a space, for estimates.
local row_samples = {}

local SAMPLE_SIZE = 300
local MAX_SEED = 2 ^ 30

--- Returns random rows, of which some can be the same. The list is empty for an empty space, and for vinyl, which has no random().
---@param space table A space of Tarantool.
---@return table[]
function row_samples.draw(space)
    local rows = {}
    if space.engine == 'memtx' then
        for _ = 1, SAMPLE_SIZE do
            rows[#rows + 1] = space.index[0]:random(math.random(MAX_SEED))
        end
    end
    return rows
end

return row_samples
