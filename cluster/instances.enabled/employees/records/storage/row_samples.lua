-- Draws rows from a space, for estimates.
local row_samples = {}

local SIZE = 300
local MAX_SEED = 2 ^ 30

--- Returns random rows, of which some can be the same. Returns none for vinyl, which cannot draw them.
---@param existing table A space of Tarantool.
---@return table[]
function row_samples.draw(existing)
    local rows = {}
    if existing.engine == 'memtx' then
        for _ = 1, SIZE do
            rows[#rows + 1] = existing.index[0]:random(math.random(MAX_SEED))
        end
    end
    return rows
end

return row_samples
